#include "dataplane/heartbeat/blake2s.h"

#include <stdbool.h>
#include <string.h>

#define BLOCK_SIZE 64u
// Depth 1, fanout 1, 16 bytes of key, 16 bytes of digest.
#define PARAMETERS 0x01011010u

static const uint32_t initial[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                    0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};

// The order of the message words in each round, a hexadecimal digit each.
static const uint64_t schedule[10] = {
    0x0123456789abcdef, 0xea489fd61c02b753, 0xb8c052fdae367194, 0x7931dcbe265a40f8,
    0x905724afe1bc683d, 0x2c6a0b834d75fe19, 0xc51fed4a0763928b, 0xdb7ec13950f4862a,
    0x6fe9b308c2d714a5, 0xa2847615fb9e3cd0,
};

static inline uint32_t rotate(uint32_t word, unsigned bits)
{
        return word >> bits | word << (32 - bits);
}

// Steps 0 to 3 mix the columns of the state, steps 4 to 7 its diagonals.
static inline void mix(uint32_t v[16], unsigned step, uint32_t first, uint32_t second)
{
        const unsigned slant = step / 4;
        uint32_t *a = &v[step % 4], *b = &v[4 + (step + slant) % 4];
        uint32_t *c = &v[8 + (step + 2 * slant) % 4], *d = &v[12 + (step + 3 * slant) % 4];

        *a += *b + first;
        *d = rotate(*d ^ *a, 16);
        *c += *d;
        *b = rotate(*b ^ *c, 12);
        *a += *b + second;
        *d = rotate(*d ^ *a, 8);
        *c += *d;
        *b = rotate(*b ^ *c, 7);
}

static void compress(uint32_t hash[8], const uint8_t *bytes, size_t length, size_t total,
                     bool is_last)
{
        uint32_t words[16] = {0}, v[16];

        for (size_t i = 0; i < length; i++)
                words[i / 4] |= (uint32_t)bytes[i] << i % 4 * 8;
        memcpy(v, hash, sizeof(initial));
        memcpy(v + 8, initial, sizeof(initial));
        v[12] ^= (uint32_t)total;
        v[14] ^= is_last ? UINT32_MAX : 0;
        for (unsigned round = 0; round < 10; round++) {
                uint64_t order = schedule[round];

#pragma GCC unroll 8
                for (unsigned step = 0; step < 8; step++, order <<= 8)
                        mix(v, step, words[order >> 60], words[order >> 56 & 15]);
        }
        for (unsigned i = 0; i < 8; i++)
                hash[i] ^= v[i] ^ v[8 + i];
}

void blake2s_mac(const uint8_t key[16], const uint8_t *data, size_t length, uint8_t out[16])
{
        uint32_t hash[8];

        memcpy(hash, initial, sizeof(hash));
        hash[0] ^= PARAMETERS;
        compress(hash, key, 16, BLOCK_SIZE, false);
        for (size_t at = 0; at < length; at += BLOCK_SIZE) {
                const size_t piece = length - at < BLOCK_SIZE ? length - at : BLOCK_SIZE;

                compress(hash, data + at, piece, BLOCK_SIZE + at + piece, at + piece == length);
        }
        for (unsigned i = 0; i < 16; i++)
                out[i] = (uint8_t)(hash[i / 4] >> i % 4 * 8);
}
