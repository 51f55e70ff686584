#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/state/fsm/report_order.h"

static struct byte_buffer report(const char *node, uint64_t epoch, uint64_t number)
{
        const struct command command = {
            .type = COMMAND_DEREGISTER, .dereg = {node, "web", ""}, .stamp = {epoch, number}};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        cr_assert_eq(command_encode(&command, &bytes), 0);
        return bytes;
}

static uint64_t pass(struct report_fence *fence, uint64_t term, const char *node, uint64_t epoch,
                     uint64_t number)
{
        struct byte_buffer bytes = report(node, epoch, number);
        const uint64_t result = report_fence_pass(fence, term, bytes.bytes, bytes.len);

        byte_buffer_fini(&bytes);
        return result;
}

Test(report_order, the_log_gets_a_report_as_older_releases_write_it)
{
        struct byte_buffer stamped = report("a", 7, 9), plain = report("a", 0, 0);
        struct byte_buffer stripped = BYTE_BUFFER_INIT;
        struct arena arena = ARENA_INIT;
        struct command command;

        cr_expect_not(command_is_known(stamped.bytes, stamped.len));
        report_strip(stamped.bytes, stamped.len, &stripped);
        cr_assert_eq(stripped.len, plain.len);
        cr_expect_arr_eq(stripped.bytes, plain.bytes, plain.len);
        cr_assert_eq(command_decode(stamped.bytes, stamped.len, &arena, &command), 0);
        cr_expect(command.stamp.epoch == 7 && command.stamp.number == 9);
        stamped.bytes[stamped.len - REPORT_STAMP_LEN] ^= 1;
        cr_expect_eq(command_decode(stamped.bytes, stamped.len, &arena, &command), -EBADMSG,
                     "the stamp of another node");
        arena_fini(&arena);
        byte_buffer_fini(&stamped);
        byte_buffer_fini(&plain);
        byte_buffer_fini(&stripped);
}

Test(report_order, an_older_report_never_passes_after_a_newer_one)
{
        struct report_fence *fence = report_fence_create(), *next = report_fence_create();
        const uint64_t first = pass(fence, 2, "a", 0, 1), second = pass(fence, 2, "a", 0, 1);

        cr_assert(first > 0 && second > first);
        cr_expect_eq(pass(fence, 2, "a", first, 3), 0);
        cr_expect_neq(pass(fence, 2, "a", first, 2), 0, "overtaken");
        cr_expect_neq(pass(fence, 2, "a", first, 3), 0, "repeated");
        cr_expect_eq(pass(fence, 2, "b", first, 1), 0, "another node");
        cr_expect_eq(pass(fence, 2, "a", second, 1), 0, "the agent has restarted");
        cr_expect_neq(pass(fence, 2, "a", first, 4), 0, "from before the restart");
        cr_expect_neq(pass(fence, 2, "a", second + 100, 1), 0, "never handed out");
        cr_expect_neq(pass(next, 3, "a", second, 2), 0, "from before an election");
        cr_expect_neq(pass(fence, 4, "a", second, 2), 0, "the same leader, elected again");
        report_fence_destroy(fence);
        report_fence_destroy(next);
}

Test(report_order, more_nodes_than_the_fence_has_room_for_stay_in_order)
{
        enum { NODES = 80000 };
        static uint64_t epochs[NODES];
        struct report_fence *fence = report_fence_create();
        unsigned wrong = 0;
        char node[16];

        for (int i = 0; i < 2 * NODES; i++) {
                snprintf(node, sizeof(node), "n%d", i % NODES);
                if (i >= NODES) {
                        wrong += pass(fence, 1, node, epochs[i - NODES], 1) == 0;
                        continue;
                }
                epochs[i] = pass(fence, 1, node, 0, 1);
                wrong += pass(fence, 1, node, epochs[i], 2) != 0;
        }
        cr_expect_eq(wrong, 0);
        report_fence_destroy(fence);
}
