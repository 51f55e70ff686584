#ifndef LICTOR_CONSUL_MIRROR_MIRROR_H
#define LICTOR_CONSUL_MIRROR_MIRROR_H

/**
 * A copy of a Consul's catalog in a store, kept current part by part. It keeps what it has while
 * that Consul is away. docs/internals/protocols.md explains the method.
 *
 * context  the loop's thread.
 */

#include "control/cluster/consul_mirror/source.h"
#include "control/cluster/feed/feed_client.h"

struct mirror;

struct mirror_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        const char *datacenter; /* for the log */
        struct store *store;    /* written by nobody else */
        struct mirror_source source;
        size_t *watches_left; /* services that may yet be watched; mirrors may share the number */
        uint64_t wait_ms;     /* of blocking calls */
        void *arg;
        void (*synced)(void *arg); /* as feed_client_options has them; neither may destroy it */
        void (*lost)(void *arg);
};

/** mirror_wake starts the copying. returns  never NULL: it allocates as the store does. */
struct mirror *mirror_create(const struct mirror_options *options);

/** Cancel all calls. The memory is freed in the loop's next turn. NULL is allowed. */
void mirror_destroy(struct mirror *take_mirror);

/** Try the source now, unless it is known to answer. */
void mirror_wake(struct mirror *mirror);

/** Give back all watches but streams and read their parts again, as for a new token. */
void mirror_reload(struct mirror *mirror);

/** Say whether a stream reports new services; their list is read seldom then. */
void mirror_set_names_streamed(struct mirror *mirror, bool streamed);

/** Follow a service that such a stream reported at an index. */
void mirror_add_service(struct mirror *mirror, const char *name, uint64_t index);

/** As feed_client_wait. Fails at once while the source is away, else after two seconds. */
void mirror_wait(struct mirror *mirror, feed_client_ready_fn done, void *arg);

/** The copy's state: the index is Consul's, snapshots counts parts that were read whole. */
void mirror_state(const struct mirror *mirror, struct feed_client_state *out);

struct mirror_stats {
        size_t services;
        size_t watched;    /* of those; the others are swept */
        const char *error; /* the latest, while something cannot be read; else "". Borrowed */
};

/** What is being followed. */
void mirror_stats(const struct mirror *mirror, struct mirror_stats *out);

#endif
