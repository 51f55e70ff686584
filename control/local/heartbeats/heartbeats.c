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

static void report_edge(struct heartbeats *heartbeats, uint32_t slot)
{
        struct local_check_entry *check = heartbeats->leases[slot].check;
        struct beat_view view;

        if (check == NULL)
                return;
        beat_table_read(heartbeats->table, slot, &view);
        if (view.is_expired)
                local_report_expiry(heartbeats->options.local, check, view.edge_ns);
        else if (health_of(view.spec.status) != local_entry_health(check))
                local_report_edge(heartbeats->options.local, check, health_of(view.spec.status), "",
                                  view.edge_ns);
        if (view.spec.status == LICTOR_BEAT_CRITICAL)
                local_confirm_edge(heartbeats->options.local, check);
        // With the sequence saved, old datagrams cannot revive the check even after a crash.
        if (view.is_expired || view.spec.status == LICTOR_BEAT_CRITICAL) {
                heartbeats_save_slot(heartbeats, slot);
                heartbeats->leases[slot].failed_review = heartbeats->review_count + 1;
                heartbeats->wants_review = true;
        }
}

static bool is_current(const struct heartbeats *heartbeats, struct beat_member member)
{
        struct beat_view view;

        beat_table_read(heartbeats->table, member.slot, &view);
        return view.spec.generation == member.generation;
}

// Ends the grant of a host without checks, and saves the sequence of one whose check has failed.
static void review_host(struct heartbeats *heartbeats, uint32_t slot)
{
        bool has_check = false, has_failure = false;
        struct beat_view view;

        beat_table_read(heartbeats->table, slot, &view);
        for (uint32_t i = 0; i < view.spec.member_count; i++) {
                const struct beat_member member = beat_table_member(heartbeats->table, slot, i);

                if (member.slot >= heartbeats->lease_count ||
                    heartbeats->leases[member.slot].check == NULL)
                        continue;
                has_check = has_check || is_current(heartbeats, member);
                has_failure |=
                    heartbeats->leases[member.slot].failed_review == heartbeats->review_count;
        }
        if (!has_check)
                heartbeats_end_lease(heartbeats, slot);
        else if (has_failure)
                heartbeats_save_slot(heartbeats, slot);
}

static void review_hosts(struct heartbeats *heartbeats)
{
        void *at = json_object_iter(heartbeats->hosts);

        heartbeats->review_count++;
        while (at != NULL) {
                const uint32_t slot = (uint32_t)json_integer_value(json_object_iter_value(at));

                at = json_object_iter_next(heartbeats->hosts, at);
                review_host(heartbeats, slot);
        }
        heartbeats->wants_review = false;
}

static void on_edges(uv_async_t *async)
{
        struct heartbeats *heartbeats = async->data;
        uint32_t slots[HEARTBEATS_SLICE];
        const unsigned n = beat_table_take_edges(heartbeats->table, slots, HEARTBEATS_SLICE);

        for (unsigned i = 0; i < n; i++)
                report_edge(heartbeats, slots[i]);
        if (n == HEARTBEATS_SLICE)
                uv_async_send(async);
}

// Loads may change with every datagram, so they are sampled.
static void on_tick(uv_timer_t *timer)
{
        struct heartbeats *heartbeats = timer->data;
        uint32_t slots[HEARTBEATS_SLICE];
        const unsigned n = beat_table_take_loads(heartbeats->table, slots, HEARTBEATS_SLICE);

        for (unsigned i = 0; i < n; i++) {
                struct local_check_entry *check = heartbeats->leases[slots[i]].check;
                struct beat_view view;

                if (check == NULL)
                        continue;
                beat_table_read(heartbeats->table, slots[i], &view);
                local_report_load(heartbeats->options.local, check, view.load);
        }
        heartbeats->tick_count++;
        if (heartbeats->wants_review && heartbeats->tick_count % HEARTBEATS_FLUSH_TICKS == 0)
                review_hosts(heartbeats);
        heartbeats_save_tick(heartbeats);
}

