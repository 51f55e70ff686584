#include <criterion/criterion.h>
#include <poll.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/port/handover/devices.h"
#include "dataplane/port/relay/frame_ring.h"
#include "dataplane/port/relay/kernel_relay.h"
#include "dataplane/port/rx_interrupt.h"

#define PATIENCE_MS 60000

static struct frame_ring ring;
static uint8_t pattern[UINT16_MAX];

static struct port_packet frame_of(unsigned number, uint16_t length)
{
        memset(pattern, (int)(number & 255), length);
        return (struct port_packet){.data = pattern, .length = length};
}

Test(frame_ring, frames_of_any_length_stay_whole_across_the_end)
{
        static const uint16_t lengths[] = {0, 1, 60, 1514, 9230, UINT16_MAX};
        struct port_packet taken[2];

        ring.head = ring.tail = UINT32_MAX / FRAME_RING_HEADER * FRAME_RING_HEADER;
        for (unsigned i = 0; i < 600; i++) {
                const struct port_packet frame = frame_of(i, lengths[i % ARRAY_LEN(lengths)]);

                cr_assert_eq(frame_ring_put(&ring, &frame, 1), 1);
                cr_assert_eq(frame_ring_take(&ring, taken, 2), 1);
                cr_assert_eq(taken[0].length, frame.length);
                cr_assert_eq(memcmp(taken[0].data, pattern, frame.length), 0);
        }
}

Test(frame_ring, a_lent_frame_is_not_overwritten)
{
        const struct port_packet frame = frame_of(1, 1024 - FRAME_RING_HEADER);
        struct port_packet taken;

        for (unsigned i = 0; i < FRAME_RING_BYTES / 1024; i++)
                cr_assert_eq(frame_ring_put(&ring, &frame, 1), 1);
        cr_expect_eq(frame_ring_take(&ring, &taken, 1), 1);
        cr_expect_eq(frame_ring_put(&ring, &frame, 1), 0);
        cr_expect_eq(frame_ring_take(&ring, &taken, 0), 0);
        cr_expect_eq(frame_ring_put(&ring, &frame, 1), 1);
}

// The port's own interface is one end of a socket pair, and the test is the kernel at the other.
static int ends[2];
static pthread_t worker;
static atomic_bool was_called_by_worker;
static struct kernel_relay *relay;
static struct taps *taps;
static struct port_queue *lane;

static unsigned own_receive(struct port_queue *q, struct port_packet frames[], unsigned n)
{
        static uint8_t bytes[64];
        const ssize_t length = recv(ends[0], bytes, sizeof(bytes), MSG_DONTWAIT);

        (void)q;
        was_called_by_worker |= pthread_equal(pthread_self(), worker) != 0;
        frames[0] = (struct port_packet){.data = bytes, .length = (uint16_t)length};
        return n > 0 && length > 0;
}

// It refuses frames that begin with 0xff.
static unsigned own_send(struct port_queue *q, const struct port_packet frames[], unsigned n)
{
        unsigned sent = 0;

        (void)q;
        was_called_by_worker |= pthread_equal(pthread_self(), worker) != 0;
        for (unsigned i = 0; i < n; i++)
                sent += frames[i].data[0] != 0xff &&
                        send(ends[0], frames[i].data, frames[i].length, 0) > 0;
        return sent;
}

static void set_up(void)
{
        static const struct port_operations operations = {.receive = own_receive, .send = own_send};
        static const uint8_t mac[6] = {2};
        static struct port_queue own = {.operations = &operations};
        struct kernel_relay_config config = {.queue_count = 1, .mtu = 1500, .own = {&own}};

        worker = pthread_self();
        cr_assert_eq(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), 0);
        config.vlans = taps = taps_create(mac, 1500);
        cr_assert_eq(kernel_relay_start(&config, &relay), 0);
        lane = kernel_relay_queue(relay, 0);
}

static void tear_down(void)
{
        kernel_relay_stop(relay);
        taps_destroy(taps);
        cr_expect_not(was_called_by_worker);
}

TestSuite(kernel_relay, .init = set_up, .fini = tear_down);

static unsigned send_frame(unsigned number)
{
        const struct port_packet frame = frame_of(number, 60);

        return lane->operations->send_copies(lane, &frame, 1);
}

static int next_for_kernel(void)
{
        uint8_t bytes[64];

        cr_assert_eq(poll(&(struct pollfd){ends[1], POLLIN, 0}, 1, PATIENCE_MS), 1);
        return recv(ends[1], bytes, sizeof(bytes), 0) == 60 ? bytes[59] : -1;
}

static int next_for_worker(void)
{
        struct port_packet frame;

        for (int i = 0; i < PATIENCE_MS; i++, (void)poll(NULL, 0, 1))
                if (lane->operations->receive(lane, &frame, 1) == 1)
                        return frame.data[0];
        return -1;
}

Test(kernel_relay, frames_pass_both_ways_in_order_while_the_worker_polls)
{
        for (unsigned i = 0; i < 200; i++)
                cr_assert_eq(send_frame(i), 1);
        for (int i = 0; i < 200; i++)
                cr_assert_eq(next_for_kernel(), i);
        cr_assert_eq(send(ends[1], "k", 1, 0), 1);
        cr_expect_eq(next_for_worker(), 'k');
}

Test(kernel_relay, a_worker_that_sleeps_is_interrupted)
{
        struct epoll_event edges[2];

        cr_assert(lane->interrupt->set(lane, true));
        (void)epoll_wait(lane->interrupt->epoll_fd, edges, 2, 0);
        cr_assert_eq(send(ends[1], "k", 1, 0), 1);
        cr_expect_eq(poll(&(struct pollfd){lane->interrupt->epoll_fd, POLLIN, 0}, 1, PATIENCE_MS),
                     1);
        cr_expect_eq(next_for_worker(), 'k');
}

Test(kernel_relay, a_refused_frame_is_reported_later)
{
        unsigned sent = send_frame(0xff);

        for (unsigned i = 1; i <= 3; i++) {
                sent += send_frame(i);
                cr_assert_eq(next_for_kernel(), (int)i);
        }
        cr_expect_eq(sent, 3);
}

Test(kernel_relay, after_yielding_it_leaves_the_kernels_frames_to_the_successor)
{
        handover_yield("", NULL);
        for (unsigned i = 0; i < 4; i++) {
                // By the second frame the thread has ended the turn in which it was told.
                if (i == 2)
                        cr_assert_eq(send(ends[1], "k", 1, 0), 1);
                (void)send_frame(i);
                cr_assert_eq(next_for_kernel(), (int)i);
        }
        cr_expect_eq(poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, 0), 1);
        handover_resume();
        cr_expect_eq(next_for_worker(), 'k');
}
