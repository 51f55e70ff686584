// DPDK's log. Any thread may write to it, while the agent's log belongs to the control thread:
// lines wait here. Those after which DPDK ends the process cannot wait: they go to the standard
// error, and to whoever has asked for them.

#include "dataplane/port/ethdev/eal_log.h"

#include <pthread.h>
#include <rte_log.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/port/ethdev/eal.h"
#include "lictor/bytes.h"

#define LINES_KEPT 32u

// DPDK has one log for the process.
static struct {
        FILE *stream;
        bool is_verbose;
        atomic_bool is_dying;
        atomic_int error_fd;
        pthread_mutex_t lock; // of what follows
        struct eal_line lines[LINES_KEPT];
        unsigned written, taken, lost;
        eal_line_writer write_last;
        void *last_arg;
} dpdk_log = {.error_fd = STDERR_FILENO, .lock = PTHREAD_MUTEX_INITIALIZER};

static _Thread_local char first_error[sizeof(dpdk_log.lines[0].text)];

// What a healthy agent causes: sizes of huge pages, and features of DPDK's, that it does not use.
static bool is_noise(const char *text)
{
        static const char *const noise[] = {
            "hugepages reported",  "no mounted hugetlbfs found for that size",
            "No legacy callbacks", "qdisc",
            "rte flow support",    "req to secondary"};

        for (size_t i = 0; i < ARRAY_LEN(noise); i++)
                if (strstr(text, noise[i]) != NULL)
                        return true;
        return false;
}

static void keep_line(const struct eal_line *line)
{
        pthread_mutex_lock(&dpdk_log.lock);
        if (dpdk_log.written - dpdk_log.taken < LINES_KEPT)
                dpdk_log.lines[dpdk_log.written++ % LINES_KEPT] = *line;
        else
                dpdk_log.lost++;
        pthread_mutex_unlock(&dpdk_log.lock);
}

static void tell_last_words(const struct eal_line *line)
{
        struct eal_line waiting;
        eal_line_writer write_last;
        void *arg;

        pthread_mutex_lock(&dpdk_log.lock);
        write_last = dpdk_log.write_last;
        arg = dpdk_log.last_arg;
        pthread_mutex_unlock(&dpdk_log.lock);
        if (write_last == NULL)
                return;
        while (eal_take_line(&waiting))
                write_last(arg, &waiting);
        write_last(arg, line);
}

static ssize_t write_line(void *cookie, const char *text, size_t length)
{
        const unsigned level = (unsigned)rte_log_cur_msg_loglevel();
        struct eal_line line = {.is_error = level <= RTE_LOG_ERR};
        size_t n = length;

        (void)cookie;
        while (n > 0 && strchr("\n .", text[n - 1]) != NULL)
                n--;
        snprintf(line.text, sizeof(line.text), "%.*s", (int)n, text);
        // So begin rte_panic() and rte_exit(). The stack may follow, at a lower level.
        if (level <= RTE_LOG_CRIT &&
            (strstr(line.text, "PANIC") != NULL || strstr(line.text, "Error - exiting") != NULL))
                dpdk_log.is_dying = true;
        if (dpdk_log.is_verbose || dpdk_log.is_dying)
                (void)!write(dpdk_log.error_fd, text, length);
        if (n == 0 || level > RTE_LOG_WARNING)
                return (ssize_t)length;
        // The first complaint names the cause, those after it what failed in its wake.
        if (line.is_error && first_error[0] == '\0')
                memcpy(first_error, line.text, sizeof(first_error));
        if (dpdk_log.is_dying)
                tell_last_words(&line);
        else if (!is_noise(line.text))
                keep_line(&line);
        return (ssize_t)length;
}

void eal_log_open(bool is_verbose)
{
        dpdk_log.is_verbose = is_verbose;
        if (dpdk_log.stream == NULL)
                dpdk_log.stream =
                    fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_line});
        if (dpdk_log.stream == NULL)
                return;
        setvbuf(dpdk_log.stream, NULL, _IOLBF, 1024);
        rte_openlog_stream(dpdk_log.stream);
}

void eal_log_set_error_fd(int fd)
{
        dpdk_log.error_fd = fd;
}

void eal_on_last_words(eal_line_writer write, void *arg)
{
        pthread_mutex_lock(&dpdk_log.lock);
        dpdk_log.write_last = write;
        dpdk_log.last_arg = arg;
        pthread_mutex_unlock(&dpdk_log.lock);
}

bool eal_take_line(struct eal_line *out)
{
        bool has_line;

        pthread_mutex_lock(&dpdk_log.lock);
        has_line = dpdk_log.taken != dpdk_log.written;
        if (has_line) {
                *out = dpdk_log.lines[dpdk_log.taken++ % LINES_KEPT];
                out->lost = dpdk_log.lost;
                dpdk_log.lost = 0;
        }
        pthread_mutex_unlock(&dpdk_log.lock);
        return has_line;
}

const char *eal_first_error(const char *fallback)
{
        return first_error[0] != '\0' ? first_error : fallback;
}

void eal_forget_error(void)
{
        first_error[0] = '\0';
}
