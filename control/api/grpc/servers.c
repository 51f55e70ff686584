// ServerDiscoveryService, DataplaneService and OperatorService: the servers and what they can do.

#include <stdio.h>
#include <string.h>

#include "control/api/grpc/services.h"
#include "control/cluster/server/server.h"

#define SERVERS_SERVICE "consul"

enum { WATCH_WAN = 1, LIST_SERVER = 1, SERVER_ID = 1, SERVER_ADDRESS = 2, SERVER_VERSION = 3 };
enum { LIST_FEATURE = 1, FEATURE_NAME = 1, FEATURE_SUPPORTED = 2 };
enum { WATCH_SERVERS = 1, EDGE_CERTIFICATES = 2, ENVOY_BOOTSTRAP = 3, FIPS = 4 };
enum { TRANSFER_ID = 1, TRANSFER_SUCCESS = 1 };

static const char *value_or(const struct text_map *map, const char *key, const char *otherwise)
{
        const char *value = text_map_get(map, key);

        return value != NULL ? value : otherwise;
}

static void put_server(const struct agent *agent, const struct service_record *service, bool wan,
                       struct byte_buffer *b)
{
        const struct catalog_node *node =
            &store_node_get(agent->store, service->service.node)->node;
        const struct check_record *alive = store_check_get(agent->store, node->name, "serfHealth");
        size_t begun;

        // Any node may register a service of that name.
        if (server_name_of(agent->server, node->id) == NULL || alive == NULL ||
            store_health_of(alive->check.status) != STORE_PASSING)
                return;
        begun = pb_begin(b, LIST_SERVER);
        pb_put_text(b, SERVER_ID, node->id);
        pb_put_text(b, SERVER_ADDRESS,
                    wan ? value_or(&node->tagged_addresses, "wan", node->address) : node->address);
        pb_put_text(b, SERVER_VERSION, value_or(&service->service.meta, "version", ""));
        pb_end(b, begun);
}

static void on_changed(struct watch *watch)
{
        task_resume(watch->arg, NULL, json_null());
}

static void unwatch(struct task *task)
{
        struct grpc_job *job = task->data;

        watch_remove(store_watches(task->agent->store), &job->watch);
}

void grpc_watch_servers(struct task *task)
{
        bool wan = grpc_field(task, WATCH_WAN, PB_VARINT).value != 0;
        struct byte_buffer message = BYTE_BUFFER_INIT;
        const struct service_record *service;
        struct grpc_job *job = task->data;
        struct store_iter it;

        store_instances(task->agent->store, SERVERS_SERVICE, &it);
        while ((service = store_next_service(&it)) != NULL)
                put_server(task->agent, service, wan, &message);
        // An empty list only means that the catalog is behind: this server is there.
        if (message.len > 0 && !grpc_update(task, &message))
                return;
        task_suspend(task, unwatch, grpc_watch_servers);
        job->watch = (struct watch){.fire = on_changed, .arg = task};
        store_watch_name(task->agent->store, &job->watch, STORE_WATCH_SERVICE, SERVERS_SERVICE);
}

void grpc_dataplane_features(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;

        for (unsigned feature = WATCH_SERVERS; feature <= FIPS; feature++) {
                size_t begun = pb_begin(&message, LIST_FEATURE);

                pb_put_uint(&message, FEATURE_NAME, feature);
                pb_put_uint(&message, FEATURE_SUPPORTED,
                            feature == WATCH_SERVERS || feature == EDGE_CERTIFICATES);
                pb_end(&message, begun);
        }
        grpc_answer(task, &message);
}

void grpc_refuse_envoy(struct task *task)
{
        grpc_refuse(task, GRPC_UNIMPLEMENTED,
                    "Lictor does not configure Envoy: use `lictor connect proxy`");
}

static void on_operated(void *arg, const struct operator_answer *answer)
{
        struct error error;

        // The answer may be the leader's.
        if (answer->status == 200)
                task_resume(arg, NULL, json_null());
        else
                task_resume(arg, error_receive(&error, answer->body, answer->body_len), NULL);
}

static void answer_transferred(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;

        pb_put_uint(&message, TRANSFER_SUCCESS, true);
        grpc_answer(task, &message);
}

void grpc_transfer_leader(struct task *task)
{
        struct operator_request request = {.action = OPERATOR_TRANSFER};

        snprintf(request.argument, sizeof(request.argument), "%s", grpc_text(task, TRANSFER_ID));
        task_suspend(task, NULL, answer_transferred);
        server_operate(task->agent->server, &request, on_operated, task);
}
