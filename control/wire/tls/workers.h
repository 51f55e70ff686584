#ifndef CONTROL_WIRE_TLS_WORKERS_H
#define CONTROL_WIRE_TLS_WORKERS_H

/**
 * Threads for the steps of handshakes, started at first use. libuv's pool is not used, since a
 * flood of connections would hold up the files and snapshots that wait there.
 *
 * context  the loop's thread.
 */

#include <stdbool.h>
#include <sys/queue.h>
#include <uv.h>

struct tls_workers;

struct tls_job {
        void (*work)(struct tls_job *job); /* in a thread */
        void (*done)(struct tls_job *job); /* then on the loop */
        STAILQ_ENTRY(tls_job) entry;
};

/** returns  NULL without memory. */
struct tls_workers *tls_workers_create(uv_loop_t *loop);

/** No job may be outstanding. Memory is freed by the loop's next turn. */
void tls_workers_close(struct tls_workers *take_workers);

/** @is_urgent  ahead of those that are not. returns  0, or -EAGAIN when no thread starts. */
int tls_workers_queue(struct tls_workers *workers, struct tls_job *job, bool is_urgent);

#endif
