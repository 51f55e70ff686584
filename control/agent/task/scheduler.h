#ifndef LICTOR_AGENT_TASK_SCHEDULER_H
#define LICTOR_AGENT_TASK_SCHEDULER_H

/** The tasks (task.h) of one agent. Zeroed, there are none. */

#include <sys/queue.h>

struct task_scheduler {
        LIST_HEAD(task_list, task) tasks;   /* not ended yet */
        TAILQ_HEAD(work_queue, task) queue; /* waiting for a thread; valid while queued > 0 */
        unsigned queued, working;
};

/** Cancel all tasks. Their memory stays until the loop turns, so owners may still cancel them. */
void task_cancel_all(struct task_scheduler *scheduler);

#endif
