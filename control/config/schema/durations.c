#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "control/base/text/duration.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"

#define PATH_LENGTH_MAX 512

// Go's words for what is wrong with a duration.
static const char *duration_fault(const char *text)
{
        size_t number;

        text += strspn(text, "+-");
        number = strspn(text, "0123456789.");
        if (number == 0 || strspn(text, ".") == number)
                return "invalid";
        return text[number] == '\0' ? "missing unit in" : "invalid";
}

int duration_check(const char *path, const char *text, struct lines *errors)
{
        int64_t ns;

        if (duration_parse(text, &ns) == 0)
                return 0;
        return lines_add(errors, "%s: invalid duration: \"%s\": time: %s duration \"%s\"", path,
                         text, duration_fault(text), text);
}

// Reports a wrong duration under the name Consul gives the setting, which may differ from its path.
static int check_duration(const char *path, const json_t *value, struct lines *errors)
{
        static const char *const without_block[] = {"dns_config.recursor_timeout",
                                                    "telemetry.prometheus_retention_time"};
        const char *shown = path, *dot = strchr(path, '.');
        char doubled[PATH_LENGTH_MAX];

        for (size_t i = 0; i < ARRAY_LEN(without_block); i++) {
                if (strcmp(path, without_block[i]) == 0)
                        shown = dot + 1;
        }
        if (strncmp(path, "gossip_", 7) == 0 && dot != NULL) {
                snprintf(doubled, sizeof(doubled), "%.*s.%s", (int)(dot - path), path, dot);
                shown = doubled;
        }
        return duration_check(shown, json_string_value(value), errors);
}

static int check_ttl_map(const char *path, const json_t *map, struct lines *errors)
{
        char element[PATH_LENGTH_MAX];
        const char *key;
        json_t *value;
        int ret = 0;

        json_object_foreach((json_t *)map, key, value)
        {
                snprintf(element, sizeof(element), "%.300s[\"%.100s\"]", path, key);
                if (ret == 0)
                        ret = check_duration(element, value, errors);
        }
        return ret;
}

// Durations of services and checks are checked by build_definitions(), which reports their names.
static int check_block(const struct schema_field *fields, const json_t *block, const char *prefix,
                       struct lines *errors)
{
        char path[PATH_LENGTH_MAX];
        int ret = 0;

        for (const struct schema_field *field = fields; ret == 0 && field->name != NULL; field++) {
                const json_t *value = json_object_get(block, field->name);

                if (value == NULL || (field->flags & (SCHEMA_LIST | SCHEMA_LOOSE)))
                        continue;
                snprintf(path, sizeof(path), "%.400s%s%.100s", prefix, *prefix != '\0' ? "." : "",
                         field->name);
                if (field->type == SCHEMA_DURATION && (field->flags & SCHEMA_MAP))
                        ret = check_ttl_map(path, value, errors);
                else if (field->type == SCHEMA_DURATION)
                        ret = check_duration(path, value, errors);
                else if (field->fields != NULL && !(field->flags & SCHEMA_MAP))
                        ret = check_block(field->fields, value, path, errors);
        }
        return ret;
}

int settings_check_durations(const json_t *merged, struct lines *errors)
{
        return check_block(config_schema, merged, "", errors);
}
