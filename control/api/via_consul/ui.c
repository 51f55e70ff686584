// The web interface's lists, from the dumps of Consul's servers.

#include <errno.h>
#include <string.h>

#include "control/api/v1/internal_ui.h"
#include "control/api/via_consul/via_consul_internal.h"
#include "control/state/store/store_write.h"
#include "control/wire/consul_codec/records.h"

static void finish(struct via_consul_reply *reply, struct json_writer *take_json, int ret)
{
        if (ret < 0)
                via_consul_refuse(reply, take_json);
        else
                http_reply_json(reply->request, 200, take_json);
}

// --- Nodes.

static int write_node(struct via_consul_reply *reply, struct msgpack_reader *r,
                      struct json_writer *w)
{
        struct via_consul_reply parts = {.api = reply->api, .request = reply->request};
        struct msgpack_reader again = *r;
        struct catalog_node node;
        struct pack_slice dump;
        int ret;

        if (wire_next_value(r, &dump) < 0 ||
            consul_get_node(&again, &reply->arena, &node, NULL) < 0)
                return -EBADMSG;
        parts.peer = via_consul_text(&reply->arena, dump, "PeerName");
        json_writer_begin_object(w);
        json_writer_put_string(w, "ID", node.id);
        json_writer_put_string(w, "Node", node.name);
        if (*parts.peer != '\0')
                json_writer_put_string(w, "PeerName", parts.peer);
        json_writer_put_string(w, "Address", node.address);
        api_put_map(w, "TaggedAddresses", &node.tagged_addresses, true);
        api_put_map(w, "Meta", &node.meta, true);
        ret = via_consul_write_node_parts(&parts, dump, w);
        json_writer_end_object(w);
        arena_fini(&parts.arena);
        return ret;
}

void via_consul_print_ui_nodes(struct via_consul_reply *reply)
{
        struct json_writer w;
        int ret;

        json_writer_init(&w, http_request_pretty(reply->request));
        json_writer_begin_array(&w);
        ret = via_consul_write_each(reply, via_consul_member(reply, "Dump"), write_node, &w);
        if (ret == 0)
                ret = via_consul_write_each(reply, via_consul_member(reply, "ImportedDump"),
                                            write_node, &w);
        json_writer_end_array(&w);
        finish(reply, &w, ret);
}

void via_consul_print_ui_node(struct via_consul_reply *reply)
{
        struct msgpack_reader r = wire_reader_of(via_consul_member(reply, "Dump"));
        struct json_writer w;
        uint32_t count;

        if (pack_get_array(&r, &count) < 0 || count == 0) {
                http_reply_empty(reply->request, 404);
                return;
        }
        json_writer_init(&w, http_request_pretty(reply->request));
        finish(reply, &w, write_node(reply, &r, &w));
}

// --- Services: their instances are loaded into a store, and summed up as an agent's own.

// @take_record  of any kind; NULL for a row that could not be read.
static int load(struct store *store, const void *take_record)
{
        return take_record != NULL ? store_load(store, take_record) : -EBADMSG;
}

static int load_instance(struct store *store, struct pack_slice instance, struct arena *arena)
{
        const struct pack_slice node = wire_member(instance, "Node");
        struct msgpack_reader r = wire_reader_of(node);
        uint32_t count = 0;
        int ret = load(store, consul_get_node_record(&r, arena));

        r = wire_reader_of(wire_member(instance, "Service"));
        if (ret == 0)
                ret = load(store, consul_get_service_record(
                                      &r, via_consul_text(arena, node, "Node"), arena));
        r = wire_reader_of(wire_member(instance, "Checks"));
        if (ret == 0)
                ret = pack_get_array(&r, &count);
        for (; ret == 0 && count > 0; count--)
                ret = load(store, consul_get_check_record(&r, arena));
        return ret;
}

