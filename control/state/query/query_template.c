#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/base/pattern/pattern.h"
#include "control/state/query/query.h"

#define GROUP_MAX 32u
// The largest size of a text after all interpolations.
#define TEXT_MAX_LENGTH (1u << 20)

// Values of the variables.
struct rendering {
        const char *full;
        size_t prefix_len;
        const char *segment;
        struct pattern_span groups[GROUP_MAX]; // of the regular expression, in `full`
        bool is_check;                         // only whether the template is valid matters
        char *error;                           // QUERY_ERROR_MAX
};

static int append(struct byte_buffer *text, const char *bytes, size_t len)
{
        if (len > TEXT_MAX_LENGTH - text->len)
                return -ENOMEM;
        byte_buffer_append(text, bytes, len);
        return 0;
}

#define fail(rendering, ...) error_set((rendering)->error, QUERY_ERROR_MAX, __VA_ARGS__)

static bool begins_with(const char *at, size_t len, const char *word)
{
        return len >= strlen(word) && memcmp(at, word, strlen(word)) == 0;
}

// "match(2)" is the second group of the regular expression, or "" without one.
static int put_match(const struct rendering *r, const char *at, size_t len, struct byte_buffer *out)
{
        const char *end = at + len;
        unsigned long group = 0;
        const char *digits;

        at += strlen("match(");
        while (at < end && text_is_space(*at))
                at++;
        for (digits = at; at < end && *at >= '0' && *at <= '9' && group < GROUP_MAX; at++)
                group = 10 * group + (unsigned long)(*at - '0');
        while (at < end && *at >= '0' && *at <= '9')
                at++;
        if (at == digits)
                return fail(r, "match: expected a number of a group");
        while (at < end && text_is_space(*at))
                at++;
        if (at + 1 != end || *at != ')')
                return fail(r, "match: expected one argument and a closing parenthesis");
        if (group >= GROUP_MAX)
                return 0;
        return append(out, r->full + r->groups[group].start, r->groups[group].length);
}

// The expression between "${" and "}".
static int put_expression(const struct rendering *r, const char *at, size_t len,
                          struct byte_buffer *out)
{
        const struct {
                const char *name, *value;
                size_t len;
        } variables[] = {
            {"name.full", r->full, strlen(r->full)},
            {"name.prefix", r->full, r->prefix_len},
            {"name.suffix", r->full + r->prefix_len, strlen(r->full) - r->prefix_len},
            {"agent.segment", r->segment, strlen(r->segment)},
        };

        while (len > 0 && text_is_space(*at)) {
                at++;
                len--;
        }
        while (len > 0 && text_is_space(at[len - 1]))
                len--;
        for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++) {
                if (strlen(variables[i].name) == len && memcmp(variables[i].name, at, len) == 0)
                        return append(out, variables[i].value, variables[i].len);
        }
        if (begins_with(at, len, "match("))
                return put_match(r, at, len, out);
        if (len >= 2 && at[0] == '"' && memchr(at + 1, '"', len - 1) == at + len - 1)
                return append(out, at + 1, len - 2);
        if (len == 0)
                return fail(r, "expected expression but found \"}\"");
        return fail(r, "unknown variable accessed: %.*s", (int)(len < 100 ? len : 100), at);
}

static int put_text(const struct rendering *r, const char *from, struct byte_buffer *out)
{
        int ret = 0;

        while (ret == 0 && *from != '\0') {
                size_t plain = strcspn(from, "$");
                const char *end;

                ret = append(out, from, plain);
                from += plain;
                if (ret < 0 || *from == '\0')
                        break;
                if (begins_with(from, strlen(from), "$${")) {
                        ret = append(out, "${", 2);
                        from += 3;
                        continue;
                }
                if (from[1] != '{') {
                        ret = append(out, from++, 1);
                        continue;
                }
                end = strchr(from + 2, '}');
                if (end == NULL)
                        return fail(r, "expected \"}\" but found end of text");
                ret = put_expression(r, from + 2, (size_t)(end - from) - 2, out);
                from = end + 1;
        }
        return ret;
}

// returns  the interpolated text, or NULL with *ret set.
static json_t *render_text(const struct rendering *r, const char *text, const char *path, int *ret)
{
        struct byte_buffer out = BYTE_BUFFER_INIT;
        json_t *value = NULL;
        char reason[200];

        *ret = put_text(r, text, &out);
        if (*ret == -EINVAL) {
                snprintf(reason, sizeof(reason), "%.*s", (int)sizeof(reason) - 1, r->error);
                fail(r, "Bad format '%.100s' in Service%.100s: %s", text, path, reason);
        }
        if (*ret == 0) {
                value = json_stringn(out.len > 0 ? (const char *)out.bytes : "", out.len);
                if (value == NULL)
                        *ret =
                            fail(r, "Bad format '%.100s' in Service%.100s: not UTF-8", text, path);
        }
        byte_buffer_fini(&out);
        return value;
}

static int render_list(const struct rendering *r, json_t *list, const char *name)
{
        size_t i;
        json_t *item;
        int ret = 0;

        json_array_foreach(list, i, item)
        {
                char path[160];
                json_t *value;

                snprintf(path, sizeof(path), ".%.80s[%zu]", name, i);
                value = render_text(r, json_string_value(item), path, &ret);
                if (value == NULL || json_array_set_new(list, i, value) < 0)
                        return ret < 0 ? ret : -ENOMEM;
        }
        return 0;
}

