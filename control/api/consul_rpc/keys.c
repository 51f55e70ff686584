#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"

// Reads of keys, sessions and coordinates.

// --- Keys.

static uint64_t key_index(const struct consul_read *read)
{
        const struct kv_record *row = store_kv_get(read->store, read->query.key);

        return row != NULL ? row->head.modify_index : store_table_index(read->store, STORE_KV);
}

static void watch_key(const struct consul_read *read)
{
        watch_add(store_watches(read->store), consul_next_watch(read), STORE_WATCH_KEY, WATCH_EXACT,
                  read->query.key, strlen(read->query.key));
}

static void write_key(const struct consul_read *read, struct byte_buffer *b)
{
        const struct kv_record *row = store_kv_get(read->store, read->query.key);

        wire_put_name(b, "Entries");
        if (row == NULL) {
                pack_put_nil(b);
                return;
        }
        pack_put_array(b, 1);
        consul_put_kv(b, row, true);
}

static void require_key(const struct consul_read *read, struct error *error)
{
        consul_read_require(read, ACL_KEY, ACL_READ, read->query.key, error);
}

const struct consul_read_kind consul_kvs_read = {
    .refuse = require_key, .index = key_index, .watch = watch_key, .write = write_key};

// The argument has another name in KVS.List than in KVS.ListKeys.
static const char *prefix_of(const struct consul_read *read)
{
        return read->kind == &consul_kvs_list ? read->query.key : read->query.prefix;
}

static uint64_t prefix_index(const struct consul_read *read)
{
        return store_kv_prefix_index(read->store, prefix_of(read));
}

static void watch_prefix(const struct consul_read *read)
{
        watch_add(store_watches(read->store), consul_next_watch(read), STORE_WATCH_KEY,
                  WATCH_PREFIX, prefix_of(read), strlen(prefix_of(read)));
}

static void write_tree(const struct consul_read *read, struct byte_buffer *b)
{
        const bool is_barred = consul_is_barred(read, ACL_KEY);
        const struct kv_record *row;
        struct store_iter it;
        uint32_t count = 0;
        size_t at = consul_begin_list(b, "Entries");
        store_kv(read->store, read->query.key, &it);
        while (!consul_list_is_settled(read, is_barred) && (row = store_next_kv(&it)) != NULL) {
                if (!consul_sees(read, &row->head))
                        continue;
                consul_put_kv(b, row, true);
                count++;
        }
        consul_end_list(b, at, count);
}

static void require_prefix(const struct consul_read *read, struct error *error)
{
        if (acl_govern_key_lists(read->service->agent))
                consul_read_require(read, ACL_KEY, ACL_LIST, prefix_of(read), error);
}

const struct consul_read_kind consul_kvs_list = {
    .refuse = require_prefix, .index = prefix_index, .watch = watch_prefix, .write = write_tree};

// The length of what is listed of a key: all, or up to the first separator behind the prefix. Keys
// that are equal so far are listed once.
static size_t shown_len(const struct kv_record *row, size_t prefix_len, const char *separator)
{
        const char *key = kv_record_key(row);
        const char *at = *separator != '\0' ? strstr(key + prefix_len, separator) : NULL;

        return at != NULL ? (size_t)(at - key) + strlen(separator) : row->key_len;
}

