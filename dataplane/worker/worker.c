#include "dataplane/worker/worker.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

#include "dataplane/capture/dissect.h"
#include "dataplane/plane/plane.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/tapped_burst.h"
#include "lictor/units.h"

uint64_t worker_cycles(void)
{
#if defined(__x86_64__)
        return __builtin_ia32_rdtsc();
#else
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
#endif
}

static uint32_t unix_time_s(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME_COARSE, &now);
        return (uint32_t)now.tv_sec;
}

static uint64_t monotonic_ns(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

static unsigned receive(struct port_queue *q, struct burst *b)
{
        if (q->blocks)
                lictor_reader_offline();
        b->count = port_operations(q)->receive(q, b->packets, PORT_BURST_MAX);
        if (q->blocks)
                lictor_reader_online();
        return b->count;
}

static void set_client(struct sockaddr_storage *client, const struct port_packet *packet,
                       const struct frame_info *info)
{
        const uint8_t *ip = packet->data + info->l2_length;
        const uint8_t *udp = ip + info->l3_length;

        memset(client, 0, sizeof(*client));
        if (info->ip_version == 4) {
                struct sockaddr_in *in = (struct sockaddr_in *)client;

                in->sin_family = AF_INET;
                memcpy(&in->sin_addr, ip + 12, 4);
                memcpy(&in->sin_port, udp, 2);
        } else {
                struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)client;

                in6->sin6_family = AF_INET6;
                memcpy(&in6->sin6_addr, ip + 8, 16);
                memcpy(&in6->sin6_port, udp, 2);
        }
}

// returns whether the packet now belongs to the slow path.
static bool punt(struct worker *w, const struct worker_unit *u, const struct burst *b, unsigned i)
{
        const struct port_packet *packet = &b->packets[i];
        struct slow_item *item = slow_path_reserve(w->slow);
        uint16_t offset = 0;
        uint16_t room;

        if (item == NULL)
                return false;
        if (!port_operations(u->queue)->retain(u->queue, packet, &item->retained)) {
                slow_path_release(w->slow, item);
                return false;
        }
        room = item->retained.packet.capacity;
        item->query.message.length = packet->length;
        if (u->host != NULL) {
                offset = b->infos[i].message_offset;
                room = (uint16_t)(room - offset);
                item->info = b->infos[i];
                item->query.message.length = b->infos[i].message_length;
                set_client(&item->query.client, packet, &b->infos[i]);
        } else {
                item->query.client = item->retained.client;
        }
        if (room > b->infos[i].message_max)
                room = b->infos[i].message_max;
        item->ticket = b->has_tickets ? b->tickets[i] : (struct guard_ticket){0};
        if (item->ticket.cookie.limit > item->retained.packet.capacity - offset)
                item->ticket.cookie.limit = (uint16_t)(item->retained.packet.capacity - offset);
        item->query.message.data = item->retained.packet.data + offset;
        item->query.message.capacity = room;
        item->query.message.verdict = DNS_PUNT;
        item->query.key_hash = 0;
        item->query.received_ns = monotonic_ns();
        item->queue = u->queue;
        item->host = u->host;
        counter_add(&w->counters.punted, 1);
        slow_path_punt(w->slow, item);
        return true;
}

static void send_all(struct worker *w, struct port_queue *q, const struct port_packet packets[],
                     unsigned n)
{
        unsigned sent = port_operations(q)->send(q, packets, n);

        if (sent < n)
                counter_add(&w->counters.send_dropped, n - sent);
}

static void send_to_kernel(struct worker *w, const struct worker_unit *u,
                           const struct port_packet packets[], unsigned n)
{
        const unsigned sent =
            u->exception != NULL
                ? port_operations(u->exception)->send_copies(u->exception, packets, n)
                : 0;

        port_operations(u->queue)->drop(u->queue, packets, n);
        counter_add(&w->counters.exception_to_kernel, sent);
        counter_add(&w->counters.exception_dropped, n - sent);
}

// Who claims an address of ours; the one before is enough while nobody has taken note of it.
static void note_claim(struct worker *w, const struct worker_unit *u, const struct burst *b,
                       unsigned i)
{
        const uint8_t *frame = b->packets[i].data;
        const struct frame_info *info = &b->infos[i];
        struct worker_claim *claim = &w->claim;

        if (atomic_load_explicit(&w->has_claim, memory_order_acquire))
                return;
        claim->host = u->host;
        claim->is_ipv4 = info->message_length == 4;
        memcpy(claim->mac, frame + 6, sizeof(claim->mac));
        memcpy(claim->address, frame + info->message_offset, info->message_length);
        atomic_store_explicit(&w->has_claim, true, memory_order_release);
}

