// Datagrams to a BFD session, each behind a byte for its length and one for the time that passes.
// The first byte of all chooses the authentication. Each is also tried as a saved session and a
// frame.

#include <stdlib.h>
#include <string.h>

#include "dataplane/bfd/bfd_session.h"
#include "dataplane/packet/frame_originate.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// The secret is its own digest, so that a fuzzer gets past it.
static bool copy_secret(const uint8_t *data, size_t length, uint8_t digest[BFD_SECRET_SIZE])
{
        memcpy(digest, data + length - BFD_SECRET_SIZE, BFD_SECRET_SIZE);
        return true;
}

static void receive(struct bfd_session *s, const struct bfd_auth *auth, const uint8_t *datagram,
                    size_t length, uint64_t now_us)
{
        uint8_t before[BFD_SAVED_SIZE], after[BFD_SAVED_SIZE];
        struct bfd_packet packet;

        if (!bfd_packet_read(datagram, length, &packet)) {
                (void)bfd_session_restore(s, datagram, length, now_us);
                return;
        }
        bfd_session_save(s, before);
        if (bfd_packet_verify(auth, datagram, &packet) &&
            bfd_session_receive(s, &packet, auth->type, now_us) == BFD_ACCEPTED)
                return;
        bfd_session_save(s, after);
        if (memcmp(before, after, sizeof(after)) != 0)
                abort();
}

// What it sends is valid, and never AdminDown.
static void send_due(struct bfd_session *s, const struct bfd_auth *auth, uint64_t now_us)
{
        struct bfd_packet packet, again;
        uint8_t out[BFD_PACKET_MAX];

        for (unsigned i = 0; i < 2 && bfd_session_step(s, now_us, &packet); i++) {
                if (!bfd_packet_read(out, bfd_packet_write(&packet, auth, out), &again) ||
                    !bfd_packet_verify(auth, out, &again) || again.state == BFD_ADMIN_DOWN)
                        abort();
                bfd_session_sent(s, &packet, now_us);
        }
}

static void look_for_neighbour(uint8_t *frame, uint16_t length)
{
        static const struct frame_host host = {.mac = {2, [5] = 2}, .mtu = 1500};
        struct frame_info info;

        (void)frame_classify(&host, frame, length, length, (struct frame_checksums){0}, &info);
        (void)frame_advertises(&(struct frame_link){.ip_version = 4}, frame, length, &info);
        (void)frame_advertises(&(struct frame_link){.ip_version = 6}, frame, length, &info);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static const uint8_t types[] = {BFD_AUTH_NONE, BFD_AUTH_KEYED_SHA1,
                                        BFD_AUTH_METICULOUS_SHA1};
        const struct bfd_auth auth = {size > 0 ? types[data[0] % 3] : 0, 1, {{0}}, copy_secret};
        struct bfd_session session;
        uint64_t now_us = 0;

        bfd_session_init(&session, 1, (struct bfd_timing){10000, 10000, 3}, 1);
        for (size_t at = 1; at + 2 + (at < size ? data[at] : 0) <= size; at += 2u + data[at]) {
                // A copy of its own size, so that a sanitizer sees a read beyond it.
                uint8_t *datagram = malloc(data[at] > 0 ? data[at] : 1u);

                if (datagram == NULL)
                        break;
                memcpy(datagram, data + at + 2, data[at]);
                now_us += UINT64_C(100) * data[at + 1] * data[at + 1];
                receive(&session, &auth, datagram, data[at], now_us);
                send_due(&session, &auth, now_us);
                look_for_neighbour(datagram, data[at]);
                free(datagram);
        }
        return 0;
}
