#ifndef LICTOR_SWIM_ENCRYPTION_H
#define LICTOR_SWIM_ENCRYPTION_H

/**
 * The wrappers of messages: checksum, compression and encryption of a packet, and those of a
 * stream. With keys in the ring everything sent is encrypted and everything received has to be;
 * without, nothing may be. Pure.
 */

#include "control/gossip/swim/keyring.h"
#include "control/gossip/swim/message.h"

struct encryption {
        const struct keyring *keyring; /* borrowed; may be empty or NULL */
        bool compress;
        bool plain_in, plain_out; /* take, or send, plain bytes although there are keys */
};

/** Bytes that encryption adds to a packet; 0 without keys. */
size_t encryption_overhead(const struct encryption *e);

/**
 * Wrap a packet's content for one receiver.
 * @checksum  the receiver understands one.
 * @nonce     KEYRING_NONCE_BYTES, never used before.
 * @out       appended to.
 * returns    0 or -EIO.
 */
int encryption_put_packet(const struct encryption *e, bool checksum, const uint8_t *nonce,
                          struct pack_slice content, struct byte_buffer *out);

/**
 * Decrypt a packet; gossip_unpack does the rest.
 * @scratch  holds the decrypted bytes.
 * returns   0; -EBADMSG when no key opens it; -EACCES for plain bytes where there are keys.
 */
int encryption_open_packet(const struct encryption *e, struct pack_slice packet,
                           struct byte_buffer *scratch, struct pack_slice *content);

/** Wrap a message for a stream. returns 0 or -EIO. */
int encryption_put_stream(const struct encryption *e, const uint8_t *nonce,
                          struct pack_slice message, struct byte_buffer *out);

/**
 * Unwrap a stream's first message, once all of it is there.
 * @scratch  two buffers, for decrypted and for expanded bytes.
 * @message  its type byte, and the body behind it.
 * returns   1; 0 while bytes are missing; -EBADMSG; -EACCES for plain bytes where there are keys or
 *          the reverse; -E2BIG beyond GOSSIP_EXPAND_MAX.
 */
int encryption_open_stream(const struct encryption *e, struct pack_slice bytes,
                           struct byte_buffer scratch[2], struct pack_slice *message);

#endif
