#ifndef LICTOR_SIPHASH_H
#define LICTOR_SIPHASH_H

/* SipHash-2-4 (Aumasson and Bernstein), a keyed hash for short inputs. Plain C99. */

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define LICTOR_SIPHASH_KEY_SIZE 16

static inline uint64_t lictor_load_le64(const uint8_t *p)
{
        return (uint64_t)p[0] | (uint64_t)p[1] << 8 | (uint64_t)p[2] << 16 | (uint64_t)p[3] << 24 |
               (uint64_t)p[4] << 32 | (uint64_t)p[5] << 40 | (uint64_t)p[6] << 48 |
               (uint64_t)p[7] << 56;
}

static inline void lictor_store_le64(uint8_t *p, uint64_t value)
{
#if defined(__BYTE_ORDER__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
        memcpy(p, &value, sizeof(value));
#else
        for (unsigned i = 0; i < 8; i++)
                p[i] = (uint8_t)(value >> 8 * i);
#endif
}

static inline uint64_t lictor_sip_rotate(uint64_t word, unsigned bits)
{
        return word << bits | word >> (64 - bits);
}

static inline void lictor_sip_round(uint64_t v[4])
{
        v[0] += v[1];
        v[2] += v[3];
        v[1] = lictor_sip_rotate(v[1], 13) ^ v[0];
        v[3] = lictor_sip_rotate(v[3], 16) ^ v[2];
        v[2] += v[1];
        v[0] = lictor_sip_rotate(v[0], 32) + v[3];
        v[1] = lictor_sip_rotate(v[1], 17) ^ v[2];
        v[3] = lictor_sip_rotate(v[3], 21) ^ v[0];
        v[2] = lictor_sip_rotate(v[2], 32);
}

static inline void lictor_sip_compress(uint64_t v[4], uint64_t word)
{
        v[3] ^= word;
        lictor_sip_round(v);
        lictor_sip_round(v);
        v[0] ^= word;
}

/* `variant` separates the two output sizes: 0 for 64 bits, 0xee for 128. */
static inline void lictor_sip_start(uint64_t v[4], const uint8_t *key, uint64_t variant)
{
        v[0] = lictor_load_le64(key) ^ UINT64_C(0x736f6d6570736575);
        v[1] = lictor_load_le64(key + 8) ^ UINT64_C(0x646f72616e646f6d) ^ variant;
        v[2] = lictor_load_le64(key) ^ UINT64_C(0x6c7967656e657261);
        v[3] = lictor_load_le64(key + 8) ^ UINT64_C(0x7465646279746573);
}

static inline void lictor_sip_absorb(uint64_t v[4], const uint8_t *key, uint64_t variant,
                                     const uint8_t *bytes, size_t length)
{
        uint64_t last = (uint64_t)length << 56;

        lictor_sip_start(v, key, variant);
        for (; length >= 8; length -= 8, bytes += 8)
                lictor_sip_compress(v, lictor_load_le64(bytes));
        for (size_t i = 0; i < length; i++)
                last |= (uint64_t)bytes[i] << 8 * i;
        lictor_sip_compress(v, last);
}

static inline uint64_t lictor_sip_squeeze(uint64_t v[4])
{
        for (unsigned i = 0; i < 4; i++)
                lictor_sip_round(v);
        return v[0] ^ v[1] ^ v[2] ^ v[3];
}

/** The 64-bit hash of `length` bytes. */
static inline uint64_t lictor_siphash64(const uint8_t key[LICTOR_SIPHASH_KEY_SIZE],
                                        const void *data, size_t length)
{
        uint64_t v[4];

        lictor_sip_absorb(v, key, 0, (const uint8_t *)data, length);
        v[2] ^= 0xff;
        return lictor_sip_squeeze(v);
}

/** The 128-bit hash of `length` bytes, in the byte order of the published test vectors. */
static inline void lictor_siphash128(const uint8_t key[LICTOR_SIPHASH_KEY_SIZE], const void *data,
                                     size_t length, uint8_t out[16])
{
        uint64_t v[4];

        lictor_sip_absorb(v, key, 0xee, (const uint8_t *)data, length);
        v[2] ^= 0xee;
        lictor_store_le64(out, lictor_sip_squeeze(v));
        v[1] ^= 0xdd;
        lictor_store_le64(out + 8, lictor_sip_squeeze(v));
}

#endif
