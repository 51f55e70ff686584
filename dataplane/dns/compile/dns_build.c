#include "dataplane/dns/compile/dns_build.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/dns/dns_subset.h"
#include "dataplane/packet/checksum.h"
#include "lictor/bytes.h"

void dns_build_init(struct dns_build *build, enum dns_kind kind)
{
        memset(build, 0, offsetof(struct dns_build, small_records));
        build->records.data = build->small_records;
        build->records.capacity = sizeof(build->small_records);
        build->records.length = sizeof(build->head);
        build->blocks.data = build->small_blocks;
        build->blocks.capacity = sizeof(build->small_blocks);
        build->head.kind = (uint8_t)kind;
}

void dns_build_fini(struct dns_build *build)
{
        if (build->records.data != build->small_records)
                free(build->records.data);
        if (build->blocks.data != build->small_blocks)
                free(build->blocks.data);
        build->records.data = build->blocks.data = NULL;
}

// Append room to a buffer that began as @small. Returns the room, or NULL after a failure.
static uint8_t *grow(struct dns_build *build, struct dns_buffer *buffer, const uint8_t *small,
                     size_t length)
{
        size_t needed = buffer->length + length;
        uint8_t *at;

        if (build->error < 0)
                return NULL;
        if (needed > buffer->capacity) {
                bool is_small = buffer->data == small;
                size_t capacity = 2 * needed;
                uint8_t *data = realloc(is_small ? NULL : buffer->data, capacity);

                if (data == NULL) {
                        build->error = -ENOMEM;
                        return NULL;
                }
                if (is_small)
                        memcpy(data, small, buffer->length);
                buffer->data = data;
                buffer->capacity = capacity;
        }
        at = buffer->data + buffer->length;
        buffer->length = needed;
        return at;
}

static uint8_t *grow_records(struct dns_build *build, size_t length)
{
        // Keeps the offsets of lists and blocks below 2^31.
        if (build->error == 0 && build->records.length + length > INT32_MAX / 2)
                build->error = -E2BIG;
        return grow(build, &build->records, build->small_records, length);
}

static void set_shape(struct dns_payload *head, enum dns_ask ask, enum dns_shape shape)
{
        const unsigned shift = ask * DNS_SHAPE_BITS, mask = (1u << DNS_SHAPE_BITS) - 1;

        head->shapes = (uint16_t)((head->shapes & ~(mask << shift)) | (unsigned)shape << shift);
}

void dns_build_shapes(struct dns_payload *head, const struct dns_lists *lists,
                      const struct dns_more_lists *more)
{
        const enum dns_shape none = more->cname_count == 0 ? DNS_SHAPE_NO_DATA : DNS_SHAPE_GENERAL;
        const bool has_hosts =
            (head->flags & (DNS_PAYLOAD_SRV_ALIAS | DNS_PAYLOAD_SRV_FOREIGN)) != 0;

        set_shape(head, DNS_ASK_A, lists->a_count > 0 ? DNS_SHAPE_ADDRESSES : none);
        set_shape(head, DNS_ASK_AAAA, lists->aaaa_count > 0 ? DNS_SHAPE_ADDRESSES : none);
        set_shape(head, DNS_ASK_OTHER, none);
        if (!has_hosts)
                set_shape(head, DNS_ASK_SRV,
                          lists->block_count > 0 ? DNS_SHAPE_SRV : DNS_SHAPE_NO_DATA);
}

static uint16_t sum_of(const struct dns_build *build, size_t at, size_t length)
{
        return checksum_fold(checksum_add_long(0, build->records.data + at, length));
}

void dns_build_service_shapes(struct dns_build *build)
{
        const struct dns_lists *lists = &build->lists;
        const struct dns_block *block = (const struct dns_block *)(const void *)build->blocks.data;
        struct dns_payload *head = &build->head;

        if (build->error < 0)
                return;
        dns_build_shapes(head, lists, &build->more);
        if (lists->a_count > 0 && lists->a_count <= UINT8_MAX && lists->a_at == sizeof(*head)) {
                set_shape(head, DNS_ASK_A,
                          lists->a_count == 1 ? DNS_SHAPE_ONE_A : DNS_SHAPE_SOME_A);
                head->a_count = (uint8_t)lists->a_count;
                head->a_sum = sum_of(build, lists->a_at, DNS_RECORD_A_LENGTH);
        }
        if (lists->block_count == 1 && block->flags == 0 && block->node_length == 0 &&
            block->wire_at <= UINT8_MAX && block->record_length + block->glue_length <= UINT8_MAX) {
                set_shape(head, DNS_ASK_SRV, DNS_SHAPE_ONE_SRV);
                head->srv_at = (uint8_t)block->wire_at;
                head->srv_length = (uint8_t)(block->record_length + block->glue_length);
                head->srv_glue = (uint8_t)block->record_length;
                head->srv_sum = sum_of(build, head->srv_at, head->srv_length);
        }
}

