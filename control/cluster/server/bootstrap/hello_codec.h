#ifndef LICTOR_BOOTSTRAP_HELLO_CODEC_H
#define LICTOR_BOOTSTRAP_HELLO_CODEC_H

/**
 * The message by which servers introduce themselves, when they meet and once a second afterwards.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/cluster/server/discovery.h"

#define HELLO_BYTES_MAX 65536u
#define FOUNDER_MAX     16u

/* A server of the cluster's first configuration. */
struct founder {
        char node_id[37];
        char address[SERVER_ADDRESS_MAX];
};

struct hello {
        struct server_info own;
        /* The first configuration, while the log holds nothing else. */
        struct founder founders[FOUNDER_MAX];
        unsigned founder_count;
};

/** Append an encoding. */
void hello_encode(const struct hello *in, struct byte_buffer *out);

/** Read one and check its addresses and IDs. returns  0 or -EBADMSG. */
int hello_decode(const uint8_t *bytes, size_t len, struct hello *out);

#endif
