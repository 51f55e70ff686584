#include "dataplane/runtime/runtime_handover.h"

#include <errno.h>
#include <rte_eal.h>
#include <signal.h>

#include "dataplane/port/eal.h"
#include "dataplane/port/port_socket.h"
#include "dataplane/runtime/runtime_internal.h"
#include "dataplane/table/svc_reader.h"

int runtime_prepare(const struct runtime_config *config, const char *iova_mode,
                    const struct port_error *error)
{
        cpu_set_t cpus;
        int ret;

        if (config->driver != RUNTIME_DPDK)
                return 0;
        if (sched_getaffinity(0, sizeof(cpus), &cpus) < 0)
                return port_fail(error, -errno, "dataplane: cannot tell which CPUs there are");
        ret = eal_start_beside(config->eal_arguments, config->eal_argument_count, iova_mode, error);
        // EAL pins this thread, whose CPUs runtime_start() takes for those of the process.
        (void)sched_setaffinity(0, sizeof(cpus), &cpus);
        return ret;
}

const char *runtime_iova_mode(const struct runtime *rt)
{
        if (rt->port_count == 0)
                return "";
        return rte_eal_iova_mode() == RTE_IOVA_PA ? "pa" : "va";
}

void runtime_drop_handlers(struct runtime *rt)
{
        for (unsigned i = 0; i < rt->worker_count; i++) {
                struct worker *w = rt->workers[i].worker;
                struct handler *h = atomic_exchange(&w->handlers, NULL), *next;

                if (h == NULL)
                        continue;
                synchronize_rcu();
                TSAN_ACQUIRE(SVC_READER_SYNC);
                for (; h != NULL; h = next) {
                        next = h->next;
                        if (h->is_self_contained)
                                worker_add_handler(w, h);
                }
        }
}

void runtime_pause_lcores(struct runtime *rt, bool is_paused)
{
        for (unsigned i = 0; i < rt->worker_count; i++)
                if (rt->workers[i].is_eal)
                        worker_give_way(rt->workers[i].worker, is_paused);
        synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
}

int runtime_yield(struct runtime *rt, const char *name, const struct heritage_sink *sink)
{
        if (!runtime_keeper_stop(rt))
                return -EBUSY;
        rt->keeper.is_running = rt->keeper.must_stop = rt->keeper.has_ended = false;
        if (*name == '\0')
                runtime_pause_lcores(rt, true);
        handover_yield(name, sink);
        return 0;
}

void runtime_resume(struct runtime *rt)
{
        char text[128];

        handover_resume();
        runtime_pause_lcores(rt, false);
        // Without a keeper the open ports still serve, and the next successor brings one.
        if (rt->port_count > 0 && !rt->keeper.is_running)
                (void)runtime_keeper_start(rt, &(struct port_error){text, sizeof(text)});
}

static void interrupt(int number)
{
        (void)number;
}

bool runtime_leave_sockets(struct runtime *rt)
{
        const struct sigaction action = {.sa_handler = interrupt, .sa_flags = SA_RESTART};
        bool have_left = true;

        // Only a signal wakes this process's receiver and leaves the other's alone. The socket has
        // a timeout, so the call is not restarted.
        sigaction(RUNTIME_WAKE_SIGNAL, &action, NULL);
        for (unsigned i = 0; i < rt->worker_count; i++) {
                const struct runtime_worker *rw = &rt->workers[i];

                if (rw->socket == NULL || !rw->is_running || socket_queue_leave(rw->socket))
                        continue;
                pthread_kill(rw->thread, RUNTIME_WAKE_SIGNAL);
                have_left = false;
        }
        return have_left;
}
