#ifndef CONTROL_AGENT_CONNECT_CONNECT_INTERNAL_H
#define CONTROL_AGENT_CONNECT_CONNECT_INTERNAL_H

#include "control/agent/connect/connect.h"
#include "control/agent/task/task.h"

struct connect {
        struct agent *agent;
        connect_serve_fn serve;
        void (*cancel)(void *take_call);

        void *cache_entries_by_key;                              // tsearch()
        TAILQ_HEAD(cache_entry_list, cache_entry) cache_entries; // the longest unused first
        unsigned cache_entry_count;

        const struct task *updating; // the one that may change the authority
        double next_signature_ms;    // for CSRMaxPerSecond
        unsigned signing;            // for CSRMaxConcurrent
};

// Frees all entries, after their tasks have ended.
void connect_cache_destroy(struct connect *connect);

#endif
