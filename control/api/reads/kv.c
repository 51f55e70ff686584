// Reads of keys, and of the sessions that lock them.

#include <string.h>

#include "control/api/reads/selection.h"

// --- One key.

static void select_key(const struct read *read, struct selection *out)
{
        const struct kv_record *row = store_kv_get(read->store, read->name);

        out->is_missing = row == NULL;
        if (row != NULL)
                selection_add(out, row);
}

static uint64_t key_index(const struct store *store, const char *key)
{
        const struct kv_record *row = store_kv_get(store, key);

        return row != NULL ? row->head.modify_index : store_table_index(store, STORE_KV);
}

static void watch_key(const struct store *store, struct watch *watch, const char *key)
{
        watch_add(store_watches(store), watch, STORE_WATCH_KEY, WATCH_EXACT, key, strlen(key));
}

static const struct read_key by_key = {key_index, watch_key};

static bool permits_key(const struct read *read, struct error *error)
{
        return acl_require(read->identity, ACL_KEY, ACL_READ, read->name, error);
}

// --- Keys below a prefix.

static void select_tree(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_kv(read->store, read->name, &it);
        selection_add_all(out, &it);
        out->is_missing = out->count == 0;
}

size_t read_key_length(const struct read *read, const struct kv_record *row)
{
        const char *key = kv_record_key(row), *separator = read->options.separator;
        const char *at = *separator != '\0' ? strstr(key + strlen(read->name), separator) : NULL;

        return at != NULL ? (size_t)(at - key) + strlen(separator) : row->key_len;
}

// Keys that are equal up to the separator are listed once.
static void select_keys(const struct read *read, struct selection *out)
{
        const struct kv_record *row;
        const char *last = NULL;
        struct store_iter it;
        size_t last_len = 0;

        store_kv(read->store, read->name, &it);
        while ((row = selection_next(out, &it)) != NULL) {
                size_t len = read_key_length(read, row);

                if (last != NULL && len == last_len && memcmp(last, kv_record_key(row), len) == 0)
                        continue;
                last = kv_record_key(row);
                last_len = len;
                selection_add(out, row);
        }
        out->is_missing = out->count == 0 && *read->name != '\0';
}

static void watch_prefix(const struct store *store, struct watch *watch, const char *prefix)
{
        watch_add(store_watches(store), watch, STORE_WATCH_KEY, WATCH_PREFIX, prefix,
                  strlen(prefix));
}

static const struct read_key by_prefix = {store_kv_prefix_index, watch_prefix};

static bool permits_prefix(const struct read *read, struct error *error)
{
        return !read->governs_key_lists ||
               acl_require(read->identity, ACL_KEY, ACL_LIST, read->name, error);
}

// --- Sessions.

static void select_sessions(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_sessions(read->store, &it);
        selection_add_all(out, &it);
}

static void select_node_sessions(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_sessions_of_node(read->store, read->name, &it);
        selection_add_all(out, &it);
}

static void select_session(const struct read *read, struct selection *out)
{
        const struct session_record *session = store_session_get(read->store, read->name);

        if (session != NULL && selection_sees(out, &session->head))
                selection_add(out, session);
}

static void watch_session(const struct store *store, struct watch *watch, const char *id)
{
        store_watch_name(store, watch, STORE_WATCH_SESSION, id);
}

static const struct read_key by_session = {NULL, watch_session};

static bool permits_id(const struct read *read, struct error *error)
{
        return *read->name == '\0' || store_session_check_id(read->name, error) == 0;
}

// clang-format off
const struct read_kind kv_reads[] = {
    {"/v1/kv/", "keys", "KVS.ListKeys", READ_ARGUMENT(prefix),
     .rows = ROWS_KV_KEYS, .select = select_keys, .key = &by_prefix, .permits = permits_prefix},
    {"/v1/kv/", "recurse", "KVS.List", READ_ARGUMENT(key),
     .rows = ROWS_KV_ENTRIES, .select = select_tree, .key = &by_prefix, .permits = permits_prefix},
    {"/v1/kv/", .method = "KVS.Get", READ_ARGUMENT(key),
     .rows = ROWS_KV_ENTRIES, .select = select_key, .key = &by_key,
     .missing = "Missing key name", .permits = permits_key, .is_single = true},

    {"/v1/session/list", .method = "Session.List",
     .rows = ROWS_SESSIONS, .select = select_sessions, .tables = READ_TABLE(STORE_SESSIONS)},
    {"/v1/session/node/", .method = "Session.NodeSessions", READ_ARGUMENT(node),
     .rows = ROWS_SESSIONS, .select = select_node_sessions, .tables = READ_TABLE(STORE_SESSIONS),
     .missing = "Missing node name"},
    {"/v1/session/info/", .method = "Session.Get", READ_ARGUMENT(session_id),
     .rows = ROWS_SESSIONS, .select = select_session, .tables = READ_TABLE(STORE_SESSIONS),
     .key = &by_session, .missing = "Missing session", .permits = permits_id, .is_single = true},
    {0},
};
// clang-format on
