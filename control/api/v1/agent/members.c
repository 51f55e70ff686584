#include "control/api/v1/agent/members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/memory.h"
#include "control/base/filter/filter.h"

// Longer than a packet's names and tags can be.
#define TEXT_MAX 1024

static const char *const versions[GOSSIP_VERSION_COUNT] = {
    "ProtocolMin", "ProtocolMax", "ProtocolCur", "DelegateMin", "DelegateMax", "DelegateCur"};

static void keep_slice(struct arena *arena, struct pack_slice *slice)
{
        if (slice->length > 0)
                slice->bytes = memcpy(arena_get(arena, slice->length), slice->bytes, slice->length);
}

struct api_members *api_members_copy(const struct serf *first, const struct serf *second)
{
        const size_t first_count = first != NULL ? serf_member_count(first) : 0;
        struct api_members *copy = memory_get_zeroed(1, sizeof(*copy));

        copy->count = first_count + (second != NULL ? serf_member_count(second) : 0);
        copy->items = arena_get(&copy->arena, copy->count * sizeof(*copy->items));
        for (size_t i = 0; i < copy->count; i++) {
                copy->items[i] = i < first_count ? *serf_member_at(first, i)
                                                 : *serf_member_at(second, i - first_count);
                keep_slice(&copy->arena, &copy->items[i].name);
                keep_slice(&copy->arena, &copy->items[i].meta);
        }
        return copy;
}

void api_members_release(void *take_members)
{
        arena_fini(&((struct api_members *)take_members)->arena);
        free(take_members);
}

const char *api_member_address(const struct serf_member *member, char out[INET6_ADDRSTRLEN])
{
        struct sockaddr_storage address;

        *out = '\0';
        pool_address_to(&member->address, &address);
        uv_ip_name((const struct sockaddr *)&address, out, INET6_ADDRSTRLEN);
        return out;
}

static int status_number(enum serf_status status)
{
        switch (status) {
        case SERF_ALIVE:
                return 1;
        case SERF_LEAVING:
                return 2;
        case SERF_LEFT:
                return 3;
        case SERF_FAILED:
                return 4;
        }
        return 0;
}

static void put_slice(struct json_writer *w, struct pack_slice text)
{
        json_writer_string_len(w, text.length > 0 ? (const char *)text.bytes : "", text.length);
}

static void write_tags(struct json_writer *w, struct pack_slice meta)
{
        struct tag_reader reader;
        char name[256];
        struct tag tag;

        json_writer_begin_object(w);
        if (tags_open(meta, &reader) == 0) {
                while (tags_next(&reader, &tag)) {
                        snprintf(name, sizeof(name), "%.*s",
                                 (int)(tag.name.length < 255 ? tag.name.length : 255),
                                 tag.name.length > 0 ? (const char *)tag.name.bytes : "");
                        json_writer_key(w, name);
                        put_slice(w, tag.value);
                }
        }
        json_writer_end_object(w);
}

static void write_member(struct json_writer *w, const struct serf_member *member)
{
        char ip[INET6_ADDRSTRLEN];

        json_writer_begin_object(w);
        json_writer_key(w, "Name");
        put_slice(w, member->name);
        json_writer_put_string(w, "Addr", api_member_address(member, ip));
        json_writer_put_uint(w, "Port", member->address.port);
        json_writer_key(w, "Tags");
        write_tags(w, member->meta);
        json_writer_put_int(w, "Status", status_number(member->status));
        for (int i = 0; i < GOSSIP_VERSION_COUNT; i++)
                json_writer_put_uint(w, versions[i], member->versions[i]);
        json_writer_end_object(w);
}

void api_write_self(const struct api *api, struct json_writer *w)
{
        const struct serf *serf = members_serf(api->agent->members, MEMBER_LAN);

        if (serf != NULL)
                write_member(w, serf_self(serf));
        else
                json_writer_null(w);
}

static const char *text_of(struct pack_slice slice, char out[TEXT_MAX])
{
        snprintf(out, TEXT_MAX, "%.*s", (int)slice.length,
                 slice.length > 0 ? (const char *)slice.bytes : "");
        return out;
}

static bool test_tags(const struct filter_test *test, struct pack_slice meta)
{
        const char *part = filter_test_part(test, 1);
        const char *name = part != NULL ? part : filter_test_wanted(test);
        struct pack_slice value;
        const bool has = name != NULL && tags_find(meta, name, &value);
        struct tag_reader reader;
        char text[TEXT_MAX];
        struct tag tag;

        if (part != NULL)
                return filter_test_text(test, has ? text_of(value, text) : NULL);
        return filter_test_set(test, has,
                               tags_open(meta, &reader) < 0 || !tags_next(&reader, &tag));
}

