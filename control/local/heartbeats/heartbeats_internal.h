#ifndef LICTOR_HEARTBEATS_INTERNAL_H
#define LICTOR_HEARTBEATS_INTERNAL_H

#include "control/local/heartbeats/heartbeats.h"
#include "control/local/heartbeats/journal.h"
#include "control/local/services/local_edges.h"
#include "dataplane/heartbeat/beat_io.h"

#define BEATS_TICK_MS     100u
#define BEATS_FLUSH_TICKS (1000 / BEATS_TICK_MS)
// Slots handled in one turn of the loop.
#define BEATS_SLICE 4096u

// Whom a slot belongs to: a check, a host, or nobody.
struct beats_lease {
        struct local_check_entry *check;
        char *host;
        uint64_t list_hash; // of a host's check ids
        uint64_t epoch;     // of a free slot's removal
        uint32_t next_free;
        uint32_t failed_review; // the review of hosts that follows a check's last failure
};

struct beats {
        struct beats_options options;
        struct beat_table *table; // NULL until the first grant, as are the handles below
        uv_async_t edges;
        uv_timer_t timer;
        struct beats_lease *leases; // by slot
        size_t lease_count, lease_capacity, used_count;
        uint32_t first_free, last_free; // a queue, the oldest removal first
        json_t *hosts;                  // slots by name
        uint32_t review_count;
        bool wants_review; // a check has failed or gone since the last review of hosts

        struct runtime *runtime;
        bool has_lanes;
        struct config_listen listen;
        uint16_t port;
        struct beat_sockets *sockets; // NULL until it listens
        struct handler *handlers[RUNTIME_LCORE_MAX];

        struct beats_journal *journal; // NULL without a data directory
        struct byte_buffer checkpoint; // the journal's next contents, while they are collected
        uint32_t checkpoint_slot;      // the next one to add; 0 between checkpoints
        uint64_t checkpoint_changes;   // datagrams and records counted at the last one
        uint64_t record_count, tick_count;
};

static inline bool beats_is_leased(const struct beats_lease *lease)
{
        return lease->check != NULL || lease->host != NULL;
}

// beats.c: the table and the leases. Failures are negative errnos.
int beats_make_table(struct beats *beats);
// A slot that may be filled, or 0 when all are taken.
uint32_t beats_take_slot(struct beats *beats);
// Extends the leases to include a slot.
void beats_reach_slot(struct beats *beats, uint32_t slot);
// Returns a slot that is not leased.
void beats_free_slot(struct beats *beats, uint32_t slot);
// Fill a slot. A check brings its own TTL and status.
int beats_lease_check(struct beats *beats, uint32_t slot, const char *id, struct beat_spec spec);
int beats_lease_host(struct beats *beats, uint32_t slot, const char *name, uint64_t list_hash,
                     const struct beat_spec *spec);
void beats_end_lease(struct beats *beats, uint32_t slot);

// listen.c: opens the port, unless it is open.
int beats_listen(struct beats *beats, char *error, size_t error_size);
// A new array of the addresses that take heartbeats, the one for local senders first.
json_t *beats_addresses(const struct beats *beats);

// saved.c: keeps grants in the journal.
int beats_restore(struct beats *beats, char *error, size_t error_size);
void beats_save_slot(struct beats *beats, uint32_t slot);
void beats_save_all(struct beats *beats);
// Called every BEATS_TICK_MS.
void beats_save_tick(struct beats *beats);

#endif
