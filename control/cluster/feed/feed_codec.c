#include "control/cluster/feed/feed_codec.h"

#include <errno.h>
#include <string.h>
#include <zstd.h>

#include "control/state/records/record_codec.h"
#include "control/state/store/store_write.h"

#define REQUEST_HEAD 16u
/* A NUL behind the datacenter, the version, whether it is of a part, and the rights. */
#define REQUEST_TAIL 11u
/* Fewer bytes of changes fit one packet anyway. */
#define PACKED_MIN 1024u

static const enum store_table followed[] = {STORE_NODES, STORE_SERVICES, STORE_CHECKS,
                                            STORE_QUERIES};

static void put_u64(struct byte_buffer *out, uint64_t value)
{
        uint8_t bytes[8];

        for (unsigned i = 0; i < 8; i++)
                bytes[i] = (uint8_t)(value >> (56 - 8 * i));
        byte_buffer_append(out, bytes, sizeof(bytes));
}

static uint64_t get_u64(const uint8_t *in)
{
        uint64_t value = 0;

        for (unsigned i = 0; i < 8; i++)
                value = value << 8 | in[i];
        return value;
}

static void put_u8(struct byte_buffer *out, uint8_t value)
{
        byte_buffer_append(out, &value, 1);
}

void feed_request_encode(const struct feed_request *in, struct byte_buffer *out)
{
        put_u64(out, in->cluster_id);
        put_u64(out, in->index);
        byte_buffer_append(out, in->datacenter, strlen(in->datacenter));
        if (in->version == 0)
                return;
        put_u8(out, 0);
        put_u8(out, in->version);
        put_u8(out, in->is_part);
        put_u64(out, in->rights);
}

// A later version may have more bytes; it is served in this one.
int feed_request_decode(const uint8_t *bytes, size_t len, struct feed_request *out)
{
        const uint8_t *tail;
        size_t name_len;

        if (len < REQUEST_HEAD)
                return -EBADMSG;
        tail = memchr(bytes + REQUEST_HEAD, '\0', len - REQUEST_HEAD);
        name_len = (tail != NULL ? (size_t)(tail - bytes) : len) - REQUEST_HEAD;
        if (name_len >= sizeof(out->datacenter))
                return -EBADMSG;
        *out = (struct feed_request){.cluster_id = get_u64(bytes), .index = get_u64(bytes + 8)};
        memcpy(out->datacenter, bytes + REQUEST_HEAD, name_len);
        if (tail == NULL)
                return 0;
        if (len - REQUEST_HEAD - name_len < REQUEST_TAIL || tail[1] == 0 || tail[2] > 1)
                return -EBADMSG;
        out->version = FEED_VERSION;
        out->is_part = tail[2] == 1;
        out->rights = get_u64(tail + 3);
        return 0;
}

void feed_item_encode(const struct feed_item *in, struct byte_buffer *out)
{
        const bool is_status = in->kind == FEED_BEAT || in->kind == FEED_STATUS;

        put_u8(out, (uint8_t)in->kind);
        if (in->kind == FEED_SNAPSHOT || in->kind == FEED_PACKED)
                put_u64(out, in->cluster_id);
        else if (!is_status)
                put_u64(out, in->kind == FEED_PART ? in->vanished_index : in->before);
        put_u64(out, in->index);
        if (is_status)
                put_u64(out, in->contact_ms);
        if (in->kind == FEED_BEAT)
                put_u8(out, in->known_leader);
        else if (in->kind == FEED_PACKED || in->kind == FEED_BATCH)
                put_u8(out, in->kind == FEED_PACKED ? in->is_last : in->is_packed);
}

static int take_flag(struct feed_item *item, bool *out)
{
        if (item->len == 0 || item->bytes[0] > 1)
                return -EBADMSG;
        *out = *item->bytes++ == 1;
        item->len--;
        return 0;
}

