#ifndef LICTOR_FEED_CLIENT_H
#define LICTOR_FEED_CLIENT_H

/**
 * A client agent's copy of the catalog: follows one of the servers, any of them, and goes on from
 * where it was with the next one. It keeps what it has when no server is to be found.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/base/log/log.h"
#include "control/state/store/store.h"
#include "control/wire/relay/relay.h"

struct feed_client;

struct feed_client_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        struct relay *relay;
        struct store *store;    /* written by nobody else */
        const char *datacenter; /* of the servers asked; NULL: this agent's own */
        const char *followed;   /* of the catalog asked for; NULL: those servers' own */
        void *arg;
        /* The copy has caught up with a server that was not followed before. */
        void (*synced)(void *arg);
        /* The server followed is gone: the copy grows old. May be NULL. */
        void (*lost)(void *arg);
        /* The token whose view of the catalog is followed. May be NULL. */
        const char *(*token)(void *arg);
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

struct feed_client_state {
        bool following;
        bool known_leader; /* of the server followed, as far as is known */
        uint64_t age_ms;   /* how old the copy may be; UINT64_MAX: there is none yet */
        uint64_t index;    /* of the copy */
        uint64_t cluster_id;
        uint64_t snapshots; /* taken over, since the start */
        uint64_t deltas;    /* likewise */
};

/** The copy's state. */
void feed_client_state(const struct feed_client *feed_client, struct feed_client_state *out);

#endif
