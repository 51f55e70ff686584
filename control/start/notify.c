#include "control/start/notify.h"

#include "dataplane/port/handover/fd_store.h"
#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define MESSAGE_MAX 64u
// A reload's two messages and the end.
#define WAITING_MAX 4u
#define RETRY_MS    100u

struct notifier {
        int fd;
        struct sockaddr_un manager;
        socklen_t manager_len;
        uv_timer_t retry, watchdog;
        unsigned handles_open;
        char waiting[WAITING_MAX][MESSAGE_MAX]; // the oldest first
        unsigned waiting_count;
        bool is_ready, is_stopping;
};

static int send_now(struct notifier *notifier, const char *message)
{
        ssize_t sent = sendto(notifier->fd, message, strlen(message), MSG_DONTWAIT | MSG_NOSIGNAL,
                              (const struct sockaddr *)&notifier->manager, notifier->manager_len);

        return sent < 0 ? -errno : 0;
}

static void send_waiting(uv_timer_t *retry)
{
        struct notifier *notifier = retry->data;

        while (notifier->waiting_count > 0) {
                if (send_now(notifier, notifier->waiting[0]) == -EAGAIN) {
                        uv_timer_start(retry, send_waiting, RETRY_MS, 0);
                        return;
                }
                notifier->waiting_count--;
                memmove(notifier->waiting[0], notifier->waiting[1],
                        notifier->waiting_count * MESSAGE_MAX);
        }
}

static void say(struct notifier *notifier, const char *message)
{
        // The last message tells the present state, so it may replace the one before.
        if (notifier->waiting_count == WAITING_MAX)
                notifier->waiting_count--;
        snprintf(notifier->waiting[notifier->waiting_count++], MESSAGE_MAX, "%s", message);
        send_waiting(&notifier->retry);
}

// Sent from the loop, so that a unit whose loop hangs is restarted.
static void renew_watchdog(uv_timer_t *watchdog)
{
        (void)send_now(watchdog->data, "WATCHDOG=1");
}

// Half the time that the unit allows between two signs of life; 0: it does not watch this process.
static uint64_t watchdog_interval_ms(void)
{
        const char *time_us = getenv("WATCHDOG_USEC"), *process = getenv("WATCHDOG_PID");
        uint64_t interval_ms = time_us != NULL ? strtoull(time_us, NULL, 10) / 2000 : 0;

        if (time_us == NULL || (process != NULL && strtol(process, NULL, 10) != getpid()))
                return 0;
        return interval_ms > 0 ? interval_ms : 1;
}

static int set_manager(struct notifier *notifier, const char *path)
{
        size_t length = strlen(path);

        if (length >= sizeof(notifier->manager.sun_path))
                return -ENAMETOOLONG;
        notifier->manager.sun_family = AF_UNIX;
        memcpy(notifier->manager.sun_path, path, length);
        // An abstract address.
        if (path[0] == '@')
                notifier->manager.sun_path[0] = '\0';
        notifier->manager_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
        return 0;
}

int notifier_create(struct notifier **out, uv_loop_t *loop)
{
        const char *path = getenv("NOTIFY_SOCKET");
        uint64_t interval_ms = watchdog_interval_ms();
        struct notifier *notifier;
        int ret;

        *out = NULL;
        if (path == NULL || (path[0] != '/' && path[0] != '@'))
                return 0;
        notifier = calloc(1, sizeof(*notifier));
        if (notifier == NULL)
                return -ENOMEM;
        ret = set_manager(notifier, path);
        if (ret == 0) {
                notifier->fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
                ret = notifier->fd < 0 ? -errno : 0;
        }
        if (ret < 0) {
                free(notifier);
                return ret;
        }
        uv_timer_init(loop, &notifier->retry);
        uv_timer_init(loop, &notifier->watchdog);
        notifier->retry.data = notifier->watchdog.data = notifier;
        notifier->handles_open = 2;
        // A successor is not heard before it is the main process.
        if (interval_ms > 0)
                uv_timer_start(&notifier->watchdog, renew_watchdog,
                               fd_store_is_shared() ? interval_ms : 0, interval_ms);
        *out = notifier;
        return 0;
}

void notifier_ready(struct notifier *notifier)
{
        if (notifier == NULL || notifier->is_stopping)
                return;
        notifier->is_ready = true;
        say(notifier, "READY=1");
}

void notifier_reloading(struct notifier *notifier)
{
        char message[MESSAGE_MAX];

        if (notifier == NULL || !notifier->is_ready || notifier->is_stopping)
                return;
        snprintf(message, sizeof(message), "RELOADING=1\nMONOTONIC_USEC=%" PRIu64,
                 uv_hrtime() / 1000);
        say(notifier, message);
}

void notifier_hand_over(struct notifier *notifier, pid_t successor)
{
        char message[MESSAGE_MAX];

        if (notifier == NULL)
                return;
        notifier->is_stopping = true;
        uv_timer_stop(&notifier->watchdog);
        snprintf(message, sizeof(message), "MAINPID=%d\nWATCHDOG=1", successor);
        say(notifier, message);
}

void notifier_stopping(struct notifier *notifier)
{
        if (notifier == NULL || notifier->is_stopping)
                return;
        notifier->is_stopping = true;
        say(notifier, "STOPPING=1");
}

static void on_closed(uv_handle_t *handle)
{
        struct notifier *notifier = handle->data;

        if (--notifier->handles_open > 0)
                return;
        close(notifier->fd);
        free(notifier);
}

void notifier_destroy(struct notifier *take_notifier)
{
        if (take_notifier == NULL)
                return;
        uv_close((uv_handle_t *)&take_notifier->retry, on_closed);
        uv_close((uv_handle_t *)&take_notifier->watchdog, on_closed);
}
