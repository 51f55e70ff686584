#ifndef LICTOR_AGENT_CALL_H
#define LICTOR_AGENT_CALL_H

/**
 * The runner of calls whose methods are pure functions of the store: ACL.* (acl/call.h) and the
 * mesh's (mesh/mesh.h). A call is a task whose variables are the arguments. It is passed on to
 * other servers, or served here: the store catches up, the token is resolved, and the method runs.
 * Then the call is answered, blocks or proposes. After every wait it takes these steps again.
 *
 * context  the control thread.
 */

#include "control/agent/acl/caller.h"
#include "control/agent/task/task.h"
#include "control/cluster/consul_client/client.h"
#include "control/state/reader/reader.h"

/* What differs between the tables of methods. The steps find their call in task->data. */
struct call_family {
        enum call_queue queue;
        /* Ends in call_serve(), call_pass_on() or a failure. */
        task_step_fn route;
        /* Runs the method; ends in call_answer(), call_block(), call_propose() or a failure. */
        task_step_fn run;
        /* The reply of another server. returns  a new reference; NULL if it cannot be read. */
        json_t *(*read_reply)(const struct task *task, struct pack_slice body);
        task_step_fn release;         /* frees what the family has added to the call */
        const struct error *conflict; /* for a change that others overtake too often */
        bool all_changes_conflict;    /* so none may overtake the queue, which would never end */
};

/* The first member of a family's own structure. */
struct call {
        const struct call_family *family;
        bool needs_token;
        bool reads;                    /* otherwise AllowStale is ignored */
        bool prefers_fresh;            /* AllowStale holds only while no leader answers */
        struct acl_identity *identity; /* NULL without needs_token, and with ACLs off */

        /* For call.c. */
        struct task *task;
        struct acl_lookup lookup;
        struct acl_resolver_listener listener;
        struct watch *watches;
        size_t watch_count;
        uint64_t deadline_ms; /* 0 until it first blocks */
        task_step_fn applied;
        unsigned conflicts;
        struct call *ahead, *behind; /* in its queue, after a conflict */
        struct call_job *job;        /* that it waits for; or NULL */
        LIST_ENTRY(call) of_job;
};

/** Start a call. @take_call  from memory_get(). See task_start() for the rest. */
struct task *call_start(struct agent *agent, struct call *take_call, json_t *take_args,
                        task_done_fn done, void *arg);

/** Have a call that has just been started wait for its turns as @caller. returns  @task. */
struct task *call_for(uint64_t caller, struct task *task);

/** Who asks, as turn_item.caller: the token, or @otherwise for the anonymous one and for NULL. */
uint64_t caller_with_token(const struct acl_identity *identity, uint64_t otherwise);

/** Serve a call on this server, or serve it again. */
void call_serve(struct task *task);

/**
 * Have other servers answer.
 * @servers   a datacenter, or RELAY_LEADER.
 * @question  without done and arg.
 * returns    false without memory; the caller then ends the task.
 */
bool call_pass_on(struct task *task, const char *servers, struct consul_client_question *question);

/** The time that a blocking query asks to wait at most. */
uint64_t call_wait_ms(const struct task *task);

/** Whether a call has blocked for as long as it may. */
bool call_has_waited(const struct task *task);

/**
 * Run again after a change, or at the latest @wait_ms and some jitter after the first such wait.
 * returns  @watch_count watches to be added to the store. Without any, a change of ACLs counts.
 */
struct watch *call_block(struct task *task, uint64_t wait_ms, size_t watch_count);

/* A method that runs in a thread: the first member of what it uses, which outlives its calls. */
struct call_job {
        struct read_job job; /* the family sets run, which gets this structure */
        void (*finish)(struct task *task, struct call_job *job); /* a step of each of its calls */
        void (*release)(struct call_job *take_job);
        /* Unless the first is NULL, calls that ask the same with the same rights share it. */
        const void *method;
        json_t *args;
        struct acl_identity *identity;

        /* For call.c. */
        LIST_HEAD(call_head, call) calls;
        LIST_ENTRY(call_job) entry;
        uint64_t version; /* of the store */
        bool is_listed, is_done, is_in_use;
};

/** Wait for a job of this method that another call has started. returns  false without one. */
bool call_join_job(struct task *task, const void *method);
/** Wait for a method that reader_try() has stopped. */
void call_await_job(struct task *task, struct call_job *take_job);

/** Propose a change. After a conflict the call runs again; @applied finds the index as result. */
void call_propose(struct task *task, struct log_proposer *proposer, struct document_op ops[],
                  uint32_t count, task_step_fn applied);

/** End a read, with the members of @reply and with Index, KnownLeader and LastContact. */
void call_answer(struct task *take_task, json_t *reply, uint64_t index);

#endif
