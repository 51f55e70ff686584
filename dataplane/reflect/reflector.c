#include "dataplane/reflect/reflector.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>

#include "dataplane/runtime/runtime.h"
#include "dataplane/table/svc_reader.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/worker.h"

// Announcements are paced, so that thousands of them leave room for answers in the send queue.
#define ANNOUNCE_INTERVAL_CYCLES 200000u

struct published_table {
        struct rcu_head head;
        struct reflect_table *table;
};

struct lcore_handler {
        _Alignas(LICTOR_CACHE_LINE) struct handler handler;
        const struct reflector *reflector;
        atomic_bool must_announce; /* set by the control thread */
        size_t announce_index;
        uint64_t announced_cycles;
        uint64_t counts[REFLECT_UNBOUND];
};

struct reflector {
        struct published_table *_Atomic published;
        uint8_t cookie_key[LICTOR_SIPHASH_KEY_SIZE];
        size_t lcore_count;
        struct lcore_handler lcores[RUNTIME_LCORE_MAX];
};

static const struct reflect_table *table_of(const struct reflector *reflector)
{
        return atomic_load_explicit(&reflector->published, memory_order_acquire)->table;
}

// Flattened, since each probe crosses four files.
__attribute__((flatten)) static uint32_t
take_probes(struct handler *self, const struct frame_host *host, struct burst *b, uint32_t offered)
{
        struct lcore_handler *lcore = (struct lcore_handler *)self;
        struct reflect_env env = {.table = table_of(lcore->reflector),
                                  .host = host,
                                  .cookie_key = lcore->reflector->cookie_key};
        struct timespec now;
        uint32_t taken = 0;

        clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
        env.now_s = (uint32_t)now.tv_sec;
        for (; offered != 0; offered &= offered - 1) {
                const unsigned i = (unsigned)__builtin_ctz(offered);
                struct port_packet *p = &b->packets[i];
                const enum reflect_verdict verdict =
                    reflect_frame(&env, p->data, &p->length, p->capacity, p->checksums);

                if (verdict == REFLECT_UNBOUND)
                        continue;
                b->fates[i] = reflect_is_answer(verdict) ? BURST_SEND : BURST_DROP;
                counter_add(&lcore->counts[verdict], 1);
                taken |= 1u << i;
        }
        return taken;
}

// returns  whether there is a binding at this index.
static bool announce(const struct reflect_table *table, size_t index,
                     const struct worker_unit *unit)
{
        struct frame_announcement frames[FRAME_ANNOUNCEMENT_MAX];
        const unsigned count = reflect_announce(table, index, worker_unit_host(unit), frames);

        for (unsigned i = 0; i < count; i++) {
                const struct port_packet packet = {.data = frames[i].bytes,
                                                   .length = frames[i].length};

                (void)port_operations(unit->queue)->send_copies(unit->queue, &packet, 1);
        }
        return index < reflect_table_count(table);
}

static unsigned announce_next(struct handler *self, struct worker *w)
{
        struct lcore_handler *lcore = (struct lcore_handler *)self;
        bool has_sent = false;

        if (lcore->announce_index == 0) {
                if (!atomic_load_explicit(&lcore->must_announce, memory_order_acquire))
                        return 0;
                // An exchange acquires the table of an order that came since the load.
                (void)atomic_exchange(&lcore->must_announce, false);
        } else if (worker_cycles() - lcore->announced_cycles < ANNOUNCE_INTERVAL_CYCLES) {
                return 1;
        }
        for (unsigned u = 0; u < w->unit_count; u++)
                if (w->units[u].host != NULL)
                        has_sent = announce(table_of(lcore->reflector), lcore->announce_index,
                                            &w->units[u]);
        lcore->announce_index = has_sent ? lcore->announce_index + 1 : 0;
        lcore->announced_cycles = worker_cycles();
        return has_sent;
}

static void free_published(struct rcu_head *head)
{
        struct published_table *published = caa_container_of(head, struct published_table, head);

        TSAN_ACQUIRE(SVC_READER_SYNC);
        TSAN_ACQUIRE(head);
        free(published->table);
        free(published);
}

int reflector_publish(struct reflector *reflector, struct reflect_table *take_table)
{
        struct published_table *fresh = calloc(1, sizeof(*fresh)), *old;

        if (fresh == NULL) {
                free(take_table);
                return -ENOMEM;
        }
        fresh->table = take_table;
        old = atomic_exchange(&reflector->published, fresh);
        if (old != NULL) {
                TSAN_RELEASE(&old->head);
                call_rcu(&old->head, free_published);
        }
        return 0;
}

static int init_reflector(struct reflector *reflector)
{
        struct reflect_table *empty;

        memset(reflector, 0, sizeof(*reflector));
        if (getentropy(reflector->cookie_key, sizeof(reflector->cookie_key)) < 0)
                return -errno;
        empty = reflect_table_create(NULL, 0);
        return empty != NULL ? reflector_publish(reflector, empty) : -ENOMEM;
}

int reflector_create(struct runtime *rt, struct reflector **out)
{
        struct reflector *reflector = aligned_alloc(LICTOR_CACHE_LINE, sizeof(*reflector));
        const int ret = reflector != NULL ? init_reflector(reflector) : -ENOMEM;
        struct worker *w;

        if (ret < 0) {
                free(reflector);
                return ret;
        }
        while ((w = runtime_lcore(rt, reflector->lcore_count)) != NULL) {
                struct lcore_handler *lcore = &reflector->lcores[reflector->lcore_count++];

                lcore->handler = (struct handler){
                    .take = take_probes, .turn = announce_next, .is_self_contained = true};
                lcore->reflector = reflector;
                worker_add_handler(w, &lcore->handler);
        }
        *out = reflector;
        return 0;
}

void reflector_destroy(struct reflector *take_reflector)
{
        if (take_reflector == NULL)
                return;
        free_published(&atomic_load(&take_reflector->published)->head);
        free(take_reflector);
}

void reflector_announce(struct reflector *reflector)
{
        for (size_t i = 0; i < reflector->lcore_count; i++)
                atomic_store(&reflector->lcores[i].must_announce, true);
}

uint64_t reflector_count(const struct reflector *reflector, enum reflect_verdict verdict)
{
        uint64_t sum = 0;

        for (size_t i = 0; i < reflector->lcore_count; i++)
                sum += counter_read(&reflector->lcores[i].counts[verdict]);
        return sum;
}
