#include "control/cli/heartbeat/beat_sender.h"

#include <errno.h>
#include <jansson.h>
#include <netinet/in.h>
#include <unistd.h>
#include <uv.h>

#include "control/base/json/json_read.h"
#include "control/base/text/duration.h"

uint64_t beat_sender_now_us(void)
{
        return uv_hrtime() / 1000;
}

static bool connect_to(struct beat_sender *sender, const char *address, int port)
{
        struct sockaddr_storage to = {0};
        int fd;

        if (uv_ip4_addr(address, port, (struct sockaddr_in *)&to) < 0 &&
            uv_ip6_addr(address, port, (struct sockaddr_in6 *)&to) < 0) {
                fprintf(stderr, "Error sending heartbeats: \"%s\" is no IP address\n", address);
                return false;
        }
        fd = socket(to.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0) {
                fprintf(stderr, "Error sending heartbeats to %s: %s\n", address, strerror(errno));
                if (fd >= 0)
                        close(fd);
                return false;
        }
        if (sender->fd >= 0)
                close(sender->fd);
        sender->fd = fd;
        return true;
}

bool beat_sender_adopt(struct beat_sender *sender, const struct client_reply *reply)
{
        json_t *grant = json_read(reply->body, reply->length, 0, NULL);
        json_int_t slot, generation, sequence, accepted;
        const char *key, *ttl, *address;
        bool is_adopted = false;
        struct lictor_beat beat;
        int64_t ttl_ns;
        int port, missing_count = 0;

        if (json_unpack(grant, "{sI sI ss sI sI ss ss si s?i}", "Slot", &slot, "Generation",
                        &generation, "Key", &key, "Sequence", &sequence, "Accepted", &accepted,
                        "TTL", &ttl, "Address", &address, "Port", &port, "Missing",
                        &missing_count) < 0 ||
            duration_parse(ttl, &ttl_ns) < 0 || ttl_ns <= 0 ||
            lictor_beat_init(&beat, (uint32_t)slot, (uint32_t)generation, key, (uint64_t)sequence,
                             beat_sender_now_us()) < 0) {
                fputs("Error: the agent's answer is no heartbeat grant\n", stderr);
        } else if (connect_to(sender, sender->address != NULL ? sender->address : address, port)) {
                const bool is_new_key = memcmp(beat.key, sender->beat.key, sizeof(beat.key)) != 0;

                sender->has_changed |= is_new_key || port != sender->port ||
                                       (uint64_t)ttl_ns / 1000 != sender->ttl_us ||
                                       missing_count != sender->missing_count;
                sender->port = port;
                sender->missing_count = missing_count;
                // Under the same key the count goes on, unless another sender has overtaken it.
                if (is_new_key || (uint64_t)accepted > sender->beat.sequence)
                        sender->beat = beat;
                sender->accepted = (uint64_t)accepted;
                sender->ttl_us = (uint64_t)ttl_ns / 1000;
                is_adopted = true;
        }
        json_decref(grant);
        return is_adopted;
}

bool beat_sender_send(struct beat_sender *sender, enum lictor_beat_status status)
{
        uint8_t datagram[LICTOR_BEAT_HOST_SIZE], bitmap[LICTOR_BEAT_BITMAP_SIZE] = {0};
        const uint64_t now_us = beat_sender_now_us();
        size_t size = LICTOR_BEAT_SIZE;

        sender->has_changed = false;
        if (sender->check_count == 1) {
                lictor_beat_write(&sender->beat, now_us, status, sender->load, datagram);
        } else {
                for (unsigned i = 0; i < sender->check_count; i++)
                        lictor_beat_mark(bitmap, i, status);
                lictor_beat_write_host(&sender->beat, now_us, bitmap, sender->load, datagram);
                size = LICTOR_BEAT_HOST_SIZE;
        }
        if (send(sender->fd, datagram, size, 0) >= 0)
                return true;
        // A call that reports an earlier datagram's ICMP error sends nothing.
        (void)send(sender->fd, datagram, size, 0);
        return false;
}
