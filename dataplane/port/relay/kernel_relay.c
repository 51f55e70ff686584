#include "dataplane/port/relay/kernel_relay.h"

#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "dataplane/port/ethdev/ethdev_queue.h"
#include "dataplane/port/handover/devices.h"
#include "dataplane/port/relay/frame_ring.h"
#include "dataplane/port/rx_interrupt.h"
#include "dataplane/port/thread.h"
#include "dataplane/table/svc_reader.h"

// Naps begin short even when all else would wake the thread: net_tap yields a frame only after
// another thread has handled its signal.
#define NAP_FIRST_NS   25000u
#define NAP_POLLING_NS 1000000u
#define NAP_MAX_NS     100000000u
#define FRAME_OVERHEAD 32u // Ethernet's header and tags

struct lane {
        struct port_queue base;
        struct kernel_relay *relay;
        struct rx_interrupt interrupt;
        int signal_fd;
        uint32_t reported; // the worker's: of the refused frames
        _Alignas(LICTOR_CACHE_LINE) atomic_bool worker_sleeps;
        _Atomic uint32_t refused;
        struct frame_ring to_kernel, from_kernel;
};

struct kernel_relay {
        struct kernel_relay_config config;
        struct handover_device handover;
        pthread_t thread;
        bool is_running;
        int wake_fd;
        atomic_bool must_stop, wants_wake;
        atomic_bool is_standing_by; // another process reads the interfaces, before or after us
        struct lane lanes[];
};

static unsigned lane_send(struct port_queue *q, const struct port_packet frames[], unsigned n)
{
        struct lane *lane = (struct lane *)q;
        unsigned accepted, refused;

        for (unsigned i = 0; i < n; i++)
                if (frames[i].handle != NULL)
                        ethdev_complete_checksum(frames[i].handle);
        accepted = frame_ring_put(&lane->to_kernel, frames, n);
        // Pairs with rest(): either it sees the frames, or this sees its flag.
        if (atomic_exchange(&lane->relay->wants_wake, false))
                (void)eventfd_write(lane->relay->wake_fd, 1);
        refused = lane->refused - lane->reported;
        refused = MIN(refused, accepted);
        lane->reported += refused;
        return accepted - refused;
}

static unsigned lane_receive(struct port_queue *q, struct port_packet frames[], unsigned n)
{
        return frame_ring_take(&((struct lane *)q)->from_kernel, frames, n);
}

static bool lane_set_interrupt(struct port_queue *q, bool on)
{
        (void)atomic_exchange(&((struct lane *)q)->worker_sleeps, on);
        return true;
}

static unsigned write_to_kernel(const struct kernel_relay *relay, struct lane *lane,
                                struct port_queue *own)
{
        struct port_packet frames[PORT_BURST_MAX];
        const unsigned n = frame_ring_take(&lane->to_kernel, frames, PORT_BURST_MAX);
        unsigned written = 0, left = 0;

        for (unsigned i = 0; i < n; i++) {
                const int ret = taps_send(relay->config.vlans, &frames[i]);

                written += ret == 0;
                if (ret == -ENODEV && own != NULL)
                        frames[left++] = frames[i];
        }
        if (left > 0)
                written += port_operations(own)->send(own, frames, left);
        if (written < n)
                lane->refused += n - written;
        return n;
}

// Without room for a burst, frames wait in the kernel's queue.
static bool may_read(const struct kernel_relay *relay, const struct lane *lane)
{
        const uint32_t burst = PORT_BURST_MAX * (relay->config.mtu + FRAME_OVERHEAD);

        return !relay->is_standing_by &&
               frame_ring_used(&lane->from_kernel) + MIN(burst, FRAME_RING_BYTES) <=
                   FRAME_RING_BYTES;
}

static unsigned give_to_worker(struct lane *lane, const struct port_packet frames[], unsigned n)
{
        if (n == 0)
                return 0;
        (void)frame_ring_put(&lane->from_kernel, frames, n);
        // Pairs with the worker, which sets the flag and then looks at its queues once more.
        __atomic_thread_fence(__ATOMIC_SEQ_CST);
        if (lane->worker_sleeps)
                (void)eventfd_write(lane->signal_fd, 1);
        return n;
}

static unsigned turn(struct kernel_relay *relay)
{
        struct port_packet frames[PORT_BURST_MAX];
        unsigned moved = 0;

        for (unsigned i = 0; i < relay->config.queue_count; i++) {
                struct port_queue *own = relay->config.own[i];
                struct lane *lane = &relay->lanes[i];

                moved += write_to_kernel(relay, lane, own);
                if (own != NULL && may_read(relay, lane))
                        moved += give_to_worker(
                            lane, frames,
                            port_operations(own)->receive(own, frames, PORT_BURST_MAX));
        }
        if (may_read(relay, relay->lanes))
                moved +=
                    give_to_worker(relay->lanes, frames, taps_receive(relay->config.vlans, frames));
        return moved;
}

