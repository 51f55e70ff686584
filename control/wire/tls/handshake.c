#include "control/wire/tls/handshake.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "control/wire/tls/socket.h"
#include "control/wire/tls/workers.h"

#define PENDING_MAX 2048u
#define TIMEOUT_MS  10000u

struct tls_handshaker {
        uv_loop_t *loop;
        struct tls_workers *workers;
        TAILQ_HEAD(handshakes, tls_handshake) silent; /* incoming ones, the longest first */
        unsigned pending_count, pending_max;
        bool is_closing;
};

struct tls_handshake {
        struct tls_job job;
        struct tls_handshaker *handshaker;
        TAILQ_ENTRY(tls_handshake) entry;
        uv_poll_t poll;
        uv_timer_t timer;
        unsigned handles_open;
        tls_handshake_fn done;
        void *arg;
        bool is_client, is_silent, is_working, has_answered;
        atomic_bool is_cancelled;

        /* The thread's while is_working. */
        int fd; /* a duplicate, so that the caller's may be closed while a thread is at work */
        struct tls_session *session;
        bool is_complete;
        int awaited; /* events; 0: it has ended */
        const char *error;
};

static void free_when_done(struct tls_handshaker *handshaker)
{
        if (!handshaker->is_closing || handshaker->pending_count > 0)
                return;
        tls_workers_close(handshaker->workers);
        free(handshaker);
}

static void on_closed(uv_handle_t *handle)
{
        struct tls_handshake *handshake = handle->data;

        if (--handshake->handles_open > 0)
                return;
        tls_session_destroy(handshake->session);
        free(handshake);
}

static void stop_waiting(struct tls_handshake *handshake)
{
        uv_poll_stop(&handshake->poll);
        if (handshake->is_silent)
                TAILQ_REMOVE(&handshake->handshaker->silent, handshake, entry);
        handshake->is_silent = false;
}

// The memory lasts until the end of the loop's turn.
void tls_handshake_cancel(struct tls_handshake *take_handshake)
{
        if (take_handshake == NULL)
                return;
        take_handshake->is_cancelled = true;
        uv_timer_stop(&take_handshake->timer);
        if (take_handshake->is_working)
                return;
        if (take_handshake->is_silent)
                stop_waiting(take_handshake);
        uv_close((uv_handle_t *)&take_handshake->poll, on_closed);
        uv_close((uv_handle_t *)&take_handshake->timer, on_closed);
        close(take_handshake->fd);
        take_handshake->handshaker->pending_count--;
        free_when_done(take_handshake->handshaker);
}

static void finish(struct tls_handshake *handshake, const char *error)
{
        struct tls_session *session = NULL;

        if (error == NULL) {
                session = handshake->session;
                handshake->session = NULL;
        }
        tls_handshake_cancel(handshake);
        handshake->done(handshake->arg, session, error);
}

// In a thread. returns  NULL, or why the handshake failed.
static const char *advance(struct tls_handshake *handshake)
{
        long ret = tls_socket_fill(handshake->session, handshake->fd);
        size_t output_len;

        if (handshake->is_client && (ret == 0 || ret == -ECONNRESET))
                return "tls: the server hung up; it may not be set up for TLS";
        if (ret <= 0 && ret != -EAGAIN)
                return ret == 0 ? "EOF" : uv_strerror((int)ret);
        ret = tls_session_step(handshake->session);
        tls_session_output(handshake->session, &output_len);
        handshake->has_answered = output_len > 0;
        handshake->is_complete = ret == 0;
        return ret == -EPROTO ? tls_session_error(handshake->session) : NULL;
}

static void work(struct tls_job *job)
{
        struct tls_handshake *handshake = (struct tls_handshake *)job;
        int ret;

        if (handshake->is_cancelled)
                return;
        if (!handshake->is_complete)
                handshake->error = advance(handshake);
        ret = tls_socket_flush(handshake->session, handshake->fd);
        if (handshake->error == NULL && ret < 0 && ret != -EAGAIN)
                handshake->error = uv_strerror(ret);
        if (handshake->error != NULL || (handshake->is_complete && ret == 0))
                handshake->awaited = 0;
        else
                handshake->awaited = ret == -EAGAIN ? UV_WRITABLE : UV_READABLE;
}

