// A client's records, with key updates, padding and damage between them, cut and read in any sizes.
// The server reads a beginning of what was sent, and all of it unless something was damaged.
// The input is pairs of bytes: the sizes of pieces and reads, then actions with an argument.

#include <errno.h>
#include <stdlib.h>

#include "tests/control/wire/tls/connected.h"

// GnuTLS refuses key updates in quick succession.
#define UPDATES_MAX 1

enum action { SEND, SEND_PADDED, UPDATE_KEY, DAMAGE, ACTION_COUNT };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// returns  whether a record was damaged.
static bool act(struct connected *pair, const uint8_t *data, size_t size,
                struct tls_queue *expected)
{
        struct byte_buffer *records = &pair->sent.buffer;
        bool is_damaged = false;

        for (size_t at = 0, updates = 0; at + 1 < size; at += 2) {
                const enum action action = data[at] % ACTION_COUNT;
                const size_t argument = data[at + 1], len = 1 + argument % size;

                if (action == SEND || action == SEND_PADDED) {
                        gnutls_record_send2(pair->client, data, len, action == SEND ? 0 : argument,
                                            0);
                        tls_queue_add(expected, data, len);
                } else if (action == UPDATE_KEY && updates++ < UPDATES_MAX) {
                        gnutls_session_key_update(pair->client, argument & GNUTLS_KU_PEER);
                } else if (action == DAMAGE && argument < records->len) {
                        records->bytes[records->len - 1 - argument] ^= data[at];
                        is_damaged = true;
                }
        }
        return is_damaged;
}

static void read_all(struct connected *pair, size_t piece, size_t room, struct tls_queue *expected)
{
        uint8_t *out = malloc(room);
        long len = -EAGAIN;

        while (len == -EAGAIN && connected_deliver(pair, piece)) {
                while ((len = tls_session_read(pair->server, out, room)) > 0) {
                        if ((size_t)len > tls_queue_len(expected) ||
                            memcmp(out, tls_queue_front(expected), (size_t)len) != 0)
                                abort();
                        tls_queue_drop(expected, (size_t)len);
                }
        }
        free(out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        struct tls_queue expected = {0};
        struct connected pair;
        bool is_damaged;

        if (size < 2 || size > 256)
                return 0;
        connected_open(&pair, "NORMAL:-GROUP-ALL:+GROUP-X25519", 0);
        is_damaged = act(&pair, data + 2, size - 2, &expected);
        read_all(&pair, 1u + data[0], 1u + data[1], &expected);
        if (!is_damaged && tls_queue_len(&expected) > 0)
                abort();
        byte_buffer_fini(&expected.buffer);
        connected_close(&pair);
        return 0;
}
