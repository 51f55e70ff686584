#include "dataplane/port/socket/socket_batch.h"

#include <assert.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <string.h>

// A route that refuses segments (IPsec, no checksum offload, a small MTU) will do so again.
#define PLAIN_BATCHES_AFTER_REFUSAL 1024u

// The kernel cuts a buffer of up to 64 KiB into at most 64 segments.
#define SEGMENT_COUNT_MAX 48u
#define BUCKET_BITS       8u

static_assert(SEGMENT_COUNT_MAX * SOCKET_SEGMENT_MAX < 65000, "a group fits one buffer");
static_assert(SOCKET_BATCH_MAX <= UINT8_MAX, "a byte holds an index plus one");

// Packets that leave as one message: a list of their indices.
struct group {
        uint8_t first;
        uint8_t last;
        uint8_t count;
};

struct grouping {
        const struct port_packet *packets;
        unsigned count;
        struct group groups[SOCKET_BATCH_MAX];
        uint8_t next[SOCKET_BATCH_MAX]; // by packet
};

void socket_batch_init(struct socket_batch *batch, int fd)
{
        const int none = 0;

        batch->fd = fd;
        batch->plain_batches = 0;
        // Linux before 4.18 ignores the control message and would send one long datagram.
        batch->can_segment = setsockopt(fd, SOL_UDP, UDP_SEGMENT, &none, sizeof(none)) == 0;
}

// Hashes the length and the client's port, which has the same place in both address families.
static unsigned bucket_of(const struct port_packet *packet)
{
        const struct msghdr *header = packet->handle;
        const struct sockaddr_in *client = header->msg_name;

        return ((uint32_t)packet->length << 16 | client->sin_port) * 0x9e3779b1u >>
               (32 - BUCKET_BITS);
}

static bool is_same_flow(const struct msghdr *a, const struct msghdr *b)
{
        if (a->msg_namelen != b->msg_namelen || a->msg_controllen != b->msg_controllen ||
            memcmp(a->msg_name, b->msg_name, a->msg_namelen) != 0)
                return false;
        return a->msg_controllen == 0 ||
               memcmp(a->msg_control, b->msg_control, a->msg_controllen) == 0;
}

static bool can_join(const struct grouping *g, const struct group *group,
                     const struct port_packet *packet)
{
        const struct port_packet *first = &g->packets[group->first];

        return packet->length == first->length && packet->length > 0 &&
               packet->length <= SOCKET_SEGMENT_MAX && group->count < SEGMENT_COUNT_MAX &&
               is_same_flow(first->handle, packet->handle);
}

// A bucket remembers its latest group alone: a collision costs a message more, and no search.
static void form_groups(struct grouping *g, unsigned n, bool may_segment)
{
        uint8_t buckets[1u << BUCKET_BITS] = {0}; // a group's index plus one

        for (unsigned i = 0; i < n; i++) {
                uint8_t *bucket = &buckets[bucket_of(&g->packets[i])];
                struct group *group = may_segment && *bucket > 0 ? &g->groups[*bucket - 1] : NULL;

                if (group != NULL && can_join(g, group, &g->packets[i])) {
                        g->next[group->last] = (uint8_t)i;
                } else {
                        group = &g->groups[g->count++];
                        group->first = (uint8_t)i;
                        *bucket = (uint8_t)g->count;
                }
                group->last = (uint8_t)i;
                group->count++;
        }
}

static void describe(struct msghdr *header, struct iovec *vector, const struct port_packet *packet)
{
        *vector = (struct iovec){.iov_base = packet->data, .iov_len = packet->length};
        *header = *(const struct msghdr *)packet->handle;
        header->msg_iov = vector;
        header->msg_flags = 0;
}

static void add_segment_length(struct msghdr *header, uint8_t *control, uint16_t length)
{
        const struct cmsghdr segment = {
            .cmsg_len = CMSG_LEN(sizeof(length)),
            .cmsg_level = SOL_UDP,
            .cmsg_type = UDP_SEGMENT,
        };

        memcpy(control, &segment, sizeof(segment));
        memcpy(control + CMSG_LEN(0), &length, sizeof(length));
        if (header->msg_controllen > 0)
                memcpy(control + CMSG_SPACE(sizeof(length)), header->msg_control,
                       header->msg_controllen);
        header->msg_control = control;
        header->msg_controllen += CMSG_SPACE(sizeof(length));
}

static void write_messages(struct socket_batch *batch, const struct grouping *g)
{
        uint8_t *end = batch->segments;

        for (unsigned s = 0; s < g->count; s++) {
                const struct group *group = &g->groups[s];
                const struct port_packet *first = &g->packets[group->first];
                struct msghdr *header = &batch->messages[s].msg_hdr;
                uint8_t *start = end;

                describe(header, &batch->vectors[s], first);
                if (group->count == 1)
                        continue;
                for (unsigned k = 0, i = group->first; k < group->count; k++, i = g->next[i])
                        end = mempcpy(end, g->packets[i].data, first->length);
                batch->vectors[s] =
                    (struct iovec){.iov_base = start, .iov_len = (size_t)(end - start)};
                add_segment_length(header, batch->controls[s], first->length);
        }
}

static unsigned send_singly(struct socket_batch *batch, const struct grouping *g,
                            const struct group *group)
{
        unsigned sent_count = 0;

        for (unsigned k = 0, i = group->first; k < group->count; k++, i = g->next[i]) {
                struct msghdr header;
                struct iovec vector;

                describe(&header, &vector, &g->packets[i]);
                sent_count += sendmsg(batch->fd, &header, MSG_DONTWAIT) >= 0;
        }
        // When none went this way either, segmenting was not at fault.
        if (sent_count > 0)
                batch->plain_batches = PLAIN_BATCHES_AFTER_REFUSAL;
        return sent_count;
}

unsigned socket_batch_send(struct socket_batch *batch, const struct port_packet packets[],
                           unsigned n)
{
        struct grouping g = {.packets = packets};
        unsigned sent_count = n;

        form_groups(&g, n, batch->can_segment && batch->plain_batches == 0);
        if (batch->plain_batches > 0)
                batch->plain_batches--;
        write_messages(batch, &g);
        for (unsigned next = 0; next < g.count;) {
                const int sent =
                    sendmmsg(batch->fd, &batch->messages[next], g.count - next, MSG_DONTWAIT);

                if (sent > 0) {
                        next += (unsigned)sent;
                        continue;
                }
                // A message that the kernel refuses must not hold up the others.
                sent_count -= g.groups[next].count;
                if (g.groups[next].count > 1)
                        sent_count += send_singly(batch, &g, &g.groups[next]);
                next++;
        }
        return sent_count;
}
