// Heartbeats by the kernel's UDP. They have a thread of their own, so that a flood does not hold up
// the control thread, and a busy control thread expires nothing.

#include <errno.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "dataplane/heartbeat/beat_io.h"
#include "dataplane/port/handover/fd_store.h"
#include "dataplane/port/thread.h"

#define TURN_MS      5
#define BURST_MAX    32u
#define BUFFER_BYTES (4 << 20)
// Bursts from one socket between two turns: about what its buffer holds.
#define DRAIN_MAX 320u
// Turns between two looks at the sockets, so that expiry keeps up during a flood.
#define TURNS_MAX 256u

struct beat_sockets {
        struct pollfd fds[BEAT_SOCKET_MAX];
        uint32_t drops[BEAT_SOCKET_MAX]; // the kernel's counts, as last read
        size_t count;
        struct beat_lane *lane; // NULL while there is no thread
        pthread_t thread;
        atomic_bool is_stopping;
        struct mmsghdr messages[BURST_MAX];
        struct iovec vectors[BURST_MAX];
        // A longer datagram is cut to a length that is still wrong.
        uint8_t buffers[BURST_MAX][LICTOR_BEAT_HOST_SIZE + 1];
};

static int bind_one(struct beat_sockets *sockets, struct sockaddr_storage address, int v6_only,
                    uint16_t *port)
{

        const int bytes = BUFFER_BYTES;
        // The port stands at the same place in both families.
        in_port_t *field = &((struct sockaddr_in *)&address)->sin_port;
        socklen_t length = sizeof(address);
        int inherited, fd;

        *field = htons(*port);
        inherited = fd_store_take_socket(SOCK_DGRAM, &address);
        fd = inherited >= 0
                 ? inherited
                 : socket(address.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return -errno;
        sockets->fds[sockets->count++] = (struct pollfd){.fd = fd, .events = POLLIN};
        if (address.ss_family == AF_INET6)
                (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &v6_only, sizeof(v6_only));
        if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) < 0)
                (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
        if ((inherited < 0 && bind(fd, (struct sockaddr *)&address, length) < 0) ||
            getsockname(fd, (struct sockaddr *)&address, &length) < 0)
                return -errno;
        fd_store_offer_socket(fd);
        *port = ntohs(*field);
        return 0;
}

int beat_sockets_open(const struct sockaddr_storage addresses[], size_t count, uint16_t *port,
                      struct beat_sockets **out)
{
        struct beat_sockets *sockets = calloc(1, sizeof(*sockets));

        if (sockets == NULL)
                return -ENOMEM;
        for (size_t i = 0; i < count; i++) {
                const int ret = bind_one(sockets, addresses[i], count > 1, port);

                if (ret < 0) {
                        beat_sockets_close(sockets);
                        return ret;
                }
        }
        for (unsigned i = 0; i < BURST_MAX; i++) {
                sockets->vectors[i] =
                    (struct iovec){sockets->buffers[i], sizeof(sockets->buffers[i])};
                sockets->messages[i].msg_hdr.msg_iov = &sockets->vectors[i];
                sockets->messages[i].msg_hdr.msg_iovlen = 1;
        }
        *out = sockets;
        return 0;
}

// SO_RXQ_OVFL would tell of a loss only with the next datagram, which may come after an expiry.
static void count_drops(struct beat_sockets *sockets, size_t i)
{
        uint32_t info[SK_MEMINFO_VARS] = {0};
        socklen_t length = sizeof(info);

        if (getsockopt(sockets->fds[i].fd, SOL_SOCKET, SO_MEMINFO, info, &length) < 0 ||
            info[SK_MEMINFO_DROPS] == sockets->drops[i])
                return;
        beat_lane_note_overflow(sockets->lane, info[SK_MEMINFO_DROPS] - sockets->drops[i]);
        sockets->drops[i] = info[SK_MEMINFO_DROPS];
}

// returns  whether there was a datagram.
static bool drain(struct beat_sockets *sockets, int fd)
{
        struct beat_datagram datagrams[BURST_MAX];
        int n = BURST_MAX;

        for (unsigned burst = 0; burst < DRAIN_MAX && n == BURST_MAX; burst++) {
                n = recvmmsg(fd, sockets->messages, BURST_MAX, 0, NULL);
                if (n <= 0)
                        return burst > 0;
                for (int i = 0; i < n; i++) {
                        datagrams[i].data = sockets->buffers[i];
                        datagrams[i].length = sockets->messages[i].msg_len;
                }
                beat_lane_set_time(sockets->lane, beat_time_now());
                beat_lane_absorb(sockets->lane, datagrams, (unsigned)n);
        }
        return true;
}

static void *serve(void *arg)
{
        struct beat_sockets *sockets = arg;
        bool has_work = false;

        while (!atomic_load(&sockets->is_stopping)) {
                (void)poll(sockets->fds, sockets->count, has_work ? 0 : TURN_MS);
                beat_lane_set_time(sockets->lane, beat_time_now());
                // All sockets, since the thread may have been held up after the poll.
                for (size_t i = 0; i < sockets->count; i++)
                        if (drain(sockets, sockets->fds[i].fd))
                                count_drops(sockets, i);
                has_work = true;
                for (unsigned i = 0; has_work && i < TURNS_MAX; i++)
                        has_work = beat_lane_turn(sockets->lane);
        }
        return NULL;
}

int beat_sockets_serve(struct beat_sockets *sockets, struct beat_lane *lane)
{
        int ret;

        sockets->lane = lane;
        ret = thread_start(&sockets->thread, NULL, "lictor-beat", serve, sockets);
        if (ret < 0)
                sockets->lane = NULL;
        return ret;
}

void beat_sockets_close(struct beat_sockets *take_sockets)
{
        if (take_sockets == NULL)
                return;
        atomic_store(&take_sockets->is_stopping, true);
        if (take_sockets->lane != NULL)
                pthread_join(take_sockets->thread, NULL);
        for (size_t i = 0; i < take_sockets->count; i++)
                close(take_sockets->fds[i].fd);
        free(take_sockets);
}
