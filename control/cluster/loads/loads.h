#ifndef CONTROL_CLUSTER_LOADS_LOADS_H
#define CONTROL_CLUSTER_LOADS_LOADS_H

/**
 * Spreads the loads of instances to all agents of a datacenter (load_table.h). An agent calls its
 * parent only while it knows of loads; the leader announces now and then that there are some.
 *
 * context  the loop's thread.
 */

#include "control/cluster/loads/load_table.h"
#include "control/wire/relay/relay.h"

#define LOADS_TOKEN_SIZE 1024

struct loads;

struct loads_options {
        uv_loop_t *loop; /* borrowed */
        void *arg;
        load_change_fn changed;
        /* The end of a series of changes. */
        void (*flush)(void *arg);
        /* List the servers that may be the parent, as relay_options.servers. */
        void (*parents)(void *arg, const char *datacenter, relay_server_fn tell, void *tell_arg);
        bool (*leads)(void *arg);
        /* Have loads_wake() called on all agents. */
        void (*announce)(void *arg);
        /* The token for calls to the parent; @room  may hold it. */
        const char *(*token)(void *arg, char room[LOADS_TOKEN_SIZE]);
        struct tls_context *tls; /* NULL: plain text */
};

/** returns  NULL without memory. */
struct loads *loads_create(const struct loads_options *options);

/** Stop. The loop's next turns free it. NULL is allowed. */
void loads_destroy(struct loads *take_loads);

/** Set the load of one of this agent's instances. */
void loads_set(struct loads *loads, const char *node, const char *service_id, uint8_t load);

/** Ask the parent for a while, even if no load is known here. */
void loads_wake(struct loads *loads);

/** Append the answer to a LOADS call; nothing for bytes that are no request. */
void loads_serve(struct loads *loads, const uint8_t *bytes, size_t len,
                 const struct load_guard *guard, struct byte_buffer *answer);

#endif
