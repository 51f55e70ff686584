#include "dataplane/port/port_memif.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "dataplane/port/memif_queue.h"
#include "dataplane/port/socket_path.h"
#include "dataplane/port/thread.h"
#include "dataplane/table/svc_reader.h"

#define ACCEPT_PAUSE_MS 100

struct memif_port {
        struct memif_queue queues[MEMIF_QUEUE_MAX];
        struct guest_region regions[MEMIF_REGION_MAX];
        struct memif_device device;
        unsigned queue_count;
        int listener;
        int stop_fd;
        pthread_t thread;
        atomic_bool has_peer;
        int client; // this and the session are the thread's; -1: none
        struct memif_session session;
};

static void close_if_open(int *fd)
{
        if (*fd >= 0)
                close(*fd);
        *fd = -1;
}

static bool say(int client, const uint8_t message[MEMIF_MESSAGE_BYTES])
{
        return send(client, message, MEMIF_MESSAGE_BYTES, MSG_NOSIGNAL) == MEMIF_MESSAGE_BYTES;
}

static void refuse(int client, const char *reason)
{
        uint8_t message[MEMIF_MESSAGE_BYTES];

        memif_session_refusal(reason, message);
        (void)say(client, message);
}

// Takes the rings from the workers and waits until they have let go, then frees the client's
// memory.
static void hang_up(struct memif_port *port)
{
        if (atomic_exchange(&port->has_peer, false)) {
                for (unsigned i = 0; i < port->queue_count; i++)
                        for (unsigned d = 0; d < MEMIF_DIRECTION_COUNT; d++)
                                atomic_store(&port->queues[i].published[d], NULL);
                synchronize_rcu();
                TSAN_ACQUIRE(SVC_READER_SYNC);
        }
        for (unsigned i = 0; i < port->queue_count; i++) {
                rx_interrupt_disconnect(&port->queues[i].kicks);
                close_if_open(&port->queues[i].kick_fd);
                close_if_open(&port->queues[i].interrupt_fd);
        }
        for (unsigned i = 0; i < MEMIF_REGION_MAX; i++)
                if (port->regions[i].host != NULL)
                        munmap(port->regions[i].host, port->regions[i].size);
        memset(port->regions, 0, sizeof(port->regions));
        close_if_open(&port->client);
}

static bool map_region(struct guest_region *region, int fd, uint64_t size)
{
        struct stat file;
        void *memory;

        // Pages behind the file's end would be SIGBUS. Files that take no seal are trusted to stay.
        (void)fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK);
        if (fstat(fd, &file) < 0 || size > (uint64_t)file.st_size)
                return false;
        memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        if (memory == MAP_FAILED)
                return false;
        *region = (struct guest_region){.size = size, .host = memory};
        return true;
}

static bool publish_rings(struct memif_port *port)
{
        atomic_store(&port->has_peer, true);
        for (unsigned i = 0; i < port->queue_count; i++) {
                struct memif_queue *q = &port->queues[i];

                for (unsigned d = 0; d < MEMIF_DIRECTION_COUNT; d++) {
                        if ((port->session.known_rings[d] >> i & 1) == 0)
                                continue;
                        if (memif_ring_init(&q->rings[d], d, port->regions,
                                            port->session.places[d][i]) < 0)
                                return false;
                        q->rings[d].slot = q->slot;
                        atomic_store(&q->published[d], &q->rings[d]);
                }
                rx_interrupt_connect(&q->kicks, q->kick_fd);
        }
        return true;
}

// @fd  set to -1 when it is kept. returns  the reason to refuse the client, or NULL.
static const char *carry_out(struct memif_port *port, const struct memif_step *step, int *fd)
{
        if (step->kind == MEMIF_REGION && !map_region(&port->regions[step->index], *fd, step->size))
                return "a region cannot be mapped";
        if (step->kind == MEMIF_CONNECT && !publish_rings(port))
                return "a ring is not where it was said to be";
        if (step->kind == MEMIF_RING && step->direction == MEMIF_TO_CLIENT) {
                // A worker writes to it, and must not wait.
                (void)fcntl(*fd, F_SETFL, O_NONBLOCK);
                port->queues[step->index].interrupt_fd = *fd;
                *fd = -1;
        } else if (step->kind == MEMIF_RING) {
                port->queues[step->index].kick_fd = *fd;
                *fd = -1;
        }
        return NULL;
}

// @fd  the descriptor that came with the message, or -1. returns  false unless it is a whole one.
static bool receive_message(int client, void *message, int *fd)
{
        _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(int))];
        struct iovec piece = {message, MEMIF_MESSAGE_BYTES};
        // With room for exactly one descriptor the kernel closes any others.
        struct msghdr header = {.msg_iov = &piece,
                                .msg_iovlen = 1,
                                .msg_control = control,
                                .msg_controllen = CMSG_LEN(sizeof(int))};
        const ssize_t length = recvmsg(client, &header, MSG_CMSG_CLOEXEC);
        const struct cmsghdr *rights = length < 0 ? NULL : CMSG_FIRSTHDR(&header);

        *fd = -1;
        if (rights != NULL && rights->cmsg_type == SCM_RIGHTS)
                memcpy(fd, CMSG_DATA(rights), sizeof(*fd));
        return length == MEMIF_MESSAGE_BYTES;
}

