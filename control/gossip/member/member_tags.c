#include "control/gossip/member/member_tags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/uuid.h"
#include "control/base/text/duration.h"
#include "lictor/units.h"

#define TAGS_MAX 24u

/* The versions of Consul's protocol: the one spoken, and those accepted. */
#define PROTOCOL     "2"
#define PROTOCOL_MIN "2"
#define PROTOCOL_MAX "3"

/* Our own: the newest version of commands in the log that a server reads. Without it that is 1. */
#define COMMANDS "lictor_commands"

struct tag_list {
        struct tag tags[TAGS_MAX];
        char numbers[TAGS_MAX][12];
        size_t count;
};

static void add(struct tag_list *list, const char *name, const char *value)
{
        list->tags[list->count++] = (struct tag){pack_slice_of(name), pack_slice_of(value)};
}

static void add_number(struct tag_list *list, const char *name, uint32_t value)
{
        snprintf(list->numbers[list->count], sizeof(list->numbers[0]), "%u", value);
        add(list, name, list->numbers[list->count]);
}

static void add_server(struct tag_list *list, const struct member_info *info, bool wan)
{
        if (!wan && info->command_version > 1)
                add_number(list, COMMANDS, info->command_version);
        if (info->bootstrap)
                add(list, "bootstrap", "1");
        if (info->expect > 0)
                add_number(list, "expect", info->expect);
        add(list, "ft_fs", "1");
        add(list, "ft_si", "1");
        if (info->grpc_port > 0)
                add_number(list, "grpc_port", info->grpc_port);
        if (info->grpc_tls_port > 0)
                add_number(list, "grpc_tls_port", info->grpc_tls_port);
        if (info->nonvoter) {
                add(list, "nonvoter", "1");
                add(list, "read_replica", "1");
        }
        add_number(list, "port", info->port);
        add(list, "raft_vsn", "3");
        if (info->use_tls)
                add(list, "use_tls", "1");
        if (!wan && info->wan_join_port > 0)
                add_number(list, "wan_join_port", info->wan_join_port);
}

void member_tags_put(const struct member_info *info, bool wan, struct byte_buffer *out)
{
        struct tag_list list = {.count = 0};
        char kept[DURATION_TEXT_MAX];

        add(&list, "acls", info->acls ? "1" : "0");
        add(&list, "build", info->build);
        add(&list, "dc", info->datacenter);
        add(&list, "id", info->node_id);
        if (info->reconnect_timeout_ms > 0 && info->reconnect_timeout_ms <= INT64_MAX / NS_PER_MS)
                add(&list, "rc_tm",
                    duration_format((int64_t)info->reconnect_timeout_ms * NS_PER_MS, kept));
        add(&list, "role", info->role == MEMBER_SERVER ? "consul" : "node");
        add(&list, "segment", info->segment);
        add(&list, "vsn", PROTOCOL);
        add(&list, "vsn_max", PROTOCOL_MAX);
        add(&list, "vsn_min", PROTOCOL_MIN);
        if (info->role == MEMBER_SERVER)
                add_server(&list, info, wan);
        tags_put(out, list.tags, list.count);
}

static inline bool is_text(struct pack_slice slice, const char *text)
{
        return slice.length == strlen(text) && memcmp(slice.bytes, text, slice.length) == 0;
}

static void copy_text(struct pack_slice value, char *out, size_t size)
{
        if (value.length >= size || memchr(value.bytes, '\0', value.length) != NULL)
                return;
        memcpy(out, value.bytes, value.length);
        out[value.length] = '\0';
}

static uint32_t number_of(struct pack_slice value, uint32_t max)
{
        char text[12] = "", *end;
        unsigned long number;

        copy_text(value, text, sizeof(text));
        if (text[0] < '0' || text[0] > '9')
                return 0;
        number = strtoul(text, &end, 10);
        return *end == '\0' && number <= max ? (uint32_t)number : 0;
}

static uint64_t duration_ms_of(struct pack_slice value)
{
        char text[32] = "";
        int64_t ns;

        copy_text(value, text, sizeof(text));
        return duration_parse(text, &ns) == 0 && ns > 0 ? (uint64_t)(ns / NS_PER_MS) : 0;
}

static void take_tag(struct pack_slice name, struct pack_slice value, struct member_info *out)
{
        if (is_text(name, "role"))
                out->role = is_text(value, "consul") ? MEMBER_SERVER
                            : is_text(value, "node") ? MEMBER_CLIENT
                                                     : MEMBER_STRANGER;
        else if (is_text(name, "dc"))
                copy_text(value, out->datacenter, sizeof(out->datacenter));
        else if (is_text(name, "segment"))
                copy_text(value, out->segment, sizeof(out->segment));
        else if (is_text(name, "id"))
                copy_text(value, out->node_id, sizeof(out->node_id));
        else if (is_text(name, "build"))
                copy_text(value, out->build, sizeof(out->build));
        else if (is_text(name, "raft_vsn"))
                copy_text(value, out->raft_version, sizeof(out->raft_version));
        else if (is_text(name, "port"))
                out->port = (uint16_t)number_of(value, UINT16_MAX);
        else if (is_text(name, "wan_join_port"))
                out->wan_join_port = (uint16_t)number_of(value, UINT16_MAX);
        else if (is_text(name, "grpc_port"))
                out->grpc_port = (uint16_t)number_of(value, UINT16_MAX);
        else if (is_text(name, "grpc_tls_port"))
                out->grpc_tls_port = (uint16_t)number_of(value, UINT16_MAX);
        else if (is_text(name, COMMANDS))
                out->command_version = number_of(value, UINT8_MAX);
        else if (is_text(name, "expect"))
                out->expect = number_of(value, INT32_MAX);
        else if (is_text(name, "rc_tm"))
                out->reconnect_timeout_ms = duration_ms_of(value);
        else if (is_text(name, "acls"))
                out->acls = !is_text(value, "0"); // Consul has further values while they come up
        else if (is_text(name, "bootstrap"))
                out->bootstrap = true;
        else if (is_text(name, "use_tls"))
                out->use_tls = true;
        else if (is_text(name, "nonvoter"))
                out->nonvoter = true;
}

void member_tags_get(struct pack_slice meta, struct member_info *out)
{
        struct tag_reader reader;
        struct tag tag;

        memset(out, 0, sizeof(*out));
        if (tags_open(meta, &reader) < 0)
                return;
        while (tags_next(&reader, &tag))
                take_tag(tag.name, tag.value, out);
        if (!uuid_is_valid(out->node_id) || strpbrk(out->node_id, "ABCDEF") != NULL)
                out->node_id[0] = '\0';
}

bool member_is_ours(const struct member_info *info)
{
        const char *revision = strchr(info->build, ':');

        return revision != NULL && strcmp(revision + 1, MEMBER_BUILD_REVISION) == 0;
}

void member_build_version(const struct member_info *info, char *out, size_t size)
{
        snprintf(out, size, "%.*s", (int)strcspn(info->build, ":"), info->build);
}
