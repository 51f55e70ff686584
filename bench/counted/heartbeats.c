#include "bench/counted/heartbeats.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>

#include "lictor/beat.h"

#define SENDER_MAX (1u << 20)

struct heartbeats {
        struct capture frames;
        size_t count, next;
        struct lictor_beat senders[SENDER_MAX];
};

struct heartbeats *heartbeats_read(const char *grants_path, const char *frames_path)
{
        static struct heartbeats beats;
        FILE *grants = fopen(grants_path, "re");
        char slot[16], generation[16], key[40], sequence[24];

        if (grants == NULL)
                err(1, "%s", grants_path);
        while (beats.count < SENDER_MAX &&
               fscanf(grants, "%15s %15s %39s %23s", slot, generation, key, sequence) == 4)
                if (lictor_beat_init(&beats.senders[beats.count++],
                                     (uint32_t)strtoul(slot, NULL, 10),
                                     (uint32_t)strtoul(generation, NULL, 10), key,
                                     strtoull(sequence, NULL, 10), 0) < 0)
                        errx(1, "%s: a bad key in line %zu", grants_path, beats.count);
        fclose(grants);
        if (beats.count == 0)
                errx(1, "%s has no grants", grants_path);
        beats.frames = capture_read(frames_path, TRANSPORT_BURST);
        for (const struct datagram *d = beats.frames.datagrams;
             d < beats.frames.datagrams + TRANSPORT_BURST; d++)
                if (d->length != d->payload_offset + LICTOR_BEAT_SIZE)
                        errx(1, "%s: a datagram is not as long as a heartbeat", frames_path);
        return &beats;
}

unsigned heartbeats_send(struct heartbeats *beats, struct transport *transport, unsigned count)
{
        struct parcel parcels[TRANSPORT_BURST];

        for (unsigned i = 0; i < count; i++) {
                const struct datagram *d = &beats->frames.datagrams[i];

                // With a clock that stands still, each heartbeat raises the sequence by one.
                lictor_beat_write(&beats->senders[beats->next], 0, LICTOR_BEAT_PASSING, 0,
                                  d->frame + d->payload_offset);
                beats->next = (beats->next + 1) % beats->count;
                parcels[i] = (struct parcel){.datagram = d};
        }
        return transport->send(transport, parcels, count);
}