// Sort the packets of a burst by fate: to answer, for the kernel, to drop.
static void dispatch(struct worker *w, const struct worker_unit *u, struct burst *b)
{
        struct port_packet answers[PORT_BURST_MAX], kernel[PORT_BURST_MAX], dead[PORT_BURST_MAX];
        unsigned answer_count = 0, kernel_count = 0, dead_count = 0;

        for (unsigned i = 0; i < b->count; i++) {
                switch ((enum burst_fate)b->fates[i]) {
                case BURST_SEND:
                        answers[answer_count++] = b->packets[i];
                        break;
                case BURST_CONFLICT:
                        note_claim(w, u, b, i);
                        // The kernel may want to note it as well.
                        if (u->exception != NULL && worker_unit_host(u)->has_exception)
                                kernel[kernel_count++] = b->packets[i];
                        else
                                dead[dead_count++] = b->packets[i];
                        break;
                case BURST_EXCEPTION:
                        kernel[kernel_count++] = b->packets[i];
                        break;
                case BURST_PUNT:
                        if (punt(w, u, b, i))
                                break;
                        counter_add(&w->counters.punt_dropped_full, 1);
                        b->drop_reasons[i] = DROP_SLOW_FULL;
                        dead[dead_count++] = b->packets[i];
                        break;
                case BURST_DROP:
                        dead[dead_count++] = b->packets[i];
                        break;
                }
        }
        if (answer_count > 0)
                send_all(w, u->queue, answers, answer_count);
        if (kernel_count > 0)
                send_to_kernel(w, u, kernel, kernel_count);
        if (dead_count > 0)
                port_operations(u->queue)->drop(u->queue, dead, dead_count);
}

static struct handler *handlers_of(const struct worker *w)
{
        return atomic_load_explicit(&w->handlers, memory_order_acquire);
}

void worker_add_handler(struct worker *w, struct handler *handler)
{
        handler->next = handlers_of(w);
        atomic_store_explicit(&w->handlers, handler, memory_order_release);
        worker_wake(w);
}

