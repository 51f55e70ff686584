#include "control/api/consul_rpc/bridge.h"

#include <errno.h>
#include <stdlib.h>

#include "control/agent/rpc_client.h"
#include "control/base/bytes/memory.h"
#include "control/state/store/store_write.h"
#include "control/wire/consul_codec/records.h"

#define BACKLOG_MAX ((size_t)64 << 20)

struct bridge {
        const struct agent *agent;
        const struct subscribe_request *request;
        struct bridge_subscriber subscriber;
        struct consul_client_call *call;
        struct store *known; // the instances that the subscriber has; NULL before the first answer
        uint64_t index;
};

// --- An answer as a store.

static int load(struct store *store, const void *take_record)
{
        return take_record != NULL ? store_load(store, take_record) : -EBADMSG;
}

static int load_instance(struct store *store, struct msgpack_reader *r, struct arena *arena)
{
        struct pack_slice packed;
        struct msgpack_reader part;
        struct node_record *node;
        uint32_t count;

        if (wire_next_value(r, &packed) < 0)
                return -EBADMSG;
        part = wire_reader_of(wire_member(packed, "Node"));
        node = consul_get_node_record(&part, arena);
        part = wire_reader_of(wire_member(packed, "Service"));
        if (load(store, node) < 0 ||
            load(store, consul_get_service_record(&part, node->node.name, arena)) < 0)
                return -EBADMSG;
        part = wire_reader_of(wire_member(packed, "Checks"));
        if (pack_get_array(&part, &count) < 0)
                return -EBADMSG;
        for (; count > 0; count--) {
                if (load(store, consul_get_check_record(&part, arena)) < 0)
                        return -EBADMSG;
        }
        return 0;
}

// returns  NULL for an answer that cannot be read.
static struct store *store_of(struct pack_slice body)
{
        struct msgpack_reader r = wire_reader_of(wire_member(body, "Nodes"));
        struct store *store = store_create();
        struct arena arena = ARENA_INIT;
        uint32_t count = 0;
        int ret = pack_get_array(&r, &count);

        store_begin(store, 1);
        for (; ret == 0 && count > 0; count--) {
                ret = load_instance(store, &r, &arena);
                arena_reset(&arena);
        }
        store_commit(store);
        arena_fini(&arena);
        if (ret == 0)
                return store;
        store_destroy(store);
        return NULL;
}

// --- Events.

static void send_event(struct grpc_call *to, struct byte_buffer *take_event)
{
        if (take_event->len > 0)
                grpc_call_send_one(to, take_event);
        byte_buffer_fini(take_event);
}

// One event registers all instances and deregisters those that are gone.
static void send_changes(const struct store *before, const struct store *now, uint64_t index,
                         struct grpc_call *to)
{
        size_t room = store_count(before, STORE_SERVICES) + store_count(now, STORE_SERVICES),
               count = 0;
        struct subscribe_change *changes = memory_get((room + 1) * sizeof(*changes));
        struct byte_buffer event = BYTE_BUFFER_INIT;
        const struct service_record *record;
        struct store_iter it;

        store_services(before, &it);
        while ((record = store_next_service(&it)) != NULL) {
                if (store_service_get(now, record->service.node, record->service.id) == NULL)
                        changes[count++] = (struct subscribe_change){record, SUBSCRIBE_DEREGISTER};
        }
        store_services(now, &it);
        while ((record = store_next_service(&it)) != NULL)
                changes[count++] = (struct subscribe_change){record, SUBSCRIBE_REGISTER};
        if (count > 0)
                subscribe_event_encode(now, index, changes, count, &event);
        send_event(to, &event);
        free(changes);
}

static void advance(struct bridge *bridge, struct store *take_now, uint64_t index)
{
        struct grpc_call *to = bridge->subscriber.call;
        struct byte_buffer event = BYTE_BUFFER_INIT;

        if (bridge->known == NULL) {
                if (bridge->request->index > 0)
                        subscribe_new_snapshot_encode(&event);
                send_event(to, &event);
                send_changes(take_now, take_now, index, to);
                subscribe_end_of_snapshot_encode(index, &event);
                send_event(to, &event);
        } else {
                if (index != bridge->index)
                        send_changes(bridge->known, take_now, index, to);
                store_destroy(bridge->known);
        }
        bridge->known = take_now;
        bridge->index = index;
}

// --- Calls.

static bool ask(struct bridge *bridge);

static void on_answered(void *arg, const struct error *error, struct pack_slice body)
{
        struct bridge *bridge = arg;
        static const struct error behind = {.text = "the subscriber does not keep up"};
        struct consul_meta meta;
        struct store *now = NULL;

        bridge->call = NULL;
        if (grpc_call_backlog(bridge->subscriber.call) > BACKLOG_MAX)
                error = &behind;
        if (error == NULL && consul_meta_get(body, &meta) == 0)
                now = store_of(body);
        if (now != NULL)
                advance(bridge, now, meta.index > 0 ? meta.index : 1);
        if (now == NULL || !ask(bridge))
                bridge->subscriber.failed(bridge->subscriber.arg,
                                          error != NULL ? error
                                                        : ERROR_SAYING(ERROR_UNREADABLE_TEXT));
}

static bool ask(struct bridge *bridge)
{
        const struct consul_client_question question = {.method = "Health.ServiceNodes",
                                                        .repeatable = true,
                                                        .done = on_answered,
                                                        .arg = bridge};
        struct consul_query query = CONSUL_QUERY_INIT;

        query.options.datacenter = bridge->request->datacenter;
        query.service_name = bridge->request->key;
        query.token = bridge->request->token;
        query.options.connect = bridge->request->topic == SUBSCRIBE_SERVICE_HEALTH_CONNECT;
        query.options.min_index = bridge->index;
        query.options.stale = true;
        bridge->call = rpc_client_read(bridge->agent, &query, &question);
        return bridge->call != NULL;
}

struct bridge *bridge_start(const struct agent *agent, const struct subscribe_request *request,
                            const struct bridge_subscriber *subscriber)
{
        struct bridge *bridge = memory_get(sizeof(*bridge));

        *bridge = (struct bridge){.agent = agent, .request = request, .subscriber = *subscriber};
        if (ask(bridge))
                return bridge;
        free(bridge);
        return NULL;
}

void bridge_stop(struct bridge *take_bridge)
{
        if (take_bridge == NULL)
                return;
        if (take_bridge->call != NULL)
                consul_client_cancel(take_bridge->call);
        if (take_bridge->known != NULL)
                store_destroy(take_bridge->known);
        free(take_bridge);
}
