// Sweeps compare the index of each service with the copy's. They find the changes of services
// without a watch, and prove to callers of mirror_wait that the copy is current.

#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/cluster/consul_mirror/mirror_internal.h"

/* The pause after a sweep, as a multiple of the time its probes took. Reads do not count: a longer
   pause would leave more to read, and lengthen the next one. */
#define REST_FACTOR   2u
#define REST_MIN_MS   20u
#define REST_LISTS_MS 500u /* at least, after one that read the lists */
#define REST_MAX_MS   30000u
#define WAIT_MS       2000u
/* A change of the token's rights moves no index, so a service is read whole this often. */
#define REREAD_MS 600000u

struct sweep_waiter {
        struct sweep_waiter *next;
        uint64_t until_ms;
        feed_client_ready_fn done;
        void *arg;
};

// Call the waiters that are due by a time. The list has the newest first.
static void finish_waiters(struct sweep_waiter **list, uint64_t by_ms, const char *error)
{
        struct sweep_waiter *waiter;

        while (*list != NULL && (*list)->until_ms > by_ms)
                list = &(*list)->next;
        waiter = *list;
        *list = NULL;
        while (waiter != NULL) {
                struct sweep_waiter *next = waiter->next;

                waiter->done(waiter->arg, error);
                free(waiter);
                waiter = next;
        }
}

void sweep_refuse_waiters(struct mirror *mirror, uint64_t by_ms, const char *error)
{
        finish_waiters(&mirror->sweep.served, by_ms, error);
        finish_waiters(&mirror->sweep.waiting, by_ms, error);
}

void mirror_wait(struct mirror *mirror, feed_client_ready_fn done, void *arg)
{
        struct sweep_waiter *waiter;

        if (!mirror->is_following || !mirror->known_leader) {
                done(arg, mirror->is_following ? "No cluster leader" : RELAY_NO_SERVERS_TEXT);
                return;
        }
        waiter = memory_get(sizeof(*waiter));
        *waiter = (struct sweep_waiter){mirror->sweep.waiting, mirror_now_ms(mirror) + WAIT_MS,
                                        done, arg};
        mirror->sweep.waiting = waiter;
        sweep_want(mirror, SWEEP_IF_MOVED);
        mirror_run_soon(mirror);
}

void sweep_want(struct mirror *mirror, enum sweep_scope scope)
{
        if (mirror->sweep.wanted == 0)
                mirror->sweep.wanted_ms = mirror_now_ms(mirror);
        mirror->sweep.wanted |= scope;
}

static void await_part(struct part *part, enum part_need need)
{
        part->mirror->sweep.owed_count++;
        part->is_owed = true;
        part->read_is_owed = false;
        part_demand(part, need);
}

void sweep_release(struct part *part)
{
        part->mirror->sweep.owed_count -= part->is_owed;
        part->is_owed = false;
}

static void begin_lists(struct mirror *mirror)
{
        struct sweep *sweep = &mirror->sweep;

        *sweep = (struct sweep){.phase = SWEEP_LISTS,
                                .scope = sweep->wanted,
                                .scope_ms = sweep->wanted_ms,
                                .stamp = sweep->stamp,
                                .served = sweep->waiting};
        for (unsigned i = 0; sweep->scope != SWEEP_UNWATCHED && i < MIRROR_LIST_COUNT; i++)
                await_part(mirror->lists[i], NEED_READ);
}

static void begin_services(struct mirror *mirror)
{
        struct sweep *sweep = &mirror->sweep;
        struct btree_cursor cursor;
        struct part *part;
        uint64_t stamp = 0;
        bool takes_all;

        // These lists have the indexes of the tables of services, nodes and checks.
        for (unsigned i = 0; i < MIRROR_QUERIES; i++)
                stamp += mirror->lists[i]->index;
        takes_all = (sweep->scope & (SWEEP_ALL | SWEEP_DEEP)) != 0 ||
                    ((sweep->scope & SWEEP_IF_MOVED) != 0 && stamp != sweep->stamp);
        if (takes_all)
                sweep->stamp = stamp;
        sweep->phase = SWEEP_SERVICES;
        parts_begin(mirror, &cursor);
        while ((part = parts_next(&cursor)) != NULL) {
                bool is_deep = (sweep->scope & SWEEP_DEEP) != 0 ||
                               mirror_now_ms(mirror) - part->read_ms > REREAD_MS;

                // A service that keeps failing has retries of its own, which nobody waits for.
                if (part->failures > 1)
                        sweep->has_failed = true;
                else if (takes_all || (!part->has_slot && (sweep->scope & SWEEP_UNWATCHED) != 0))
                        await_part(part, is_deep && !part->is_streamed && !part->is_missing
                                             ? NEED_READ
                                             : NEED_PROBE);
        }
}

static void finish(struct mirror *mirror)
{
        struct sweep *sweep = &mirror->sweep;
        uint64_t now_ms = mirror_now_ms(mirror);
        uint64_t rest_ms = sweep->scope >= SWEEP_ALL ? REST_LISTS_MS : REST_MIN_MS;

        rest_ms += sweep->probing_ms * REST_FACTOR;
        sweep->rest_until_ms = now_ms + (rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
        sweep->phase = SWEEP_IDLE;
        sweep->scope_ms = 0;
        if (sweep->has_failed)
                sweep->stamp = 0;
        finish_waiters(&sweep->served, UINT64_MAX, sweep->has_failed ? mirror->error : NULL);
}

uint64_t sweep_run(struct mirror *mirror)
{
        struct sweep *sweep = &mirror->sweep;

        while (sweep->owed_count == 0) {
                if (sweep->phase == SWEEP_LISTS)
                        begin_services(mirror);
                else if (sweep->phase == SWEEP_SERVICES)
                        finish(mirror);
                else if (sweep->wanted == 0)
                        break;
                else if (sweep->waiting == NULL && mirror_now_ms(mirror) < sweep->rest_until_ms)
                        return sweep->rest_until_ms;
                else
                        begin_lists(mirror);
        }
        return UINT64_MAX;
}
