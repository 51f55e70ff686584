#include "control/base/process/thread.h"

#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NICENESS 5
#define SLICE_NS 10000000

int thread_start(pthread_t *out, void *(*run)(void *arg), void *arg)
{
        sigset_t all, before;
        int ret;

        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before);
        ret = pthread_create(out, NULL, run, arg);
        pthread_sigmask(SIG_SETMASK, &before, NULL);
        return -ret;
}

// A batch thread does not preempt the loop that wakes it. With a longer slice than the loop's, it
// is preempted as soon as the loop wakes (Linux 6.12); older kernels ignore the slice.
void thread_give_way(const char *name)
{
        // As in sched_setattr(2), for which the C library has no declarations.
        const struct {
                uint32_t size, policy;
                uint64_t flags;
                int32_t nice;
                uint32_t priority;
                uint64_t runtime_ns, deadline_ns, period_ns;
        } attributes = {.size = sizeof(attributes),
                        .policy = SCHED_BATCH,
                        .nice = getpriority(PRIO_PROCESS, 0) + NICENESS,
                        .runtime_ns = SLICE_NS};

        pthread_setname_np(pthread_self(), name);
        (void)syscall(SYS_sched_setattr, 0, &attributes, 0);
}
