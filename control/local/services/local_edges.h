#ifndef CONTROL_LOCAL_SERVICES_LOCAL_EDGES_H
#define CONTROL_LOCAL_SERVICES_LOCAL_EDGES_H

// Checks that the data plane watches, by heartbeats or by probes. It reports only edges, the
// changes of a check's status. Reporting one just queues it, so a ring may be emptied in one go:
// edges are applied in the loop's next turns, a slice at a time, and go to the catalog in batches.
// Control thread only.

#include "control/base/bytes/histogram.h"
#include "control/local/checks/status.h"
#include "control/local/services/local.h"

// A check of the local state. It is also the @owner that check_start() is given.
struct local_check_entry;

// Who keeps the deadlines of delegated TTL checks. @slot is what local_delegate_ttl() was given.
// The functions must not change the local state.
struct local_ttl_owner {
        /** The check was renewed over HTTP: restart its TTL, and take @health for its status. */
        void (*renewed)(void *arg, uint32_t slot, enum check_health health);
        /** It was registered again and keeps its status: restart its TTL, which may differ. */
        void (*redefined)(void *arg, uint32_t slot, int64_t ttl_ns);
        /** It was deregistered or has no TTL any more. Its entry is not valid after the call. */
        void (*removed)(void *arg, uint32_t slot);
        void *arg;
};

/**
 * Set the one owner; it is copied. NULL, at the agent's stop, ends the calls and leaves the checks
 * delegated, so that the next start finds them with their last status and a whole TTL.
 */
void local_set_ttl_owner(struct local_state *local, const struct local_ttl_owner *owner);

/**
 * Hand a TTL check's deadline to the owner, who starts a whole TTL now. After a restart this is to
 * be repeated, in the same turn of the loop as the first local_configure().
 * @out     valid until the owner's removed().
 * returns  0; -ENOENT without such a check; -EINVAL if it has no TTL; -EEXIST if it is delegated.
 */
int local_delegate_ttl(struct local_state *local, const char *check_id, uint32_t slot,
                       struct local_check_entry **out);

/** Take the deadline back: the control thread starts a whole TTL. removed() is not called. */
void local_reclaim_ttl(struct local_state *local, struct local_check_entry *entry);

/** Whether a check is delegated; if so, @slot is set. */
bool local_delegated_slot(const struct local_state *local, const char *check_id, uint32_t *slot);

/** An entry's id, TTL and status; borrowed until a change. */
const struct local_check *local_entry_check(const struct local_check_entry *entry);

/** An entry's status as last reported, even if that edge has not been applied yet. */
enum check_health local_entry_health(const struct local_check_entry *entry);

/**
 * Report a check's new status, with thresholds applied. It replaces an edge that still waits; one
 * that changes nothing is dropped. Edges to critical are subject to dataplane.panic_share.
 * @output    borrowed; "" for none.
 * @stamp_ns  CLOCK_MONOTONIC, read by the lcore that saw the edge.
 */
void local_report_edge(struct local_state *local, struct local_check_entry *entry,
                       enum check_health health, const char *output, uint64_t stamp_ns);

/** Report that a TTL has run out: an edge to critical, with the usual output. */
void local_report_expiry(struct local_state *local, struct local_check_entry *entry,
                         uint64_t stamp_ns);

/** Exempt a pending edge from dataplane.panic_share: the instance itself has reported it. */
void local_confirm_edge(struct local_state *local, struct local_check_entry *entry);

/**
 * Report the load of a check's service instance when it has changed: 0 is idle or unknown, 255
 * saturated. The instance's SRV weight moves towards it by itself. Nothing is written to the log.
 */
void local_report_load(struct local_state *local, struct local_check_entry *entry, uint8_t load);

struct local_edge_metrics {
        uint64_t applied, batches, panics; // since the start
        size_t backlog;                    // edges not yet sent to the catalog
        size_t held, panicking_services;   // by dataplane.panic_share
};

/** The figures for metrics. */
void local_edge_metrics(const struct local_state *local, struct local_edge_metrics *out);

/** The times from an edge's stamp until this agent's DNS had it; borrowed for the state's life. */
const struct histogram *local_edge_to_answer(const struct local_state *local);

#endif
