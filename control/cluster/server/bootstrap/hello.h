#ifndef LICTOR_BOOTSTRAP_HELLO_H
#define LICTOR_BOOTSTRAP_HELLO_H

/**
 * Servers that gossip found introduce themselves to each other on the server port. That tells Raft
 * what it must know before they may join one cluster, and what gossip's tags have no room for.
 * Gossip alone decides who is alive.
 *
 * context  the control thread.
 */

#include "control/cluster/server/bootstrap/hello_codec.h"
#include "control/cluster/server/forward/forward.h"

struct hello_exchange;

struct hello_exchange_options {
        uv_loop_t *loop; /* borrowed for the whole life, as all pointers below */
        const struct log *log;
        struct forward *forward;
        struct server_info own;
        void *arg;
        server_event_fn event;
        /* Tell all members that this server leaves; done is called when they know. */
        void (*leave)(void *arg, void (*done)(void *done_arg), void *done_arg);
        /* Declare a failed server to have left. */
        void (*forget)(void *arg, const char *name);
        /* Get this server's first configuration while its log holds nothing else. returns  its
           size. */
        unsigned (*founders)(void *arg, struct founder out[FOUNDER_MAX]);
        /* Another server sent its first configuration. */
        void (*offered)(void *arg, const struct founder founders[], unsigned count);
};

/** returns  NULL without memory. Nothing is sent before the loop runs. */
struct hello_exchange *hello_exchange_create(const struct hello_exchange_options *options);

/** Stop. Answers to requests under way are ignored: close the forward afterwards. */
void hello_exchange_close(struct hello_exchange *take, void (*closed)(void *arg), void *arg);

/* A server as gossip sees it. */
struct server_sighting {
        char name[SERVER_NAME_MAX];
        char node_id[37];
        char address[SERVER_ADDRESS_MAX]; /* of its server port */
        enum server_life life;
        uint32_t command_version; /* the newest it reads; 0: it does not say */
};

/** Take over gossip's list of the datacenter's other servers. A server that is missing has left. */
void hello_exchange_sight(struct hello_exchange *hello_exchange,
                          const struct server_sighting sightings[], size_t count);

/** The latest of these lists; borrowed until the next. */
const struct server_sighting *hello_exchange_sightings(const struct hello_exchange *hello_exchange,
                                                       size_t *count);

/** The servers found, as others use them; borrowed. */
struct discovery *hello_exchange_discovery(struct hello_exchange *hello_exchange);

/** Answer another server's hello. */
void hello_exchange_receive(struct hello_exchange *hello_exchange,
                            struct forward_incoming *take_incoming, const uint8_t *payload,
                            size_t len);

#endif
