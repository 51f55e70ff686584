#ifndef LICTOR_HEARTBEAT_BLAKE2S_H
#define LICTOR_HEARTBEAT_BLAKE2S_H

#include <stddef.h>
#include <stdint.h>

/** Keyed BLAKE2s (RFC 7693) with a digest of 16 bytes. Pure. @length  from 1 to 65,535. */
void blake2s_mac(const uint8_t key[16], const uint8_t *data, size_t length, uint8_t out[16]);

#endif