static void hear_client(struct memif_port *port)
{
        uint8_t message[MEMIF_MESSAGE_BYTES], reply[MEMIF_MESSAGE_BYTES];
        bool goes_on = false;
        int fd;

        if (receive_message(port->client, message, &fd)) {
                const struct memif_step step =
                    memif_session_step(&port->session, message, fd >= 0, reply);
                const char *reason = carry_out(port, &step, &fd);

                if (reason != NULL)
                        refuse(port->client, reason);
                else
                        goes_on = say(port->client, reply) && step.kind != MEMIF_END;
        }
        close_if_open(&fd);
        if (!goes_on)
                hang_up(port);
}

// A connected client stays, as with DPDK's driver; one that hangs before that gives way.
static void accept_client(struct memif_port *port)
{
        const int client = accept4(port->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        uint8_t hello[MEMIF_MESSAGE_BYTES];

        if (client < 0) {
                // Without descriptors the listener stays readable.
                (void)poll(NULL, 0, ACCEPT_PAUSE_MS);
                return;
        }
        if (memif_port_has_peer(port)) {
                refuse(client, "the server's interface has a client");
                close(client);
                return;
        }
        hang_up(port);
        port->client = client;
        port->session =
            (struct memif_session){.id = port->device.id, .queue_count = port->queue_count};
        memif_session_hello(hello);
        if (!say(client, hello))
                hang_up(port);
}

static void *serve(void *argument)
{
        struct memif_port *port = argument;

        for (;;) {
                struct pollfd fds[] = {{port->stop_fd, POLLIN, 0},
                                       {port->client, POLLIN, 0},
                                       {port->listener, POLLIN, 0}};

                (void)poll(fds, ARRAY_LEN(fds), -1);
                if (fds[0].revents != 0)
                        return NULL;
                if (fds[1].revents != 0)
                        hear_client(port);
                else if (fds[2].revents != 0)
                        accept_client(port);
        }
}

static int start(struct memif_port *port)
{
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        int ret = 0;

        for (unsigned i = 0; i < port->queue_count; i++)
                if (memif_queue_init(&port->queues[i], port->device.mtu) < 0)
                        return -ENOMEM;
        memcpy(address.sun_path, port->device.path, sizeof(address.sun_path));
        port->stop_fd = eventfd(0, EFD_CLOEXEC);
        port->listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (port->stop_fd < 0 || port->listener < 0 ||
            bind(port->listener, (const struct sockaddr *)&address, sizeof(address)) < 0)
                return -errno;
        ret = listen(port->listener, 1) < 0
                  ? -errno
                  : thread_start(&port->thread, NULL, "memif", serve, port);
        if (ret < 0)
                unlink(port->device.path);
        return ret;
}

static void destroy(struct memif_port *take_port)
{
        for (unsigned i = 0; i < take_port->queue_count; i++)
                memif_queue_fini(&take_port->queues[i]);
        close_if_open(&take_port->listener);
        close_if_open(&take_port->stop_fd);
        free(take_port);
}

int memif_port_open(const struct memif_device *device, unsigned queue_count,
                    struct memif_port **out, const struct port_error *error)
{
        struct memif_port *port;
        int ret = socket_path_claim(device->path, device->path, error);

        if (ret < 0)
                return ret;
        port = aligned_alloc(_Alignof(struct memif_port), sizeof(*port));
        if (port == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", device->path);
        *port = (struct memif_port){.device = *device,
                                    .queue_count = queue_count,
                                    .listener = -1,
                                    .stop_fd = -1,
                                    .client = -1};
        ret = start(port);
        if (ret < 0) {
                destroy(port);
                return port_fail(error, ret, "dataplane: memif socket %s: %s", device->path,
                                 strerror(-ret));
        }
        *out = port;
        return 0;
}

void memif_port_close(struct memif_port *take_port)
{
        if (take_port == NULL)
                return;
        (void)eventfd_write(take_port->stop_fd, 1);
        pthread_join(take_port->thread, NULL);
        if (take_port->client >= 0)
                refuse(take_port->client, "the server ends");
        hang_up(take_port);
        unlink(take_port->device.path);
        destroy(take_port);
}

bool memif_port_has_peer(const struct memif_port *port)
{
        return atomic_load(&port->has_peer);
}

struct port_queue *memif_port_queue(struct memif_port *port, unsigned index)
{
        return &port->queues[index].base;
}
