// Answers of SRV records, with their targets' addresses and their nodes' metadata as glue.

#include "dataplane/dns/fast/dns_fast_internal.h"

// Records of the longest answer here, which no packet of Ethernet's usual size can hold.
#define PICKS_MAX 64u

// No record is shorter: its target is at least N.node.D and the root.
#define SMALLEST_RECORD (DNS_SRV_TARGET + (uint32_t)sizeof("\1n\4node\1d"))

// Bytes of a record that are copied whatever its length: its address and the slack follow it.
#define USUAL_RECORD 48u
static_assert(USUAL_RECORD <= SMALLEST_RECORD + DNS_RECORD_A_LENGTH + DNS_PAYLOAD_SLACK,
              "readable");

// An entry is prefetched whole up to this size: some ten instances.
#define PREFETCH_MAX 2048u

static_assert(DNS_PLAIN_END_MAX + UINT8_MAX + DNS_PAYLOAD_SLACK <= DNS_PLAIN_CAPACITY,
              "the answer of one instance always fits");

DNS_STAGE void fast_prefetch_srv(const struct fast_burst *b)
{
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_ONE_SRV]) {
                const struct dns_payload *payload = b->questions[i].payload;
                const uint8_t *records = dns_payload_at(payload, payload->srv_at);

                __builtin_prefetch(records + payload->srv_length / 2);
                __builtin_prefetch(records + payload->srv_length - 1);
        }
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_SRV]) {
                const struct svc_entry *entry = b->questions[i].entry;
                const uint32_t size = entry->size;

                // A larger one has its blocks at the end.
                for (uint32_t at =
                         (size - fast_least(size, PREFETCH_MAX)) & ~(LICTOR_CACHE_LINE - 1u);
                     at < size; at += LICTOR_CACHE_LINE)
                        __builtin_prefetch((const uint8_t *)entry + at);
        }
}

DNS_STAGE void fast_write_one_srv(struct fast_burst *restrict b)
{
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_ONE_SRV]) {
                const struct fast_question *q = &b->questions[i];
                const uint8_t *records = dns_payload_at(q->payload, q->payload->srv_at);
                const size_t end = q->plain.end, length = q->payload->srv_length;
                const uint16_t owner =
                    checksum_word((uint16_t)(DNS_POINTER | (end + DNS_SRV_TARGET)));
                struct dns_message *message = &b->messages[i];
                struct fast_header header = {b->answer_flags, .answers = 1};
                const uint64_t sum = fast_closing_sum(message, &q->plain, length, header.flags);
                uint64_t records_sum = q->payload->srv_sum;
                uint8_t *to = message->data + end;

                fast_copy(to, records, length);
                for (size_t at = q->payload->srv_glue; at < length;
                     at += dns_glue_length(records + at), header.additional++) {
                        checksum_store(to + at, owner);
                        records_sum += checksum_move(owner, at);
                }
                fast_close(message, &q->plain, to + length, header);
                message->sum_change = checksum_fold(sum + checksum_move(records_sum, end) +
                                                    checksum_word((uint16_t)header.additional));
        }
}

// The blocks of one answer.
struct drawn {
        const struct dns_block *blocks[PICKS_MAX];
        uint32_t count;
        bool is_lean; // without metadata
};

// Bit k: an earlier block brings the same glue.
static uint64_t find_bare(const struct drawn *d)
{
        uint64_t bare = 0;

        for (uint32_t k = 1; k < d->count; k++)
                for (uint32_t before = 0; before < k; before++)
                        bare |= (uint64_t)(d->blocks[before]->group == d->blocks[k]->group) << k;
        return bare;
}

// Keep as many blocks as fit; metadata is left out before a record is. returns  their bytes.
__attribute__((always_inline)) static inline size_t fit(struct drawn *d, uint64_t bare, size_t room)
{
        size_t lean = 0, full = 0;
        uint32_t k = 0;

        for (; k < d->count; k++, bare >>= 1) {
                const struct dns_block *block = d->blocks[k];
                const size_t pair =
                    block->record_length + ((bare & 1) != 0 ? 0u : block->address_length);

                if (lean + pair > room)
                        break;
                __builtin_prefetch(dns_block_wire(block));
                __builtin_prefetch(dns_block_wire(block) + pair - 1);
                lean += pair;
                full += (size_t)block->record_length + ((bare & 1) != 0 ? 0 : block->glue_length);
        }
        d->is_lean |= k < d->count || full > room;
        d->count = k;
        return d->is_lean ? lean : full;
}

// Write @length bytes of glue that one name owns.
static inline void write_owned(uint8_t *to, const uint8_t *glue, size_t length, size_t owner_at)
{
        fast_copy(to, glue, length);
        for (size_t at = 0; at < length; at += dns_glue_length(glue + at))
                store_be16(to + at, (uint16_t)(DNS_POINTER | owner_at));
}

