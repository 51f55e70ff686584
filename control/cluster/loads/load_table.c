#include "control/cluster/loads/load_table.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/btree/btree.h"
#include "control/base/bytes/memory.h"
#include "control/base/msgpack/msgpack.h"

// Bounds on what other agents can make this one keep.
#define ROW_MAX      (1u << 21)
#define NAME_LEN_MAX 1024u

// A row is in the journal of its source and in those before it.
enum source { FROM_PARENT, FROM_CHILD, FROM_SELF, SOURCE_COUNT };

struct row {
        uint64_t version, changed_ms;
        uint64_t number;       // of its last change here
        uint8_t number_key[8]; // the same, big-endian
        enum source source;
        uint8_t load;
        size_t key_len;
        uint8_t key[]; // node and service ID, each with its NUL
};

struct load_table {
        load_change_fn changed;
        void *arg;
        struct btree *rows;
        struct btree *journals[SOURCE_COUNT]; // by number, which is also by age
        uint64_t epoch, last_number;
        uint64_t parent_epoch, received; // how far the parent's changes are known
        uint64_t sent, asked; // how far the parent has ours; and will have with the last request
        bool asked_in_part;
        const struct load_guard *guard;
        struct byte_buffer key; // scratch
};

struct load_table *load_table_create(uint64_t epoch, load_change_fn changed, void *arg)
{
        struct load_table *table = memory_get(sizeof(*table));

        *table = (struct load_table){
            .changed = changed, .arg = arg, .epoch = epoch, .rows = btree_create()};
        for (unsigned i = 0; i < SOURCE_COUNT; i++)
                table->journals[i] = btree_create();
        return table;
}

void load_table_destroy(struct load_table *take_table)
{
        for (unsigned i = 0; i < SOURCE_COUNT; i++)
                btree_destroy(take_table->journals[i]);
        btree_strip(take_table->rows, free, SIZE_MAX);
        btree_destroy(take_table->rows);
        byte_buffer_fini(&take_table->key);
        free(take_table);
}

size_t load_table_count(const struct load_table *table)
{
        return btree_count(table->rows);
}

// --- Rows.

static const char *node_of(const struct row *row)
{
        return (const char *)row->key;
}

static const char *service_id_of(const struct row *row)
{
        return node_of(row) + strlen(node_of(row)) + 1;
}

static void put_number(uint8_t key[8], uint64_t number)
{
        for (unsigned i = 0; i < 8; i++)
                key[i] = (uint8_t)(number >> (56 - 8 * i));
}

static void leave_journals(struct load_table *table, const struct row *row)
{
        for (unsigned i = 0; i <= row->source; i++)
                btree_remove(table->journals[i], row->number_key, sizeof(row->number_key));
}

static void set_load(struct load_table *table, struct row *row, uint8_t load)
{
        if (row->load == load)
                return;
        row->load = load;
        table->changed(table->arg, node_of(row), service_id_of(row), load);
}

static void note_change(struct load_table *table, struct row *row, enum source source,
                        uint64_t now_ms)
{
        leave_journals(table, row);
        row->source = source;
        row->changed_ms = now_ms;
        row->number = ++table->last_number;
        put_number(row->number_key, row->number);
        for (unsigned i = 0; i <= source; i++)
                btree_set(table->journals[i], row->number_key, sizeof(row->number_key), row);
}

// Finds or adds the row of table->key. returns  NULL when there is no room for it.
static struct row *get_row(struct load_table *table)
{
        const struct byte_buffer *key = &table->key;
        struct row *row = btree_get(table->rows, key->bytes, key->len);

        if (row != NULL || key->len > NAME_LEN_MAX || load_table_count(table) >= ROW_MAX)
                return row;
        row = memory_get_zeroed(1, sizeof(*row) + key->len);
        row->key_len = key->len;
        memcpy(row->key, key->bytes, key->len);
        btree_set(table->rows, row->key, row->key_len, row);
        return row;
}

// A load of 0 is passed on like a child's: once, and then forgotten.
static void issue(struct load_table *table, struct row *row, uint64_t now_ms)
{
        uint64_t version = table->epoch + table->last_number;

        if (version > row->version)
                row->version = version;
        else if (row->version < UINT64_MAX)
                row->version++;
        note_change(table, row, row->load > 0 ? FROM_SELF : FROM_CHILD, now_ms);
}

void load_table_set(struct load_table *table, const char *node, const char *service_id,
                    uint8_t load, uint64_t now_ms)
{
        struct row *row;

        table->key.len = 0;
        byte_buffer_append(&table->key, node, strlen(node) + 1);
        byte_buffer_append(&table->key, service_id, strlen(service_id) + 1);
        row = get_row(table);
        if (row == NULL)
                return;
        set_load(table, row, load);
        issue(table, row, now_ms);
}

static struct row *oldest(const struct btree *journal, uint64_t age_ms, uint64_t now_ms)
{
        struct btree_cursor cursor;
        struct row *row;

        btree_seek(journal, NULL, 0, &cursor);
        row = btree_cursor_next(&cursor, NULL, NULL);
        return row != NULL && row->changed_ms + age_ms <= now_ms ? row : NULL;
}

