#include <criterion/criterion.h>
#include <string.h>

#include "dataplane/virtio/vhost_session.h"
#include "lictor/bytes.h"

#define USER     0x70000u
#define VALUE(n) ((uint64_t)(n) << 32)
#define FEATURES (1ull << VHOST_F_PROTOCOL_FEATURES)

struct sent {
        uint32_t request;
        unsigned descriptor_count;
        uint64_t words[5];
};

static _Alignas(16) uint16_t memory[2048];
static struct vhost_session session;
static struct virtqueue queue;

static struct vhost_step say(struct sent sent)
{
        uint32_t message[13] = {sent.request, 1, sizeof(sent.words)};

        memcpy(message + 3, sent.words, sizeof(sent.words));
        return vhost_session_step(&session, (const uint8_t *)message, sent.descriptor_count);
}

static void start_ring(void)
{
        static const struct sent steps[] = {
            {2, 0, {FEATURES}}, {5, 1, {1, 0, sizeof(memory), USER}},
            {8, 0, {VALUE(8)}}, {9, 0, {0, USER, USER + 1024, USER + 2048}},
            {12, 1, {0}},       {18, 0, {VALUE(1)}}};

        session = (struct vhost_session){.offered = FEATURES};
        for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
                cr_assert_not(vhost_session_queue(&session, 0, &queue));
                cr_assert_neq(say(steps[i]).kind, VHOST_END);
                session.memory.regions[0].host = (uint8_t *)memory;
        }
        cr_assert(vhost_session_queue(&session, 0, &queue));
}

Test(vhost_session, a_ring_goes_on_and_stops_at_its_used_index)
{
        struct vhost_step stopped;

        memory[513] = 777;
        start_ring();
        cr_assert_eq(virtqueue_position(&queue).available, 777);
        stopped = say((struct sent){.request = 11});
        cr_assert_eq(load_u64(stopped.reply + VHOST_HEADER_BYTES), VALUE(777));
}

Test(vhost_session, a_message_may_stop_the_ring_or_end_the_session)
{
        static const struct {
                const char *what;
                struct sent sent;
                bool ends;
        } cases[] = {
            {"stopped", {11, 0, {0}}, false},
            {"disabled", {18, 0, {0}}, false},
            {"reset", {4, 0, {0}}, false},
            {"status without DRIVER_OK", {16, 0, {1 << 16}}, false},
            {"grown beyond the memory", {8, 0, {VALUE(512)}}, false},
            {"no power of two", {8, 0, {VALUE(7)}}, false},
            {"moved outside", {9, 0, {0, USER, USER + 4092, USER}}, false},
            {"too large", {8, 0, {VALUE(65536)}}, true},
            {"no such ring", {8, 0, {VHOST_RING_MAX}}, true},
            {"a feature not offered", {2, 0, {1}}, true},
            {"too many regions", {5, 9, {9}}, true},
            {"a table cut short", {5, 2, {2}}, true},
            {"a region without its file", {5, 0, {1}}, true},
            {"a kick without its descriptor", {12, 0, {0}}, true},
            {"a stray descriptor", {3, 1, {0}}, true},
            {"an unknown request", {99, 0, {0}}, true},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                start_ring();
                cr_expect_eq(say(cases[i].sent).kind == VHOST_END, cases[i].ends, "%s",
                             cases[i].what);
                cr_expect(cases[i].ends || !vhost_session_queue(&session, 0, &queue), "%s",
                          cases[i].what);
        }
}
