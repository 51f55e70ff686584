#include "control/base/bytes/memory.h"
#include "control/state/records/record_codec.h"
#include "control/state/store/check_times.h"
#include "control/state/store/store_copy.h"
#include "control/state/store/store_internal.h"
#include "lictor/bytes.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define FLUSH_LEN 65536
#define CATALOG_TABLES                                                                             \
        (1u << STORE_NODES | 1u << STORE_SERVICES | 1u << STORE_CHECKS | 1u << STORE_QUERIES)

const uint8_t store_snapshot_magic[8] = {'L', 'I', 'C', 'T', 'O', 'R', 'S', 'T'};

// The records selected so far for a part of the catalog.
struct part {
        store_keep_fn keep;
        const void *arg;
        struct btree *nodes, *instances, *service_names;
        bool only_queries; // are selected; all other rows are written
};

struct sink {
        struct byte_buffer buffer;
        store_write_fn write;
        void *arg;
        const struct part *part; // NULL: everything
};

static int flush(struct sink *sink, size_t above)
{
        int ret;

        if (sink->buffer.len <= above)
                return 0;
        ret = sink->write(sink->arg, sink->buffer.bytes, sink->buffer.len);
        sink->buffer.len = 0;
        return ret;
}

static void encode_row(struct byte_buffer *out, const union store_row *row)
{
        struct kv_entry entry;

        msgpack_put_uint(out, row->record->create_index);
        msgpack_put_uint(out, row->record->modify_index);
        switch ((enum record_kind)row->record->kind) {
        case RECORD_NODE:
                catalog_node_encode(&row->node->node, out);
                break;
        case RECORD_SERVICE:
                catalog_service_encode(&row->service->service, out);
                break;
        case RECORD_CHECK:
                catalog_check_encode(&row->check->check, out);
                break;
        case RECORD_QUERY:
                catalog_query_encode(&row->query->query, out);
                break;
        case RECORD_SESSION:
                catalog_session_encode(&row->session->session, out);
                break;
        case RECORD_KV:
                entry = kv_record_entry(row->kv);
                kv_entry_encode(&entry, out);
                break;
        case RECORD_DOCUMENT:
                document_encode(&row->document->document, out);
                break;
        case RECORD_SETTING:
                catalog_setting_encode(&row->setting->setting, out);
                break;
        case RECORD_COORDINATE:
                catalog_coordinate_encode(&row->coordinate->coordinate, out);
                break;
        case RECORD_TOMBSTONE:
                msgpack_put_text(out, tombstone_record_key(row->tombstone));
                break;
        }
}

static bool has_key(const struct btree *index, const uint8_t *key, unsigned names)
{
        size_t len = 0;

        while (names-- > 0)
                len += strlen((const char *)key + len) + 1;
        return btree_get(index, key, len - 1) != NULL;
}

// Tables come in order, so a row's node and service have been decided before it.
static bool select_row(const struct part *part, union store_row row)
{
        void *mark = (void *)row.record;

        if (row.record->kind == RECORD_CHECK)
                return *row.check->check.service_id == '\0'
                           ? has_key(part->nodes, row.check->instance_key, 1)
                           : has_key(part->instances, row.check->instance_key, 2);
        if (!part->keep(part->arg, row.record))
                return false;
        if (row.record->kind == RECORD_NODE)
                btree_set(part->nodes, row.node->name_key, row.node->name_key_len, mark);
        if (row.record->kind != RECORD_SERVICE)
                return true;
        if (!has_key(part->nodes, row.service->instance_key, 1))
                return false;
        btree_set(part->instances, row.service->instance_key, row.service->instance_key_len, mark);
        btree_set(part->service_names, row.service->name_key,
                  strlen((const char *)row.service->name_key), mark);
        return true;
}

static int write_selected(struct sink *sink, const struct btree *rows)
{
        struct byte_buffer selected = BYTE_BUFFER_INIT;
        struct btree_cursor c;
        union store_row row;
        size_t count = 0;

        btree_seek(rows, NULL, 0, &c);
        while (sink->part->keep != NULL &&
               (row.record = btree_cursor_next(&c, NULL, NULL)) != NULL) {
                if (!select_row(sink->part, row))
                        continue;
                encode_row(&selected, &row);
                count++;
        }
        msgpack_put_uint(&sink->buffer, count);
        if (count > 0)
                byte_buffer_append(&sink->buffer, selected.bytes, selected.len);
        byte_buffer_fini(&selected);
        return flush(sink, FLUSH_LEN);
}

static int write_rows(struct sink *sink, const struct store_snapshot *h, enum store_table table)
{
        const struct btree *rows = store_table_rows(&h->tables, table);
        struct byte_buffer times = BYTE_BUFFER_INIT;
        size_t count = btree_count(rows);
        struct btree_cursor c;
        union store_row row;
        int ret = 0;

        if (table == STORE_SETTINGS)
                count += check_times_encode(store_table_rows(&h->tables, STORE_CHECKS),
                                            h->tables.table_index[STORE_CHECKS], &times);
        msgpack_put_uint(&sink->buffer, count);
        btree_seek(rows, NULL, 0, &c);
        while (ret == 0 && (row.record = btree_cursor_next(&c, NULL, NULL)) != NULL) {
                encode_row(&sink->buffer, &row);
                ret = flush(sink, FLUSH_LEN);
        }
        if (times.len > 0)
                byte_buffer_append(&sink->buffer, times.bytes, times.len);
        byte_buffer_fini(&times);
        return ret;
}