int feed_item_decode(const uint8_t *bytes, size_t len, struct feed_item *out)
{
        uint64_t first, second;

        if (len < FEED_ITEM_HEAD)
                return -EBADMSG;
        first = get_u64(bytes + 1);
        second = get_u64(bytes + 9);
        *out = (struct feed_item){.kind = (enum feed_item_kind)bytes[0],
                                  .index = second,
                                  .bytes = bytes + FEED_ITEM_HEAD,
                                  .len = len - FEED_ITEM_HEAD};
        switch (bytes[0]) {
        case FEED_SNAPSHOT:
        case FEED_PACKED:
                out->cluster_id = first;
                return out->kind == FEED_PACKED ? take_flag(out, &out->is_last) : 0;
        case FEED_DELTA:
        case FEED_BATCH:
                out->before = first;
                if (out->before >= out->index)
                        return -EBADMSG;
                return out->kind == FEED_BATCH ? take_flag(out, &out->is_packed) : 0;
        case FEED_BEAT:
        case FEED_STATUS:
                out->index = first;
                out->contact_ms = second;
                if (out->kind == FEED_STATUS)
                        return 0;
                return out->len == 1 ? take_flag(out, &out->known_leader) : -EBADMSG;
        case FEED_PART:
                out->vanished_index = first;
                return out->vanished_index <= out->index ? 0 : -EBADMSG;
        default:
                return -EBADMSG;
        }
}

static int get_text(struct msgpack_reader *r, char *out, size_t size)
{
        const char *text;
        size_t len;

        if (msgpack_get_text(r, &text, &len) < 0 || len >= size)
                return -EBADMSG;
        memcpy(out, text, len);
        out[len] = '\0';
        return 0;
}

void feed_status_encode(const struct feed_status *in, struct byte_buffer *out)
{
        msgpack_put_uint(out, in->flags);
        msgpack_put_uint(out, in->cluster_id);
        msgpack_put_uint(out, in->acl_index);
        msgpack_put_uint(out, in->question);
        msgpack_put_text(out, in->error);
}

int feed_status_decode(const uint8_t *bytes, size_t len, struct feed_status *out)
{
        struct msgpack_reader r = {bytes, bytes + len};

        if (msgpack_get_uint(&r, &out->flags) < 0 || msgpack_get_uint(&r, &out->cluster_id) < 0 ||
            msgpack_get_uint(&r, &out->acl_index) < 0 || msgpack_get_uint(&r, &out->question) < 0)
                return -EBADMSG;
        return get_text(&r, out->error, sizeof(out->error));
}

void feed_note_encode(const struct feed_note *in, struct byte_buffer *out)
{
        msgpack_put_uint(out, in->kind);
        msgpack_put_uint(out, in->kind == FEED_ASK ? in->question : in->subject);
        if (in->kind != FEED_ASK)
                msgpack_put_text(out, in->name);
}

int feed_note_decode(const uint8_t *bytes, size_t len, struct feed_note *out)
{
        struct msgpack_reader r = {bytes, bytes + len};
        uint64_t kind, number;

        if (msgpack_get_uint(&r, &kind) < 0 || kind > FEED_DROP ||
            msgpack_get_uint(&r, &number) < 0)
                return -EBADMSG;
        out->kind = (unsigned)kind;
        if (kind == FEED_ASK) {
                out->question = number;
                return number > 0 ? 0 : -EBADMSG;
        }
        if (number >= FEED_SUBJECT_COUNT)
                return -EBADMSG;
        out->subject = (enum feed_subject)number;
        return get_text(&r, out->name, sizeof(out->name));
}

void feed_batch_encode(uint64_t before, uint64_t index, const struct byte_buffer *changes,
                       struct byte_buffer *out)
{
        struct feed_item head = {
            .kind = FEED_BATCH, .before = before, .index = index, .is_packed = true};
        const size_t start = out->len;

        if (changes->len >= PACKED_MIN && changes->len <= FEED_BATCH_PACKED_MAX) {
                size_t len;

                feed_item_encode(&head, out);
                byte_buffer_reserve(out, changes->len);
                len = ZSTD_compress(out->bytes + out->len, changes->len, changes->bytes,
                                    changes->len, 1);
                out->len = ZSTD_isError(len) ? start : out->len + len;
                if (out->len > start)
                        return;
        }
        head.is_packed = false;
        feed_item_encode(&head, out);
        byte_buffer_append(out, changes->bytes, changes->len);
}

