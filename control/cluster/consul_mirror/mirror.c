#include <stdio.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/dlopen/dlopen.h"
#include "control/cluster/consul_mirror/mirror_internal.h"

#define RETRY_MS        20u
#define RETRY_MAX_MS    2000u
#define BEAT_MS         1000u
#define BEAT_TIMEOUT_MS 10000u
#define TICK_MS         250u /* between looks at the callers of mirror_wait */
#define COMPLAINT_MS    10000u

uint64_t mirror_retry_ms(unsigned failures)
{
        uint64_t delay_ms = earlier(RETRY_MAX_MS, failures < 16 ? RETRY_MS << failures : 0);

        return delay_ms / 2 + uv_hrtime() / 1000 % (delay_ms / 2 + 1);
}

void mirror_complain(struct mirror *mirror, const struct part *part, const char *error)
{
        static const char *const kinds[] = {
            [MIRROR_NAMES] = "services",           [MIRROR_NODES] = "nodes",
            [MIRROR_CRITICAL] = "critical checks", [MIRROR_WARNING] = "warning checks",
            [MIRROR_QUERIES] = "prepared queries", [MIRROR_SERVICE] = "service "};
        uint64_t suppressed;

        if (!mirror->is_reachable)
                return;
        snprintf(mirror->error, sizeof(mirror->error), "%s%.64s: %.160s", kinds[part->kind],
                 part->name, error);
        if (log_limit_allow(&mirror->complaints, mirror_now_ms(mirror), &suppressed))
                log_warn(mirror->options.log, "client",
                         "a part of the catalog cannot be read: error=\"%s\" others=%llu",
                         mirror->error, (unsigned long long)suppressed);
}

// --- The heartbeat, which tells silence without changes from a source that is away.

static void lose(struct mirror *mirror, const char *error)
{
        const struct mirror_options *options = &mirror->options;
        bool was_following = mirror->is_following;

        mirror->is_reachable = mirror->is_following = false;
        mirror->beat_ms = mirror_now_ms(mirror) + mirror_retry_ms(mirror->beat_failures++);
        snprintf(mirror->error, sizeof(mirror->error), "%s", error);
        sweep_refuse_waiters(mirror, UINT64_MAX, error);
        if (mirror->beat_failures == 1)
                log_warn(options->log, "client", "%s: datacenter=%s error=\"%s\"",
                         was_following ? "the server followed is gone"
                                       : "the catalog cannot be followed",
                         options->datacenter, error);
        if (was_following && options->lost != NULL)
                options->lost(options->arg);
}

static void restart_part(struct part *part)
{
        if (part->is_streamed)
                return;
        part_unwatch(part);
        part_set_slot(part, false);
        part_demand(part, NEED_READ);
        part_rest(part, 0);
        part_set_missing(part, true);
        part->failures = 0;
}

void mirror_reload(struct mirror *mirror)
{
        struct btree_cursor cursor;
        struct part *part;

        mirror_rows_rewind(&mirror->rows);
        for (unsigned i = 0; i < MIRROR_LIST_COUNT; i++)
                restart_part(mirror->lists[i]);
        parts_begin(mirror, &cursor);
        while ((part = parts_next(&cursor)) != NULL)
                restart_part(part);
        mirror_run_soon(mirror);
}

// A watch that is still open after a heartbeat has found no change from the pause before it.
static void trust_watches(struct mirror *mirror)
{
        for (unsigned i = 0; i < MIRROR_LIST_COUNT; i++) {
                if (mirror->lists[i]->watch != NULL)
                        mirror->lists[i]->unwatched_ms = 0;
        }
}

