#ifndef LICTOR_ANSWER_H
#define LICTOR_ANSWER_H

/**
 * Answers bare DNS messages, for programs that have sockets or a network stack of their own. It
 * needs no mbufs, no EAL and no huge pages.
 */

#include <stddef.h>
#include <stdint.h>

#include "lictor/dataplane.h"

#ifdef __cplusplus
extern "C" {
#endif

enum lictor_transport {
        LICTOR_UDP, /* answers keep to 512 bytes or the query's EDNS size */
        LICTOR_TCP  /* messages come and go without the two bytes of length */
};

enum lictor_outcome {
        LICTOR_ANSWERED, /* data and length are the answer's: send it */
        LICTOR_PUNTED,   /* the zone's settings leave it to the caller's slow path; unchanged */
        LICTOR_DROPPED   /* no query, or no room for an answer: send nothing */
};

struct lictor_message {
        uint8_t *data;   /* the query; overwritten by the answer */
        size_t length;   /* of the query, then of the answer */
        size_t capacity; /* bytes writable at data; no answer is longer */
        enum lictor_outcome outcome;
};

/**
 * Answer messages in their own buffers; bursts of 32 are the fastest. Host names inside the zone
 * are resolved; a CNAME to any other stands alone in its answer.
 * @random  state of the choice and order among instances: one per thread, seeded with any value.
 * @now_s   Unix time, which becomes the serial of SOA records.
 * returns  how many were answered; each message's outcome is set.
 * context  registered reader; never blocks or allocates.
 */
LICTOR_API size_t lictor_answer(const struct lictor_dataplane *dp, enum lictor_transport transport,
                                uint64_t *random, uint32_t now_s, struct lictor_message messages[],
                                size_t count);

#ifdef __cplusplus
}
#endif

#endif
