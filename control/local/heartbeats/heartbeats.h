#ifndef LICTOR_HEARTBEATS_H
#define LICTOR_HEARTBEATS_H

// The agent's side of heartbeats: grants slots and keys, saves them, and passes the data plane's
// edges to the local state. There is no port, thread or file before the first grant.
// Control thread only.

#include "control/local/services/local.h"
#include "dataplane/heartbeat/beat.h"

struct heartbeats;

// All borrowed until heartbeats_destroy().
struct heartbeats_options {
        uv_loop_t *loop;
        const struct log *log;
        const struct config *config;
        struct local_state *local;
};

/**
 * Take over the checks with saved grants; right after the first local_configure().
 * @out     to be destroyed after a failure, too.
 * returns  0, or a negative errno with a line in @error.
 */
int heartbeats_create(struct heartbeats **out, const struct heartbeats_options *options,
                      char *error, size_t error_size);

/** Receive on the runtime's lcores, too; at once if grants were saved. returns  as above. */
int heartbeats_start(struct heartbeats *heartbeats, struct runtime *runtime, char *error,
                     size_t error_size);

/** Save and free, in the loop's next turns. After runtime_stop(). NULL is allowed. */
void heartbeats_destroy(struct heartbeats *take_heartbeats);

/** @grant  borrowed; NULL after a refusal or a removal. Called once, perhaps before return. */
typedef void (*heartbeats_done_fn)(void *arg, const struct local_result *result,
                                   const json_t *grant);

/** Grant a TTL check a slot, or repeat its grant. @done  called once that is on the disk. */
void heartbeats_grant_check(struct heartbeats *heartbeats, const char *check_id,
                            heartbeats_done_fn done, void *arg);

/** The same for a host's array of check ids. Another list under the same name gets another key. */
void heartbeats_grant_host(struct heartbeats *heartbeats, const char *name, const json_t *check_ids,
                           heartbeats_done_fn done, void *arg);

/** Revoke a grant; success also when there was none, 403 with heartbeats off. The checks stay. */
void heartbeats_revoke_check(struct heartbeats *heartbeats, const char *check_id,
                             heartbeats_done_fn done, void *arg);
void heartbeats_revoke_host(struct heartbeats *heartbeats, const char *name,
                            heartbeats_done_fn done, void *arg);

struct heartbeats_metrics {
        struct beat_counters counters;
        size_t slot_count;
        size_t bytes; // in the data plane
};

/** returns  false while heartbeats are not in use. @heartbeats  may be NULL. */
bool heartbeats_metrics(const struct heartbeats *heartbeats, struct heartbeats_metrics *out);

#endif