static void on_beat(void *arg, const char *error, const struct mirror_answer *answer)
{
        struct mirror *mirror = arg;

        mirror->beat = NULL;
        if (error != NULL) {
                lose(mirror, error);
        } else {
                // Blocking calls from before a partition may never be answered.
                if (!mirror->is_reachable &&
                    mirror_now_ms(mirror) - mirror->reached_ms > BEAT_TIMEOUT_MS)
                        mirror_reload(mirror);
                // A proxy may change over to another cluster without any call failing.
                if (answer->index < mirror->beat_index)
                        sweep_want(mirror, SWEEP_ALL);
                trust_watches(mirror);
                mirror->beat_index = answer->index;
                mirror->reached_ms = mirror_now_ms(mirror);
                mirror->is_reachable = true;
                mirror->beat_failures = 0;
                mirror->beat_ms = mirror_now_ms(mirror) + BEAT_MS;
                mirror->known_leader = answer->known_leader;
                mirror->contact_ms =
                    answer->last_contact_ms < INT64_MAX ? answer->last_contact_ms : INT64_MAX;
                if (mirror->is_following)
                        mirror->heard_ms = mirror_now_ms(mirror);
        }
        mirror_run(mirror);
}

// returns  when the next beat is due.
static uint64_t run_beat(struct mirror *mirror)
{
        const struct mirror_request request = {.kind = MIRROR_SERVICE,
                                               .service = "consul",
                                               .timeout_ms = BEAT_TIMEOUT_MS,
                                               .is_probe = true,
                                               .stale = true,
                                               .done = on_beat,
                                               .arg = mirror};

        if (mirror->beat == NULL && mirror_now_ms(mirror) >= mirror->beat_ms) {
                mirror->beat = mirror->options.source.ask(mirror->options.source.arg, &request);
                if (mirror->beat == NULL)
                        lose(mirror, dlopen_curl_error());
        }
        return mirror->beat == NULL ? mirror->beat_ms : UINT64_MAX;
}

// --- The timer.

static void become_following(struct mirror *mirror)
{
        const struct mirror_options *options = &mirror->options;

        mirror->is_following = true;
        mirror->heard_ms = mirror_now_ms(mirror);
        log_info(options->log, "client",
                 "following the catalog of Consul's servers: datacenter=%s index=%llu services=%zu",
                 options->datacenter, (unsigned long long)mirror->index,
                 btree_count(mirror->services));
        if (options->synced != NULL)
                options->synced(options->arg);
}

static void on_timer(uv_timer_t *timer)
{
        sweep_refuse_waiters(timer->data, uv_now(timer->loop), "the catalog was not read in time");
        mirror_run(timer->data);
}

void mirror_run_soon(struct mirror *mirror)
{
        uv_timer_start(&mirror->timer, on_timer, 0, 0);
}

void mirror_run(struct mirror *mirror)
{
        uint64_t now_ms = mirror_now_ms(mirror), next_ms = run_beat(mirror);

        if (mirror->is_reachable) {
                if (!mirror->is_following && mirror->missing_count == 0)
                        become_following(mirror);
                next_ms = earlier(next_ms, sweep_run(mirror));
                next_ms = earlier(next_ms, parts_run(mirror));
        }
        if (mirror->sweep.phase != SWEEP_IDLE)
                next_ms = earlier(next_ms, now_ms - now_ms % TICK_MS + TICK_MS);
        if (next_ms != UINT64_MAX)
                uv_timer_start(&mirror->timer, on_timer, next_ms > now_ms ? next_ms - now_ms : 1,
                               0);
}

void mirror_wake(struct mirror *mirror)
{
        if (mirror->is_reachable)
                return;
        mirror->beat_ms = mirror_now_ms(mirror);
        mirror_run_soon(mirror);
}

// --- News from elsewhere.

void mirror_set_names_streamed(struct mirror *mirror, bool streamed)
{
        if (mirror->names_are_streamed == streamed)
                return;
        mirror->names_are_streamed = streamed;
        // The stream's snapshot lacks proxies and gateways, and its end may be due to a restore.
        part_demand(mirror->lists[MIRROR_NAMES], NEED_READ);
        if (!streamed)
                sweep_want(mirror, SWEEP_ALL);
        mirror_run_soon(mirror);
}

