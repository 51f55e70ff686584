#include "control/base/log/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "control/base/log/log_destination.h"
#include "control/base/log/log_queue.h"
#include "control/base/text/uri.h"
#include "lictor/bytes.h"

#define LINE_MAX_LENGTH 4096
// A hundred thousand lines: more than the busiest moments make while a reader catches up.
#define WAITING_MAX (16u << 20)

// Messages contain texts of clients, which must not be able to forge further lines.
static void blank_controls(char *message)
{
        for (; *message != '\0'; message++) {
                if ((unsigned char)*message < 0x20 || *message == 0x7f)
                        *message = ' ';
        }
}

void log_add_sink(struct log *log, struct log_sink *sink)
{
        sink->next = log->sinks;
        log->sinks = sink;
}

void log_remove_sink(struct log *log, struct log_sink *sink)
{
        struct log_sink **link = &log->sinks;

        while (*link != NULL && *link != sink)
                link = &(*link)->next;
        if (*link != NULL)
                *link = sink->next;
}

bool log_is_wanted(const struct log *log, enum log_level level)
{
        bool wanted = level >= log->level;

        for (const struct log_sink *sink = log->sinks; sink != NULL && !wanted; sink = sink->next)
                wanted = level >= sink->level;
        return wanted;
}

// Lines of the queues, whose threads may outlive the log.
enum { STREAM, LOG_FILE, SYSLOG, ERRORS, QUEUE_COUNT };

struct log_queues {
        struct log_destination destinations[QUEUE_COUNT];
        struct log_queue *queues[QUEUE_COUNT]; // NULL where nothing is to be written
};

static void put(const struct log *log, const struct log_entry *entry)
{
        struct log_destination all = {log->json, log->stream, log->file, log->syslog};

        if (log->queues == NULL) {
                log_destination_write(&all, entry);
                return;
        }
        for (unsigned i = 0; i < ERRORS; i++) {
                if (log->queues->queues[i] != NULL)
                        log_queue_put(log->queues->queues[i], entry);
        }
}

static void tell_sinks(const struct log *log, const struct log_entry *entry)
{
        // As text and as JSON; each is made only once, and only when it is wanted.
        char *lines[2] = {NULL, NULL};

        for (const struct log_sink *sink = log->sinks; sink != NULL; sink = sink->next) {
                if (entry->level < sink->level)
                        continue;
                if (lines[sink->json] == NULL)
                        lines[sink->json] = log_entry_line(entry, sink->json);
                if (lines[sink->json] != NULL)
                        sink->write(sink->arg, lines[sink->json], strlen(lines[sink->json]));
        }
        free(lines[false]);
        free(lines[true]);
}

void log_write(const struct log *log, enum log_level level, const char *module, const char *format,
               ...)
{
        char text[LINE_MAX_LENGTH], message[LINE_MAX_LENGTH];
        struct log_entry entry = {.level = level, .module = module, .message = message};
        va_list arguments;

        if (!log_is_wanted(log, level))
                return;
        va_start(arguments, format);
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        // URLs come inside the errors and outputs of checks, watches and auth methods.
        blank_controls(uri_hide(text, URI_USER_AND_QUERY, message, sizeof(message)));
        clock_gettime(CLOCK_REALTIME, &entry.time);
        if (level >= log->level)
                put(log, &entry);
        tell_sinks(log, &entry);
}

void log_print(const struct log *log, bool error, const char *text)
{
        const struct log_entry entry = {.level = LOG_LEVEL_INFO, .message = text};
        struct log_destination direct = {.stream = error ? stderr : log->stream};

        if (log->queues != NULL)
                log_queue_put(log->queues->queues[error ? ERRORS : STREAM], &entry);
        else
                log_destination_write(&direct, &entry);
}

int log_start(struct log *log)
{
        struct log_queues *all = calloc(1, sizeof(*all));
        int ret = 0;

        if (all == NULL)
                return -ENOMEM;
        all->destinations[STREAM].stream = log->stream;
        all->destinations[LOG_FILE].file = log->file;
        all->destinations[SYSLOG].syslog = log->syslog;
        all->destinations[ERRORS].stream = stderr;
        for (unsigned i = 0; i < QUEUE_COUNT && ret == 0; i++) {
                all->destinations[i].json = log->json;
                if ((i == LOG_FILE && log->file == NULL) || (i == SYSLOG && !log->syslog))
                        continue;
                ret = log_queue_create(log_destination_write, &all->destinations[i], WAITING_MAX,
                                       &all->queues[i]);
        }
        log->queues = all;
        if (ret < 0)
                log_stop(log, 0);
        return ret;
}

static struct timespec time_after(unsigned wait_ms)
{
        struct timespec time;

        clock_gettime(CLOCK_MONOTONIC, &time);
        time.tv_sec += wait_ms / 1000;
        time.tv_nsec += (long)(wait_ms % 1000) * 1000000;
        if (time.tv_nsec >= 1000000000) {
                time.tv_sec++;
                time.tv_nsec -= 1000000000;
        }
        return time;
}

void log_flush(const struct log *log, unsigned wait_ms)
{
        const struct timespec deadline = time_after(wait_ms);

        for (unsigned i = 0; log->queues != NULL && i < QUEUE_COUNT; i++) {
                if (log->queues->queues[i] != NULL)
                        log_queue_flush(log->queues->queues[i], &deadline);
        }
}

void log_stop(struct log *log, unsigned wait_ms)
{
        const struct timespec deadline = time_after(wait_ms);
        bool all_ended = true;

        if (log->queues == NULL)
                return;
        for (unsigned i = 0; i < QUEUE_COUNT; i++) {
                struct log_queue *queue = log->queues->queues[i];

                if (queue == NULL || log_queue_end(queue, &deadline))
                        continue;
                all_ended = false;
                if (i == LOG_FILE)
                        log->file = NULL;
        }
        if (all_ended)
                free(log->queues);
        log->queues = NULL;
}

uint64_t log_dropped(const struct log *log)
{
        uint64_t count = 0;

        for (unsigned i = 0; log->queues != NULL && i < QUEUE_COUNT; i++) {
                if (log->queues->queues[i] != NULL)
                        count += log_queue_dropped(log->queues->queues[i]);
        }
        return count;
}

bool log_limit_allow(struct log_limit *limit, uint64_t now_ms, uint64_t *suppressed)
{
        if (now_ms < limit->next_ms) {
                limit->suppressed++;
                return false;
        }
        *suppressed = limit->suppressed;
        limit->suppressed = 0;
        limit->next_ms = now_ms + limit->interval_ms;
        return true;
}
