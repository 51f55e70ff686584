#include <errno.h>
#include <string.h>

#include "control/base/text/duration.h"
#include "control/config/internal.h"

// Objects nest as deep as the schema does; a data definition may hold a little more.
#define MERGE_DEPTH_MAX 64

static int merge(json_t *base, json_t *overlay, unsigned depth)
{
        const char *key;
        json_t *value;

        if (depth == MERGE_DEPTH_MAX)
                return -E2BIG;
        json_object_foreach(overlay, key, value)
        {
                json_t *mine = json_object_get(base, key);
                int ret;

                if (json_is_object(mine) && json_is_object(value))
                        ret = merge(mine, value, depth + 1);
                else if (json_is_array(mine) && json_is_array(value))
                        ret = json_array_extend(mine, value) < 0 ? -ENOMEM : 0;
                else
                        ret =
                            json_object_set_new(base, key, json_deep_copy(value)) < 0 ? -ENOMEM : 0;
                if (ret < 0)
                        return ret;
        }
        return 0;
}

int settings_merge(json_t *base, const json_t *overlay)
{
        return merge(base, (json_t *)overlay, 0);
}

const json_t *setting_get(const json_t *merged, const char *path)
{
        char key[64];

        while (merged != NULL) {
                size_t length = strcspn(path, ".");

                if (length >= sizeof(key))
                        return NULL;
                memcpy(key, path, length);
                key[length] = '\0';
                merged = json_object_get(merged, key);
                if (path[length] == '\0')
                        return merged;
                path += length + 1;
        }
        return NULL;
}

const char *setting_string(const json_t *merged, const char *path, const char *fallback)
{
        const json_t *value = setting_get(merged, path);

        return json_is_string(value) ? json_string_value(value) : fallback;
}

bool setting_bool(const json_t *merged, const char *path, bool fallback)
{
        const json_t *value = setting_get(merged, path);

        return json_is_boolean(value) ? json_is_true(value) : fallback;
}

int64_t setting_int(const json_t *merged, const char *path, int64_t fallback)
{
        const json_t *value = setting_get(merged, path);

        return json_is_integer(value) ? json_integer_value(value) : fallback;
}

int64_t setting_duration_ns(const json_t *merged, const char *path, int64_t fallback_ns)
{
        const char *text = setting_string(merged, path, NULL);
        int64_t ns;

        return text != NULL && duration_parse(text, &ns) == 0 ? ns : fallback_ns;
}
