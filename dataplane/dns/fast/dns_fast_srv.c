// Answers of SRV records, with their targets' addresses and their nodes' metadata as glue.

#include "dataplane/dns/fast/dns_fast_internal.h"

// Records of the longest answer here, which no packet of Ethernet's usual size can hold.
#define PICKS_MAX 64u

// No record is shorter: its target is at least N.node.D and the root.
#define SMALLEST_RECORD (DNS_SRV_TARGET + (uint32_t)sizeof("\1n\4node\1d"))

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

                for (uint32_t at = size - fast_least(size, PREFETCH_MAX) + LICTOR_CACHE_LINE;
                     at < size + LICTOR_CACHE_LINE; at += LICTOR_CACHE_LINE)
                        __builtin_prefetch((const uint8_t *)entry + fast_least(at, size - 1));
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
                const uint64_t sum =
                    fast_closing_sum(message, &q->plain, end + length, header.flags);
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
        uint64_t bare; // bit k: an earlier block brings the same glue
        uint32_t count;
        bool is_lean; // without metadata
};

static const uint8_t *first_glue(const struct dns_block *block)
{
        return dns_block_wire(block) + block->record_length + block->node_length;
}

static uint64_t find_bare(const struct drawn *d)
{
        uint64_t bare = 0;

        for (uint32_t k = 1; k < d->count; k++)
                for (uint32_t before = 0; before < k; before++)
                        bare |= (uint64_t)(d->blocks[before]->group == d->blocks[k]->group) << k;
        return bare;
}

// Keep as many blocks as fit; metadata is left out before a record is. returns  their bytes.
static uint32_t fit(struct drawn *d, uint32_t room)
{
        uint32_t size = 0;

        for (uint32_t k = 0; k < d->count && !d->is_lean; k++)
                size +=
                    d->blocks[k]->record_length +
                    ((d->bare >> k & 1) != 0 ? 0
                                             : fast_least(d->blocks[k]->glue_length, UINT16_MAX));
        if (!d->is_lean && size <= room)
                return size;
        d->is_lean = true;
        size = 0;
        for (uint32_t k = 0; k < d->count; k++) {
                const uint32_t pair =
                    d->blocks[k]->record_length +
                    ((d->bare >> k & 1) != 0 ? 0 : dns_glue_length(first_glue(d->blocks[k])));

                if (size + pair > room)
                        d->count = k;
                else
                        size += pair;
        }
        return size;
}

// Write a block's first @count records of glue. returns  the byte behind.
static inline uint8_t *write_glue(uint8_t *data, uint8_t *to, const struct dns_block *block,
                                  unsigned count, size_t owner_at)
{
        const uint8_t *glue = first_glue(block);

        for (unsigned g = 0; g < count; g++) {
                const uint32_t length = dns_glue_length(glue);

                // Behind the address comes the metadata, whose node may not be the target.
                if (g == 1 && block->node_length != 0) {
                        owner_at = (size_t)(to - data);
                        fast_copy(to, dns_block_wire(block) + block->record_length,
                                  block->node_length);
                        to += block->node_length - 2;
                        fast_copy(to + 2, glue + 2, length - 2);
                } else {
                        fast_copy(to, glue, length);
                        store_be16(to, (uint16_t)(DNS_POINTER | owner_at));
                }
                to += length;
                glue += length;
        }
        return to;
}

static inline void write_drawn(struct dns_message *message, const struct dns_plain *plain,
                               const struct drawn *d, uint16_t flags)
{
        uint8_t *data = message->data, *to = data + plain->end;
        struct fast_header header = {flags, .answers = d->count};
        size_t target_at = plain->end + DNS_SRV_TARGET;

        for (uint32_t k = 0; k < header.answers; k++) {
                fast_copy(to, dns_block_wire(d->blocks[k]), d->blocks[k]->record_length);
                to += d->blocks[k]->record_length;
        }
        for (uint32_t k = 0; k < header.answers; target_at += d->blocks[k++]->record_length) {
                const unsigned count = d->is_lean ? 1 : d->blocks[k]->glue_count;

                if ((d->bare >> k & 1) != 0)
                        continue;
                to = write_glue(data, to, d->blocks[k], count, target_at);
                header.additional += count;
        }
        fast_close(message, plain, to, header);
}

// returns  false when the answer is left to the general path.
static inline bool write_srv(struct fast_burst *b, size_t i)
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
        const bool is_shared = (payload->flags & DNS_PAYLOAD_SHARED_GLUE) != 0;
        uint32_t picks[PICKS_MAX], size;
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
        d.bare = is_shared ? find_bare(&d) : 0;
        size = fit(&d, room);
        // A record alone goes with as much of its glue as fits.
        if ((d.is_lean && d.count <= 1) || plain->end + size + DNS_PAYLOAD_SLACK >
                                               fast_least(message->capacity, DNS_POINTER_REACH))
                return false;
        write_drawn(message, plain, &d,
                    b->answer_flags | fast_truncation(b->env->zone, d.count < wanted));
        return true;
}

DNS_STAGE void fast_write_srv(struct fast_burst *b)
{
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_SRV])
                if (!write_srv(b, i))
                        b->sets[DNS_SHAPE_GENERAL] |= 1u << i;
}
