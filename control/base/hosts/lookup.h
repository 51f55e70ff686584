#ifndef LICTOR_HOSTS_LOOKUP_H
#define LICTOR_HOSTS_LOOKUP_H

/**
 * Host names to addresses, on a libuv loop and without threads: a name server that does not answer
 * holds nothing up. Like the system's own resolver it follows /etc/hosts, /etc/resolv.conf and the
 * order in /etc/nsswitch.conf, and notices when they change. Answers are kept for their time to
 * live; those who ask for the same name share one question.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/base/hosts/answer.h"

#define HOSTS_FAILURE_MAX 320 // of hosts_failure()'s text

struct hosts;
struct host_lookup;

/**
 * A look-up has ended and is gone.
 * @answer  borrowed until return. Its error is -ENOENT for a name without addresses, -ETIMEDOUT,
 *          -EBUSY when too many other names are being looked up, -ECANCELED from hosts_destroy(),
 *          or another one.
 */
typedef void (*host_found_fn)(void *arg, const struct host_answer *answer);

/** returns  0 or a negative errno. */
int hosts_create(uv_loop_t *loop, struct hosts **out);

/** Ends the look-ups that are left. Memory goes with the loop's next turns. NULL is allowed. */
void hosts_destroy(struct hosts *take_hosts);

/**
 * Look a host up.
 * @host        a name, or an IP address, which needs no name server.
 * @port        for the addresses found.
 * @timeout_ms  0: as long as resolv.conf's timeout and attempts allow.
 * @found       called once, never before return.
 * returns      NULL without memory; @found is not called then.
 */
struct host_lookup *hosts_find(struct hosts *hosts, const char *host, uint16_t port,
                               uint64_t timeout_ms, host_found_fn found, void *arg);

/** Give a look-up up; @found is not called. NULL is allowed. */
void hosts_cancel(struct host_lookup *take_lookup);

/** Write "lookup HOST: no such host", as Go's resolver words an answer's error. returns out. */
const char *hosts_failure(const char *host, int error, char out[HOSTS_FAILURE_MAX]);

#endif
