#include "control/wire/tls/workers.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "control/base/process/thread.h"

#define THREAD_COUNT 2

STAILQ_HEAD(jobs, tls_job);

struct tls_workers {
        /* Not a uv_async_t, for which the loop spins while it has preempted the sender. */
        int wake_fd;
        uv_poll_t wake;
        unsigned outstanding;
        pthread_t threads[THREAD_COUNT];
        unsigned thread_count;
        pthread_mutex_t lock; /* for all below */
        pthread_cond_t has_work;
        struct jobs urgent, waiting, finished;
        bool is_closing;
};

// returns  NULL when the workers close.
static struct tls_job *await_job(struct tls_workers *workers)
{
        struct tls_job *job = NULL;

        pthread_mutex_lock(&workers->lock);
        while (job == NULL && !workers->is_closing) {
                struct jobs *jobs =
                    STAILQ_EMPTY(&workers->urgent) ? &workers->waiting : &workers->urgent;

                job = STAILQ_FIRST(jobs);
                if (job != NULL)
                        STAILQ_REMOVE_HEAD(jobs, entry);
                else
                        pthread_cond_wait(&workers->has_work, &workers->lock);
        }
        pthread_mutex_unlock(&workers->lock);
        return job;
}

static void *run(void *arg)
{
        struct tls_workers *workers = arg;
        struct tls_job *job;

        thread_give_way("lictor-tls");
        while ((job = await_job(workers)) != NULL) {
                job->work(job);
                pthread_mutex_lock(&workers->lock);
                STAILQ_INSERT_TAIL(&workers->finished, job, entry);
                pthread_mutex_unlock(&workers->lock);
                eventfd_write(workers->wake_fd, 1);
        }
        return NULL;
}

static void on_wake(uv_poll_t *wake, int status, int events)
{
        struct tls_workers *workers = wake->data;
        struct tls_job *job, *next;
        eventfd_t count;

        (void)status, (void)events;
        eventfd_read(workers->wake_fd, &count);
        pthread_mutex_lock(&workers->lock);
        job = STAILQ_FIRST(&workers->finished);
        STAILQ_INIT(&workers->finished);
        pthread_mutex_unlock(&workers->lock);
        for (; job != NULL; job = next) {
                next = STAILQ_NEXT(job, entry);
                if (--workers->outstanding == 0)
                        uv_unref((uv_handle_t *)wake);
                job->done(job);
        }
}

static void start_threads(struct tls_workers *workers)
{
        while (workers->thread_count < THREAD_COUNT &&
               thread_start(&workers->threads[workers->thread_count], run, workers) == 0)
                workers->thread_count++;
}

int tls_workers_queue(struct tls_workers *workers, struct tls_job *job, bool is_urgent)
{
        struct jobs *jobs = is_urgent ? &workers->urgent : &workers->waiting;

        if (workers->thread_count == 0)
                start_threads(workers);
        if (workers->thread_count == 0)
                return -EAGAIN;
        workers->outstanding++;
        uv_ref((uv_handle_t *)&workers->wake);
        pthread_mutex_lock(&workers->lock);
        STAILQ_INSERT_TAIL(jobs, job, entry);
        pthread_mutex_unlock(&workers->lock);
        pthread_cond_signal(&workers->has_work);
        return 0;
}

struct tls_workers *tls_workers_create(uv_loop_t *loop)
{
        struct tls_workers *workers = calloc(1, sizeof(*workers));

        if (workers == NULL)
                return NULL;
        workers->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        if (workers->wake_fd < 0 || uv_poll_init(loop, &workers->wake, workers->wake_fd) < 0) {
                if (workers->wake_fd >= 0)
                        close(workers->wake_fd);
                free(workers);
                return NULL;
        }
        workers->wake.data = workers;
        uv_poll_start(&workers->wake, UV_READABLE, on_wake);
        uv_unref((uv_handle_t *)&workers->wake);
        pthread_mutex_init(&workers->lock, NULL);
        pthread_cond_init(&workers->has_work, NULL);
        STAILQ_INIT(&workers->urgent);
        STAILQ_INIT(&workers->waiting);
        STAILQ_INIT(&workers->finished);
        return workers;
}

static void on_closed(uv_handle_t *wake)
{
        free(wake->data);
}

void tls_workers_close(struct tls_workers *take_workers)
{
        pthread_mutex_lock(&take_workers->lock);
        take_workers->is_closing = true;
        pthread_mutex_unlock(&take_workers->lock);
        pthread_cond_broadcast(&take_workers->has_work);
        for (unsigned i = 0; i < take_workers->thread_count; i++)
                pthread_join(take_workers->threads[i], NULL);
        pthread_cond_destroy(&take_workers->has_work);
        pthread_mutex_destroy(&take_workers->lock);
        uv_close((uv_handle_t *)&take_workers->wake, on_closed);
        close(take_workers->wake_fd);
}