static void wake(void *async)
{
        uv_async_send(async);
}

static void on_renewed(void *arg, uint32_t slot, enum check_health health)
{
        const struct heartbeats *heartbeats = arg;

        beat_table_renew(heartbeats->table, slot, status_of(health));
}

static void on_redefined(void *arg, uint32_t slot, int64_t ttl_ns)
{
        const struct heartbeats *heartbeats = arg;

        beat_table_set_ttl(heartbeats->table, slot, ttl_ms_of(ttl_ns));
}

static void on_removed(void *arg, uint32_t slot)
{
        heartbeats_end_lease(arg, slot);
}

int heartbeats_make_table(struct heartbeats *heartbeats)
{
        const struct local_ttl_owner owner = {.renewed = on_renewed,
                                              .redefined = on_redefined,
                                              .removed = on_removed,
                                              .arg = heartbeats};
        struct beat_table *table;
        int ret;

        if (heartbeats->table != NULL)
                return 0;
        table = beat_table_create(page_source_kernel(), wake, &heartbeats->edges);
        if (table == NULL)
                return -ENOMEM;
        ret = uv_async_init(heartbeats->options.loop, &heartbeats->edges, on_edges);
        if (ret < 0) {
                beat_table_destroy(table);
                return ret;
        }
        heartbeats->table = table;
        uv_timer_init(heartbeats->options.loop, &heartbeats->timer);
        heartbeats->edges.data = heartbeats->timer.data = heartbeats;
        uv_timer_start(&heartbeats->timer, on_tick, HEARTBEATS_TICK_MS, HEARTBEATS_TICK_MS);
        local_set_ttl_owner(heartbeats->options.local, &owner);
        heartbeats_reach_slot(heartbeats, 0);
        return 0;
}

void heartbeats_reach_slot(struct heartbeats *heartbeats, uint32_t slot)
{
        while (heartbeats->lease_count <= slot) {
                ARRAY_RESERVE(heartbeats->leases, heartbeats->lease_count,
                              heartbeats->lease_capacity);
                heartbeats->leases[heartbeats->lease_count++] = (struct heartbeats_lease){0};
        }
}

uint32_t heartbeats_take_slot(struct heartbeats *heartbeats)
{
        uint32_t slot = heartbeats->first_free;

        if (slot != 0 && beat_table_is_quiet(heartbeats->table, heartbeats->leases[slot].epoch)) {
                heartbeats->first_free = heartbeats->leases[slot].next_free;
                return slot;
        }
        if (heartbeats->lease_count == BEAT_SLOT_LIMIT)
                return 0;
        slot = (uint32_t)heartbeats->lease_count;
        heartbeats_reach_slot(heartbeats, slot);
        return slot;
}

void heartbeats_free_slot(struct heartbeats *heartbeats, uint32_t slot)
{
        heartbeats->leases[slot] =
            (struct heartbeats_lease){.epoch = beat_table_remove(heartbeats->table, slot)};
        if (heartbeats->first_free == 0)
                heartbeats->first_free = slot;
        else
                heartbeats->leases[heartbeats->last_free].next_free = slot;
        heartbeats->last_free = slot;
}

int heartbeats_lease_check(struct heartbeats *heartbeats, uint32_t slot, const char *id,
                           struct beat_spec spec)
{
        struct local_check_entry *check;
        int ret = local_delegate_ttl(heartbeats->options.local, id, slot, &check);

        if (ret < 0)
                return ret;
        spec.ttl_ms = ttl_ms_of(local_entry_check(check)->ttl_ns);
        spec.status = status_of(local_entry_health(check));
        // Only a host's slot needs memory.
        (void)beat_table_put(heartbeats->table, slot, &spec);
        heartbeats->leases[slot].check = check;
        heartbeats->used_count++;
        return 0;
}

