#include "control/cluster/consul_mirror/rpc/stream_events.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/protobuf/protobuf.h"
#include "control/cluster/consul_mirror/rows.h"
#include "control/cluster/subscribe/subscribe_codec.h"
#include "control/state/records/record_json.h"

// Field numbers are those of Consul's proto/pbsubscribe and proto/pbservice.

#define TOPIC_SERVICE_LIST 7

enum {
        REQUEST_TOPIC = 1,
        REQUEST_KEY,
        REQUEST_TOKEN,
        REQUEST_DATACENTER = 5,
        REQUEST_WILDCARD = 9,
        REQUEST_SUBJECT
};
enum { EVENT_INDEX = 1, EVENT_END, EVENT_RESTART, EVENT_BATCH, EVENT_HEALTH = 10, EVENT_NAME = 12 };

void stream_request_put(struct byte_buffer *out, const char *service, const char *datacenter,
                        const char *token)
{
        size_t subject;

        pb_put_uint(out, REQUEST_TOPIC,
                    service != NULL ? SUBSCRIBE_SERVICE_HEALTH : TOPIC_SERVICE_LIST);
        pb_put_text(out, REQUEST_TOKEN, token);
        pb_put_text(out, REQUEST_DATACENTER, datacenter);
        if (service == NULL) {
                pb_put_uint(out, REQUEST_WILDCARD, 1);
                return;
        }
        // Servers before 1.13 know the key only, later ones prefer the subject.
        pb_put_text(out, REQUEST_KEY, service);
        subject = pb_begin(out, REQUEST_SUBJECT);
        pb_put_text(out, 1, service);
        pb_end(out, subject);
}

// --- Messages.

#define FIELDS_MAX 16u

struct reading {
        struct arena *arena;
        bool is_damaged;
};

// A message with its fields by number; absent ones are all zeroes.
struct message {
        struct pb_reader whole;
        struct pb_field last[FIELDS_MAX];
        uint32_t counts[FIELDS_MAX];
};

static bool has_bytes(struct reading *r, const struct pb_field *field)
{
        r->is_damaged |= field->number != 0 && field->wire != PB_BYTES;
        return field->wire == PB_BYTES && field->len > 0;
}

static struct message message_of(struct reading *r, const struct pb_field *field)
{
        struct message message = {.whole = {NULL, NULL}};
        struct pb_reader reader;
        struct pb_field next;
        int ret;

        if (!has_bytes(r, field))
                return message;
        reader = message.whole = (struct pb_reader){field->bytes, field->bytes + field->len};
        while ((ret = pb_next(&reader, &next)) > 0) {
                if (next.number >= FIELDS_MAX)
                        continue;
                message.last[next.number] = next;
                message.counts[next.number]++;
        }
        r->is_damaged |= ret < 0;
        return message;
}

// The next item of a repeated field, of which the message has counted another.
static struct pb_field next_item(struct pb_reader *reader, uint32_t number)
{
        struct pb_field field = {.number = 0};

        while (pb_next(reader, &field) > 0 && field.number != number)
                continue;
        return field;
}

static const char *text_of(struct reading *r, const struct pb_field *field)
{
        return has_bytes(r, field) ? arena_text(r->arena, field->bytes, field->len) : "";
}

static struct text_list list_of(struct reading *r, const struct message *m, uint32_t number)
{
        const char **items = arena_get(r->arena, m->counts[number] * sizeof(*items));
        struct pb_reader reader = m->whole;

        for (uint32_t i = 0; i < m->counts[number]; i++) {
                const struct pb_field item = next_item(&reader, number);

                items[i] = text_of(r, &item);
        }
        return (struct text_list){items, m->counts[number]};
}

// Sort the entries of a map, which begin with their keys.
static void sort_entries(struct reading *r, void *entries, size_t count, size_t size)
{
        qsort(entries, count, size, text_order);
        for (size_t i = 1; i < count; i++)
                r->is_damaged |=
                    text_order((char *)entries + (i - 1) * size, (char *)entries + i * size) == 0;
}

static struct text_map map_of(struct reading *r, const struct message *m, uint32_t number)
{
        struct text_pair *pairs = arena_get(r->arena, m->counts[number] * sizeof(*pairs));
        struct pb_reader reader = m->whole;

        for (uint32_t i = 0; i < m->counts[number]; i++) {
                const struct pb_field item = next_item(&reader, number);
                const struct message entry = message_of(r, &item);

                pairs[i] =
                    (struct text_pair){text_of(r, &entry.last[1]), text_of(r, &entry.last[2])};
        }
        sort_entries(r, pairs, m->counts[number], sizeof(*pairs));
        return (struct text_map){pairs, m->counts[number]};
}

static struct service_address_map addresses_of(struct reading *r, const struct message *m,
                                               uint32_t number)
{
        struct service_address *items = arena_get(r->arena, m->counts[number] * sizeof(*items));
        struct pb_reader reader = m->whole;

        for (uint32_t i = 0; i < m->counts[number]; i++) {
                const struct pb_field item = next_item(&reader, number);
                const struct message entry = message_of(r, &item);
                const struct message value = message_of(r, &entry.last[2]);

                items[i].key = text_of(r, &entry.last[1]);
                items[i].address = text_of(r, &value.last[1]);
                items[i].port = (int32_t)value.last[2].value;
        }
        sort_entries(r, items, m->counts[number], sizeof(*items));
        return (struct service_address_map){items, m->counts[number]};
}

