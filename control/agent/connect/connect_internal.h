#ifndef CONTROL_AGENT_CONNECT_CONNECT_INTERNAL_H
#define CONTROL_AGENT_CONNECT_CONNECT_INTERNAL_H

#include "control/agent/connect/connect.h"
#include "control/agent/connect/task.h"

struct connect {
        struct agent *agent;
        connect_serve_fn serve;
        void (*cancel)(void *take_call);
        uint64_t random;

        LIST_HEAD(task_list, task) tasks;   // not ended yet
        unsigned reference_count;           // the agent, and tasks until they are freed
        TAILQ_HEAD(work_queue, task) queue; // waiting for a thread
        unsigned queued, working;

        void *cache_entries_by_key;                              // tsearch()
        TAILQ_HEAD(cache_entry_list, cache_entry) cache_entries; // the longest unused first
        unsigned cache_entry_count;

        const struct task *updating; // the one that may change the authority
        double next_signature_ms;    // for CSRMaxPerSecond
        unsigned signing;            // for CSRMaxConcurrent
};

void connect_release(struct connect *connect);
// Frees all mirrors, after their tasks have ended.
void connect_cache_destroy(struct connect *connect);

#endif