int heartbeats_lease_host(struct heartbeats *heartbeats, uint32_t slot, const char *name,
                          uint64_t list_hash, const struct beat_spec *spec)
{
        char *copy = strdup(name);

        if (copy == NULL || beat_table_put(heartbeats->table, slot, spec) < 0 ||
            json_object_set_new_nocheck(heartbeats->hosts, name, json_integer(slot)) < 0) {
                free(copy);
                return -ENOMEM;
        }
        heartbeats->leases[slot] = (struct heartbeats_lease){.host = copy, .list_hash = list_hash};
        heartbeats->used_count++;
        return 0;
}

void heartbeats_end_lease(struct heartbeats *heartbeats, uint32_t slot)
{
        char *host = heartbeats->leases[slot].host;

        if (host != NULL)
                json_object_del(heartbeats->hosts, host);
        else
                heartbeats->wants_review = true;
        free(host);
        heartbeats->used_count--;
        heartbeats_free_slot(heartbeats, slot);
        heartbeats_save_slot(heartbeats, slot);
}

int heartbeats_create(struct heartbeats **out, const struct heartbeats_options *options,
                      char *error, size_t error_size)
{
        struct heartbeats *heartbeats = memory_get_zeroed(1, sizeof(*heartbeats));

        *out = heartbeats;
        heartbeats->options = *options;
        heartbeats->hosts = json_object();
        if (heartbeats->hosts == NULL) {
                snprintf(error, error_size, "out of memory");
                return -ENOMEM;
        }
        if (options->config->data_dir[0] == '\0' || options->config->ports.beat < 0)
                return 0;
        return heartbeats_restore(heartbeats, error, error_size);
}

int heartbeats_start(struct heartbeats *heartbeats, struct runtime *runtime, char *error,
                     size_t error_size)
{
        heartbeats->runtime = runtime;
        if (heartbeats->used_count == 0 && heartbeats->options.config->ports.beat <= 0)
                return 0;
        return heartbeats_listen(heartbeats, error, error_size);
}

static void free_heartbeats(struct heartbeats *heartbeats)
{
        for (size_t i = 0; i < heartbeats->lease_count; i++)
                free(heartbeats->leases[i].host);
        for (size_t i = 0; i < RUNTIME_LCORE_MAX; i++)
                free(heartbeats->handlers[i]);
        beat_table_destroy(heartbeats->table);
        json_decref(heartbeats->hosts);
        free(heartbeats->checkpoint.bytes);
        free(heartbeats->leases);
        free(heartbeats);
}

static void on_timer_closed(uv_handle_t *timer)
{
        free_heartbeats(timer->data);
}

static void on_edges_closed(uv_handle_t *edges)
{
        struct heartbeats *heartbeats = edges->data;

        uv_close((uv_handle_t *)&heartbeats->timer, on_timer_closed);
}

void heartbeats_destroy(struct heartbeats *take_heartbeats)
{
        struct heartbeats *heartbeats = take_heartbeats;

        if (heartbeats == NULL)
                return;
        if (heartbeats->sockets != NULL) {
                beat_sockets_close(heartbeats->sockets);
                heartbeats_save_all(heartbeats);
        }
        heartbeats_journal_close(heartbeats->journal);
        if (heartbeats->table == NULL) {
                free_heartbeats(heartbeats);
                return;
        }
        local_set_ttl_owner(heartbeats->options.local, NULL);
        uv_timer_stop(&heartbeats->timer);
        uv_close((uv_handle_t *)&heartbeats->edges, on_edges_closed);
}

bool heartbeats_metrics(const struct heartbeats *heartbeats, struct heartbeats_metrics *out)
{
        if (heartbeats == NULL || heartbeats->table == NULL)
                return false;
        beat_table_counters(heartbeats->table, &out->counters);
        out->slot_count = heartbeats->used_count;
        out->bytes = beat_table_bytes(heartbeats->table);
        return true;
}