int feed_unpack(const uint8_t *bytes, size_t len, size_t max, struct byte_buffer *out)
{
        ZSTD_DCtx *context = ZSTD_createDCtx();
        ZSTD_inBuffer in = {bytes, len, 0};
        bool is_moving = context != NULL;
        size_t left = 1;

        while (is_moving && left != 0 && !ZSTD_isError(left) && out->len <= max) {
                ZSTD_outBuffer room;

                byte_buffer_reserve(out, (size_t)64 << 10);
                room = (ZSTD_outBuffer){out->bytes + out->len, (size_t)64 << 10, 0};
                left = ZSTD_decompressStream(context, &room, &in);
                out->len += room.pos;
                is_moving = room.pos > 0 || in.pos < in.size;
        }
        ZSTD_freeDCtx(context);
        return left == 0 && in.pos == in.size && out->len <= max ? 0 : -EBADMSG;
}

static int apply_changes(struct store *store, struct msgpack_reader r, uint64_t last,
                         uint64_t *index)
{
        int count = 0;

        while (!msgpack_at_end(&r)) {
                const uint8_t *rows;
                uint64_t next;
                uint32_t len;

                if (msgpack_get_uint(&r, &next) < 0 || next > last ||
                    msgpack_get_bytes(&r, &rows, &len) < 0)
                        return -EBADMSG;
                // A server that is behind repeats changes that are known.
                if (next <= *index)
                        continue;
                if (feed_rows_apply(store, next, rows, len) < 0)
                        return -EBADMSG;
                *index = next;
                count++;
        }
        return count;
}

int feed_batch_apply(struct store *store, const struct feed_item *batch, uint64_t *index)
{
        struct msgpack_reader r = {batch->bytes, batch->bytes + batch->len};
        struct byte_buffer unpacked = BYTE_BUFFER_INIT;
        int ret = 0;

        if (batch->is_packed) {
                ret = feed_unpack(batch->bytes, batch->len, FEED_BATCH_PACKED_MAX, &unpacked);
                r = (struct msgpack_reader){unpacked.bytes, unpacked.bytes + unpacked.len};
        }
        if (ret == 0)
                ret = apply_changes(store, r, batch->index, index);
        // Changes of which the follower may see nothing are left out.
        if (ret >= 0 && batch->index > *index)
                *index = batch->index;
        byte_buffer_fini(&unpacked);
        return ret;
}

static bool is_followed(enum store_table table)
{
        for (size_t i = 0; i < sizeof(followed) / sizeof(followed[0]); i++) {
                if (followed[i] == table)
                        return true;
        }
        return false;
}

uint64_t feed_catalog_index(const struct store *store)
{
        uint64_t index = 0;

        for (size_t i = 0; i < sizeof(followed) / sizeof(followed[0]); i++) {
                if (store_table_index(store, followed[i]) > index)
                        index = store_table_index(store, followed[i]);
        }
        return index;
}

// Rows are encoded with all their values, so that a client has the same ones.
static void put_value(struct byte_buffer *out, enum store_table table, union store_row row)
{
        if (table == STORE_NODES)
                catalog_node_encode(&row.node->node, out);
        else if (table == STORE_SERVICES)
                catalog_service_encode(&row.service->service, out);
        else if (table == STORE_CHECKS)
                catalog_check_encode(&row.check->check, out);
        else
                catalog_query_encode(&row.query->query, out);
}

static void put_key(struct byte_buffer *out, enum store_table table, union store_row row)
{
        if (table == STORE_NODES) {
                msgpack_put_text(out, row.node->node.name);
                msgpack_put_text(out, "");
        } else if (table == STORE_SERVICES) {
                msgpack_put_text(out, row.service->service.node);
                msgpack_put_text(out, row.service->service.id);
        } else if (table == STORE_CHECKS) {
                msgpack_put_text(out, row.check->check.node);
                msgpack_put_text(out, row.check->check.id);
        } else {
                msgpack_put_text(out, row.query->query.id);
                msgpack_put_text(out, "");
        }
}

// Setting a node under a new name removes the old one and keeps its CreateIndex, also in a copy.
static bool is_renaming(const struct store_change *change, const struct store_change *next)
{
        return change->table == STORE_NODES && next->table == STORE_NODES &&
               change->after.node == NULL && next->after.node != NULL &&
               *next->after.node->node.id != '\0' &&
               strcmp(change->before.node->node.id, next->after.node->node.id) == 0 &&
               change->before.record->create_index == next->after.record->create_index;
}

