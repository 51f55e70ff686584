#include "control/api/v1/operator/reports.h"

#include <stdlib.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/state/query/usage.h"

static void on_report(void *call, json_t *take_report)
{
        if (consul_call_resume(call))
                consul_call_answer_json(call, take_report);
        else
                json_decref(take_report);
}

static void answer_usage(struct consul_call *take_call, const struct consul_read *read,
                         const struct consul_meta *meta)
{
        const struct usage_wish wish = {.global = read->query.global,
                                        .token = read->query.token,
                                        .consistency = "",
                                        .meta = meta};

        consul_call_hold(take_call);
        report_usage(take_call->service->agent, &wish, on_report, take_call);
}

const struct consul_read_kind consul_usage = {{.tables = READ_CATALOG}, .answer = answer_usage};

static void write_overview(void *arg, const struct store *store, struct byte_buffer *b,
                           struct consul_written *written)
{
        json_t *overview = usage_count_health(store);

        (void)arg, (void)written;
        wire_put_json(b, overview);
        json_decref(overview);
}

static void answer_overview(struct consul_call *call)
{
        static const struct consul_work work = {
            .write = write_overview, .send = consul_work_send_whole, .release = free};

        consul_work_own(call, &work, NULL);
}

void consul_catalog_overview(struct consul_call *call)
{
        consul_call_when_fresh(call, answer_overview);
}

static void answer_raft(struct consul_call *call)
{
        struct consul_query query;

        if (!consul_call_query(call, &query))
                return;
        consul_call_hold(call);
        report_raft(call->service->agent, query.options.stale, on_report, call);
}

void consul_raft_configuration(struct consul_call *call)
{
        consul_call_when_fresh(call, answer_raft);
}

static const char *needs_peer(const struct read *read)
{
        return *read->options.peer == '\0' ? "must provide PeerName" : NULL;
}

// There are no peerings, so nothing is exported.
const struct consul_read_kind consul_exported_to_peer = {
    {.check_call = needs_peer}, .pair = "Services", .empty = CONSUL_NIL};
