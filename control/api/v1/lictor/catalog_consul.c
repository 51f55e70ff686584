// Summaries among Consul's servers: their answer is loaded into a store and summed up whole. The
// agent's own copy will not do, since it is read with another token and is of one datacenter.

#include "control/agent/rpc_client.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/forward.h"
#include "control/api/request/limits.h"
#include "control/api/v1/lictor/catalog.h"
#include "control/cluster/consul_mirror/rpc/dump.h"
#include "control/state/store/store_write.h"

static bool is_of_service(const struct catalog_read *read)
{
        return read->name != NULL && read->kind == SUMMARY_SERVICES;
}

// The store refuses a check whose service is hidden from the token, which is as it should be.
static void load_node(struct store *store, const struct consul_node *node)
{
        struct error error;

        (void)store_set_node(store, &node->node, &error);
        for (size_t i = 0; i < node->service_count; i++)
                (void)store_set_service(store, &node->services[i], &error);
        for (size_t i = 0; i < node->check_count; i++)
                (void)store_set_check(store, &node->checks[i], &error);
}

static int load_nodes(struct store *store, struct pack_slice body, struct arena *arena)
{
        struct consul_dump dump;
        int ret = consul_dump_get(body, "", arena, &dump);

        for (size_t i = 0; ret == 0 && i < dump.node_count; i++)
                load_node(store, &dump.nodes[i]);
        return ret;
}

static int load_instances(struct store *store, struct pack_slice body, struct arena *arena)
{
        struct mirror_answer answer;
        int ret = consul_part_get(MIRROR_SERVICE, body, arena, &answer);

        for (size_t i = 0; ret == 0 && i < answer.count; i++) {
                struct mirror_instance *instance = &answer.instances[i];

                load_node(store, &(struct consul_node){instance->node, &instance->service,
                                                       instance->checks, 1, instance->check_count});
        }
        return ret;
}

static void reply(struct catalog_read *read, struct pack_slice body)
{
        struct store *store = store_create();
        struct arena arena = ARENA_INIT;
        struct consul_meta meta;
        int ret;

        read->begun_ns = catalog_cpu_ns();
        store_begin(store, 1);
        ret = (is_of_service(read) ? load_instances : load_nodes)(store, body, &arena);
        store_commit(store);
        if (ret == 0 && consul_meta_get(body, &meta) == 0)
                catalog_reply(read, &(struct summary_view){store, NULL, meta.is_filtered},
                              (struct catalog_cursor){.position = meta.index,
                                                      .has_leader = meta.known_leader});
        else
                http_reply_text(read->request, 500, ERROR_UNREADABLE_TEXT);
        arena_fini(&arena);
        store_destroy(store);
}

static void on_answered(void *arg, const struct error *error, struct pack_slice body)
{
        struct catalog_read *read = arg;

        http_request_on_cancel(read->request, NULL, NULL);
        if (error != NULL)
                api_reply_error(read->request, error);
        else
                reply(read, body);
        catalog_read_end(read);
}

void catalog_ask_consul(struct catalog_read *take_read)
{
        struct catalog_read *read = take_read;
        const uint64_t now_ms = uv_now(read->timer.loop);
        struct consul_client_question question = {.method = "Internal.NodeDump",
                                                  .repeatable = true,
                                                  .timeout_ms =
                                                      api_call_timeout_ms(read->api, read->request),
                                                  .done = on_answered,
                                                  .arg = read};
        struct consul_query query = CONSUL_QUERY_INIT;

        query.options.datacenter = api_datacenter(read->api, read->request);
        query.token = api_secret(read->api, read->request);
        query.options.stale = true;
        if (read->seen.epoch == 0 && read->deadline_ms > now_ms) {
                query.options.min_index = read->seen.position;
                query.options.max_wait_ns = (int64_t)(read->deadline_ms - now_ms) * 1000000;
        }
        if (is_of_service(read)) {
                question.method = "Health.ServiceNodes";
                query.service_name = read->name;
        } else if (read->name != NULL) {
                question.method = "Internal.NodeInfo";
                query.node = read->name;
        }
        read->call = rpc_client_read(read->api->agent, &query, &question);
        if (read->call == NULL)
                on_answered(read, error_of(ERROR_OTHER), (struct pack_slice){NULL, 0});
}
