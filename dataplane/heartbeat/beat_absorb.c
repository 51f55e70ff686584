// A datagram's way into its slot: form, tag, sequence, state.

#include "dataplane/heartbeat/beat_internal.h"
#include "dataplane/heartbeat/blake2s.h"

// How far a sequence may be ahead of both the agent's clock and the sender's own pace.
#define AHEAD_MAX_US 1000000u
// No clock shows this (the year 2255); below it, sequences are exact in JSON.
#define SEQUENCE_LIMIT  (UINT64_C(1) << 53)
#define MEMBER_PREFETCH 8u

// A verified datagram that has raised the sequence of its slot.
struct renewal {
        const struct beat_slot *source;
        uint64_t sequence;
        uint64_t load; // as in a state
};

const char *beat_verdict_name(enum beat_verdict verdict)
{
        static const char *const names[BEAT_VERDICT_COUNT] = {
            [BEAT_ACCEPTED] = "accepted",
            [BEAT_BAD_LENGTH] = "bad_length",
            [BEAT_MALFORMED] = "malformed",
            [BEAT_WRONG_SLOT] = "wrong_slot",
            [BEAT_DEREGISTERED] = "deregistered",
            [BEAT_WRONG_GENERATION] = "wrong_generation",
            [BEAT_FORGED] = "forged",
            [BEAT_REPLAYED] = "replayed",
            [BEAT_CLOCK_AHEAD] = "clock_ahead",
            [BEAT_OVERFLOW] = "overflow",
        };

        return names[verdict];
}

static bool is_well_formed(const uint8_t *data, bool is_host)
{
        const uint8_t status = data[LICTOR_BEAT_AT_STATUS];

        return memcmp(data, LICTOR_BEAT_MAGIC, LICTOR_BEAT_AT_MAC) == 0 &&
               data[LICTOR_BEAT_AT_MAC] <= LICTOR_BEAT_BLAKE2S && status <= LICTOR_BEAT_CRITICAL &&
               (status == LICTOR_BEAT_SILENT) == is_host &&
               load_be16(data + LICTOR_BEAT_AT_RESERVED) == 0;
}

__attribute__((flatten)) static bool is_authentic(const uint8_t *key, const struct beat_datagram *d)
{
        const size_t covered = d->length - LICTOR_BEAT_TAG_SIZE;
        const uint8_t *given = d->data + covered;
        uint8_t tag[LICTOR_BEAT_TAG_SIZE];

        if (d->data[LICTOR_BEAT_AT_MAC] == LICTOR_BEAT_SIPHASH)
                lictor_siphash128(key, d->data, covered, tag);
        else
                blake2s_mac(key, d->data, covered, tag);
        // Compared in constant time.
        return ((load_u64(tag) ^ load_u64(given)) | (load_u64(tag + 8) ^ load_u64(given + 8))) == 0;
}

static enum beat_verdict verify(const struct beat_table *table, const struct beat_datagram *d)
{
        const bool is_host = d->length == LICTOR_BEAT_HOST_SIZE;
        const struct beat_slot *slot;
        uint32_t index, generation;

        if (d->length != LICTOR_BEAT_SIZE && !is_host)
                return BEAT_BAD_LENGTH;
        if (!is_well_formed(d->data, is_host))
                return BEAT_MALFORMED;
        index = load_be32(d->data + LICTOR_BEAT_AT_SLOT);
        if (index == 0 || index >= atomic_load(&table->slot_end))
                return BEAT_WRONG_SLOT;
        slot = &table->slots[index];
        generation = atomic_load(&slot->generation);
        if (generation == 0)
                return BEAT_DEREGISTERED;
        if (generation != load_be32(d->data + LICTOR_BEAT_AT_GENERATION))
                return BEAT_WRONG_GENERATION;
        if ((slot->host != NULL) != is_host)
                return BEAT_WRONG_SLOT;
        return is_authentic(slot->key, d) ? BEAT_ACCEPTED : BEAT_FORGED;
}

// Accepting one stray sequence far ahead would lock its sender out, but refusing all would expire a
// sender whose clock has jumped. So a new clock is followed once it goes on and the old has ceased.
static bool admit_clock(const struct beat_lane *lane, struct beat_slot *slot, uint64_t last,
                        uint64_t sequence)
{
        const uint64_t silence_ms = state_silence_ms(atomic_load(&slot->state), lane->run_ms);
        uint64_t ahead, ttl_ms;

        if (sequence <= lane->now.unix_us + AHEAD_MAX_US ||
            sequence - last <= silence_ms * 1000 + AHEAD_MAX_US)
                return true;
        if (sequence >= SEQUENCE_LIMIT)
                return false;
        ahead = atomic_exchange(&slot->ahead, sequence);
        ttl_ms = atomic_load(&slot->ttl_ms);
        return sequence > ahead && sequence - ahead <= ttl_ms * 1000 + AHEAD_MAX_US &&
               silence_ms >= ttl_ms / 2;
}