// --- Instances.

static void get_node(struct reading *r, const struct pb_field *field, struct catalog_node *out)
{
        const struct message m = message_of(r, field);

        *out = (struct catalog_node)CATALOG_NODE_INIT;
        out->id = text_of(r, &m.last[1]);
        out->name = text_of(r, &m.last[2]);
        out->address = text_of(r, &m.last[3]);
        out->datacenter = text_of(r, &m.last[4]);
        out->tagged_addresses = map_of(r, &m, 5);
        out->meta = map_of(r, &m, 6);
}

static const char *proxy_json_of(struct reading *r, const struct pb_field *field)
{
        const struct message m = message_of(r, field);
        const char *destination = text_of(r, &m.last[1]), *text;
        json_t *json;

        if (*destination == '\0')
                return "";
        json = json_pack("{s:s}", "DestinationServiceName", destination);
        text = record_json(json, r->arena);
        json_decref(json);
        return text != NULL ? text : "";
}

static void get_service(struct reading *r, const struct pb_field *field,
                        struct catalog_service *out)
{
        const struct message m = message_of(r, field);
        const struct message weights = message_of(r, &m.last[8]);
        const struct message connect = message_of(r, &m.last[12]);

        *out = (struct catalog_service)CATALOG_SERVICE_INIT;
        out->kind = text_of(r, &m.last[1]);
        out->id = text_of(r, &m.last[2]);
        out->name = text_of(r, &m.last[3]);
        out->tags = list_of(r, &m, 4);
        out->address = text_of(r, &m.last[5]);
        out->meta = map_of(r, &m, 6);
        out->port = (int32_t)m.last[7].value;
        out->weight_passing = (int32_t)weights.last[1].value;
        out->weight_warning = (int32_t)weights.last[2].value;
        out->proxy_json = proxy_json_of(r, &m.last[11]);
        out->connect_json = connect.last[1].value != 0 ? "{\"Native\":true}" : "";
        out->tagged_addresses = addresses_of(r, &m, 15);
}

static void get_check(struct reading *r, const struct pb_field *field, struct catalog_check *out)
{
        const struct message m = message_of(r, field);

        *out = (struct catalog_check)CATALOG_CHECK_INIT;
        out->id = text_of(r, &m.last[2]);
        out->name = text_of(r, &m.last[3]);
        out->status = text_of(r, &m.last[4]);
        out->output = text_of(r, &m.last[6]);
        out->service_id = text_of(r, &m.last[7]);
}

static void add_instance(struct reading *r, const struct message *update,
                         struct stream_events *events)
{
        const struct message m = message_of(r, &update->last[2]);
        struct mirror_instance instance = {.is_gone = update->last[1].value == SUBSCRIBE_DEREGISTER,
                                           .check_count = m.counts[3]};
        struct pb_reader reader = m.whole;

        get_node(r, &m.last[1], &instance.node);
        get_service(r, &m.last[2], &instance.service);
        instance.checks = arena_get(r->arena, instance.check_count * sizeof(*instance.checks));
        for (size_t i = 0; i < instance.check_count; i++) {
                const struct pb_field item = next_item(&reader, 3);

                get_check(r, &item, &instance.checks[i]);
        }
        r->is_damaged |= mirror_instance_complete(&instance) < 0;
        ARRAY_RESERVE(events->instances, events->instance_count, events->instance_capacity);
        events->instances[events->instance_count++] = instance;
}

// --- Events.

static void add_update(struct reading *r, const struct message *event, struct stream_events *events)
{
        bool is_instance = event->counts[EVENT_HEALTH] > 0;
        const struct message update =
            message_of(r, &event->last[is_instance ? EVENT_HEALTH : EVENT_NAME]);
        const char *name = is_instance ? "" : text_of(r, &update.last[2]);

        if (is_instance)
                add_instance(r, &update, events);
        if (*name != '\0' && update.last[1].value == SUBSCRIBE_REGISTER) {
                ARRAY_RESERVE(events->names, events->name_count, events->name_capacity);
                events->names[events->name_count++] = name;
        }
}

int stream_events_add(struct stream_events *events, const uint8_t *bytes, size_t len)
{
        const struct pb_field whole = {.wire = PB_BYTES, .bytes = bytes, .len = len};
        struct reading r = {.arena = &events->arena};
        const struct message event = message_of(&r, &whole);
        const struct message batch = message_of(&r, &event.last[EVENT_BATCH]);
        struct pb_reader reader = batch.whole;

        events->index = event.last[EVENT_INDEX].value;
        events->ends_snapshot = event.last[EVENT_END].value != 0;
        add_update(&r, &event, events);
        for (uint32_t i = 0; i < batch.counts[1] && !r.is_damaged; i++) {
                const struct pb_field item = next_item(&reader, 1);
                const struct message inner = message_of(&r, &item);

                add_update(&r, &inner, events);
        }
        // Only a request with an index is told to begin anew.
        return r.is_damaged || event.counts[EVENT_RESTART] > 0 ? -EBADMSG : 0;
}

void stream_events_clear(struct stream_events *events)
{
        arena_fini(&events->arena);
        free(events->instances);
        free(events->names);
        *events = (struct stream_events){.index = 0};
}
