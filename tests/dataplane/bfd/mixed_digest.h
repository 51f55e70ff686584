#ifndef TESTS_BFD_MIXED_DIGEST_H
#define TESTS_BFD_MIXED_DIGEST_H

#include "dataplane/bfd/bfd_packet.h"
#include "lictor/random.h"

/* In SHA-1's place, which tests/e2e compares with BIRD's and Python's: every bit of input counts.
 */
static inline bool mixed_digest(const uint8_t *data, size_t length, uint8_t digest[BFD_SECRET_SIZE])
{
        uint64_t state = 0;

        for (size_t i = 0; i < length; i++)
                state = random_next(&state) + data[i];
        for (size_t i = 0; i < BFD_SECRET_SIZE; i++)
                digest[i] = (uint8_t)random_next(&state);
        return true;
}

#endif
