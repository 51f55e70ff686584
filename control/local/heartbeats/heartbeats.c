#include <errno.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/local/heartbeats/heartbeats_internal.h"

static enum lictor_beat_status status_of(enum check_health health)
{
        if (health == CHECK_PASSING)
                return LICTOR_BEAT_PASSING;
        return health == CHECK_WARNING ? LICTOR_BEAT_WARNING : LICTOR_BEAT_CRITICAL;
}

static enum check_health health_of(enum lictor_beat_status status)
{
        if (status == LICTOR_BEAT_PASSING)
                return CHECK_PASSING;
        return status == LICTOR_BEAT_WARNING ? CHECK_WARNING : CHECK_CRITICAL;
}

static uint32_t ttl_ms_of(int64_t ttl_ns)
{
        const int64_t ttl_ms = (ttl_ns - 1) / 1000000 + 1;

        return ttl_ms < UINT32_MAX ? (uint32_t)ttl_ms : UINT32_MAX;
}

static void report_edge(struct beats *beats, uint32_t slot)
{
        struct local_check_entry *check = beats->leases[slot].check;
        struct beat_view view;

        if (check == NULL)
                return;
        beat_table_read(beats->table, slot, &view);
        if (view.is_expired)
                local_report_expiry(beats->options.local, check, view.edge_ns);
        else if (health_of(view.spec.status) != local_entry_health(check))
                local_report_edge(beats->options.local, check, health_of(view.spec.status), "",
                                  view.edge_ns);
        if (view.spec.status == LICTOR_BEAT_CRITICAL)
                local_confirm_edge(beats->options.local, check);
        // With the sequence saved, old datagrams cannot revive the check even after a crash.
        if (view.is_expired || view.spec.status == LICTOR_BEAT_CRITICAL) {
                beats_save_slot(beats, slot);
                beats->leases[slot].failed_review = beats->review_count + 1;
                beats->wants_review = true;
        }
}

static bool is_current(const struct beats *beats, struct beat_member member)
{
        struct beat_view view;

        beat_table_read(beats->table, member.slot, &view);
        return view.spec.generation == member.generation;
}

// Ends the grant of a host without checks, and saves the sequence of one whose check has failed.
static void review_host(struct beats *beats, uint32_t slot)
{
        bool has_check = false, has_failure = false;
        struct beat_view view;

        beat_table_read(beats->table, slot, &view);
        for (uint32_t i = 0; i < view.spec.member_count; i++) {
                const struct beat_member member = beat_table_member(beats->table, slot, i);

                if (member.slot >= beats->lease_count || beats->leases[member.slot].check == NULL)
                        continue;
                has_check = has_check || is_current(beats, member);
                has_failure |= beats->leases[member.slot].failed_review == beats->review_count;
        }
        if (!has_check)
                beats_end_lease(beats, slot);
        else if (has_failure)
                beats_save_slot(beats, slot);
}

static void review_hosts(struct beats *beats)
{
        void *at = json_object_iter(beats->hosts);

        beats->review_count++;
        while (at != NULL) {
                const uint32_t slot = (uint32_t)json_integer_value(json_object_iter_value(at));

                at = json_object_iter_next(beats->hosts, at);
                review_host(beats, slot);
        }
        beats->wants_review = false;
}

static void on_edges(uv_async_t *async)
{
        struct beats *beats = async->data;
        uint32_t slots[BEATS_SLICE];
        const unsigned n = beat_table_take_edges(beats->table, slots, BEATS_SLICE);

        for (unsigned i = 0; i < n; i++)
                report_edge(beats, slots[i]);
        if (n == BEATS_SLICE)
                uv_async_send(async);
}

// Loads may change with every datagram, so they are sampled.
static void on_tick(uv_timer_t *timer)
{
        struct beats *beats = timer->data;
        uint32_t slots[BEATS_SLICE];
        const unsigned n = beat_table_take_loads(beats->table, slots, BEATS_SLICE);

        for (unsigned i = 0; i < n; i++) {
                struct local_check_entry *check = beats->leases[slots[i]].check;
                struct beat_view view;

                if (check == NULL)
                        continue;
                beat_table_read(beats->table, slots[i], &view);
                local_report_load(beats->options.local, check, view.load);
        }
        beats->tick_count++;
        if (beats->wants_review && beats->tick_count % BEATS_FLUSH_TICKS == 0)
                review_hosts(beats);
        beats_save_tick(beats);
}

static void wake(void *async)
{
        uv_async_send(async);
}

static void on_renewed(void *arg, uint32_t slot, enum check_health health)
{
        const struct beats *beats = arg;

        beat_table_renew(beats->table, slot, status_of(health));
}

static void on_redefined(void *arg, uint32_t slot, int64_t ttl_ns)
{
        const struct beats *beats = arg;

        beat_table_set_ttl(beats->table, slot, ttl_ms_of(ttl_ns));
}

static void on_removed(void *arg, uint32_t slot)
{
        beats_end_lease(arg, slot);
}

