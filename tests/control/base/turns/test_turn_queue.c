// The order in which waiting items are run.

#include <criterion/criterion.h>
#include <string.h>

#include "control/base/turns/turn_queue.h"
#include "lictor/bytes.h"

static uv_loop_t loop;
static struct turn_queue *queue;
static struct letter {
        struct turn_item item;
        char name;
        unsigned repeats;
} letters[16];
static char order[32];

static void note(void *arg)
{
        struct letter *letter = arg;

        order[strlen(order)] = letter->name;
        if (letter->repeats > 0) {
                letter->repeats--;
                turn_queue_add(queue, &letter->item);
        }
}

// Items are named a, b, c, and so on; @callers has a digit for each.
static void add(const char *callers)
{
        memset(order, 0, sizeof(order));
        for (size_t i = 0; callers[i] != '\0'; i++) {
                letters[i] = (struct letter){
                    {.run = note, .arg = &letters[i], .caller = (uint64_t)(callers[i] - '0')},
                    (char)('a' + i),
                    0};
                turn_queue_add(queue, &letters[i].item);
        }
}

static void begin(void)
{
        cr_assert_eq(uv_loop_init(&loop), 0);
        queue = turn_queue_create(&loop);
}

static void end(void)
{
        turn_queue_close(queue);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_assert_eq(uv_loop_close(&loop), 0);
}

TestSuite(turn_queue, .init = begin, .fini = end);

Test(turn_queue, callers_are_served_in_rotation)
{
        static const struct {
                const char *callers, *order;
        } cases[] = {
            {"1111", "abcd"},
            {"1111112", "agbcdef"},
            {"111222", "adbecf"},
            {"1112230", "adfgbec"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                add(cases[i].callers);
                uv_run(&loop, UV_RUN_DEFAULT);
                cr_expect_str_eq(order, cases[i].order);
        }
}

Test(turn_queue, an_item_that_returns_queues_behind_its_callers_others)
{
        add("1122");
        letters[0].repeats = 2;
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_str_eq(order, "acbdaa");
}

Test(turn_queue, an_item_can_change_its_caller_and_be_cancelled_while_it_waits)
{
        add("11123");
        letters[3].item.caller = 1;
        turn_item_cancel(&letters[3].item);
        turn_item_cancel(&letters[0].item);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_str_eq(order, "bec");
}

Test(turn_queue, a_flush_runs_all_that_waited_and_no_others)
{
        add("1112");
        letters[3].repeats = 5;
        turn_queue_flush(queue);
        cr_expect_str_eq(order, "abcd");
}

Test(turn_queue, an_address_is_one_caller_on_all_its_ports)
{
        struct sockaddr_in one, same, other;

        uv_ip4_addr("192.0.2.1", 1000, &one);
        uv_ip4_addr("192.0.2.1", 2000, &same);
        uv_ip4_addr("192.0.2.2", 1000, &other);
        cr_expect_eq(turn_caller_at((void *)&one), turn_caller_at((void *)&same));
        cr_expect_neq(turn_caller_at((void *)&one), turn_caller_at((void *)&other));
}
