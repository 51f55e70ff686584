#include <criterion/criterion.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/base/log/log.h"
#include "control/base/log/log_queue.h"

// A reader that takes an entry when it is told to.
struct reader {
        sem_t asked, may_take;
        char taken[4096];
        size_t length;
};

static void take(void *arg, const struct log_entry *entry)
{
        struct reader *reader = arg;

        sem_post(&reader->asked);
        sem_wait(&reader->may_take);
        reader->length +=
            (size_t)snprintf(reader->taken + reader->length, sizeof(reader->taken) - reader->length,
                             "%s|", entry->message);
}

static struct reader *make_reader(void)
{
        struct reader *reader = calloc(1, sizeof(*reader));

        cr_assert_not_null(reader);
        sem_init(&reader->asked, 0, 0);
        sem_init(&reader->may_take, 0, 0);
        return reader;
}

static struct timespec in_seconds(time_t seconds)
{
        struct timespec time;

        clock_gettime(CLOCK_MONOTONIC, &time);
        time.tv_sec += seconds;
        return time;
}

static void put_numbered(struct log_queue *queue, unsigned from, unsigned count)
{
        char text[16];
        const struct log_entry entry = {.module = "test", .message = text};

        for (unsigned i = from; i < from + count; i++) {
                snprintf(text, sizeof(text), "%u", i);
                log_queue_put(queue, &entry);
        }
}

Test(log_queue, entries_are_written_in_order)
{
        const struct timespec late = in_seconds(60);
        struct reader *reader = make_reader();
        struct log_queue *queue;

        for (int i = 0; i < 5; i++)
                sem_post(&reader->may_take);
        cr_assert_eq(log_queue_create(take, reader, 1 << 20, &queue), 0);
        put_numbered(queue, 0, 5);
        log_queue_flush(queue, &late);
        cr_expect_str_eq(reader->taken, "0|1|2|3|4|");
        cr_expect_eq(log_queue_dropped(queue), 0);
        cr_expect(log_queue_end(queue, &late));
        free(reader);
}

Test(log_queue, a_reader_that_stopped_is_told_how_many_it_missed)
{
        const struct timespec late = in_seconds(60);
        struct reader *reader = make_reader();
        struct log_queue *queue;
        char expected[128] = "";
        uint64_t dropped;

        cr_assert_eq(log_queue_create(take, reader, 1000, &queue), 0);
        put_numbered(queue, 0, 1);
        sem_wait(&reader->asked);
        put_numbered(queue, 1, 99);
        dropped = log_queue_dropped(queue);
        cr_assert_gt(dropped, 50);
        cr_assert_lt(dropped, 99);
        for (unsigned i = 0; i < 200; i++)
                sem_post(&reader->may_take);
        log_queue_flush(queue, &late);
        put_numbered(queue, 100, 1);
        cr_expect(log_queue_end(queue, &late));
        snprintf(expected, sizeof(expected),
                 "|%llu|Log lines were dropped, as they were not taken: lines=%llu|100|",
                 99ull - (unsigned long long)dropped, (unsigned long long)dropped);
        cr_expect_eq(strncmp(reader->taken, "0|1|2|", 6), 0, "%s", reader->taken);
        cr_expect_not_null(strstr(reader->taken, expected), "no %s in %s", expected, reader->taken);
        free(reader);
}

Test(log_queue, the_end_does_not_wait_for_a_reader_that_stopped)
{
        const struct timespec now = in_seconds(0), late = in_seconds(60);
        struct reader *reader = make_reader();
        struct log_queue *queue;

        cr_assert_eq(log_queue_create(take, reader, 1 << 20, &queue), 0);
        put_numbered(queue, 0, 3);
        sem_wait(&reader->asked);
        log_queue_flush(queue, &now);
        cr_expect_not(log_queue_end(queue, &now));
        // The thread still has the reader, and goes on when it takes lines again.
        for (int i = 0; i < 3; i++)
                sem_post(&reader->may_take);
        for (int i = 0; i < 2; i++)
                cr_expect_eq(sem_clockwait(&reader->asked, CLOCK_MONOTONIC, &late), 0);
}

static size_t count_lines(const char *text)
{
        size_t count = 0;

        for (const char *c = strchr(text, '\n'); c != NULL; c = strchr(c + 1, '\n'))
                count++;
        return count;
}

Test(log, a_full_pipe_stops_no_caller_and_loses_nothing_that_can_be_kept)
{
        static const unsigned count = 20000;
        struct log log = {.level = LOG_LEVEL_INFO};
        size_t length = 0, size = count * 100;
        char *text = calloc(1, size);
        ssize_t part;
        int ends[2];

        cr_assert_eq(pipe2(ends, O_CLOEXEC), 0);
        log.stream = fdopen(ends[1], "w");
        cr_assert_eq(log_start(&log), 0);
        // More than a pipe holds, and nobody reads yet.
        for (unsigned i = 0; i < count; i++)
                log_info(&log, "agent", "line %u", i);
        log_flush(&log, 0);
        while (count_lines(text) < count) {
                part = read(ends[0], text + length, size - 1 - length);
                cr_assert_gt(part, 0);
                length += (size_t)part;
        }
        cr_expect_str_eq(strrchr(text, ' '), " 19999\n");
        cr_expect_eq(log_dropped(&log), 0);
        log_stop(&log, 60000);
        fclose(log.stream);
        free(text);
}
