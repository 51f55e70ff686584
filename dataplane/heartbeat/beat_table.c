// The control thread's side of the table. Address space for all slots is mapped at once, so that
// none ever moves; only the pages in use take memory.

#include <errno.h>
#include <stdlib.h>

#include "dataplane/heartbeat/beat_internal.h"

#define SLOTS_BYTES (BEAT_SLOT_LIMIT * sizeof(struct beat_slot))
#define LINKS_BYTES (BEAT_SLOT_LIMIT * sizeof(struct wheel_link))
// Slots whose links share a cache line belong to one wheel.
#define WHEEL_STRIDE (LICTOR_CACHE_LINE / sizeof(struct wheel_link))

// Fewer slots are not worth two huge pages.
#define HUGE_FROM_SLOT 65536u

static void prefer_huge(const struct beat_table *table, bool huge)
{
        if (table->pages.prefer_huge == NULL)
                return;
        table->pages.prefer_huge(table->pages.context, table->slots, PAGE_HUGE_BYTES, huge);
        table->pages.prefer_huge(table->pages.context, table->links, PAGE_HUGE_BYTES, huge);
}

struct beat_table *beat_table_create(struct page_source pages, void (*wake)(void *arg), void *arg)
{
        struct beat_table *table = pages.map(pages.context, sizeof(*table));

        if (table == NULL)
                return NULL;
        table->pages = pages;
        table->wake = wake;
        table->arg = arg;
        table->unix_offset_us = INT64_MAX;
        table->slots = pages.map(pages.context, SLOTS_BYTES);
        table->links = pages.map(pages.context, LINKS_BYTES);
        if (table->slots == NULL || table->links == NULL) {
                beat_table_destroy(table);
                return NULL;
        }
        prefer_huge(table, false);
        return table;
}

static void unmap(struct page_source pages, void *take_memory, size_t bytes)
{
        if (take_memory != NULL)
                pages.unmap(pages.context, take_memory, bytes);
}

void beat_table_destroy(struct beat_table *take_table)
{
        struct beat_table *table = take_table;

        if (table == NULL)
                return;
        for (uint32_t i = 1; table->slots != NULL && i < atomic_load(&table->slot_end); i++)
                free(table->slots[i].host);
        unmap(table->pages, table->lanes, table->lane_count * sizeof(*table->lanes));
        unmap(table->pages, table->links, LINKS_BYTES);
        unmap(table->pages, table->slots, SLOTS_BYTES);
        unmap(table->pages, table, sizeof(*table));
}

static void order_visit(struct beat_table *table, uint32_t slot)
{
        if (table->wheel_count > 0)
                (void)dirty_set_add(&table->lanes[slot / WHEEL_STRIDE % table->wheel_count].orders,
                                    slot);
}

int beat_table_start(struct beat_table *table, unsigned lane_count, unsigned wheel_count)
{
        table->lanes = table->pages.map(table->pages.context, lane_count * sizeof(*table->lanes));
        if (table->lanes == NULL)
                return -ENOMEM;
        table->lane_count = lane_count;
        table->wheel_count = wheel_count;
        for (unsigned i = 0; i < lane_count; i++) {
                table->lanes[i].table = table;
                table->lanes[i].wheel.links = table->links;
        }
        for (uint32_t slot = 1; slot < atomic_load(&table->slot_end); slot++)
                order_visit(table, slot);
        return 0;
}

struct beat_lane *beat_table_lane(struct beat_table *table, unsigned index)
{
        return &table->lanes[index];
}

static size_t host_bytes(uint32_t member_count)
{
        return sizeof(struct beat_host) + member_count * sizeof(uint64_t);
}

static int replace_host(struct beat_table *table, struct beat_slot *s, uint32_t member_count)
{
        if (s->host != NULL)
                table->host_bytes -= host_bytes(s->host->member_count);
        free(s->host);
        s->host = NULL;
        if (member_count == 0)
                return 0;
        s->host = calloc(1, host_bytes(member_count));
        if (s->host == NULL)
                return -ENOMEM;
        s->host->member_count = member_count;
        table->host_bytes += host_bytes(member_count);
        return 0;
}

int beat_table_put(struct beat_table *table, uint32_t slot, const struct beat_spec *spec)
{
        struct beat_slot *s = &table->slots[slot];

        if (replace_host(table, s, spec->member_count) < 0)
                return -ENOMEM;
        memcpy(s->key, spec->key, sizeof(s->key));
        atomic_store(&s->ttl_ms, spec->ttl_ms);
        atomic_store(&s->sequence, spec->sequence);
        atomic_store(&s->ahead, 0);
        atomic_store(&s->state, state_renewed(0, atomic_load(&table->run_ms), spec->status));
        atomic_store(&s->generation, spec->generation);
        if (slot >= atomic_load(&table->slot_end)) {
                if (slot >= HUGE_FROM_SLOT && atomic_load(&table->slot_end) <= HUGE_FROM_SLOT)
                        prefer_huge(table, true);
                // Takes the link's page fault here instead of on an lcore.
                table->links[slot].next = 0;
                atomic_store(&table->slot_end, slot + 1);
        }
        order_visit(table, slot);
        return 0;
}

