#ifndef LICTOR_REQUEST_QUERY_RUN_H
#define LICTOR_REQUEST_QUERY_RUN_H

// One execution of a prepared query, by HTTP or Consul's RPC, with all that it needs to go on in
// another thread.

#include "control/agent/dns/query_failover.h"
#include "control/state/query/nearest.h"
#include "control/state/query/query.h"

struct query_run {
        struct query_plan plan; // with a reference to its identity
        const char *origin;     // the node that asks
        uint64_t random;
        size_t limit;
        struct query_source sources[2]; // of an empty answer, and of one with instances
};

// The limit is SIZE_MAX at first. @origin  copied.
void query_run_init(struct query_run *run, const struct agent *agent, struct query_plan *take_plan,
                    const char *origin, uint64_t random);
void query_run_fini(struct query_run *run);

// As query_select(). context  any thread.
static inline bool query_run_select(const struct query_run *run, const struct store *store,
                                    struct nearest *out)
{
        return query_select(store, &run->plan, run->origin, run->random, out);
}

#endif