void mirror_add_service(struct mirror *mirror, const char *name, uint64_t index)
{
        struct part *part = part_ensure(mirror, name);

        part->is_listed = true;
        part->listed_index = index;
        mirror_run_soon(mirror);
}

static void on_suspect(void *arg, const char *service, bool was_overwritten)
{
        struct part *part = part_find(arg, service);

        if (part != NULL && (was_overwritten || !part->has_slot))
                part_demand(part, NEED_READ);
}

// --- State.

static uint64_t age_ms_of(const struct mirror *mirror)
{
        uint64_t since_ms = mirror->heard_ms;
        struct btree_cursor cursor;
        const struct part *part;

        if (since_ms == 0)
                return UINT64_MAX;
        since_ms = earlier(earlier(since_ms, mirror->sweep.wanted_ms), mirror->sweep.scope_ms);
        for (unsigned i = 0; i < MIRROR_LIST_COUNT; i++)
                since_ms = earlier(earlier(since_ms, mirror->lists[i]->behind_since_ms),
                                   mirror->lists[i]->unwatched_ms);
        parts_begin(mirror, &cursor);
        while (mirror->missing_count + mirror->reader_count > 0 &&
               (part = parts_next(&cursor)) != NULL)
                since_ms = earlier(since_ms, part->behind_since_ms);
        return mirror_now_ms(mirror) - since_ms + mirror->contact_ms;
}

void mirror_state(const struct mirror *mirror, struct feed_client_state *out)
{
        *out =
            (struct feed_client_state){.following = mirror->is_following,
                                       .known_leader = mirror->is_following && mirror->known_leader,
                                       .age_ms = age_ms_of(mirror),
                                       .index = mirror->index,
                                       .snapshots = mirror->snapshots,
                                       .deltas = mirror->deltas};
}

void mirror_stats(const struct mirror *mirror, struct mirror_stats *out)
{
        bool is_whole = mirror->is_following && mirror->missing_count == 0;

        *out = (struct mirror_stats){.services = btree_count(mirror->services),
                                     .watched = mirror->slot_count,
                                     .error = is_whole ? "" : mirror->error};
}

// --- Life.

struct mirror *mirror_create(const struct mirror_options *options)
{
        struct mirror *mirror = memory_get_zeroed(1, sizeof(*mirror));

        mirror->options = *options;
        mirror->rows =
            (struct mirror_rows){.store = options->store, .arg = mirror, .suspect = on_suspect};
        mirror_rows_init(&mirror->rows);
        mirror->services = btree_create();
        mirror->beat_ms = UINT64_MAX;
        mirror->complaints.interval_ms = COMPLAINT_MS;
        TAILQ_INIT(&mirror->reads);
        TAILQ_INIT(&mirror->probes);
        for (unsigned i = 0; i < MIRROR_LIST_COUNT; i++)
                mirror->lists[i] = part_create(mirror, (enum mirror_kind)i, "");
        uv_timer_init(options->loop, &mirror->timer);
        mirror->timer.data = mirror;
        return mirror;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

void mirror_destroy(struct mirror *take_mirror)
{
        struct btree_cursor cursor;

        if (take_mirror == NULL)
                return;
        take_mirror->is_following = false;
        sweep_refuse_waiters(take_mirror, UINT64_MAX, "agent is shutting down");
        if (take_mirror->beat != NULL)
                take_mirror->options.source.cancel(take_mirror->beat);
        for (unsigned i = 0; i < MIRROR_LIST_COUNT; i++)
                part_destroy(take_mirror->lists[i]);
        while (btree_count(take_mirror->services) > 0) {
                parts_begin(take_mirror, &cursor);
                part_destroy(parts_next(&cursor));
        }
        btree_destroy(take_mirror->services);
        timer_heap_fini(&take_mirror->rests);
        mirror_rows_fini(&take_mirror->rows);
        uv_close((uv_handle_t *)&take_mirror->timer, on_closed);
}