// Place the lists. Returns the payload's size, with what copies may read behind the records.
static size_t lay_out(struct dns_build *build)
{
        struct dns_payload *head = &build->head;
        struct dns_lists *lists = &build->lists;
        struct dns_more_lists *more = &build->more;
        size_t end = (build->records.length + 3) & ~(size_t)3;
        size_t readable = build->records.length + DNS_PAYLOAD_SLACK;

        if (more->cname_count > 0 || more->any_a_count != lists->a_count ||
            more->any_aaaa_count != lists->aaaa_count ||
            (lists->a_count > 0 && more->any_a_at != lists->a_at) ||
            (lists->aaaa_count > 0 && more->any_aaaa_at != lists->aaaa_at))
                head->flags |= DNS_PAYLOAD_MORE;
        head->lists = (uint32_t)end;
        end += sizeof(*lists) + ((head->flags & DNS_PAYLOAD_MORE) != 0 ? sizeof(*more) : 0);
        lists->block_at = (uint32_t)end;
        more->cname_at = (uint32_t)(end + (size_t)lists->block_count * sizeof(struct dns_block));
        end += build->blocks.length;
        return end > readable ? end : readable;
}

// Write the blocks to @at, behind or before the records, whose offsets count from @start.
static void write_blocks(const struct dns_build *build, uint8_t *at, const uint8_t *start)
{
        memcpy(at, build->blocks.data, build->blocks.length);
        for (size_t i = 0; i < build->blocks.length / sizeof(struct dns_block); i++) {
                struct dns_block *block = (struct dns_block *)(void *)at + i;

                block->wire_at -= (int32_t)((uint8_t *)block - start);
        }
}

static void write_payload(struct dns_build *build, uint8_t *payload)
{
        const struct dns_lists *lists = &build->lists;
        uint8_t *at = payload + build->head.lists;

        memcpy(payload, build->records.data, build->records.length);
        memcpy(payload, &build->head, sizeof(build->head));
        memcpy(at, lists, sizeof(*lists));
        if ((build->head.flags & DNS_PAYLOAD_MORE) != 0)
                memcpy(at + sizeof(*lists), &build->more, sizeof(build->more));
        write_blocks(build, payload + lists->block_at, payload);
}

int dns_build_page(struct dns_build *build, uint32_t count, struct svc_table *t, void **out)
{
        const size_t head = sizeof(build->head), blocks = build->blocks.length;
        const size_t records = build->records.length - head;
        struct dns_page_hashes *hashes;
        uint8_t *page;

        if (build->error < 0)
                return build->error;
        hashes = svc_page_new(t, sizeof(*hashes) + blocks + records + DNS_PAYLOAD_SLACK);
        if (hashes == NULL)
                return -ENOMEM;
        page = (uint8_t *)(hashes + 1);
        write_blocks(build, page, page + blocks - head);
        memcpy(page + blocks, build->records.data + head, records);
        memset(page + blocks + records, 0, DNS_PAYLOAD_SLACK);
        dns_subset_hash(page, count, (uint32_t)((blocks > 0 ? blocks : records) / count), hashes);
        *out = hashes;
        return 0;
}

int dns_build_publish(struct dns_build *build, struct svc_table *t, const struct dns_key *key,
                      struct svc_entry **apart)
{
        struct svc_key hashed = dns_key_hashed(key);
        struct svc_entry *entry;
        size_t length;
        uint8_t *payload;
        int ret;

        if (build->error < 0)
                return build->error;
        if (build->blocks.length > INT32_MAX / 2)
                return -E2BIG;
        length = lay_out(build);
        ret = svc_table_new_entry(t, &hashed, length, &entry);
        if (ret < 0)
                return ret;
        payload = (uint8_t *)entry + entry->payload_offset;
        memset(payload, 0, length);
        write_payload(build, payload);
        if (apart == NULL)
                return svc_table_put(t, entry);
        *apart = entry;
        return 0;
}