static int render_map(const struct rendering *r, json_t *map, const char *name)
{
        const char *key;
        json_t *item;
        int ret = 0;

        json_object_foreach(map, key, item)
        {
                char path[160];
                json_t *value;

                if (!json_is_string(item))
                        continue;
                snprintf(path, sizeof(path), "%s%.40s%s%.80s%s", *name ? "." : "", name,
                         *name ? "[" : ".", key, *name ? "]" : "");
                value = render_text(r, json_string_value(item), path, &ret);
                // Replacing the value of an existing key does not end the walk.
                if (value == NULL || json_object_set_new(map, key, value) < 0)
                        return ret < 0 ? ret : -ENOMEM;
        }
        return 0;
}

static int render_targets(const struct rendering *r, const json_t *targets)
{
        json_t *target;
        int ret = 0;
        size_t i;

        json_array_foreach(targets, i, target)
        {
                if (ret == 0)
                        ret = render_map(r, target, "Failover.Targets");
        }
        return ret;
}

static int render_service(const struct rendering *r, json_t *service)
{
        json_t *failover = json_object_get(service, "Failover");
        int ret = render_map(r, service, "");

        if (ret == 0)
                ret = render_list(r, json_object_get(service, "Tags"), "Tags");
        if (ret == 0)
                ret = render_list(r, json_object_get(service, "IgnoreCheckIDs"), "IgnoreCheckIDs");
        if (ret == 0)
                ret = render_list(r, json_object_get(failover, "Datacenters"),
                                  "Failover.Datacenters");
        if (ret == 0)
                ret = render_targets(r, json_object_get(failover, "Targets"));
        if (ret == 0)
                ret = render_map(r, json_object_get(service, "NodeMeta"), "NodeMeta");
        if (ret == 0)
                ret = render_map(r, json_object_get(service, "ServiceMeta"), "ServiceMeta");
        return ret;
}

static void remove_empty(json_t *tags)
{
        for (size_t i = json_array_size(tags); i > 0; i--) {
                if (*json_string_value(json_array_get(tags, i - 1)) == '\0')
                        json_array_remove(tags, i - 1);
        }
}

static int match_groups(struct rendering *r, const char *regexp)
{
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_MESSAGE_STEPS);
        char reason[PATTERN_ERROR_MAX];
        struct pattern *pattern;
        int ret = pattern_compile(regexp, strlen(regexp), &budget, &pattern, reason);

        if (ret == -ENOMEM)
                return ret;
        if (ret < 0)
                return fail(r, "Bad Regexp: error parsing regexp: %s: `%.200s`", reason, regexp);
        // A stored template stays valid whatever matching its own name would cost.
        if (!r->is_check)
                ret =
                    pattern_match(pattern, r->full, strlen(r->full), &budget, r->groups, GROUP_MAX);
        pattern_destroy(pattern);
        if (ret == -E2BIG)
                return fail(r, "Failed to match the template's Regexp: %s", pattern_strerror(ret));
        return ret < 0 ? ret : 0;
}

static int render_template(const json_t *definition, const char *name, const char *segment,
                           bool is_check, json_t **out, char error[QUERY_ERROR_MAX])
{
        const json_t *shape = json_object_get(definition, "Template");
        const char *prefix = json_string_value(json_object_get(definition, "Name"));
        const char *regexp = json_string_value(json_object_get(shape, "Regexp"));
        struct rendering r = {
            .full = name, .segment = segment, .is_check = is_check, .error = error};
        json_t *rendered, *service;
        int ret = 0;

        r.prefix_len = strlen(prefix != NULL ? prefix : "");
        if (r.prefix_len > strlen(name))
                r.prefix_len = strlen(name);
        if (regexp != NULL && *regexp != '\0')
                ret = match_groups(&r, regexp);
        if (ret < 0)
                return ret;
        rendered = json_deep_copy(definition);
        service = json_object_get(rendered, "Service");
        ret = rendered != NULL ? render_service(&r, service) : -ENOMEM;
        if (ret < 0) {
                json_decref(rendered);
                return ret;
        }
        if (json_is_true(json_object_get(shape, "RemoveEmptyTags")))
                remove_empty(json_object_get(service, "Tags"));
        *out = rendered;
        return 0;
}

int query_template_render(const json_t *definition, const char *name, const char *segment,
                          json_t **out, char error[QUERY_ERROR_MAX])
{
        return render_template(definition, name, segment, false, out, error);
}

int query_template_check(const json_t *definition, char error[QUERY_ERROR_MAX])
{
        const json_t *shape = json_object_get(definition, "Template");
        const char *type = json_string_value(json_object_get(shape, "Type"));
        const char *name = json_string_value(json_object_get(definition, "Name"));
        json_t *rendered;
        int ret;

        if (type == NULL || *type == '\0')
                return 0;
        if (strcmp(type, "name_prefix_match") != 0) {
                snprintf(error, QUERY_ERROR_MAX, "Bad Template.Type '%.100s'", type);
                return -EINVAL;
        }
        ret = render_template(definition, name != NULL ? name : "", "", true, &rendered, error);
        if (ret == 0)
                json_decref(rendered);
        return ret;
}