// Under overload, outgoing handshakes and those half done go before new ones.
static void on_ready(uv_poll_t *poll, int status, int events)
{
        struct tls_handshake *handshake = poll->data;

        (void)status, (void)events;
        stop_waiting(handshake);
        if (tls_workers_queue(handshake->handshaker->workers, &handshake->job,
                              handshake->is_client || handshake->has_answered) < 0)
                finish(handshake, "tls: no thread for handshakes");
        else
                handshake->is_working = true;
}

static void await(struct tls_handshake *handshake, int events)
{
        uv_poll_start(&handshake->poll, events, on_ready);
        handshake->is_silent = !handshake->is_client;
        if (handshake->is_silent)
                TAILQ_INSERT_TAIL(&handshake->handshaker->silent, handshake, entry);
}

static void on_worked(struct tls_job *job)
{
        struct tls_handshake *handshake = (struct tls_handshake *)job;

        handshake->is_working = false;
        if (handshake->is_cancelled)
                tls_handshake_cancel(handshake);
        else if (handshake->awaited != 0)
                await(handshake, handshake->awaited);
        else
                finish(handshake, handshake->error);
}

static void on_timeout(uv_timer_t *timer)
{
        finish(timer->data, "tls: handshake timed out");
}

// By its timer, so that nobody's callback runs inside tls_handshake_start().
static bool displace(struct tls_handshaker *handshaker)
{
        struct tls_handshake *oldest = TAILQ_FIRST(&handshaker->silent);

        if (oldest == NULL)
                return false;
        stop_waiting(oldest);
        uv_timer_start(&oldest->timer, on_timeout, 0, 0);
        return true;
}

struct tls_handshake *tls_handshake_start(struct tls_handshaker *handshaker, int fd,
                                          const struct tls_terms *terms, tls_handshake_fn done,
                                          void *arg)
{
        struct tls_handshake *handshake;

        if (!terms->is_client && handshaker->pending_count >= handshaker->pending_max &&
            !displace(handshaker))
                return NULL;
        handshake = malloc(sizeof(*handshake));
        if (handshake == NULL)
                return NULL;
        *handshake = (struct tls_handshake){.job = {.work = work, .done = on_worked},
                                            .handshaker = handshaker,
                                            .handles_open = 2,
                                            .done = done,
                                            .arg = arg,
                                            .is_client = terms->is_client,
                                            .fd = fcntl(fd, F_DUPFD_CLOEXEC, 0),
                                            .session = tls_session_create(terms)};
        if (handshake->fd < 0 || handshake->session == NULL ||
            uv_poll_init(handshaker->loop, &handshake->poll, handshake->fd) < 0) {
                if (handshake->fd >= 0)
                        close(handshake->fd);
                tls_session_destroy(handshake->session);
                free(handshake);
                return NULL;
        }
        uv_timer_init(handshaker->loop, &handshake->timer);
        handshake->poll.data = handshake->timer.data = handshake;
        uv_timer_start(&handshake->timer, on_timeout,
                       terms->timeout_ms > 0 ? terms->timeout_ms : TIMEOUT_MS, 0);
        handshaker->pending_count++;
        await(handshake, terms->is_client ? UV_WRITABLE : UV_READABLE);
        return handshake;
}

// A handshake holds two descriptors; together they get a quarter of the process's.
static unsigned default_pending_max(void)
{
        struct rlimit limit;

        if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur / 8 >= PENDING_MAX)
                return PENDING_MAX;
        return (unsigned)limit.rlim_cur / 8;
}

struct tls_handshaker *tls_handshaker_create(uv_loop_t *loop, unsigned pending_max)
{
        struct tls_handshaker *handshaker = calloc(1, sizeof(*handshaker));

        if (handshaker == NULL)
                return NULL;
        handshaker->workers = tls_workers_create(loop);
        if (handshaker->workers == NULL) {
                free(handshaker);
                return NULL;
        }
        handshaker->loop = loop;
        handshaker->pending_max = pending_max > 0 ? pending_max : default_pending_max();
        TAILQ_INIT(&handshaker->silent);
        return handshaker;
}

void tls_handshaker_close(struct tls_handshaker *take_handshaker)
{
        if (take_handshaker == NULL)
                return;
        take_handshaker->is_closing = true;
        free_when_done(take_handshaker);
}
