#ifndef LICTOR_HOSTS_CARES_H
#define LICTOR_HOSTS_CARES_H

// The system's resolver, by c-ares on a libuv loop: /etc/hosts, name servers, search domains and
// their order as the system's files say.

#include <ares.h>
#include <stdbool.h>
#include <uv.h>

#include "control/base/hosts/answer.h"

#define CARES_FILES 3u // with settings

struct cares_query;

/**
 * A query has ended.
 * @answer   borrowed until return.
 * @kept_ms  for how long it holds.
 */
typedef void (*cares_answered_fn)(struct cares_query *query, const struct host_answer *answer,
                                  uint64_t kept_ms);

// Kept by the caller until it is answered.
struct cares_query {
        const char *name;
        cares_answered_fn answered;
        struct cares *cares; // set by cares_ask()
};

struct cares_socket;

// Begins zeroed but for the loop.
struct cares {
        uv_loop_t *loop;
        ares_channel channel; // NULL until there is something to resolve
        int64_t files_seen[CARES_FILES][4];
        struct cares_socket *sockets;
        bool is_asking; // answers that come now come from a file
        bool is_closing;
};

/** Read the system's settings if they are new. returns whether older answers are void. */
bool cares_follow(struct cares *cares);

/** Resolve a name to all its addresses. It may be answered before return. */
void cares_ask(struct cares *cares, struct cares_query *query);

/** Notice time-outs; to be called a few times a second while there are queries. */
void cares_tick(struct cares *cares);

/** End all queries with -ECANCELED. */
void cares_close(struct cares *cares);

#endif
