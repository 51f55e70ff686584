#include "dataplane/runtime/runtime_handover.h"

#include <errno.h>
#include <linux/if_ether.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/socket/port_socket.h"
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
        return eal_iova_mode();
}

static void give_cookie_secret(void *owner, const struct fd_store_sink *sink)
{
        const struct runtime *rt = owner;

        fd_store_give(sink, rt->cookie_secret.name, rt->guard_seed.secret, GUARD_SECRET_SIZE, -1);
}

void runtime_inherit_cookie_secret(struct runtime *rt)
{
        static const struct handover_operations operations = {.describe = give_cookie_secret};
        struct fd_store_item item;

        rt->cookie_secret = (struct handover_device){.name = "cookie secret"};
        if (fd_store_take(rt->cookie_secret.name, &item) && item.length == GUARD_SECRET_SIZE)
                memcpy(rt->guard_seed.secret, item.bytes, GUARD_SECRET_SIZE);
        handover_enlist(&rt->cookie_secret, &operations, rt);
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

int runtime_yield(struct runtime *rt, const char *name, const struct fd_store_sink *sink)
{
        if (!runtime_port_recovery_stop(rt))
                return -EBUSY;
        rt->port_recovery.is_running = rt->port_recovery.must_stop = rt->port_recovery.has_ended =
            false;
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
        // Without a recovery thread the open ports still serve, and the next successor brings one.
        if (rt->port_count > 0 && !rt->port_recovery.is_running)
                (void)runtime_port_recovery_start(rt, &(struct port_error){text, sizeof(text)});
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

static unsigned port_index_of(const struct worker *w, const struct port_queue *queue)
{
        const struct worker_unit *u = w->units;

        while (u->queue != queue)
                u++;
        return u->port_index;
}

void runtime_give_replies(struct runtime *rt,
                          void (*give)(void *arg, unsigned port_index, const void *frame,
                                       size_t length),
                          void *arg)
{
        struct slow_item *item;
        struct worker *w;

        for (size_t i = 0; (w = runtime_lcore(rt, i)) != NULL; i++) {
                while ((item = slow_path_next_reply(w->slow)) != NULL) {
                        const struct dns_message *message = &item->query.message;
                        uint8_t *frame = item->retained.packet.data;

                        if (message->verdict == DNS_ANSWERED)
                                give(arg, port_index_of(w, item->queue), frame,
                                     frame_finish_answer(item->host, frame, &item->info,
                                                         message->length, false));
                        port_operations(item->queue)->drop_retained(item->queue, &item->retained);
                        slow_path_release(w->slow, item);
                }
        }
}

// Frames are freed with the worker: there are no more than the predecessor's slow paths held.
static void forward(struct worker *w, struct port_queue *queue, const void *bytes, size_t length)
{
        struct worker_frame *frame = malloc(sizeof(*frame) + length);

        if (frame == NULL)
                return;
        *frame =
            (struct worker_frame){.older = w->frames, .queue = queue, .length = (uint16_t)length};
        memcpy(frame->bytes, bytes, length);
        atomic_store(&w->frames, frame);
        atomic_fetch_or(&w->orders, WORKER_FORWARD);
        worker_wake(w);
}

void runtime_send_reply(struct runtime *rt, unsigned port_index, const void *frame, size_t length)
{
        const struct ethhdr *header = frame;
        struct worker *w;

        for (size_t i = 0; length >= ETH_HLEN && (w = runtime_lcore(rt, i)) != NULL; i++) {
                for (const struct worker_unit *u = w->units; u < w->units + w->unit_count; u++) {
                        if (u->port_index == port_index &&
                            memcmp(header->h_source, u->host->mac, ETH_ALEN) == 0) {
                                forward(w, u->queue, frame, length);
                                return;
                        }
                }
        }
}
