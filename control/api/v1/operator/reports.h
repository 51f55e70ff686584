#ifndef LICTOR_OPERATOR_REPORTS_H
#define LICTOR_OPERATOR_REPORTS_H

// Reports for operators that a server makes with the help of others, for HTTP and RPC alike.

#include <jansson.h>
#include <stdbool.h>

struct agent;
struct consul_meta;

// Called exactly once, perhaps before return. @take_report  NULL without memory.
typedef void (*report_done_fn)(void *arg, json_t *take_report);

struct usage_wish {
        bool global;       // all datacenters; those that do not answer are left out
        const char *token; // for them
        const char *consistency;
        const struct consul_meta *meta;
};

// The answer of /v1/operator/usage.
void report_usage(const struct agent *agent, const struct usage_wish *wish, report_done_fn done,
                  void *arg);

// The answer of /v1/operator/raft/configuration. Only the leader knows the last indexes of other
// servers. @stale  it is not asked, and a follower reports them as 0.
void report_raft(const struct agent *agent, bool stale, report_done_fn done, void *arg);

#endif
