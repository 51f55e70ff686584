#include "dataplane/port/memif/port_memif.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "dataplane/port/memif/memif_queue.h"
#include "dataplane/port/shm/peer_memory.h"
#include "dataplane/port/shm/peer_socket.h"
#include "dataplane/table/svc_reader.h"

struct memif_port {
        struct memif_queue queues[MEMIF_QUEUE_MAX];
        struct guest_region regions[MEMIF_REGION_MAX];
        struct peer_mapping mappings[MEMIF_REGION_MAX];
        struct peer_socket *socket;
        unsigned queue_count;
        atomic_bool has_peer;
        int message_count; // this and the session belong to the socket's thread
        struct memif_session session;
};

static void refuse(int client, const char *reason)
{
        uint8_t message[MEMIF_MESSAGE_BYTES];

        memif_session_refusal(reason, message);
        (void)peer_say(client, message, sizeof(message));
}

static void withdraw(void *owner)
{
        struct memif_port *port = owner;

        if (!atomic_exchange(&port->has_peer, false))
                return;
        for (unsigned i = 0; i < port->queue_count; i++) {
                for (unsigned d = 0; d < MEMIF_DIRECTION_COUNT; d++)
                        atomic_store(&port->queues[i].published[d], NULL);
                rx_interrupt_disconnect(&port->queues[i].kicks);
        }
        synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
}

static void reset(void *owner)
{
        struct memif_port *port = owner;

        for (unsigned i = 0; i < port->queue_count; i++) {
                peer_take_descriptor(&port->queues[i].kick_fd, NULL);
                peer_take_descriptor(&port->queues[i].interrupt_fd, NULL);
        }
        peer_memory_unmap(port->mappings, MEMIF_REGION_MAX);
        memset(port->regions, 0, sizeof(port->regions));
        port->message_count = 0;
        port->session =
            (struct memif_session){.id = port->session.id, .queue_count = port->queue_count};
}

static bool map_region(struct memif_port *port, unsigned index, int fd, uint64_t size)
{
        port->regions[index] = (struct guest_region){
            .size = size, .host = peer_memory_map(&port->mappings[index], fd, 0, size)};
        return port->regions[index].host != NULL;
}

// @are_in_use  a process has served them until now.
static bool publish_rings(struct memif_port *port, bool are_in_use)
{
        if (!port->session.is_connected)
                return true;
        atomic_store(&port->has_peer, true);
        for (unsigned i = 0; i < port->queue_count; i++) {
                struct memif_queue *q = &port->queues[i];

                for (unsigned d = 0; d < MEMIF_DIRECTION_COUNT; d++) {
                        struct memif_ring *ring = &q->rings[d];

                        if ((port->session.known_rings[d] >> i & 1) == 0)
                                continue;
                        if (memif_ring_init(ring, d, port->regions, port->session.places[d][i]) < 0)
                                return false;
                        ring->slot = q->slot;
                        if (!are_in_use)
                                __atomic_store_n(&ring->shared->tail, 0, __ATOMIC_RELAXED);
                        ring->head = ring->tail =
                            __atomic_load_n(&ring->shared->tail, __ATOMIC_RELAXED);
                        atomic_store(&q->published[d], ring);
                }
                rx_interrupt_connect(&q->kicks, q->kick_fd);
        }
        return true;
}

static bool publish(void *owner)
{
        return publish_rings(owner, true);
}

static int hear(void *owner, struct fd_store_item *message, int client)
{
        struct memif_port *port = owner;
        const int *fds = message->descriptors.fds;
        uint8_t reply[MEMIF_MESSAGE_BYTES];
        const struct memif_step step = memif_session_step(&port->session, message->bytes,
                                                          message->descriptors.count > 0, reply);

        if (step.kind == MEMIF_REGION && !map_region(port, step.index, fds[0], step.size)) {
                refuse(client, "a region cannot be mapped");
                return -1;
        }
        if (step.kind == MEMIF_CONNECT && client >= 0 && !publish_rings(port, false)) {
                refuse(client, "a ring is not where it was said to be");
                return -1;
        }
        if (step.kind == MEMIF_RING && step.direction == MEMIF_TO_CLIENT) {
                // A worker writes to it, and must not wait.
                (void)fcntl(fds[0], F_SETFL, O_NONBLOCK);
                peer_take_descriptor(&port->queues[step.index].interrupt_fd, message);
        } else if (step.kind == MEMIF_RING) {
                peer_take_descriptor(&port->queues[step.index].kick_fd, message);
        }
        // No message supersedes another, and the session bounds their number.
        return peer_say(client, reply, sizeof(reply)) && step.kind != MEMIF_END
                   ? port->message_count++
                   : -1;
}

// A connected client stays, as with DPDK's driver; one that hangs before that gives way.
static bool admit(void *owner, int client)
{
        uint8_t hello[MEMIF_MESSAGE_BYTES];

        if (memif_port_has_peer(owner)) {
                refuse(client, "the server's interface has a client");
                return false;
        }
        memif_session_hello(hello);
        return peer_say(client, hello, sizeof(hello));
}

static void part(int client)
{
        refuse(client, "the server ends");
}

static size_t message_length(const uint8_t *bytes, size_t length)
{
        (void)bytes;
        (void)length;
        return MEMIF_MESSAGE_BYTES;
}

static const struct peer_protocol protocol = {
    .name = "memif",
    .socket_type = SOCK_SEQPACKET,
    .length = message_length,
    .admit = admit,
    .hear = hear,
    .publish = publish,
    .withdraw = withdraw,
    .reset = reset,
    .part = part,
};

int memif_port_open(const struct memif_device *device, unsigned queue_count,
                    struct memif_port **out, const struct port_error *error)
{
        struct memif_port *port = aligned_alloc(_Alignof(struct memif_port), sizeof(*port));
        int ret = 0;

        if (port == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", device->path);
        *port = (struct memif_port){.queue_count = queue_count, .session.id = device->id};
        for (unsigned i = 0; i < queue_count && ret == 0; i++)
                ret = memif_queue_init(&port->queues[i], device->mtu);
        ret = ret < 0
                  ? port_fail(error, ret, "dataplane: port %s: %s", device->path, strerror(-ret))
                  : peer_socket_open(device->path, false, &protocol, port, &port->socket, error);
        if (ret < 0)
                memif_port_close(port);
        else
                *out = port;
        return ret;
}

void memif_port_close(struct memif_port *take_port)
{
        if (take_port == NULL)
                return;
        peer_socket_close(take_port->socket);
        for (unsigned i = 0; i < take_port->queue_count; i++)
                memif_queue_fini(&take_port->queues[i]);
        free(take_port);
}

bool memif_port_has_peer(const struct memif_port *port)
{
        return atomic_load(&port->has_peer);
}

struct port_queue *memif_port_queue(struct memif_port *port, unsigned index)
{
        return &port->queues[index].base;
}