static enum beat_verdict raise_sequence(const struct beat_lane *lane, struct beat_slot *slot,
                                        uint64_t sequence)
{
        uint64_t last = atomic_load(&slot->sequence);

        if (sequence > last && !admit_clock(lane, slot, last, sequence))
                return BEAT_CLOCK_AHEAD;
        do {
                if (sequence <= last)
                        return BEAT_REPLAYED;
        } while (!atomic_compare_exchange_weak(&slot->sequence, &last, sequence));
        atomic_store_explicit(&slot->ahead, 0, memory_order_relaxed);
        return BEAT_ACCEPTED;
}

void beat_lane_report(struct beat_lane *lane, uint32_t index)
{
        struct beat_table *table = lane->table;

        atomic_store(&table->slots[index].edge_ns, lane->now.monotonic_ns);
        if (dirty_set_add(&table->edges, index))
                table->wake(table->arg);
}

static void renew(struct beat_lane *lane, uint32_t index, const struct renewal *renewal,
                  uint64_t fields)
{
        struct beat_slot *slot = &lane->table->slots[index];
        uint64_t old = atomic_load(&slot->state), state;

        do {
                // Another lane has a later datagram of this sender, whose status must stand.
                if (atomic_load(&renewal->source->sequence) != renewal->sequence)
                        return;
                state = state_renewed(old, lane->run_ms, fields | renewal->load);
        } while (!atomic_compare_exchange_weak(&slot->state, &old, state));
        if (((old ^ state) & (STATE_STATUS | STATE_EXPIRED)) != 0)
                beat_lane_report(lane, index);
        if (((old ^ state) & STATE_LOAD) != 0)
                (void)dirty_set_add(&lane->table->loads, index);
}

static void renew_members(struct beat_lane *lane, const struct renewal *renewal,
                          const uint8_t *bitmap)
{
        const struct beat_slot *slots = lane->table->slots;
        const struct beat_host *host = renewal->source->host;

        for (uint32_t i = 0; i < host->member_count; i++) {
                const unsigned status = (unsigned)bitmap[i / 4] >> i % 4 * 2 & 3u;
                const uint64_t member = atomic_load(&host->members[i]);
                const uint32_t index = (uint32_t)member, generation = (uint32_t)(member >> 32);
                const uint32_t later = i + MEMBER_PREFETCH;

                if (later < host->member_count)
                        __builtin_prefetch(&slots[(uint32_t)atomic_load(&host->members[later])], 1);
                if (status == LICTOR_BEAT_SILENT)
                        continue;
                if (generation != 0 && atomic_load(&slots[index].generation) == generation)
                        renew(lane, index, renewal, status);
                else
                        beat_count(&lane->counters.stale_members);
        }
}

static enum beat_verdict apply(struct beat_lane *lane, const uint8_t *data)
{
        const uint32_t index = load_be32(data + LICTOR_BEAT_AT_SLOT);
        const uint8_t *sequence = data + LICTOR_BEAT_AT_SEQUENCE;
        struct beat_slot *slot = &lane->table->slots[index];
        const struct renewal renewal = {
            .source = slot,
            .sequence = (uint64_t)load_be32(sequence) << 32 | load_be32(sequence + 4),
            .load = (uint64_t)data[LICTOR_BEAT_AT_LOAD] << STATE_LOAD_SHIFT,
        };
        const enum beat_verdict verdict = raise_sequence(lane, slot, renewal.sequence);

        if (verdict != BEAT_ACCEPTED)
                return verdict;
        renew(lane, index, &renewal, STATE_HEARD | data[LICTOR_BEAT_AT_STATUS]);
        if (slot->host != NULL)
                renew_members(lane, &renewal, data + LICTOR_BEAT_HEADER_SIZE);
        return BEAT_ACCEPTED;
}

// Inlined, or gcc takes it for a function without effect and drops the call.
__attribute__((always_inline)) static inline void
prefetch_slot(const struct beat_lane *lane, const struct beat_datagram *datagram)
{
        if (datagram->length >= LICTOR_BEAT_SIZE) {
                const uint32_t index = load_be32(datagram->data + LICTOR_BEAT_AT_SLOT);

                __builtin_prefetch(&lane->table->slots[index % BEAT_SLOT_LIMIT], 1);
        }
}

void beat_lane_prefetch(const struct beat_lane *lane, const struct beat_datagram *datagram)
{
        prefetch_slot(lane, datagram);
        __asm__ volatile(""); // an effect, for the same reason
}

void beat_lane_absorb(struct beat_lane *lane, const struct beat_datagram datagrams[], unsigned n)
{
        for (unsigned i = 0; i < n; i++)
                prefetch_slot(lane, &datagrams[i]);
        for (unsigned i = 0; i < n; i++) {
                enum beat_verdict verdict = verify(lane->table, &datagrams[i]);

                if (verdict == BEAT_ACCEPTED)
                        verdict = apply(lane, datagrams[i].data);
                beat_count(&lane->counters.datagrams[verdict]);
        }
}
