#include "bench/counted/ledger.h"

#include <string.h>

#define ID_COUNT_MAX 65536u

void ledger_init(struct ledger *ledger, uint32_t client_count)
{
        const uint32_t room = LEDGER_SLOT_MAX / client_count;

        ledger->client_count = client_count;
        ledger->id_count = room < ID_COUNT_MAX ? room : ID_COUNT_MAX;
}

void ledger_begin(struct ledger *ledger)
{
        ledger->sent = ledger->answered = ledger->longest_ns = 0;
        memset(ledger->buckets, 0, sizeof(ledger->buckets));
}

static uint32_t slot_of(const struct ledger *ledger, struct ledger_tag tag)
{
        return tag.id * ledger->client_count + tag.client;
}

void ledger_note_sent(struct ledger *ledger, unsigned count)
{
        struct ledger_tag tag = ledger->next;

        for (unsigned i = 0; i < count; i++, tag = ledger_after(ledger, tag)) {
                const uint32_t slot = slot_of(ledger, tag);

                ledger->awaited[slot / 64] |= UINT64_C(1) << slot % 64;
        }
        ledger->next = tag;
        ledger->sent += count;
}

bool ledger_note_answer(struct ledger *ledger, struct ledger_tag tag, uint64_t *number)
{
        const uint32_t slot = slot_of(ledger, tag), next = slot_of(ledger, ledger->next);
        const uint32_t age =
            next - slot + (slot < next ? 0 : ledger->id_count * ledger->client_count);
        const uint64_t bit = UINT64_C(1) << slot % 64;

        if (tag.client >= ledger->client_count || tag.id >= ledger->id_count ||
            age > ledger->sent || (ledger->awaited[slot / 64] & bit) == 0)
                return false;
        ledger->awaited[slot / 64] &= ~bit;
        ledger->answered++;
        *number = ledger->sent - age;
        return true;
}

// Buckets are numbered as floating-point numbers are: an exponent, then the leading bits.
void ledger_note_latency(struct ledger *ledger, uint64_t latency_ns)
{
        const unsigned shift =
            63u - LEDGER_FINE_BITS - (unsigned)__builtin_clzll(latency_ns | 1u << LEDGER_FINE_BITS);

        ledger->buckets[(shift << LEDGER_FINE_BITS) + (latency_ns >> shift)]++;
        if (latency_ns > ledger->longest_ns)
                ledger->longest_ns = latency_ns;
}

static uint64_t bucket_top_ns(unsigned bucket)
{
        const unsigned shift =
            bucket >> LEDGER_FINE_BITS > 0 ? (bucket >> LEDGER_FINE_BITS) - 1 : 0;

        return ((uint64_t)(bucket - (shift << LEDGER_FINE_BITS) + 1) << shift) - 1;
}

uint64_t ledger_percentile_ns(const struct ledger *ledger, double share)
{
        uint64_t seen = 0;

        for (unsigned i = 0; i < LEDGER_BUCKET_COUNT; i++) {
                seen += ledger->buckets[i];
                if (seen > 0 && (double)seen >= share * (double)ledger->answered)
                        return bucket_top_ns(i) < ledger->longest_ns ? bucket_top_ns(i)
                                                                     : ledger->longest_ns;
        }
        return 0;
}