static int write_marks(struct sink *sink, const struct btree *marks)
{
        struct btree_cursor c;
        const struct store_mark *mark;
        int ret = 0;

        btree_seek(marks, NULL, 0, &c);
        while (ret == 0 && (mark = btree_cursor_next(&c, NULL, NULL)) != NULL) {
                msgpack_put_uint(&sink->buffer, mark->index);
                ret = flush(sink, FLUSH_LEN);
        }
        return ret;
}

static int write_all_marks(struct sink *sink, const struct store_snapshot *h)
{
        const struct part *part = sink->part;
        int ret;

        if (part != NULL && !part->only_queries) {
                // Nobody blocks on a part, so the index of the whole will do for each name.
                for (size_t i = btree_count(part->nodes) + btree_count(part->service_names); i > 0;
                     i--)
                        msgpack_put_uint(&sink->buffer, h->tables.applied_index);
                return 0;
        }
        ret = write_marks(sink, h->tables.node_marks);
        return ret == 0 ? write_marks(sink, h->tables.service_marks) : ret;
}

static int encode(const struct store_snapshot *h, unsigned tables, const struct part *part,
                  store_write_fn write, void *arg)
{
        struct sink sink = {BYTE_BUFFER_INIT, write, arg, part};
        const bool documents = (tables >> STORE_DOCUMENTS & 1) &&
                               btree_count(store_table_rows(&h->tables, STORE_DOCUMENTS)) > 0;
        const uint8_t version = documents ? SNAPSHOT_VERSION : SNAPSHOT_VERSION_NO_DOCUMENTS;
        int ret = 0;

        byte_buffer_append(&sink.buffer, store_snapshot_magic, sizeof(store_snapshot_magic));
        byte_buffer_append(&sink.buffer, &version, 1);
        msgpack_put_uint(&sink.buffer, h->tables.applied_index);
        msgpack_put_uint(&sink.buffer, h->tables.index_offset);
        for (int i = 0; i < snapshot_table_count(version); i++)
                msgpack_put_uint(&sink.buffer, tables >> i & 1 ? h->tables.table_index[i] : 0);
        msgpack_put_uint(&sink.buffer, h->tables.vanished_index);
        for (int i = 0; i < snapshot_table_count(version) && ret == 0; i++) {
                if (tables >> i & 1)
                        ret = part != NULL && (!part->only_queries || i == STORE_QUERIES)
                                  ? write_selected(
                                        &sink, store_table_rows(&h->tables, (enum store_table)i))
                                  : write_rows(&sink, h, (enum store_table)i);
                else
                        msgpack_put_uint(&sink.buffer, 0);
        }
        if (ret == 0)
                ret = write_all_marks(&sink, h);
        if (ret == 0)
                ret = flush(&sink, 0);
        byte_buffer_fini(&sink.buffer);
        return ret;
}

int store_snapshot_encode(const struct store_snapshot *h, store_write_fn write, void *arg)
{
        return encode(h, (1u << STORE_TABLE_COUNT) - 1, NULL, write, arg);
}

int store_snapshot_encode_catalog(const struct store_snapshot *h, store_write_fn write, void *arg)
{
        return encode(h, CATALOG_TABLES, NULL, write, arg);
}

int store_snapshot_encode_part(const struct store_snapshot *h, store_keep_fn keep,
                               const void *keep_arg, store_write_fn write, void *arg)
{
        const struct part part = {keep,           keep_arg,       btree_create(),
                                  btree_create(), btree_create(), false};
        int ret = encode(h, CATALOG_TABLES, &part, write, arg);

        btree_destroy(part.nodes);
        btree_destroy(part.instances);
        btree_destroy(part.service_names);
        return ret;
}

int store_snapshot_encode_with_queries(const struct store_snapshot *h, store_keep_fn keep,
                                       const void *keep_arg, store_write_fn write, void *arg)
{
        const struct part part = {.keep = keep, .arg = keep_arg, .only_queries = true};

        return encode(h, CATALOG_TABLES, &part, write, arg);
}

int store_snapshot_write(struct store *s, store_write_fn write, void *arg)
{
        struct store_snapshot *h = store_snapshot_gather(s);
        int ret = store_snapshot_encode(h, write, arg);

        store_snapshot_release(h);
        return ret;
}

bool store_snapshot_has_documents(const uint8_t *bytes, size_t len)
{
        return len > sizeof(store_snapshot_magic) &&
               memcmp(bytes, store_snapshot_magic, sizeof(store_snapshot_magic)) == 0 &&
               bytes[sizeof(store_snapshot_magic)] > SNAPSHOT_VERSION_NO_DOCUMENTS;
}

uint64_t store_snapshot_table_index(const struct store_snapshot *h, enum store_table table)
{
        return h->tables.table_index[table];
}

int store_snapshot_walk(const struct store_snapshot *h, enum store_table table,
                        int (*visit)(void *arg, union store_row row), void *arg)
{
        struct btree_cursor c;
        union store_row row;
        int ret = 0;

        btree_seek(store_table_rows(&h->tables, table), NULL, 0, &c);
        while (ret == 0 && (row.record = btree_cursor_next(&c, NULL, NULL)) != NULL)
                ret = visit(arg, row);
        return ret;
}