static void write_keys(const struct consul_read *read, struct byte_buffer *b)
{
        const bool is_barred = consul_is_barred(read, ACL_KEY);
        size_t prefix_len = strlen(read->query.prefix);
        struct pack_slice last = {NULL, 0};
        const struct kv_record *row;
        struct store_iter it;
        uint32_t count = 0;
        size_t at = consul_begin_list(b, "Keys");
        store_kv(read->store, read->query.prefix, &it);
        while (!consul_list_is_settled(read, is_barred) && (row = store_next_kv(&it)) != NULL) {
                const struct pack_slice key = {
                    (const uint8_t *)kv_record_key(row),
                    (uint32_t)shown_len(row, prefix_len, read->query.options.separator)};

                if (!consul_sees(read, &row->head) || (count > 0 && pack_slice_equal(key, last)))
                        continue;
                last = key;
                pack_put_raw(b, key);
                count++;
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_kvs_keys = {
    .refuse = require_prefix, .index = prefix_index, .watch = watch_prefix, .write = write_keys};

// --- Sessions.

static void write_sessions(const struct consul_read *read, struct byte_buffer *b)
{
        const bool is_barred = consul_is_barred(read, ACL_SESSION);
        size_t at = consul_begin_list(b, "Sessions");
        const struct session_record *session;
        struct store_iter it;
        uint32_t count = 0;

        if (read->kind == &consul_session_of_node)
                store_sessions_of_node(read->store, read->query.node, &it);
        else
                store_sessions(read->store, &it);
        while (!consul_list_is_settled(read, is_barred) &&
               (session = store_next_session(&it)) != NULL) {
                if (!consul_sees(read, &session->head))
                        continue;
                consul_put_session(b, session);
                count++;
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_session_list = {.tables = CONSUL_TABLE(STORE_SESSIONS),
                                                     .write = write_sessions};
const struct consul_read_kind consul_session_of_node = {.tables = CONSUL_TABLE(STORE_SESSIONS),
                                                        .write = write_sessions};

static void watch_session(const struct consul_read *read)
{
        store_watch_name(read->store, consul_next_watch(read), STORE_WATCH_SESSION,
                         read->query.session_id);
}

static void write_session(const struct consul_read *read, struct byte_buffer *b)
{
        const struct session_record *session =
            store_session_get(read->store, read->query.session_id);

        if (session != NULL && !consul_sees(read, &session->head))
                session = NULL;
        wire_put_name(b, "Sessions");
        pack_put_array(b, session != NULL ? 1 : 0);
        if (session != NULL)
                consul_put_session(b, session);
}

static void check_session_id(const struct consul_read *read, struct error *error)
{
        if (read->query.session_id[0] != '\0')
                store_session_check_id(read->query.session_id, error);
}

const struct consul_read_kind consul_session_get = {.refuse = check_session_id,
                                                    .tables = CONSUL_TABLE(STORE_SESSIONS),
                                                    .watch = watch_session,
                                                    .write = write_session};

// --- Coordinates.

static void watch_node_coordinates(const struct consul_read *read)
{
        store_watch_name(read->store, consul_next_watch(read), STORE_WATCH_COORDINATE,
                         read->query.node);
}

static void write_coordinates(const struct consul_read *read, struct byte_buffer *b)
{
        const bool is_barred = consul_is_barred(read, ACL_NODE);
        size_t at = consul_begin_list(b, "Coordinates");
        const struct coordinate_record *record;
        struct store_iter it;
        uint32_t count = 0;

        if (read->kind == &consul_node_coordinates)
                store_coordinates_of_node(read->store, read->query.node, &it);
        else
                store_coordinates(read->store, &it);
        while (!consul_list_is_settled(read, is_barred) &&
               (record = store_next_coordinate(&it)) != NULL) {
                if (!consul_sees(read, &record->head))
                        continue;
                consul_put_coordinate(b, &record->coordinate);
                count++;
        }
        consul_end_list(b, at, count);
}

const struct consul_read_kind consul_coordinates = {.tables = CONSUL_TABLE(STORE_COORDINATES),
                                                    .write = write_coordinates};
static void require_node(const struct consul_read *read, struct error *error)
{
        consul_read_require(read, ACL_NODE, ACL_READ, read->query.node, error);
}

const struct consul_read_kind consul_node_coordinates = {.refuse = require_node,
                                                         .check = consul_needs_node,
                                                         .tables = CONSUL_TABLE(STORE_COORDINATES),
                                                         .watch = watch_node_coordinates,
                                                         .write = write_coordinates};
