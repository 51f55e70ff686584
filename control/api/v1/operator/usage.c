#include <stdlib.h>
#include <string.h>

#include "control/agent/rpc_client.h"
#include "control/api/v1/operator/reports.h"
#include "control/gossip/member/members.h"
#include "control/state/query/usage.h"
#include "control/wire/consul_codec/args.h"
#include "lictor/units.h"

#define ANSWER_TIMEOUT_MS 10000u

struct gathering {
        const struct log *log;
        json_t *report;
        unsigned waiting_for;
        report_done_fn done;
        void *arg;
};

static void finish_one(struct gathering *gathering)
{
        if (--gathering->waiting_for > 0)
                return;
        gathering->done(gathering->arg, gathering->report);
        free(gathering);
}

static void on_answer(void *arg, const struct error *error, struct pack_slice body)
{
        struct gathering *gathering = arg;
        json_t *answer = NULL;

        if (error != NULL) {
                log_warn(gathering->log, "agent.server",
                         "a datacenter is missing from the usage: error=\"%s\"", error->text);
        } else {
                struct msgpack_reader r = pack_reader_of(body);

                if (wire_get_json(&r, &answer) == 0)
                        json_object_update_missing(json_object_get(gathering->report, "Usage"),
                                                   json_object_get(answer, "Usage"));
        }
        json_decref(answer);
        finish_one(gathering);
}

static void ask_others(const struct agent *agent, const char *token, struct gathering *gathering)
{
        const struct consul_client_question question = {.method = "Operator.Usage",
                                                        .repeatable = true,
                                                        .timeout_ms = ANSWER_TIMEOUT_MS,
                                                        .done = on_answer,
                                                        .arg = gathering};
        struct member_datacenter known[MEMBER_DATACENTERS_MAX];
        size_t count = members_datacenters(agent->members, known, MEMBER_DATACENTERS_MAX);
        struct consul_query query = CONSUL_QUERY_INIT;

        query.token = token;
        for (size_t i = 0; i < count && i < MEMBER_DATACENTERS_MAX; i++) {
                query.options.datacenter = known[i].name;
                if (strcmp(known[i].name, agent->config->datacenter) != 0 &&
                    rpc_client_read(agent, &query, &question) != NULL)
                        gathering->waiting_for++;
        }
}

void report_usage(const struct agent *agent, const struct usage_wish *wish, report_done_fn done,
                  void *arg)
{
        struct gathering *gathering = malloc(sizeof(*gathering));

        if (gathering == NULL) {
                done(arg, NULL);
                return;
        }
        *gathering =
            (struct gathering){.log = agent->log, .waiting_for = 1, .done = done, .arg = arg};
        gathering->report = json_pack(
            "{s:{s:o}, s:I, s:I, s:b, s:s, s:b, s:i, s:b}", "Usage", agent->config->datacenter,
            usage_count(agent->usage), "Index", (json_int_t)wish->meta->index, "LastContact",
            (json_int_t)wish->meta->last_contact_ms * NS_PER_MS, "KnownLeader",
            wish->meta->known_leader, "ConsistencyLevel", wish->consistency, "NotModified", false,
            "Backend", 0, "ResultsFilteredByACLs", false);
        if (wish->global)
                ask_others(agent, wish->token, gathering);
        finish_one(gathering);
}