struct guard *worker_ready_guard(struct guard *guard, const struct guard_rules *rules,
                                 uint32_t now_s)
{
        struct timespec now;

        // A bucket holds a second's worth, so that a clock in steps of milliseconds will do.
        clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
        guard->rules = rules;
        guard->now_ns = (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
        guard->now_s = now_s;
        return guard;
}

static struct guard *guard_of(const struct worker *w, uint32_t now_s)
{
        const struct guard_rules *rules =
            atomic_load_explicit(&w->guard_rules, memory_order_acquire);

        return rules != NULL ? worker_ready_guard(w->guard, rules, now_s) : NULL;
}

static inline void answer(struct worker *w, const struct worker_unit *u, const struct dns_env *env,
                          struct burst *b)
{
        struct guard *guard = guard_of(w, env->now_s);

        b->has_tickets = guard != NULL;
        if (u->host != NULL)
                burst_serve_frames(b, worker_unit_host(u), env, u->queue->fills_checksums,
                                   handlers_of(w), guard, &w->counters);
        else
                burst_answer_datagrams(b, u->queue, env, guard, &w->counters);
}

static inline void deliver(struct worker *w, const struct worker_unit *u, struct burst *b)
{
        if (b->send_count == b->count)
                send_all(w, u->queue, b->packets, b->count);
        else
                dispatch(w, u, b);
}

// Apart, to keep its large stack frame out of the usual loop.
__attribute__((noinline)) static void serve_tapped(struct worker *w, const struct worker_unit *u,
                                                   const struct dns_env *env, struct burst *b,
                                                   struct capture_tap *taps)
{
        struct tapped_burst tapped;

        tapped_burst_keep(&tapped, taps, u, b);
        answer(w, u, env, b);
        tapped_burst_record(&tapped, b);
        deliver(w, u, b);
        tapped_burst_record(&tapped, b);
}

static unsigned serve_queue(struct worker *w, const struct worker_unit *u)
{
        struct capture_tap *taps;
        struct dns_env env;
        struct burst b;
        uint64_t start = u->queue->blocks ? 0 : worker_cycles();

        if (receive(u->queue, &b) == 0)
                return 0;
        if (u->queue->blocks)
                start = worker_cycles();
        env = (struct dns_env){
            .zone = plane_zone(w->dp),
            .table = plane_table(w->dp),
            .random = &w->random,
            .now_s = unix_time_s(),
            .transport = DNS_UDP,
            .mesh_names = true,
        };
        plane_fill_env(w->dp, &env);
        taps = atomic_load_explicit(&w->taps, memory_order_acquire);
        if (__builtin_expect(taps != NULL, 0)) {
                serve_tapped(w, u, &env, &b, taps);
        } else {
                answer(w, u, &env, &b);
                deliver(w, u, &b);
        }
        counter_add_release(&w->counters.received, b.count);
        counter_add(&w->counters.bursts, 1);
        counter_add(&w->counters.busy_cycles, worker_cycles() - start);
        return b.count;
}

static unsigned serve_kernel(struct worker *w, const struct worker_unit *u)
{
        struct port_packet packets[PORT_BURST_MAX];
        unsigned n = port_operations(u->exception)->receive(u->exception, packets, PORT_BURST_MAX);

        if (n == 0)
                return 0;
        counter_add(&w->counters.exception_from_kernel, n);
        counter_add(&w->counters.send_dropped,
                    n - port_operations(u->queue)->send_copies(u->queue, packets, n));
        return n;
}

static void send_reply(struct worker *w, struct slow_item *item)
{
        struct port_queue *q = item->queue;
        const struct dns_message *message = &item->query.message;

        burst_count_message(message, &w->counters);
        if (message->verdict != DNS_ANSWERED) {
                port_operations(q)->drop_retained(q, &item->retained);
                return;
        }
        burst_finish_frame(&item->retained.packet, &item->info, item->host, message->length,
                           q->fills_checksums);
        if (!port_operations(q)->send_retained(q, &item->retained))
                counter_add(&w->counters.send_dropped, 1);
}

static unsigned serve_replies(struct worker *w)
{
        unsigned n;

        for (n = 0; n < SLOW_ITEM_COUNT; n++) {
                struct slow_item *item = slow_path_next_reply(w->slow);

                if (item == NULL)
                        break;
                if (!item->queue->replies_from_anyone)
                        send_reply(w, item);
                slow_path_release(w->slow, item);
        }
        return n;
}

unsigned worker_turn(struct worker *w)
{
        unsigned moved = serve_replies(w);

        for (unsigned i = 0; i < w->unit_count; i++) {
                moved += serve_queue(w, &w->units[i]);
                if (w->units[i].exception != NULL)
                        moved += serve_kernel(w, &w->units[i]);
        }
        for (struct handler *h = handlers_of(w); h != NULL; h = h->next)
                if (h->turn != NULL)
                        moved += h->turn(h, w);
        return moved;
}

bool worker_take_claim(struct worker *w, struct worker_claim *out)
{
        if (!atomic_load_explicit(&w->has_claim, memory_order_acquire))
                return false;
        *out = w->claim;
        atomic_store_explicit(&w->has_claim, false, memory_order_release);
        return true;
}

static void run_errand(struct worker *w)
{
        const struct worker_errand *errand = &w->errand;
        struct port_packet frames[FRAME_ANNOUNCEMENT_MAX] = {0};

        if ((atomic_load_explicit(&w->orders, memory_order_acquire) & WORKER_ANNOUNCE) == 0)
                return;
        for (unsigned i = 0; i < errand->frame_count; i++) {
                frames[i].data = (uint8_t *)(uintptr_t)errand->frames[i].bytes;
                frames[i].length = errand->frames[i].length;
        }
        (void)port_operations(errand->queue)
            ->send_copies(errand->queue, frames, errand->frame_count);
        atomic_fetch_and_explicit(&w->orders, ~WORKER_ANNOUNCE, memory_order_release);
}

static void forward_frames(struct worker *w)
{
        const struct worker_frame *sent = w->forwarded;
        struct worker_frame *f;

        atomic_fetch_and(&w->orders, ~(unsigned)WORKER_FORWARD);
        for (w->forwarded = f = atomic_load(&w->frames); f != sent; f = f->older)
                (void)port_operations(f->queue)->send_copies(
                    f->queue, &(struct port_packet){.data = f->bytes, .length = f->length}, 1);
}

void worker_run(struct worker *w)
{
        unsigned orders;

        // The default slack adds up to 50 us to each of the short sleeps.
        prctl(PR_SET_TIMERSLACK, 1000ul, 0, 0, 0);
        lictor_reader_register();
        while (((orders = atomic_load_explicit(&w->orders, memory_order_relaxed)) & WORKER_STOP) ==
               0) {
                unsigned moved;

                if ((orders & WORKER_GIVE_WAY) != 0) {
                        lictor_reader_offline();
                        nanosleep(&(struct timespec){.tv_nsec = NS_PER_S / 1000}, NULL);
                        lictor_reader_online();
                        continue;
                }
                moved = worker_turn(w);
                if (orders != 0)
                        run_errand(w);
                if ((orders & WORKER_FORWARD) != 0)
                        forward_frames(w);
                lictor_reader_quiescent();
                worker_rest(w, moved);
        }
        lictor_reader_unregister();
}

void worker_give_way(struct worker *w, bool gives_way)
{
        if (gives_way)
                atomic_fetch_or(&w->orders, WORKER_GIVE_WAY);
        else
                atomic_fetch_and(&w->orders, ~(unsigned)WORKER_GIVE_WAY);
        worker_wake(w);
}

void worker_stop(struct worker *w)
{
        atomic_fetch_or_explicit(&w->orders, WORKER_STOP, memory_order_relaxed);
        worker_wake(w);
        for (unsigned i = 0; i < w->unit_count; i++) {
                struct port_queue *q = w->units[i].queue;

                if (q->blocks)
                        port_operations(q)->wake(q);
        }
}

void worker_reply(struct worker *w, struct slow_item *take_item)
{
        struct port_queue *q = take_item->queue;
        const struct dns_message *message = &take_item->query.message;

        if (q->replies_from_anyone) {
                burst_count_message(message, &w->replied);
                take_item->retained.packet.length = message->length;
                if (message->verdict != DNS_ANSWERED)
                        port_operations(q)->drop_retained(q, &take_item->retained);
                else if (!port_operations(q)->send_retained(q, &take_item->retained))
                        counter_add(&w->replied.send_dropped, 1);
        }
        slow_path_reply(take_item->path, take_item);
        worker_wake(w);
}