// Write the metadata that follows a block's address.
static inline void write_metadata(const uint8_t *data, uint8_t *to, const struct dns_block *block,
                                  size_t target_at)
{
        const uint8_t *node = dns_block_wire(block) + block->record_length;
        const size_t node_length = block->node_length;
        const uint8_t *glue = node + node_length + block->address_length;
        const size_t length = block->glue_length - block->address_length;

        if (node_length == 0) {
                write_owned(to, glue, length, target_at);
                return;
        }
        // The node is not the target: the first record spells its name in place of the pointer.
        write_owned(to + node_length - 2, glue, length - (node_length - 2), (size_t)(to - data));
        memcpy(to, node, node_length);
}

__attribute__((always_inline)) static inline void write_drawn(struct dns_message *message,
                                                              const struct dns_plain *plain,
                                                              const struct drawn *d, bool is_lean,
                                                              uint64_t bare, uint16_t flags)
{
        uint8_t *const data = message->data, *to = data + plain->end;
        struct fast_header header = {flags, .answers = d->count};
        size_t target_at = plain->end + DNS_SRV_TARGET;

        for (uint32_t k = 0; k < header.answers; k++) {
                const uint8_t *record = dns_block_wire(d->blocks[k]);
                const size_t length = d->blocks[k]->record_length;

                memcpy(to, record, USUAL_RECORD);
                if (length > USUAL_RECORD)
                        fast_copy(to + USUAL_RECORD, record + USUAL_RECORD, length - USUAL_RECORD);
                to += length;
        }
        for (uint32_t k = 0; k < header.answers; k++, bare >>= 1) {
                const struct dns_block block = *d->blocks[k];

                if ((bare & 1) == 0) {
                        const uint8_t *address =
                            dns_block_wire(d->blocks[k]) + block.record_length + block.node_length;

                        memcpy(to, address, DNS_RECORD_A_LENGTH);
                        if (__builtin_expect(block.address_length > DNS_RECORD_A_LENGTH, 0))
                                memcpy(to, address, DNS_RECORD_AAAA_LENGTH);
                        store_be16(to, (uint16_t)(DNS_POINTER | target_at));
                        if (!is_lean && block.glue_count > 1)
                                write_metadata(data, to + block.address_length, d->blocks[k],
                                               target_at);
                        to += is_lean ? block.address_length : block.glue_length;
                        header.additional += is_lean ? 1 : block.glue_count;
                }
                target_at += block.record_length;
        }
        fast_close(message, plain, to, header);
}

// Compiled for blocks with and without shared glue.
// returns  false when the answer is left to the general path.
__attribute__((always_inline)) static inline bool write_srv(struct fast_burst *b, size_t i,
                                                            bool is_shared)
{
        const struct dns_payload *payload = b->questions[i].payload;
        const struct dns_plain *plain = &b->questions[i].plain;
        const struct dns_lists *lists = dns_payload_lists(payload);
        const struct dns_subset_list list = {dns_payload_at(payload, lists->block_at),
                                             lists->block_count, sizeof(struct dns_block),
                                             dns_payload_is_paged(payload)};
        struct dns_message *message = &b->messages[i];
        const uint32_t room = fast_room(message, plain), wanted = fast_seen(b, i, list.count);
        const uint32_t allowed = fast_least(wanted, fast_answer_max(b->env->zone, plain));
        uint32_t picks[PICKS_MAX];
        uint64_t bare;
        uint16_t flags;
        size_t size;
        struct drawn d;

        d.count = fast_least(allowed, is_shared ? room / SMALLEST_RECORD
                                                : room / (SMALLEST_RECORD + DNS_RECORD_A_LENGTH));
        d.is_lean = d.count < allowed;
        if (d.count > PICKS_MAX)
                return false;
        fast_choose(b, i, list, d.count, picks);
        for (uint32_t k = 0; k < d.count; k++)
                d.blocks[k] = (const void *)dns_list_record(list.at, list.paged, picks[k],
                                                            sizeof(struct dns_block));
        bare = is_shared ? find_bare(&d) : 0;
        size = fit(&d, bare, room);
        // A record alone goes with as much of its glue as fits.
        if ((d.is_lean && d.count <= 1) || plain->end + size + DNS_PAYLOAD_SLACK >
                                               fast_least(message->capacity, DNS_POINTER_REACH))
                return false;
        flags = b->answer_flags | fast_truncation(b->env->zone, d.count < wanted);
        if (d.is_lean)
                write_drawn(message, plain, &d, true, bare, flags);
        else
                write_drawn(message, plain, &d, false, bare, flags);
        return true;
}

DNS_STAGE void fast_write_srv(struct fast_burst *b)
{
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_SRV])
                if ((b->questions[i].payload->flags & DNS_PAYLOAD_SHARED_GLUE) != 0
                        ? !write_srv(b, i, true)
                        : !write_srv(b, i, false))
                        b->sets[DNS_SHAPE_GENERAL] |= 1u << i;
}
