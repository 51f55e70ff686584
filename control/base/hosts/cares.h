#ifndef LICTOR_HOSTS_CARES_H
#define LICTOR_HOSTS_CARES_H

// The system's resolver, by c-ares on a libuv loop: /etc/hosts, name servers, search domains and
// their order as the system's files say.

#include <ares.h>
#include <stdbool.h>
#include <uv.h>

#include "control/base/hosts/answer.h"

#define RESOLVER_FILES 3u // with settings

struct resolver_query;

/**
 * A query has ended.
 * @answer   borrowed until return.
 * @kept_ms  for how long it holds.
 */
typedef void (*resolver_answered_fn)(struct resolver_query *query, const struct name_answer *answer,
                                     uint64_t kept_ms);

// Kept by the caller until it is answered.
struct resolver_query {
        const char *name;
        resolver_answered_fn answered;
        struct resolver *resolver; // set by resolver_ask()
};

struct resolver_socket;

// Begins zeroed but for the loop.
struct resolver {
        uv_loop_t *loop;
        ares_channel channel; // NULL until there is something to resolve
        int64_t files_seen[RESOLVER_FILES][4];
        struct resolver_socket *sockets;
        bool is_asking; // answers that come now come from a file
        bool is_closing;
};

/** Read the system's settings if they are new. returns whether older answers are void. */
bool resolver_follow(struct resolver *resolver);

/** Resolve a name to all its addresses. It may be answered before return. */
void resolver_ask(struct resolver *resolver, struct resolver_query *query);

/** Notice time-outs; to be called a few times a second while there are queries. */
void resolver_tick(struct resolver *resolver);

/** End all queries with -ECANCELED. */
void resolver_close(struct resolver *resolver);

#endif
