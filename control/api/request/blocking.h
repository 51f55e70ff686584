#ifndef LICTOR_REQUEST_BLOCKING_H
#define LICTOR_REQUEST_BLOCKING_H

// Blocking queries, by HTTP and by Consul's RPC, wait here until their result changes or their time
// is over. No thread waits with them: each is a timer and a few watches.

#include "control/api/reads/scope.h"

struct api;
struct blocking_query;

struct blocking_options {
        struct read_scope scope; // its name is copied
        uint64_t min_index;      // that the client has seen; 0: none
        int64_t max_wait_ns;     // as api_wait_ms() takes it
        uint64_t caller;         // as turn_item.caller

        // For the agent's own state, instead of the scope's index and watches; otherwise NULL.
        bool (*has_changed)(const void *arg);
        void (*watch)(const void *arg, struct watch_set *set);

        // Called once, in a later turn of the loop. The token may have lost
        // rights by then, so it is to be checked again.
        void (*wake)(void *arg);
        void *arg;
};

// Whether a read has to wait: the client has seen its present result.
bool blocking_query_must_wait(const struct blocking_options *options);
// Begin to wait. returns  to be ended, whether it has woken or not; NULL without memory.
struct blocking_query *blocking_query_start(struct api *api,
                                            const struct blocking_options *options);
void blocking_query_end(struct blocking_query *take_query);
// End its time now. It must not have woken.
void blocking_query_wake(struct blocking_query *query);

// How long a blocking query waits, with jitter. @asked_ns  0 or less: the default.
uint64_t api_wait_ms(struct api *api, int64_t asked_ns);
// Seed that jitter, when the API starts.
void api_seed_waits(struct api *api);

#endif
