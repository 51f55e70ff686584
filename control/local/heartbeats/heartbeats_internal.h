#ifndef LICTOR_HEARTBEATS_INTERNAL_H
#define LICTOR_HEARTBEATS_INTERNAL_H

#include "control/local/heartbeats/heartbeats.h"
#include "control/local/heartbeats/journal.h"
#include "control/local/services/local_edges.h"
#include "dataplane/heartbeat/beat_io.h"

#define HEARTBEATS_TICK_MS     100u
#define HEARTBEATS_FLUSH_TICKS (1000 / HEARTBEATS_TICK_MS)
// Slots handled in one turn of the loop.
#define HEARTBEATS_SLICE 4096u

// Whom a slot belongs to: a check, a host, or nobody.
struct heartbeats_lease {
        struct local_check_entry *check;
        char *host;
        uint64_t list_hash; // of a host's check ids
        uint64_t epoch;     // of a free slot's removal
        uint32_t next_free;
        uint32_t failed_review; // the review of hosts that follows a check's last failure
};

struct heartbeats {
        struct heartbeats_options options;
        struct beat_table *table; // NULL until the first grant, as are the handles below
        uv_async_t edges;
        uv_timer_t timer;
        struct heartbeats_lease *leases; // by slot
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

        struct heartbeats_journal *journal; // NULL without a data directory
        struct byte_buffer checkpoint;      // the journal's next contents, while they are collected
        uint32_t checkpoint_slot;           // the next one to add; 0 between checkpoints
        uint64_t checkpoint_changes;        // datagrams and records counted at the last one
        uint64_t record_count, tick_count;
};

static inline bool heartbeats_is_leased(const struct heartbeats_lease *lease)
{
        return lease->check != NULL || lease->host != NULL;
}

// heartbeats.c: the table and the leases. Failures are negative errnos.
int heartbeats_make_table(struct heartbeats *heartbeats);
// A slot that may be filled, or 0 when all are taken.
uint32_t heartbeats_take_slot(struct heartbeats *heartbeats);
// Extends the leases to include a slot.
void heartbeats_reach_slot(struct heartbeats *heartbeats, uint32_t slot);
// Returns a slot that is not leased.
void heartbeats_free_slot(struct heartbeats *heartbeats, uint32_t slot);
// Fill a slot. A check brings its own TTL and status.
int heartbeats_lease_check(struct heartbeats *heartbeats, uint32_t slot, const char *id,
                           struct beat_spec spec);
int heartbeats_lease_host(struct heartbeats *heartbeats, uint32_t slot, const char *name,
                          uint64_t list_hash, const struct beat_spec *spec);
void heartbeats_end_lease(struct heartbeats *heartbeats, uint32_t slot);

// listen.c: opens the port, unless it is open.
int heartbeats_listen(struct heartbeats *heartbeats, char *error, size_t error_size);
// A new array of the addresses that take heartbeats, the one for local senders first.
json_t *heartbeats_addresses(const struct heartbeats *heartbeats);

// saved.c: keeps grants in the journal.
int heartbeats_restore(struct heartbeats *heartbeats, char *error, size_t error_size);
void heartbeats_save_slot(struct heartbeats *heartbeats, uint32_t slot);
void heartbeats_save_all(struct heartbeats *heartbeats);
// Called every HEARTBEATS_TICK_MS.
void heartbeats_save_tick(struct heartbeats *heartbeats);

#endif
