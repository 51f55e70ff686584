// Peerings between JSON and protobuf. The numbers of the fields are Consul's.

#include "control/api/v1/peering.h"
#include "control/base/json/json_schema.h"
#include "control/base/text/timestamp.h"
#include "lictor/bytes.h"

#define NS_PER_S 1000000000u

enum { REQUEST_NAME = 1, ESTABLISH_TOKEN = 2, ESTABLISH_PARTITION = 3, ESTABLISH_META = 4 };
enum { GENERATE_PARTITION = 2, GENERATE_META = 5, GENERATE_ADDRESS = 6 };
enum { PAIR_KEY = 1, PAIR_VALUE = 2, TIME_SECONDS = 1, TIME_NANOS = 2, LIST_PEERING = 1 };

void peering_request_put(struct byte_buffer *b, const json_t *body, bool establishes)
{
        json_t *meta = json_object_get(body, "Meta"), *value;
        const char *key;
        size_t i;

        pb_put_text(b, REQUEST_NAME, json_schema_string(body, "PeerName"));
        pb_put_text(b, establishes ? ESTABLISH_PARTITION : GENERATE_PARTITION,
                    json_schema_string(body, "Partition"));
        json_object_foreach(meta, key, value)
        {
                size_t begun = pb_begin(b, establishes ? ESTABLISH_META : GENERATE_META);

                pb_put_text(b, PAIR_KEY, key);
                pb_put_text(b, PAIR_VALUE, json_schema_string(meta, key));
                pb_end(b, begun);
        }
        if (establishes) {
                pb_put_text(b, ESTABLISH_TOKEN, json_schema_string(body, "PeeringToken"));
                return;
        }
        json_array_foreach(json_object_get(body, "ServerExternalAddresses"), i, value)
        {
                if (json_is_string(value))
                        pb_put_text(b, GENERATE_ADDRESS, json_string_value(value));
        }
}

// --- Answers. A getter returns NULL for a field that is missing.

static struct pb_field part_of(struct pb_field message, uint32_t number)
{
        return pb_find(message.bytes, message.len, number, PB_BYTES);
}

static uint64_t number_of(struct pb_field message, uint32_t number)
{
        return pb_find(message.bytes, message.len, number, PB_VARINT).value;
}

static json_t *as_text(struct pb_field field)
{
        return json_stringn((const char *)field.bytes, field.len);
}

static json_t *get_text(struct pb_field message, uint32_t number)
{
        const struct pb_field field = part_of(message, number);

        return field.len > 0 ? as_text(field) : NULL;
}

static json_t *get_time(struct pb_field message, uint32_t number)
{
        const struct pb_field field = part_of(message, number);
        const struct timespec at = {(time_t)number_of(field, TIME_SECONDS),
                                    (long)(number_of(field, TIME_NANOS) % NS_PER_S)};
        char text[TIMESTAMP_TEXT_MAX];

        return at.tv_sec > 0 && at.tv_sec <= UINT32_MAX ? json_string(timestamp_format(at, text))
                                                        : NULL;
}

static json_t *get_list(struct pb_field message, uint32_t number, json_t *(*as)(struct pb_field))
{
        struct pb_reader reader = {message.bytes, message.bytes + message.len};
        struct pb_field field;
        json_t *list = NULL;

        while (pb_next(&reader, &field) > 0) {
                if (field.number != number || field.wire != PB_BYTES)
                        continue;
                if (list == NULL)
                        list = json_array();
                json_array_append_new(list, as(field));
        }
        return list;
}

static json_t *as_pair(struct pb_field pair)
{
        const struct pb_field key = part_of(pair, PAIR_KEY);

        return json_pack("{s%:o}", (const char *)key.bytes, key.len,
                         as_text(part_of(pair, PAIR_VALUE)));
}

static json_t *get_map(struct pb_field message, uint32_t number)
{
        json_t *pairs = get_list(message, number, as_pair), *pair;
        json_t *map = pairs != NULL ? json_object() : NULL;
        size_t i;

        json_array_foreach(pairs, i, pair) json_object_update(map, pair);
        json_decref(pairs);
        return map;
}

static json_t *as_stream_status(struct pb_field status)
{
        return json_pack("{s:o?, s:o?, s:o?, s:o?, s:o?}", "ImportedServices",
                         get_list(status, 1, as_text), "ExportedServices",
                         get_list(status, 2, as_text), "LastHeartbeat", get_time(status, 3),
                         "LastReceive", get_time(status, 4), "LastSend", get_time(status, 5));
}

static json_t *as_remote(struct pb_field remote)
{
        const struct pb_field place = part_of(remote, 3);
        json_t *locality = place.len == 0
                               ? NULL
                               : json_pack("{s:o, s:o}", "Region", as_text(part_of(place, 1)),
                                           "Zone", as_text(part_of(place, 2)));

        return json_pack("{s:o, s:o, s:o*}", "Partition", as_text(part_of(remote, 1)), "Datacenter",
                         as_text(part_of(remote, 2)), "Locality", locality);
}

static json_t *as_peering(struct pb_field message)
{
        static const char *const states[] = {"UNDEFINED", "PENDING",  "ESTABLISHING", "ACTIVE",
                                             "FAILING",   "DELETING", "TERMINATED"};
        const uint64_t state = number_of(message, 6);
        const struct {
                const char *name;
                json_t *value;
        } members[] = {
            {"ID", get_text(message, 1)},
            {"Name", get_text(message, 2)},
            {"Partition", get_text(message, 3)},
            {"DeletedAt", get_time(message, 4)},
            {"Meta", get_map(message, 5)},
            {"State", json_string(states[state < ARRAY_LEN(states) ? state : 0])},
            {"PeerID", get_text(message, 7)},
            {"PeerCAPems", get_list(message, 8, as_text)},
            {"PeerServerName", get_text(message, 9)},
            {"PeerServerAddresses", get_list(message, 10, as_text)},
            {"StreamStatus", as_stream_status(part_of(message, 13))},
            {"CreateIndex", json_integer((json_int_t)number_of(message, 11))},
            {"ModifyIndex", json_integer((json_int_t)number_of(message, 12))},
            {"Remote", as_remote(part_of(message, 17))},
        };
        json_t *peering = json_object();

        for (size_t i = 0; i < ARRAY_LEN(members); i++)
                json_object_set_new(peering, members[i].name, members[i].value);
        return peering;
}

json_t *peering_list_get(const uint8_t *bytes, size_t len)
{
        json_t *list =
            get_list((struct pb_field){.bytes = bytes, .len = len}, LIST_PEERING, as_peering);

        return list != NULL ? list : json_array();
}