int beats_make_table(struct beats *beats)
{
        const struct local_ttl_owner owner = {
            .renewed = on_renewed, .redefined = on_redefined, .removed = on_removed, .arg = beats};
        struct beat_table *table;
        int ret;

        if (beats->table != NULL)
                return 0;
        table = beat_table_create(page_source_kernel(), wake, &beats->edges);
        if (table == NULL)
                return -ENOMEM;
        ret = uv_async_init(beats->options.loop, &beats->edges, on_edges);
        if (ret < 0) {
                beat_table_destroy(table);
                return ret;
        }
        beats->table = table;
        uv_timer_init(beats->options.loop, &beats->timer);
        beats->edges.data = beats->timer.data = beats;
        uv_timer_start(&beats->timer, on_tick, BEATS_TICK_MS, BEATS_TICK_MS);
        local_set_ttl_owner(beats->options.local, &owner);
        beats_reach_slot(beats, 0);
        return 0;
}

void beats_reach_slot(struct beats *beats, uint32_t slot)
{
        while (beats->lease_count <= slot) {
                ARRAY_RESERVE(beats->leases, beats->lease_count, beats->lease_capacity);
                beats->leases[beats->lease_count++] = (struct beats_lease){0};
        }
}

uint32_t beats_take_slot(struct beats *beats)
{
        uint32_t slot = beats->first_free;

        if (slot != 0 && beat_table_is_quiet(beats->table, beats->leases[slot].epoch)) {
                beats->first_free = beats->leases[slot].next_free;
                return slot;
        }
        if (beats->lease_count == BEAT_SLOT_LIMIT)
                return 0;
        slot = (uint32_t)beats->lease_count;
        beats_reach_slot(beats, slot);
        return slot;
}

void beats_free_slot(struct beats *beats, uint32_t slot)
{
        beats->leases[slot] = (struct beats_lease){.epoch = beat_table_remove(beats->table, slot)};
        if (beats->first_free == 0)
                beats->first_free = slot;
        else
                beats->leases[beats->last_free].next_free = slot;
        beats->last_free = slot;
}

int beats_lease_check(struct beats *beats, uint32_t slot, const char *id, struct beat_spec spec)
{
        struct local_check_entry *check;
        int ret = local_delegate_ttl(beats->options.local, id, slot, &check);

        if (ret < 0)
                return ret;
        spec.ttl_ms = ttl_ms_of(local_entry_check(check)->ttl_ns);
        spec.status = status_of(local_entry_health(check));
        // Only a host's slot needs memory.
        (void)beat_table_put(beats->table, slot, &spec);
        beats->leases[slot].check = check;
        beats->used_count++;
        return 0;
}

int beats_lease_host(struct beats *beats, uint32_t slot, const char *name, uint64_t list_hash,
                     const struct beat_spec *spec)
{
        char *copy = strdup(name);

        if (copy == NULL || beat_table_put(beats->table, slot, spec) < 0 ||
            json_object_set_new_nocheck(beats->hosts, name, json_integer(slot)) < 0) {
                free(copy);
                return -ENOMEM;
        }
        beats->leases[slot] = (struct beats_lease){.host = copy, .list_hash = list_hash};
        beats->used_count++;
        return 0;
}

void beats_end_lease(struct beats *beats, uint32_t slot)
{
        char *host = beats->leases[slot].host;

        if (host != NULL)
                json_object_del(beats->hosts, host);
        else
                beats->wants_review = true;
        free(host);
        beats->used_count--;
        beats_free_slot(beats, slot);
        beats_save_slot(beats, slot);
}

int beats_create(struct beats **out, const struct beats_options *options, char *error,
                 size_t error_size)
{
        struct beats *beats = memory_get_zeroed(1, sizeof(*beats));

        *out = beats;
        beats->options = *options;
        beats->hosts = json_object();
        if (beats->hosts == NULL) {
                snprintf(error, error_size, "out of memory");
                return -ENOMEM;
        }
        if (options->config->data_dir[0] == '\0' || options->config->ports.beat < 0)
                return 0;
        return beats_restore(beats, error, error_size);
}

int beats_start(struct beats *beats, struct runtime *runtime, char *error, size_t error_size)
{
        beats->runtime = runtime;
        if (beats->used_count == 0 && beats->options.config->ports.beat <= 0)
                return 0;
        return beats_listen(beats, error, error_size);
}

static void free_beats(struct beats *beats)
{
        for (size_t i = 0; i < beats->lease_count; i++)
                free(beats->leases[i].host);
        for (size_t i = 0; i < RUNTIME_LCORE_MAX; i++)
                free(beats->handlers[i]);
        beat_table_destroy(beats->table);
        json_decref(beats->hosts);
        free(beats->checkpoint.bytes);
        free(beats->leases);
        free(beats);
}

static void on_timer_closed(uv_handle_t *timer)
{
        free_beats(timer->data);
}

static void on_edges_closed(uv_handle_t *edges)
{
        struct beats *beats = edges->data;

        uv_close((uv_handle_t *)&beats->timer, on_timer_closed);
}

void beats_destroy(struct beats *take_beats)
{
        struct beats *beats = take_beats;

        if (beats == NULL)
                return;
        if (beats->sockets != NULL) {
                beat_sockets_close(beats->sockets);
                beats_save_all(beats);
        }
        beats_journal_close(beats->journal);
        if (beats->table == NULL) {
                free_beats(beats);
                return;
        }
        local_set_ttl_owner(beats->options.local, NULL);
        uv_timer_stop(&beats->timer);
        uv_close((uv_handle_t *)&beats->edges, on_edges_closed);
}

bool beats_figures(const struct beats *beats, struct beats_figures *out)
{
        if (beats == NULL || beats->table == NULL)
                return false;
        beat_table_counters(beats->table, &out->counters);
        out->slot_count = beats->used_count;
        out->bytes = beat_table_bytes(beats->table);
        return true;
}
