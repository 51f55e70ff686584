#ifndef LICTOR_BENCH_LEDGER_H
#define LICTOR_BENCH_LEDGER_H

/**
 * Which questions await an answer, and how long the others took. A question is known by its client
 * (a source port) and its DNS id, which are given out in turn. So an answer tells the number of its
 * question, and the number tells when it was due: nothing is stored but a bit.
 */

#include <stdbool.h>
#include <stdint.h>

#define LEDGER_SLOT_MAX     (1u << 26)
#define LEDGER_CLIENT_MAX   50000u
#define LEDGER_FINE_BITS    6u /* a latency is rounded up by less than 1/64 */
#define LEDGER_BUCKET_COUNT ((65u - LEDGER_FINE_BITS) << LEDGER_FINE_BITS)

struct ledger_tag {
        uint32_t client;
        uint16_t id;
};

struct ledger {
        uint32_t client_count, id_count;
        struct ledger_tag next;
        uint64_t sent, answered, longest_ns; /* of this trial, as are the buckets */
        uint64_t buckets[LEDGER_BUCKET_COUNT];
        uint64_t awaited[LEDGER_SLOT_MAX / 64];
};

/** @ledger  zeroed. @client_count  1 to LEDGER_CLIENT_MAX. */
void ledger_init(struct ledger *ledger, uint32_t client_count);

/** Begin a trial. Answers to earlier questions count no more. */
void ledger_begin(struct ledger *ledger);

/** The tag that follows another; the next question's is ledger->next. */
static inline struct ledger_tag ledger_after(const struct ledger *ledger, struct ledger_tag tag)
{
        if (++tag.client < ledger->client_count)
                return tag;
        return (struct ledger_tag){0, tag.id + 1u < ledger->id_count ? (uint16_t)(tag.id + 1) : 0};
}

/** The next questions have left. */
void ledger_note_sent(struct ledger *ledger, unsigned count);

/**
 * @number  becomes that of the question in this trial, from 0.
 * returns  false for a duplicate, and for an answer to no question of this trial.
 */
bool ledger_note_answer(struct ledger *ledger, struct ledger_tag tag, uint64_t *number);

/** Once for each answer. */
void ledger_note_latency(struct ledger *ledger, uint64_t latency_ns);

/** The time within which a share of the answers came; 0 without answers. @share  above 0, to 1. */
uint64_t ledger_percentile_ns(const struct ledger *ledger, double share);

#endif