// returns  whether a descriptor ended the wait.
static bool await_events(struct kernel_relay *relay, uint32_t timeout_ns)
{
        struct pollfd fds[2 + KERNEL_RELAY_QUEUE_MAX] = {{relay->wake_fd, POLLIN, 0},
                                                         {taps_fd(relay->config.vlans), POLLIN, 0}};
        struct epoll_event edges[2];
        nfds_t count = 2;
        eventfd_t wakes;
        int ready;

        for (unsigned i = 0; i < relay->config.queue_count; i++)
                if (relay->config.own[i] != NULL && relay->config.own[i]->interrupt != NULL)
                        fds[count++] =
                            (struct pollfd){relay->config.own[i]->interrupt->epoll_fd, POLLIN, 0};
        svc_reader_offline();
        ready = ppoll(fds, count, &(struct timespec){.tv_nsec = timeout_ns}, NULL);
        svc_reader_online();
        if (fds[0].revents != 0)
                (void)eventfd_read(relay->wake_fd, &wakes);
        if (fds[1].revents != 0)
                taps_notice(relay->config.vlans);
        for (nfds_t i = 2; i < count; i++)
                if (fds[i].revents != 0)
                        (void)epoll_wait(fds[i].fd, edges, ARRAY_LEN(edges), 0);
        return ready > 0;
}

// returns  how long the next nap may be.
static uint32_t rest(struct kernel_relay *relay, uint32_t nap_ns)
{
        const struct kernel_relay_config *config = &relay->config;
        bool all_sleep = true, is_woken;

        for (unsigned i = 0; i < config->queue_count; i++)
                all_sleep &= relay->lanes[i].worker_sleeps;
        (void)atomic_exchange(&relay->wants_wake, all_sleep);
        for (unsigned i = 0; i < config->queue_count; i++)
                if (frame_ring_used(&relay->lanes[i].to_kernel) > 0)
                        nap_ns = 0;
        if (!all_sleep && (config->own[0] != NULL || taps_count(config->vlans) > 0))
                nap_ns = MIN(nap_ns, NAP_POLLING_NS);
        is_woken = await_events(relay, nap_ns);
        relay->wants_wake = false;
        return is_woken || nap_ns == 0 ? NAP_FIRST_NS : MIN(2 * nap_ns, NAP_MAX_NS);
}

static void *run(void *argument)
{
        struct kernel_relay *relay = argument;
        uint32_t nap_ns = NAP_FIRST_NS;

        prctl(PR_SET_TIMERSLACK, 1000ul, 0, 0, 0);
        svc_reader_register();
        while (!relay->must_stop)
                nap_ns = rest(relay, turn(relay) > 0 ? 0 : nap_ns);
        svc_reader_unregister();
        return NULL;
}

static void stand_by(void *owner, const struct fd_store_sink *sink)
{
        (void)sink;
        ((struct kernel_relay *)owner)->is_standing_by = true;
}

static void resume(void *owner)
{
        struct kernel_relay *relay = owner;

        relay->is_standing_by = false;
        (void)eventfd_write(relay->wake_fd, 1);
}

static int adopt(void *owner)
{
        resume(owner);
        return 0;
}

static int open_lane(struct kernel_relay *relay, struct lane *lane)
{
        static const struct port_operations operations = {.receive = lane_receive,
                                                          .send_copies = lane_send};
        const int ret = rx_interrupt_init(&lane->interrupt, lane_set_interrupt);

        if (ret < 0)
                return ret;
        lane->base = (struct port_queue){
            .operations = &operations, .interrupt = &lane->interrupt, .carries_frames = true};
        lane->relay = relay;
        lane->signal_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        if (lane->signal_fd < 0)
                return -errno;
        rx_interrupt_connect(&lane->interrupt, lane->signal_fd);
        return rx_interrupt_is_connected(&lane->interrupt) ? 0 : -ENOMEM;
}

static size_t size_of(const struct kernel_relay_config *config)
{
        return sizeof(struct kernel_relay) + config->queue_count * sizeof(struct lane);
}

int kernel_relay_start(const struct kernel_relay_config *config, struct kernel_relay **out)
{
        static const struct handover_operations operations = {
            .yield = stand_by, .resume = resume, .adopt = adopt};
        // A port that has no interface at its start mostly never gets one, and needs no pages.
        const int populate = config->own[0] != NULL ? MAP_POPULATE : 0;
        struct kernel_relay *relay = mmap(NULL, size_of(config), PROT_READ | PROT_WRITE,
                                          MAP_PRIVATE | MAP_ANONYMOUS | populate, -1, 0);
        int ret;

        if (relay == MAP_FAILED)
                return -errno;
        relay->config = *config;
        relay->is_standing_by = handover_is_expected();
        relay->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        ret = relay->wake_fd < 0 ? -errno : 0;
        for (unsigned i = 0; i < config->queue_count && ret == 0; i++)
                ret = open_lane(relay, &relay->lanes[i]);
        if (ret == 0)
                ret = thread_start(&relay->thread, NULL, "port-kernel", run, relay);
        if (ret < 0) {
                kernel_relay_stop(relay);
                return ret;
        }
        relay->is_running = true;
        handover_enlist(&relay->handover, &operations, relay);
        *out = relay;
        return 0;
}

void kernel_relay_stop(struct kernel_relay *take_relay)
{
        if (take_relay == NULL)
                return;
        handover_delist(&take_relay->handover);
        if (take_relay->is_running) {
                take_relay->must_stop = true;
                (void)eventfd_write(take_relay->wake_fd, 1);
                pthread_join(take_relay->thread, NULL);
        }
        for (unsigned i = 0; i < take_relay->config.queue_count; i++) {
                struct lane *lane = &take_relay->lanes[i];

                rx_interrupt_fini(&lane->interrupt);
                if (lane->relay != NULL && lane->signal_fd >= 0)
                        close(lane->signal_fd);
        }
        if (take_relay->wake_fd >= 0)
                close(take_relay->wake_fd);
        munmap(take_relay, size_of(&take_relay->config));
}

struct port_queue *kernel_relay_queue(struct kernel_relay *relay, unsigned index)
{
        return &relay->lanes[index].base;
}
