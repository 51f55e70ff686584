#include "dataplane/runtime/runtime_capture.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "dataplane/port/socket/port_socket.h"
#include "dataplane/runtime/runtime_internal.h"
#include "dataplane/table/svc_reader.h"

static_assert(RUNTIME_WORKER_MAX <= UINT8_MAX, "a record names its worker in a byte");

struct capture {
        struct rcu_head head;
        struct runtime *rt; // NULL once that has stopped
        struct capture *next;
        struct capture_options options;
        unsigned worker_count;
        struct capture_tap taps[]; // the workers', then the control thread's
};

static void offer(const struct runtime *rt, const struct capture_record *record, bool to_surveys)
{
        for (struct capture *c = rt->captures; c != NULL; c = c->next) {
                struct capture_tap *tap = &c->taps[c->worker_count];

                if (c->options.is_survey == to_surveys && capture_tap_pick(tap, 1) != 0)
                        capture_tap_offer(tap, record);
        }
}

static struct capture_record *keep(enum capture_path path, const struct dns_message *query)
{
        struct capture_record *kept = malloc(sizeof(*kept) + query->length);

        if (kept == NULL)
                return NULL;
        *kept = (struct capture_record){.asked_ns = capture_now_ns(), .path = (uint8_t)path};
        kept->query =
            capture_bare_message(memcpy(kept + 1, query->data, query->length), query->length);
        return kept;
}

struct capture_record *capture_keep_tcp(struct runtime *rt, const struct capture_flow *flow,
                                        const struct dns_message *query)
{
        struct capture_record *kept =
            rt != NULL && rt->captures != NULL ? keep(CAPTURE_TCP, query) : NULL;

        if (kept != NULL) {
                kept->flow = *flow;
                offer(rt, kept, true);
        }
        return kept;
}

void capture_finish(struct runtime *rt, struct capture_record *take_kept, unsigned outcome,
                    const struct dns_message *answer)
{
        if (take_kept == NULL)
                return;
        take_kept->ended_ns = capture_now_ns();
        take_kept->drop_reason = dissect_drop_name(outcome);
        if (outcome == DNS_ANSWERED)
                take_kept->answer = capture_bare_message(answer->data, answer->length);
        offer(rt, take_kept, false);
        free(take_kept);
}

static struct capture_record *keep_slow(const struct runtime *rt, const struct slow_item *item)
{
        struct capture_record *kept =
            rt->captures != NULL ? keep(CAPTURE_SLOW, &item->query.message) : NULL;
        struct capture_packet frame = {.bytes = item->retained.packet.data,
                                       .length = item->retained.packet.length};
        struct timespec now;

        if (kept == NULL)
                return NULL;
        clock_gettime(CLOCK_MONOTONIC, &now);
        kept->asked_ns -=
            (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec - item->query.received_ns;
        while (kept->worker < rt->captures->worker_count &&
               rt->workers[kept->worker].worker->slow != item->path)
                kept->worker++;
        if (item->host != NULL)
                dissect_frame(&frame, &kept->flow);
        else
                kept->flow =
                    capture_datagram_flow(&rt->captures->taps[kept->worker], &item->retained);
        return kept;
}

static void observe_slow(void *rt, struct slow_item *item, enum slow_event event)
{
        const struct dns_message *message = &item->query.message;

        if (event == SLOW_TAKEN) {
                item->note = keep_slow(rt, item);
        } else if (event == SLOW_REPLIED) {
                capture_finish(rt, item->note, message->verdict, message);
                item->note = NULL;
        } else {
                capture_finish(rt, keep_slow(rt, item),
                               event == SLOW_LATE ? DROP_SLOW_LATE : DROP_SLOW_FULL, message);
        }
}

static void arm(struct runtime *rt, const struct runtime_worker *rw, struct capture_tap *tap)
{
        // AF_XDP workers have no socket: their packets name the address, a listener the port.
        struct sockaddr_storage address = rt->listeners[0].address;

        if (rw->socket != NULL)
                (void)socket_queue_address(rw->socket, &address);
        capture_endpoint_of(&address, &tap->listener);
        slow_path_observe(rw->worker->slow, observe_slow, rt);
        atomic_store(&tap->next, atomic_load(&rw->worker->taps));
        atomic_store(&rw->worker->taps, tap);
}

int capture_open(struct runtime *rt, const struct capture_options *options, struct capture **out)
{
        unsigned open_count = 0;
        struct capture *c;

        for (c = rt->captures; c != NULL; c = c->next)
                open_count++;
        if (open_count == WORKER_TAP_MAX)
                return -EBUSY;
        c = aligned_alloc(LICTOR_CACHE_LINE,
                          sizeof(*c) + (rt->worker_count + 1) * sizeof(c->taps[0]));
        if (c == NULL)
                return -ENOMEM;
        c->rt = rt;
        c->next = rt->captures;
        c->options = *options;
        c->worker_count = rt->worker_count;
        for (unsigned i = 0; i <= c->worker_count; i++) {
                struct capture_tap *tap = &c->taps[i];

                memset(tap, 0, offsetof(struct capture_tap, ring));
                tap->options = &c->options;
                tap->worker = (uint8_t)i;
                tap->random = worker_cycles();
                if (i < c->worker_count)
                        arm(rt, &rt->workers[i], tap);
        }
        *out = rt->captures = c;
        return 0;
}

static void disarm(struct capture *capture)
{
        struct capture **link = &capture->rt->captures;

        for (unsigned i = 0; i < capture->worker_count; i++) {
                struct capture_tap *_Atomic *tap = &capture->rt->workers[i].worker->taps;

                while (*tap != &capture->taps[i])
                        tap = &(*tap)->next;
                atomic_store(tap, atomic_load(&capture->taps[i].next));
        }
        while (*link != capture)
                link = &(*link)->next;
        *link = capture->next;
}

void runtime_captures_detach(struct runtime *rt)
{
        for (; rt->captures != NULL; rt->captures = rt->captures->next)
                rt->captures->rt = NULL;
}

static void free_capture(struct rcu_head *head)
{
        TSAN_ACQUIRE(head);
        TSAN_ACQUIRE(SVC_READER_SYNC);
        free(head);
}

void capture_close(struct capture *take_capture)
{
        if (take_capture->rt == NULL) {
                free(take_capture);
                return;
        }
        disarm(take_capture);
        TSAN_RELEASE(&take_capture->head);
        call_rcu(&take_capture->head, free_capture);
}

size_t capture_read(struct capture *capture, uint8_t *out, size_t size)
{
        uint64_t next_ns[RUNTIME_WORKER_MAX + 1];
        size_t length = 0, taken;

        for (unsigned i = 0; i <= capture->worker_count; i++)
                next_ns[i] = capture_tap_next_ns(&capture->taps[i]);
        do {
                unsigned oldest = 0;

                for (unsigned i = 1; i <= capture->worker_count; i++)
                        if (next_ns[i] < next_ns[oldest])
                                oldest = i;
                taken = capture_tap_take(&capture->taps[oldest], out + length, size - length);
                next_ns[oldest] = capture_tap_next_ns(&capture->taps[oldest]);
                length += taken;
        } while (taken > 0);
        return length;
}

uint64_t capture_lost(const struct capture *capture)
{
        uint64_t lost = 0;

        for (unsigned i = 0; i <= capture->worker_count; i++)
                lost += atomic_load_explicit(&capture->taps[i].lost, memory_order_relaxed);
        return lost;
}

const char *capture_worker_name(const struct runtime *rt, unsigned index)
{
        return index < rt->worker_count ? rt->workers[index].name : NULL;
}