// The peer of the next instance of a list.
static const char *peek_peer(struct msgpack_reader r, struct arena *arena)
{
        struct pack_slice instance;

        return wire_next_value(&r, &instance) == 0
                   ? via_consul_text(arena, wire_member(instance, "Node"), "PeerName")
                   : "";
}

// Loads instances until the list ends or another peer's begin.
static int load_peer(struct store *store, struct msgpack_reader *r, const char *peer)
{
        struct arena arena = ARENA_INIT;
        struct pack_slice instance;
        int ret = 0;

        store_begin(store, 1);
        while (ret == 0 && !msgpack_at_end(r) && strcmp(peek_peer(*r, &arena), peer) == 0) {
                ret = wire_next_value(r, &instance);
                if (ret == 0)
                        ret = load_instance(store, instance, &arena);
                arena_reset(&arena);
        }
        store_commit(store);
        arena_fini(&arena);
        return ret;
}

static int write_summaries(struct via_consul_reply *reply, struct pack_slice instances,
                           const json_t *edges, struct json_writer *w)
{
        struct msgpack_reader r = wire_reader_of(instances);
        uint32_t count;
        int ret = pack_get_array(&r, &count);

        while (ret == 0 && !msgpack_at_end(&r)) {
                const char *peer = peek_peer(r, &reply->arena);
                struct store *store = store_create();

                ret = load_peer(store, &r, peer);
                ui_write_summaries(&(struct ui_services){store, NULL, edges, peer}, w);
                store_destroy(store);
        }
        return ret;
}

void via_consul_print_ui_services(struct via_consul_reply *reply)
{
        struct json_writer w;
        int ret;

        json_writer_init(&w, http_request_pretty(reply->request));
        json_writer_begin_array(&w);
        ret = write_summaries(reply, via_consul_member(reply, "Nodes"), NULL, &w);
        if (ret == 0)
                ret = write_summaries(reply, via_consul_member(reply, "ImportedNodes"), NULL, &w);
        json_writer_end_array(&w);
        finish(reply, &w, ret);
}

// --- Topologies.

static json_t *json_member(struct pack_slice map, const char *name)
{
        struct msgpack_reader r = wire_reader_of(wire_member(map, name));
        json_t *value;

        return wire_get_json(&r, &value) == 0 ? value : NULL;
}

static int write_side(struct via_consul_reply *reply, struct pack_slice topology,
                      const struct ui_side *side, struct json_writer *w)
{
        json_t *sources = json_member(topology, side->sources), *source;
        json_t *decisions = json_member(topology, side->decisions), *edges = json_object();
        const char *name;
        int ret;

        json_object_foreach(sources, name, source)
        {
                json_object_set_new(edges, name,
                                    json_pack("{s:O, s:O*}", "Source", source, "Intention",
                                              json_object_get(decisions, name)));
        }
        json_writer_key(w, side->instances);
        json_writer_begin_array(w);
        ret = write_summaries(reply, wire_member(topology, side->instances), edges, w);
        json_writer_end_array(w);
        json_decref(sources);
        json_decref(decisions);
        json_decref(edges);
        return ret;
}

void via_consul_print_ui_topology(struct via_consul_reply *reply)
{
        const struct pack_slice topology = via_consul_member(reply, "ServiceTopology");
        struct json_writer w;
        int ret = 0;

        json_writer_init(&w, http_request_pretty(reply->request));
        json_writer_begin_object(&w);
        json_writer_put_string(&w, "Protocol",
                               via_consul_text(&reply->arena, topology, "MetricsProtocol"));
        json_writer_put_bool(&w, "TransparentProxy",
                             wire_is_true(wire_member(topology, "TransparentProxy")));
        for (size_t i = 0; i < UI_SIDE_COUNT && ret == 0; i++)
                ret = write_side(reply, topology, &ui_sides[i], &w);
        json_writer_put_bool(&w, "FilteredByACLs",
                             wire_is_true(via_consul_member(reply, "FilteredByACLs")));
        json_writer_end_object(&w);
        finish(reply, &w, ret);
}