static bool test_member(void *arg, const struct filter_test *test,
                        const struct filter_binding *binding)
{
        const struct serf_member *member = arg;
        const char *field = filter_test_part(test, 0);
        char text[TEXT_MAX];

        (void)binding;
        if (strcmp(field, "Name") == 0)
                return filter_test_text(test, text_of(member->name, text));
        if (strcmp(field, "Addr") == 0)
                return filter_test_text(test, api_member_address(member, text));
        if (strcmp(field, "Tags") == 0)
                return test_tags(test, member->meta);
        for (int i = 0; i < GOSSIP_VERSION_COUNT; i++) {
                if (strcmp(field, versions[i]) == 0)
                        return filter_test_number(test, member->versions[i]);
        }
        return filter_test_number(test, strcmp(field, "Port") == 0 ? member->address.port
                                                                   : status_number(member->status));
}

static void write_members(struct api_writing *writing)
{
        const struct api_members *members = writing->given;
        const struct filter *filter = writing->read.filter;
        struct selection *found = &writing->found;
        char name[TEXT_MAX];

        found->is_barred = !acl_allows_any(writing->read.identity, ACL_NODE, ACL_READ);
        json_writer_begin_array(&writing->w);
        for (size_t i = 0;
             i < members->count && selection_wants_more(found) && api_writing_goes_on(writing, 0);
             i++) {
                struct serf_member *member = &members->items[i];

                if (selection_may_list(found, ACL_NODE, text_of(member->name, name)) &&
                    (filter == NULL || filter_matches_by(filter, test_member, member)))
                        write_member(&writing->w, member);
        }
        json_writer_end_array(&writing->w);
}

void api_agent_members(struct http_request *request, void *app)
{
        static const struct api_query query = {{.rows = ROWS_MEMBERS},
                                               .write = write_members,
                                               .release = api_members_release,
                                               .is_own = true};
        struct api *api = app;
        bool wan = *api_param(request, "wan") != '\0';
        const struct serf *serf = members_serf(api->agent->members, wan ? MEMBER_WAN : MEMBER_LAN);
        const char *segment = api_param(request, "segment");
        bool is_one = *segment != '\0' && strcmp(segment, "_all") != 0;

        if (is_one && wan) {
                http_reply_text(request, 400, "Cannot provide a segment with wan=true");
                return;
        }
        if (is_one) {
                http_reply_text(request, 500,
                                "Network segments are not supported in this version of Consul");
                return;
        }
        api_read_own(api, request, &query, "", api_members_copy(serf, NULL));
}

static void put_number(struct json_writer *w, const char *key, uint64_t value)
{
        char text[24];

        snprintf(text, sizeof(text), "%llu", (unsigned long long)value);
        json_writer_put_string(w, key, text);
}

static void write_pool_stats(const struct api *api, struct json_writer *w, enum member_pool pool)
{
        const struct serf *serf = members_serf(api->agent->members, pool);
        struct serf_statistics statistics;

        if (serf == NULL)
                return;
        serf_statistics(serf, &statistics);
        json_writer_key(w, pool == MEMBER_LAN ? "serf_lan" : "serf_wan");
        json_writer_begin_object(w);
        put_number(w, "coordinate_resets", statistics.coordinate_resets);
        json_writer_put_string(w, "encrypted",
                               members_encrypted(api->agent->members, pool) ? "true" : "false");
        put_number(w, "event_queue", statistics.event_queue);
        put_number(w, "event_time", statistics.event_clock);
        put_number(w, "failed", statistics.failed);
        put_number(w, "health_score", statistics.health_score);
        put_number(w, "intent_queue", statistics.intent_queue);
        put_number(w, "left", statistics.left);
        put_number(w, "member_time", statistics.member_clock);
        put_number(w, "members", serf_member_count(serf));
        put_number(w, "query_queue", statistics.query_queue);
        put_number(w, "query_time", statistics.query_clock);
        json_writer_end_object(w);
}

void api_write_gossip_stats(const struct api *api, struct json_writer *w)
{
        write_pool_stats(api, w, MEMBER_LAN);
        write_pool_stats(api, w, MEMBER_WAN);
}