uint64_t beat_table_remove(struct beat_table *table, uint32_t slot)
{
        atomic_store(&table->slots[slot].generation, 0);
        return atomic_fetch_add(&table->epoch, 1) + 1;
}

bool beat_table_is_quiet(const struct beat_table *table, uint64_t epoch)
{
        for (unsigned i = 0; i < table->lane_count; i++)
                if (atomic_load(&table->lanes[i].epoch) < epoch)
                        return false;
        return true;
}

void beat_table_set_member(struct beat_table *table, uint32_t host, uint32_t position,
                           struct beat_member member)
{
        atomic_store(&table->slots[host].host->members[position],
                     (uint64_t)member.generation << 32 | member.slot);
}

struct beat_member beat_table_member(const struct beat_table *table, uint32_t host,
                                     uint32_t position)
{
        const uint64_t word = atomic_load(&table->slots[host].host->members[position]);

        return (struct beat_member){.slot = (uint32_t)word, .generation = (uint32_t)(word >> 32)};
}

static void restart(struct beat_table *table, uint32_t slot, uint64_t kept, uint64_t set)
{
        _Atomic uint64_t *state = &table->slots[slot].state;
        uint64_t old = atomic_load(state), renewed;

        do {
                renewed = state_renewed(old, atomic_load(&table->run_ms), (old & kept) | set);
        } while (!atomic_compare_exchange_weak(state, &old, renewed));
}

void beat_table_renew(struct beat_table *table, uint32_t slot, enum lictor_beat_status status)
{
        restart(table, slot, STATE_HEARD | STATE_LOAD, status);
}

void beat_table_set_ttl(struct beat_table *table, uint32_t slot, uint32_t ttl_ms)
{
        restart(table, slot, STATE_HEARD | STATE_LOAD | STATE_STATUS | STATE_EXPIRED, 0);
        atomic_store(&table->slots[slot].ttl_ms, ttl_ms);
        order_visit(table, slot);
}

void beat_table_read(const struct beat_table *table, uint32_t slot, struct beat_view *out)
{
        const struct beat_slot *s = &table->slots[slot];
        const uint64_t state = atomic_load(&s->state);

        *out = (struct beat_view){
            .spec.generation = atomic_load(&s->generation),
            .spec.sequence = atomic_load(&s->sequence),
            .spec.ttl_ms = atomic_load(&s->ttl_ms),
            .spec.member_count = s->host != NULL ? s->host->member_count : 0,
            .spec.status = (enum lictor_beat_status)(state & STATE_STATUS),
            .is_expired = (state & STATE_EXPIRED) != 0,
            .load = (uint8_t)(state >> STATE_LOAD_SHIFT),
            .edge_ns = atomic_load(&s->edge_ns),
        };
        memcpy(out->spec.key, s->key, sizeof(s->key));
}

// Unix time without its forward steps, which would put a new sender ahead of an earlier one.
static uint64_t steady_unix_us(struct beat_table *table, struct beat_time now)
{
        const uint64_t monotonic_us = now.monotonic_ns / 1000;
        const int64_t offset_us = (int64_t)now.unix_us - (int64_t)monotonic_us;

        if (offset_us < table->unix_offset_us)
                table->unix_offset_us = offset_us;
        return monotonic_us + (uint64_t)table->unix_offset_us;
}

uint64_t beat_table_next_sequence(struct beat_table *table, uint32_t slot, struct beat_time now)
{
        const uint64_t unix_us = steady_unix_us(table, now);
        const uint64_t last = atomic_load(&table->slots[slot].sequence);
        const uint64_t state = atomic_load(&table->slots[slot].state);

        if ((state & (STATE_HEARD | STATE_EXPIRED)) == STATE_HEARD)
                return last + 1 + state_silence_ms(state, atomic_load(&table->run_ms)) * 1000;
        return unix_us > last ? unix_us : last + 1;
}

unsigned beat_table_take_edges(struct beat_table *table, uint32_t out[], unsigned n)
{
        return dirty_set_take(&table->edges, out, n);
}

unsigned beat_table_take_loads(struct beat_table *table, uint32_t out[], unsigned n)
{
        return dirty_set_take(&table->loads, out, n);
}

void beat_table_counters(const struct beat_table *table, struct beat_counters *out)
{
        *out = (struct beat_counters){0};
        for (unsigned i = 0; i < table->lane_count; i++) {
                const struct beat_counters *c = &table->lanes[i].counters;

                for (unsigned v = 0; v < BEAT_VERDICT_COUNT; v++)
                        out->datagrams[v] += __atomic_load_n(&c->datagrams[v], __ATOMIC_RELAXED);
                out->stale_members += __atomic_load_n(&c->stale_members, __ATOMIC_RELAXED);
                out->expired += __atomic_load_n(&c->expired, __ATOMIC_RELAXED);
                out->pauses += __atomic_load_n(&c->pauses, __ATOMIC_RELAXED);
        }
}

size_t beat_table_bytes(const struct beat_table *table)
{
        return sizeof(*table) + table->lane_count * sizeof(*table->lanes) + table->host_bytes +
               atomic_load(&table->slot_end) * (sizeof(*table->slots) + sizeof(*table->links));
}
