// A read by Consul's RPC: checked, and answered at once or after api/request/blocking.h has waited.

#include <string.h>
#include <strings.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/read.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"

// Limits consul_service.kept.
#define ARGS_KEPT_MAX  ((size_t)64 << 20)
#define ARGS_KEPT_TEXT "too many calls with long arguments are waiting"

void consul_meta_now(const struct agent *agent, bool stale, uint64_t index, struct consul_meta *out)
{
        struct server_contact contact;

        server_contact(agent->server, &contact);
        *out = (struct consul_meta){.index = index,
                                    .last_contact_ms = stale ? contact.last_contact_ms : 0,
                                    .known_leader = contact.known_leader};
}

// Decodes the arguments, anew for each step, so that a call that waits for long holds little else.
// returns  false when the call has been refused.
static bool init_read(struct consul_call *call, struct consul_read *read)
{
        const struct agent *agent = call->service->agent;
        const struct consul_read_kind *own = call->method->what;
        const struct read_kind *kind =
            own == &consul_rows ? read_find_method(call->method->rpc.name) : &own->kind;
        const struct consul_query *query = &read->query;

        *read = (struct consul_read){.call = call, .kind = own};
        if (!consul_call_query(call, &read->query))
                return false;
        read->base = (struct read){.kind = kind,
                                   .store = agent->store,
                                   .name = "",
                                   .options = query->options,
                                   .by_rpc = true,
                                   .identity = call->identity,
                                   .tells_filtered = *query->token != '\0',
                                   .governs_key_lists = acl_govern_key_lists(agent)};
        if (kind->argument != 0)
                memcpy(&read->base.name, (const char *)query + kind->argument, sizeof(char *));
        // Only nodes of this datacenter have coordinates here.
        if (strcasecmp(query->source.datacenter, agent->config->datacenter) == 0)
                read->base.options.near = query->source.node;
        return true;
}

static void write_pairs(struct consul_read *read, struct byte_buffer *b, struct consul_meta *meta)
{
        const struct consul_read_kind *kind = read->kind;
        const struct read *base = &read->base;

        // Consul leaves out only the list of services for a caller who has it already.
        meta->not_modified = base->kind->rows == ROWS_SERVICE_TAGS &&
                             read->query.allow_not_modified &&
                             base->options.min_index == meta->index;
        if (meta->not_modified) {
                wire_put_name(b, "Services");
                pack_put_nil(b);
                return;
        }
        if (kind->write == NULL) {
                wire_put_name(b, kind->pair);
                byte_buffer_append(b, &kind->empty, 1);
                return;
        }
        read_select(base, &read->found);
        kind->write(read, b);
        meta->is_filtered = read->found.is_filtered && base->tells_filtered;
        if (base->kind->is_counted && *base->name != '\0' &&
            !(base->options.ingress && base->kind->rows == ROWS_INSTANCES))
                service_counts_add(api_query_counts(read->call->service->agent->api)->services,
                                   &read->found);
        selection_fini(&read->found);
}

static void answer(struct consul_call *take_call, struct consul_read *read)
{
        const struct consul_read_kind *kind = read->kind;
        const struct read_scope scope = read_scope_of(&read->base);
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct consul_meta meta;

        consul_meta_now(take_call->service->agent, read->base.options.stale,
                        read_scope_index(&scope), &meta);
        if (kind->answer != NULL) {
                kind->answer(take_call, read, &meta);
                return;
        }
        pack_put_map(&body, (kind->pair_count > 0 ? kind->pair_count : 1) + CONSUL_META_PAIRS);
        write_pairs(read, &body, &meta);
        if (filter_failure(read->base.filter) != NULL) {
                byte_buffer_fini(&body);
                consul_call_refuse(take_call, FILTER_FAILED_TEXT "%s",
                                   filter_failure(read->base.filter));
                return;
        }
        consul_put_meta(&body, &meta);
        consul_call_answer(take_call, &body);
}

static void end_waiting(void *take_query)
{
        blocking_query_end(take_query);
}

static void on_woken(void *call);

// returns  whether the call waits.
static bool block(struct consul_call *call, const struct read *read)
{
        struct api *api = call->service->agent->api;
        const struct blocking_options options = {.scope = read_scope_of(read),
                                                 .min_index = read->options.min_index,
                                                 .max_wait_ns = read->options.max_wait_ns,
                                                 .wake = on_woken,
                                                 .arg = call};
        struct blocking_query *query =
            blocking_query_must_wait(&options) ? blocking_query_start(api, &options) : NULL;

        if (query != NULL)
                consul_call_on_cancel(call, end_waiting, query);
        return query != NULL;
}

static void proceed(struct consul_call *call, bool may_block)
{
        struct consul_read read;
        struct error error;

        consul_call_on_cancel(call, NULL, NULL);
        if (!init_read(call, &read))
                return;
        if (!api_compile_read_filter(call->service->agent->api, &read.base, read.kind->selectors,
                                     &error) ||
            !read_is_permitted(&read.base, &error) ||
            (read.kind->permits != NULL && !read.kind->permits(&read, &error)))
                consul_call_refuse(call, "%s", error.text);
        else if (!may_block || !block(call, &read.base))
                answer(call, &read);
        filter_destroy(read.base.filter);
}

static void resume(struct consul_call *call)
{
        blocking_query_end(call->arg);
        proceed(call, false);
}

static void on_woken(void *call)
{
        consul_admit(call, resume);
}

static void begin_admitted(struct consul_call *call)
{
        api_query_counts(call->service->agent->api)->begun++;
        proceed(call, true);
}

static void begin(struct consul_call *call)
{
        consul_admit(call, begin_admitted);
}

static void when_fresh(struct consul_call *call, const struct query_options *options,
                       void (*go_on)(struct consul_call *call))
{
        struct server_contact contact;

        server_contact(call->service->agent->server, &contact);
        consul_call_when_readable(call, consistency_of(options, contact.last_contact_ms), go_on);
}

void consul_call_when_fresh(struct consul_call *call, void (*go_on)(struct consul_call *call))
{
        struct consul_query query;

        if (consul_call_query(call, &query))
                when_fresh(call, &query.options, go_on);
}

void consul_read_serve(struct consul_call *call)
{
        const char *wrong = NULL;
        struct consul_read read;

        if (!init_read(call, &read))
                return;
        if (read.base.kind->check_call != NULL)
                wrong = read.base.kind->check_call(&read.base);
        if (wrong == NULL && call->service->kept + consul_kept_size(call) > ARGS_KEPT_MAX)
                wrong = ARGS_KEPT_TEXT;
        if (wrong != NULL)
                consul_call_refuse(call, "%s", wrong);
        else
                when_fresh(call, &read.base.options, begin);
}