static void put_record_head(uint8_t *to, uint16_t type, uint32_t ttl_s, size_t data_length)
{
        store_be16(to, DNS_POINTER_QUESTION);
        store_be16(to + 2, type);
        store_be16(to + 4, DNS_CLASS_IN);
        store_be32(to + DNS_RECORD_TTL, ttl_s);
        store_be16(to + 10, (uint16_t)data_length);
}

uint32_t dns_build_addresses(struct dns_build *build, const struct lictor_address *addresses,
                             size_t count, uint32_t ttl_s)
{
        uint32_t offset = (uint32_t)build->records.length;

        for (size_t i = 0; i < count; i++) {
                bool ip4 = addresses[i].family == 4;
                size_t size = ip4 ? 4 : 16;
                uint8_t *to = grow_records(build, DNS_RECORD_DATA + size);

                if (to == NULL)
                        break;
                put_record_head(to, ip4 ? DNS_TYPE_A : DNS_TYPE_AAAA, ttl_s, size);
                memcpy(to + DNS_RECORD_DATA, addresses[i].bytes, size);
        }
        return offset;
}

void dns_build_block(struct dns_build *build, uint16_t type, uint32_t ttl_s)
{
        uint8_t *to;

        build->block = (struct dns_block){.wire_at = (int32_t)build->records.length};
        build->node_written = false;
        to = grow_records(build, DNS_RECORD_DATA);
        if (to != NULL)
                put_record_head(to, type, ttl_s, 0);
}

void dns_build_data(struct dns_build *build, const void *data, size_t length)
{
        uint8_t *to = grow_records(build, length);

        if (to != NULL)
                memcpy(to, data, length);
}

void dns_build_target(struct dns_build *build, const struct dns_name *name)
{
        build->block.target = (uint8_t)(build->records.length - (size_t)build->block.wire_at);
        dns_build_data(build, name->wire, name->length);
}

void dns_build_record_end(struct dns_build *build, const struct dns_name *node)
{
        struct dns_block *block = &build->block;

        if (build->error < 0)
                return;
        block->record_length = (uint16_t)(build->records.length - (size_t)block->wire_at);
        store_be16(build->records.data + block->wire_at + DNS_RECORD_DATA - 2,
                   (uint16_t)(block->record_length - DNS_RECORD_DATA));
        if (node == NULL)
                return;
        block->node_length = (uint8_t)node->length;
        dns_build_data(build, node->wire, node->length);
}

void dns_build_glue(struct dns_build *build, enum dns_glue_owner owner, uint16_t type,
                    uint32_t ttl_s)
{
        uint8_t *to;

        build->glue = build->records.length;
        to = grow_records(build, DNS_RECORD_DATA);
        if (to == NULL)
                return;
        if (type == DNS_TYPE_TXT)
                build->head.flags |= DNS_PAYLOAD_META_GLUE;
        put_record_head(to, type, ttl_s, 0);
        store_be16(to, (uint16_t)owner);
}

void dns_build_glue_end(struct dns_build *build)
{
        size_t length = build->records.length - build->glue;
        struct dns_block *block = &build->block;
        uint8_t *glue;

        if (build->error < 0)
                return;
        glue = build->records.data + build->glue;
        store_be16(glue + DNS_RECORD_DATA - 2, (uint16_t)(length - DNS_RECORD_DATA));
        if (load_be16(glue + DNS_RECORD_TYPE) != DNS_TYPE_TXT)
                block->address_length = (uint8_t)length;
        block->glue_count++;
        block->glue_length += (uint32_t)length;
        // The first glue record owned by the node spells its name, the others point there.
        if (dns_glue_owner(glue) == DNS_GLUE_NODE && !build->node_written) {
                block->glue_length += block->node_length - 2u;
                build->node_written = true;
        }
}

void dns_build_block_end(struct dns_build *build, size_t group, uint8_t flags)
{
        uint8_t *to = grow(build, &build->blocks, build->small_blocks, sizeof(build->block));

        if (to == NULL)
                return;
        build->block.group = (uint32_t)group;
        build->block.flags = flags;
        memcpy(to, &build->block, sizeof(build->block));
}
