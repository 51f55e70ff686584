#include <errno.h>
#include <string.h>

#include "control/api/v1/rows.h"
#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/bytes/memory.h"
#include "control/wire/consul_codec/records.h"

static void reply_value(struct http_request *request, const struct kv_record *row)
{
        char *copy = memcpy(memory_get(row->value_len), kv_record_value(row), row->value_len);

        api_reply_raw_headers(request);
        http_reply_bytes(request, 200, "text/plain", copy, row->value_len);
}

static int write_kv(struct via_consul_reply *reply, struct msgpack_reader *r, struct json_writer *w)
{
        struct kv_record *record = consul_get_kv_record(r, &reply->arena);

        if (record == NULL)
                return -EBADMSG;
        api_write_kv(w, record, true);
        record_release(&record->head);
        return 0;
}

static void reply_raw(struct via_consul_reply *reply, struct pack_slice list)
{
        struct msgpack_reader r = pack_reader_of(list);
        struct kv_record *record;
        uint32_t count = 0;

        record = pack_get_array(&r, &count) == 0 ? consul_get_kv_record(&r, &reply->arena) : NULL;
        if (record == NULL) {
                via_consul_refuse(reply, NULL);
                return;
        }
        reply_value(reply->request, record);
        record_release(&record->head);
}

void via_consul_print_key(struct via_consul_reply *reply)
{
        struct pack_slice list = via_consul_member(reply, "Entries");
        bool is_raw = http_request_param(reply->request, "raw") != NULL &&
                      http_request_param(reply->request, "recurse") == NULL;

        if (via_consul_is_empty(list))
                http_reply_empty(reply->request, 404);
        else if (is_raw)
                reply_raw(reply, list);
        else
                via_consul_print_items(reply, list, write_kv);
}

static int write_session(struct via_consul_reply *reply, struct msgpack_reader *r,
                         struct json_writer *w)
{
        struct session_record *record = consul_get_session_record(r, &reply->arena);

        if (record == NULL)
                return -EBADMSG;
        api_write_session(&reply->api->view, w, record);
        record_release(&record->head);
        return 0;
}

void via_consul_print_sessions(struct via_consul_reply *reply)
{
        via_consul_print_items(reply, via_consul_member(reply, "Sessions"), write_session);
}

void via_consul_print_renewed(struct via_consul_reply *reply)
{
        struct pack_slice list = via_consul_member(reply, "Sessions");

        if (via_consul_is_empty(list))
                http_reply_text(reply->request, 404, "Session id '%.60s' not found", reply->name);
        else
                via_consul_print_items(reply, list, write_session);
}

struct packed_coordinate {
        const char *node, *segment;
        struct pack_slice at;
};

static int write_coordinate(struct via_consul_reply *reply, struct msgpack_reader *r,
                            struct json_writer *w)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct packed_coordinate, node, "Node", WIRE_TEXT),
            WIRE_FIELD(struct packed_coordinate, segment, "Segment", WIRE_TEXT),
            WIRE_FIELD(struct packed_coordinate, at, "Coord", WIRE_VALUE),
        };
        struct packed_coordinate packed = {.node = "", .segment = ""};
        struct coordinate at;
        struct msgpack_reader value;
        bool has;

        if (wire_get(r, fields, 3, &reply->arena, &packed) < 0 || packed.at.length == 0)
                return -EBADMSG;
        value = pack_reader_of(packed.at);
        if (consul_get_coordinate(&value, &at, &has) < 0 || !has)
                return -EBADMSG;
        api_write_coordinate_of(w, packed.node, packed.segment, &at);
        return 0;
}

void via_consul_print_coordinates(struct via_consul_reply *reply)
{
        struct pack_slice list = via_consul_member(reply, "Coordinates");

        if (*reply->name != '\0' && via_consul_is_empty(list))
                http_reply_empty(reply->request, 404);
        else
                via_consul_print_items(reply, list, write_coordinate);
}
