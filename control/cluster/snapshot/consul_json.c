#include "control/cluster/snapshot/consul_json.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "control/base/json/json_schema.h"
#include "control/base/msgpack/wire_json.h"
#include "lictor/bytes.h"

// Whether the user has chosen the keys of this member, so that its zero and empty members count.
static bool is_user_map(const char *name)
{
        static const char *const names[] = {"Meta",   "NodeMeta", "ServiceMeta", "TaggedAddresses",
                                            "Config", "Arguments"};

        for (size_t i = 0; i < ARRAY_LEN(names); i++) {
                if (strcmp(name, names[i]) == 0)
                        return true;
        }
        return false;
}

// WIRE_DEPTH_MAX bounds the recursion. returns  false without memory.
static bool drop_empty_members(json_t *value)
{
        const char *name;
        json_t *item;
        void *next;
        size_t i;

        json_object_foreach_safe(value, next, name, item)
        {
                if (!is_user_map(name) && !drop_empty_members(item))
                        return false;
                if (schema_is_zero(item))
                        json_object_del(value, name);
        }
        // Lists keep their empty items, as places count; a scalar among them becomes "".
        json_array_foreach(value, i, item)
        {
                if (!drop_empty_members(item))
                        return false;
                if (schema_is_zero(item) && !json_is_object(item) && !json_is_array(item) &&
                    json_array_set_new(value, i, json_string("")) < 0)
                        return false;
        }
        return true;
}

int consul_json_read(struct msgpack_reader *r, json_t **out)
{
        int ret = wire_get_truncated_json(r, out);

        if (ret == 0 && !drop_empty_members(*out))
                ret = -ENOMEM;
        if (ret < 0 || schema_is_zero(*out)) {
                json_decref(*out);
                *out = json_null();
        }
        return ret;
}