size_t feed_rows_encode(const struct store_change changes[], size_t count, struct byte_buffer *out)
{
        size_t put = 0;

        for (size_t i = 0; i < count; i++) {
                const struct store_change *change = &changes[i];

                if (!is_followed(change->table) ||
                    (i + 1 < count && is_renaming(change, change + 1)))
                        continue;
                put++;
                msgpack_put_uint(out, change->table);
                msgpack_put_bool(out, change->after.record != NULL);
                if (change->after.record != NULL)
                        put_value(out, change->table, change->after);
                else
                        put_key(out, change->table, change->before);
        }
        return put;
}

// Not by store_set_query(), which would miss the query's session: a copy has no sessions.
static int load_query(struct store *store, const struct catalog_query *query, uint64_t index)
{
        const struct query_record *before = store_query_get(store, query->id);
        const struct query_record *named = store_query_find(store, query->name);

        if (named != NULL && named != before)
                return -EBADMSG;
        return store_load(
            store,
            &query_record_create(query, before != NULL ? before->head.create_index : index, index)
                 ->head);
}

// Refuses a row without a name: it would be in no index, and never be freed.
static int set_row(struct store *store, enum store_table table, struct msgpack_reader *r,
                   struct arena *arena, uint64_t index)
{
        struct error error;
        struct catalog_node node;
        struct catalog_service service;
        struct catalog_check check;
        struct catalog_query query;

        switch (table) {
        case STORE_NODES:
                return catalog_node_decode(r, arena, &node) < 0 || *node.name == 0 ||
                               store_set_node(store, &node, &error) < 0
                           ? -EBADMSG
                           : 0;
        case STORE_SERVICES:
                return catalog_service_decode(r, arena, &service) < 0 ||
                               store_set_service(store, &service, &error) < 0
                           ? -EBADMSG
                           : 0;
        case STORE_CHECKS:
                return catalog_check_decode(r, arena, &check) < 0 ||
                               store_set_check(store, &check, &error) < 0
                           ? -EBADMSG
                           : 0;
        default:
                return catalog_query_decode(r, arena, &query) < 0 || *query.id == 0 ||
                               load_query(store, &query, index) < 0
                           ? -EBADMSG
                           : 0;
        }
}

// A row may be gone already, as here too it was deleted with the one it belongs to.
static int delete_row(struct store *store, enum store_table table, struct msgpack_reader *r,
                      struct arena *arena)
{
        const char *first, *second;

        if (arena_decode_text(r, arena, &first) < 0 || arena_decode_text(r, arena, &second) < 0)
                return -EBADMSG;
        if (table == STORE_NODES)
                store_delete_node(store, first);
        else if (table == STORE_SERVICES)
                store_delete_service(store, first, second);
        else if (table == STORE_CHECKS)
                store_delete_check(store, first, second);
        else
                store_delete_query(store, first);
        return 0;
}

static int apply_row(struct store *store, struct msgpack_reader *r, struct arena *arena,
                     uint64_t index)
{
        uint64_t table;
        bool is_set;

        if (msgpack_get_uint(r, &table) < 0 || table >= STORE_TABLE_COUNT ||
            !is_followed((enum store_table)table) || msgpack_get_bool(r, &is_set) < 0)
                return -EBADMSG;
        return is_set ? set_row(store, (enum store_table)table, r, arena, index)
                      : delete_row(store, (enum store_table)table, r, arena);
}

int feed_rows_apply(struct store *store, uint64_t index, const uint8_t *bytes, size_t len)
{
        struct msgpack_reader r = {bytes, bytes + len};
        struct arena arena = ARENA_INIT;
        int ret = 0;

        if (index <= store_applied_index(store))
                return -EBADMSG;
        store_begin(store, index);
        while (ret == 0 && !msgpack_at_end(&r))
                ret = apply_row(store, &r, &arena, index);
        if (ret == 0)
                store_commit(store);
        else
                store_abort(store);
        arena_fini(&arena);
        return ret;
}