bool load_table_age(struct load_table *table, uint64_t now_ms)
{
        for (unsigned i = 0; i < LOAD_BURST; i++) {
                struct row *row = oldest(table->journals[FROM_SELF], LOAD_REPEAT_MS, now_ms);

                if (row != NULL) {
                        issue(table, row, now_ms);
                        continue;
                }
                row = oldest(table->journals[FROM_PARENT], LOAD_FORGET_MS, now_ms);
                if (row == NULL)
                        return false;
                set_load(table, row, 0);
                leave_journals(table, row);
                btree_remove(table->rows, row->key, row->key_len);
                free(row);
        }
        return true;
}

// --- Messages.

void load_table_guard(struct load_table *table, const struct load_guard *guard)
{
        table->guard = guard;
}

static bool is_allowed(const struct load_guard *guard, bool is_write, const uint8_t *key)
{
        const char *node = (const char *)key;

        return guard == NULL || guard->allows(guard->arg, is_write, node, node + strlen(node) + 1);
}

// Appends a burst of the rows behind @number, and moves it on. returns  how many.
static unsigned put_rows(const struct btree *journal, const struct load_guard *guard,
                         uint64_t *number, struct byte_buffer *out)
{
        struct btree_cursor cursor;
        const struct row *row;
        unsigned count = 0;
        uint8_t key[8];

        put_number(key, *number + 1);
        btree_seek(journal, key, sizeof(key), &cursor);
        while (count < LOAD_BURST && (row = btree_cursor_next(&cursor, NULL, NULL)) != NULL) {
                *number = row->number;
                if (!is_allowed(guard, false, row->key))
                        continue;
                msgpack_put_text(out, node_of(row));
                msgpack_put_text(out, service_id_of(row));
                msgpack_put_uint(out, row->version);
                msgpack_put_uint(out, row->load);
                count++;
        }
        return count;
}

static int take_row(struct load_table *table, struct msgpack_reader *reader, enum source source,
                    uint64_t now_ms)
{
        uint64_t version, load;
        struct row *row;

        table->key.len = 0;
        for (unsigned i = 0; i < 2; i++) {
                const char *text;
                size_t len;

                if (msgpack_get_text(reader, &text, &len) < 0 || len == 0 || len > NAME_LEN_MAX)
                        return -EBADMSG;
                byte_buffer_append(&table->key, text, len);
                byte_buffer_append(&table->key, "", 1);
        }
        if (msgpack_get_uint(reader, &version) < 0 || msgpack_get_uint(reader, &load) < 0 ||
            version == 0 || load > UINT8_MAX)
                return -EBADMSG;
        row = is_allowed(table->guard, true, table->key.bytes) ? get_row(table) : NULL;
        if (row == NULL || version <= row->version)
                return 0;
        row->version = version;
        // An own row from a run whose clock was ahead is outbid.
        if (row->source == FROM_SELF) {
                issue(table, row, now_ms);
                return 0;
        }
        note_change(table, row, source, now_ms);
        set_load(table, row, (uint8_t)load);
        return 0;
}

// The head of a message.
struct position {
        uint64_t epoch, number;
};

// returns  the number of rows, or -EBADMSG; the rows before a fault are kept.
static int take_message(struct load_table *table, const uint8_t *bytes, size_t len,
                        enum source source, uint64_t now_ms, struct position *out)
{
        struct msgpack_reader reader = {bytes, len > 0 ? bytes + len : bytes};
        int count = 0;

        if (msgpack_get_uint(&reader, &out->epoch) < 0 ||
            msgpack_get_uint(&reader, &out->number) < 0)
                return -EBADMSG;
        for (; !msgpack_at_end(&reader); count++)
                if (count == LOAD_BURST || take_row(table, &reader, source, now_ms) < 0)
                        return -EBADMSG;
        return count;
}

void load_table_ask(struct load_table *table, struct byte_buffer *request)
{
        msgpack_put_uint(request, table->parent_epoch);
        msgpack_put_uint(request, table->received);
        table->asked = table->sent;
        table->asked_in_part =
            put_rows(table->journals[FROM_CHILD], NULL, &table->asked, request) == LOAD_BURST;
}

int load_table_serve(struct load_table *table, const uint8_t *bytes, size_t len, uint64_t now_ms,
                     struct byte_buffer *answer)
{
        struct byte_buffer rows = BYTE_BUFFER_INIT;
        struct position child;

        if (take_message(table, bytes, len, FROM_CHILD, now_ms, &child) < 0)
                return -EBADMSG;
        if (child.epoch != table->epoch)
                child.number = 0;
        put_rows(table->journals[FROM_PARENT], table->guard, &child.number, &rows);
        msgpack_put_uint(answer, table->epoch);
        msgpack_put_uint(answer, child.number);
        if (rows.len > 0)
                byte_buffer_append(answer, rows.bytes, rows.len);
        byte_buffer_fini(&rows);
        return 0;
}

int load_table_take_answer(struct load_table *table, const uint8_t *bytes, size_t len,
                           uint64_t now_ms)
{
        struct position parent;
        int count = take_message(table, bytes, len, FROM_PARENT, now_ms, &parent);
        bool is_new;

        if (count < 0)
                return count;
        // Another parent is sent everything again.
        is_new = parent.epoch != table->parent_epoch;
        table->sent = is_new ? 0 : table->asked;
        table->parent_epoch = parent.epoch;
        table->received = parent.number;
        return is_new || table->asked_in_part || count == LOAD_BURST;
}
