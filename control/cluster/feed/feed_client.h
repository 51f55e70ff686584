#ifndef LICTOR_FEED_CLIENT_H
#define LICTOR_FEED_CLIENT_H

/**
 * A client agent's copy of the catalog: follows one of the servers, any of them, and goes on from
 * where it was with the next one. It keeps what it has when no server is to be found. A copy has
 * the whole catalog, or the part that its users want.
 *
 * context  the loop's thread.
 */

#include <sys/queue.h>
#include <uv.h>

#include "control/base/log/log.h"
#include "control/cluster/feed/part_copy.h"
#include "control/wire/relay/relay.h"

struct feed_client;

enum feed_extent {
        FEED_WHOLE,
        FEED_PART_ONLY,
        FEED_PART_OR_WHOLE, /* the whole from servers that cannot send a part */
};

struct feed_client_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        struct relay *relay;
        struct store *store;    /* written by nobody else */
        const char *datacenter; /* of the servers asked; NULL: this agent's own */
        const char *followed;   /* of the catalog asked for; NULL: those servers' own */
        enum feed_extent extent;
        uint64_t rights; /* as in feed_request */
        void *arg;
        /* The copy has caught up with a server that was not followed before. */
        void (*synced)(void *arg);
        /* The server followed is gone: the copy grows old. May be NULL. */
        void (*lost)(void *arg);
        /* The token whose view of the catalog is followed. May be NULL. */
        const char *(*token)(void *arg);
        /* A right may have been taken away at this index. May be NULL, as the next. */
        void (*acls_changed)(void *arg, uint64_t index);
        /* Those who wait for a change of the copy may miss one: no server has been followed for
           some seconds, the copy is not exact any more, or an index has decreased. */
        void (*doubted)(void *arg);
};

/** Begin to follow. returns  NULL without memory. */
struct feed_client *feed_client_create(const struct feed_client_options *options);

/** Stop, before the relay does. The loop's next turns free it. NULL is allowed and does nothing. */
void feed_client_destroy(struct feed_client *take_feed_client);

/** Look for a server now, if none is followed: others have become known. */
void feed_client_wake(struct feed_client *feed_client);

/** End the present call and make another, because the token has changed. */
void feed_client_restart(struct feed_client *feed_client);

/** @error  NULL: the copy may be read. Otherwise the reason why not. */
typedef void (*feed_client_ready_fn)(void *arg, const char *error);

/**
 * Wait until the copy shows all that was acknowledged before this call.
 * @done  called exactly once, perhaps before return.
 */
void feed_client_wait(struct feed_client *feed_client, feed_client_ready_fn done, void *arg);

/**
 * Questions to the server, whether the copy is up to date, are numbered. One is under way at a
 * time, for all who came before it was sent.
 * returns  the number of the next, whose answer covers all that has been acknowledged so far.
 */
uint64_t feed_client_next_question(const struct feed_client *feed_client);
/** Whether that question or a later one has been answered, and the copy is as far. */
bool feed_client_has_answer(const struct feed_client *feed_client, uint64_t question);
/** Have it sent within a few milliseconds, for one who needs its answer only later. */
void feed_client_ask_soon(struct feed_client *feed_client, uint64_t question);

/**
 * Have the copy of a part follow a subject, until it has been out of use for a long time.
 * returns  to be released; NULL when too many are in use or still to come.
 */
struct part_name *feed_client_want(struct feed_client *feed_client, enum feed_subject subject,
                                   const char *name);
/** NULL is allowed. */
void feed_client_release(struct feed_client *feed_client, struct part_name *take_name);

/** Whether the copy of a part has a service's rows. */
bool feed_client_has_service(const struct feed_client *feed_client, const char *name);

/* A wait of at most two seconds. The caller sets the first members and zeroes the others. */
struct feed_wait {
        uint64_t question;            /* to be answered; 0: none */
        const struct part_name *name; /* to be complete; NULL: none */
        feed_client_ready_fn done;
        void *arg;

        TAILQ_ENTRY(feed_wait) entry;
        struct feed_waits *list; /* NULL: it does not wait */
        uint64_t deadline_ms;
        const char *error;
};

/** Begin to wait. done is called once unless it is cancelled, never before return. */
void feed_client_await(struct feed_client *feed_client, struct feed_wait *wait);
/** Does nothing for one that does not wait. */
void feed_wait_cancel(struct feed_wait *wait);

struct feed_client_state {
        bool following;
        bool known_leader; /* of the server followed, as far as is known */
        uint64_t age_ms;   /* how old the copy may be; UINT64_MAX: there is none yet */
        uint64_t index;    /* of the copy */
        uint64_t cluster_id;
        uint64_t snapshots; /* taken over, since the start */
        uint64_t deltas;    /* likewise */

        /* Of a copy of Lictor's servers after release 0.2.0; otherwise all zero. */
        bool is_exact;   /* its rows and indexes are those that a server had age_ms ago */
        bool is_asked;   /* a server is followed or being called, so a wait may succeed */
        bool is_refused; /* by the last server, for its token or its version */
        bool is_part;
        uint64_t contact_ms; /* the part of age_ms that the server was behind its leader */
        uint64_t flags;      /* enum feed_status_flag */
        size_t name_count;
};

/** The copy's state. */
void feed_client_state(const struct feed_client *feed_client, struct feed_client_state *out);

#endif
