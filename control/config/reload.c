// What a reload changes, and what it does not: the column RELOADS of the tables in schema/ says it.

#include <string.h>

#include "control/base/text/duration.h"
#include "control/config/blocks/dataplane_ports.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"

#define SWAP(a, b)                                                                                 \
        do {                                                                                       \
                __typeof__(a) swapped = (a);                                                       \
                (a) = (b);                                                                         \
                (b) = swapped;                                                                     \
        } while (0)

#define PATH_SIZE 128

typedef void (*key_fn)(void *arg, const char *path, const struct schema_field *key);

// Visits the reloadable keys, which are at most one block deep.
static void each_reloadable(key_fn visit, void *arg)
{
        char path[PATH_SIZE];

        for (const struct schema_field *outer = config_schema; outer->name != NULL; outer++) {
                if (outer->binding != NULL)
                        visit(arg, outer->name, outer);
                for (const struct schema_field *key = outer->fields;
                     key != NULL && key->name != NULL; key++) {
                        if (key->binding == NULL)
                                continue;
                        snprintf(path, sizeof(path), "%s.%s", outer->name, key->name);
                        visit(arg, path, key);
                }
        }
}

// A member is a bool, a double, or else an unsigned number of 32 or
// 64 bits, for which less than 0 is 0.
static void fill(void *to, const struct key_member *member, enum schema_type type,
                 const json_t *value)
{
        int64_t number = value != NULL ? json_integer_value(value) : (int64_t)member->fallback;

        if (type == SCHEMA_DURATION && value != NULL &&
            duration_parse(json_string_value(value), &number) == 0)
                number /= 1000000;
        if (type == SCHEMA_BOOL)
                *(bool *)to = value != NULL ? json_is_true(value) : number != 0;
        else if (type == SCHEMA_FLOAT)
                *(double *)to = value != NULL ? json_number_value(value) : member->fallback;
        else if (member->size == sizeof(uint32_t))
                *(uint32_t *)to = number > 0 ? (uint32_t)number : 0;
        else
                *(uint64_t *)to = number > 0 ? (uint64_t)number : 0;
}

static void fill_key(void *arg, const char *path, const struct schema_field *key)
{
        struct build *build = arg;

        for (const struct key_member *member = key->binding; member->size > 0; member++) {
                if (member->is_filled)
                        fill((char *)build->config + member->offset, member, key->type,
                             setting_get(build->merged, path));
        }
}

int build_members(struct build *build)
{
        each_reloadable(fill_key, build);
        return 0;
}

// Without memory the value is leaked, since the configuration may borrow texts from it.
static void put(json_t *merged, const char *path, json_t *take_value)
{
        const char *dot = strchr(path, '.'), *key = dot != NULL ? dot + 1 : path;
        json_t *block = merged;

        if (dot != NULL) {
                const size_t length = (size_t)(dot - path);

                if (take_value != NULL && json_object_getn(merged, path, length) == NULL)
                        json_object_setn_new(merged, path, length, json_object());
                block = json_object_getn(merged, path, length);
        }
        if (take_value == NULL)
                json_object_del(block, key);
        else if (json_object_set(block, key, take_value) == 0)
                json_decref(take_value);
}

void config_swap_tls(struct config *running, struct config *fresh)
{
        for (unsigned i = 0; i < TLS_LISTENER_COUNT; i++)
                SWAP(running->tls.listeners[i], fresh->tls.listeners[i]);
        SWAP(running->tls.verify_server_hostname, fresh->tls.verify_server_hostname);
        SWAP(running->tls.grpc_uses_auto_cert, fresh->tls.grpc_uses_auto_cert);
}

void config_swap_dns(struct config *running, struct config *fresh)
{
        SWAP(running->dns, fresh->dns);
        SWAP(running->recursors, fresh->recursors);
        SWAP(running->recursor_hosts, fresh->recursor_hosts);
        SWAP(running->recursor_count, fresh->recursor_count);
        SWAP(running->recursor_timeout_ms, fresh->recursor_timeout_ms);
        SWAP(running->recursor_random, fresh->recursor_random);
}

static void swap_key(void *arg, const char *path, const struct schema_field *key)
{
        struct config *running = ((struct config **)arg)[0], *fresh = ((struct config **)arg)[1];
        json_t *old = json_incref((json_t *)setting_get(running->merged, path));
        json_t *new = json_incref((json_t *)setting_get(fresh->merged, path));

        put(running->merged, path, new);
        put(fresh->merged, path, old);
        for (const struct key_member *m = key->binding; m->size > 0 || m->swap != NULL; m++) {
                if (m->swap != NULL)
                        m->swap(running, fresh);
                for (size_t i = m->offset; i < m->offset + m->size; i++)
                        SWAP(((char *)running)[i], ((char *)fresh)[i]);
        }
}

void config_swap_reloadable(struct config *running, struct config *fresh)
{
        each_reloadable(swap_key, (struct config *[]){running, fresh});
        config_swap_ports(&running->dataplane, &fresh->dataplane);
}

static void match_key(void *wanted, const char *path, const struct schema_field *key)
{
        const char **left = wanted;

        (void)key;
        if (*left != NULL && strcmp(*left, path) == 0)
                *left = NULL;
}

static bool is_reloadable(const char *path)
{
        each_reloadable(match_key, &path);
        return path == NULL;
}

static bool is_among(const char *path, const char *const paths[], size_t count)
{
        for (size_t i = 0; i < count; i++)
                if (strcmp(path, paths[i]) == 0)
                        return true;
        return false;
}

static bool is_fixed(const struct config *running, const char *path)
{
        static const char *const adopted[] = {"alt_domain", "datacenter", "domain",
                                              "translate_wan_addrs"};

        if (running->follow.url != NULL && is_among(path, adopted, ARRAY_LEN(adopted)))
                return false;
        return strcmp(path, "dataplane.ports") != 0 && !is_reloadable(path);
}

// The values that a reload leaves alone, by their paths.
static json_t *fixed_settings(const struct config *running, json_t *merged)
{
        json_t *fixed = json_object(), *value, *member;
        const char *key, *name;
        char path[PATH_SIZE];

        json_object_foreach(merged, key, value)
        {
                if (!is_fixed(running, key))
                        continue;
                if (!json_is_object(value))
                        json_object_set(fixed, key, value);
                json_object_foreach(value, name, member)
                {
                        snprintf(path, sizeof(path), "%s.%s", key, name);
                        if (is_fixed(running, path))
                                json_object_set(fixed, path, member);
                }
        }
        return fixed;
}

void config_list_unapplied(const struct config *running, const struct config *fresh,
                           void (*tell)(void *arg, const char *key), void *arg)
{
        json_t *old = fixed_settings(running, running->merged);
        json_t *new = fixed_settings(running, fresh->merged), *value;
        const char *key;

        json_object_foreach(new, key, value)
        {
                if (!json_equal(value, json_object_get(old, key)))
                        tell(arg, key);
        }
        json_object_foreach(old, key, value)
        {
                if (json_object_get(new, key) == NULL)
                        tell(arg, key);
        }
        json_decref(old);
        json_decref(new);
}
