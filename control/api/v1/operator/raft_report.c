#include <stdlib.h>
#include <string.h>

#include "control/agent/agent.h"
#include "control/api/v1/operator/reports.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/cluster/server/server.h"

#define PROTOCOL_VERSION "3" // Raft's, in the numbering of Consul's servers

struct asking {
        json_t *report;
        report_done_fn done;
        void *arg;
};

static json_t *describe(const struct server *server)
{
        const struct raft_configuration *configuration =
            raft_node_configuration(server_raft_node(server));
        const char *leader = server_leader_address(server);
        json_t *servers = json_array();
        struct raft_node_status status;

        raft_node_status(server_raft_node(server), &status);
        for (unsigned i = 0; i < configuration->server_count; i++) {
                const struct raft_server *peer = &configuration->servers[i];
                const char *name = server_name_of(server, peer->node_id);

                json_array_append_new(
                    servers,
                    json_pack("{s:s, s:s, s:s, s:b, s:s, s:b, s:I}", "ID", peer->node_id, "Node",
                              name != NULL ? name : "(unknown)", "Address", peer->address, "Leader",
                              strcmp(peer->address, leader) == 0, "ProtocolVersion",
                              PROTOCOL_VERSION, "Voter", peer->voter, "LastIndex",
                              (json_int_t)(peer->id == status.id ? status.last_index : 0)));
        }
        return json_pack("{s:o, s:I}", "Servers", servers, "Index",
                         (json_int_t)server_configuration_index(server));
}

static void on_state(void *arg, const struct operator_answer *answer)
{
        json_t *state = answer->is_json ? json_read(answer->body, answer->body_len, 0, NULL) : NULL;
        struct asking *asking = arg;
        json_t *server;
        size_t i;

        json_array_foreach(json_object_get(asking->report, "Servers"), i, server)
        {
                const json_t *seen =
                    json_object_get(json_object_get(state, "Servers"), json_text(server, "ID"));

                if (seen != NULL)
                        json_object_set(server, "LastIndex", json_object_get(seen, "LastIndex"));
        }
        json_decref(state);
        asking->done(asking->arg, asking->report);
        free(asking);
}

void report_raft(const struct agent *agent, bool stale, report_done_fn done, void *arg)
{
        const struct operator_request request = {.action = OPERATOR_STATE};
        struct asking *asking =
            stale && !server_leads(agent->server) ? NULL : malloc(sizeof(*asking));

        if (asking == NULL) {
                done(arg, describe(agent->server));
                return;
        }
        *asking = (struct asking){describe(agent->server), done, arg};
        server_operate(agent->server, &request, on_state, asking);
}
