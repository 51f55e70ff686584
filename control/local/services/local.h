#ifndef CONTROL_LOCAL_SERVICES_LOCAL_H
#define CONTROL_LOCAL_SERVICES_LOCAL_H

// The agent's local state: its node, the services and checks registered over HTTP or in its
// configuration, and their TTLs. Changes are pushed to the catalog and saved in the data directory.
// Control thread only.

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "control/base/log/log.h"
#include "control/config/config.h"
#include "control/local/services/local_catalog.h"
#include "control/state/fsm/propose.h"
#include "control/state/records/records.h"
#include "raft/files/files.h"

struct local_state;
struct hosts;
struct probes;
struct watch_hub;

/* Kinds of watches: a service by its id. */
enum local_watch_kind { LOCAL_WATCH_SERVICE };

// The agent's own ACL tokens.
enum local_token {
        LOCAL_TOKEN_AGENT,      // for the node and for removals
        LOCAL_TOKEN_DEFAULT,    // for what was registered without a token
        LOCAL_TOKEN_CONFIGURED, // likewise, in the configuration
};

struct local_options {
        uv_loop_t *loop;
        struct log_proposer *proposer; // borrowed for the state's life, like all below
        struct hosts *hosts;
        struct probes *probes; // NULL: the control thread runs all checks
        const struct log *log;
        const char *node_id;
        struct local_catalog *catalog;  // for anti-entropy; NULL: changes are only pushed
        const struct raft_files *files; // of the data directory; NULL: the kernel's
        struct store *store;            // what this agent's DNS answers from; may be NULL
        bool stamps_reports;            // for servers that keep them in order (report_order.h)
        // Told the damped load of a service instance when it moves; may be NULL.
        void (*on_load)(void *load_arg, const char *service_id, uint8_t load);
        void *load_arg;
        const struct tls_context *check_tls; // these two as in check_engine_options
        const char *check_server_name;
        const char *(*own_token)(void *token_arg, enum local_token which); // may be NULL
        bool (*has_acls)(void *token_arg); // whether the catalog judges by tokens; may be NULL
        void *token_arg;
        // A predecessor's local_check_states(), borrowed until the first local_configure(); or
        // NULL.
        const json_t *inherited;
};

/**
 * Create an empty local state.
 * returns  0 or a negative errno.
 */
int local_create(struct local_state **out, const struct local_options *options);

/** Free it, in the loop's next turns. NULL is allowed. */
void local_destroy(struct local_state *take_local);

/**
 * Apply a configuration, at the start and on each reload: the node, the services and checks in it
 * and, the first time, those saved in the data directory. Services and checks of the previous
 * configuration that are missing now are deregistered.
 * @config  borrowed until return, except data_dir and the node's name, which must not change.
 * @error   on failure one line for the operator; nothing has changed then.
 * returns  0 or a negative errno.
 */
int local_configure(struct local_state *local, const struct config *config, char *error,
                    size_t error_size);

/** Run anti-entropy now instead of at the next interval. */
void local_sync(struct local_state *local);

struct local_catalog_view;
/** Repair what has drifted in the node's rows as a server lists them, for those the store lacks. */
void local_review(struct local_state *local, const struct local_catalog_view *view,
                  bool is_filtered);

/** Stop repairing the node's rows when they change: the agent leaves, and the leader removes them.
 */
void local_stop_repairs(struct local_state *local);

// The result of a call, as an HTTP answer.
struct local_result {
        unsigned status; // HTTP status; 200 on success
        char text[512];  // "" on success
};

/** @result  borrowed until return. Called exactly once, perhaps before the call returns. */
typedef void (*local_done_fn)(void *arg, const struct local_result *result);

/**
 * Register a service or a check.
 * @definition  as a request's body, keys in canonical form (service_definition_schema and
 *              check_definition_schema); borrowed.
 * @replace_checks  remove checks of the service that the definition does not have.
 * @done        called when the change is on the disk and the catalog has answered, be it a
 *              refusal, or has not for a short time; may be NULL.
 */
void local_register_service(struct local_state *local, const json_t *definition,
                            bool replace_checks, local_done_fn done, void *arg);
void local_register_check(struct local_state *local, const json_t *definition, local_done_fn done,
                          void *arg);

/** Remove a service with its checks; success also when there was none. */
void local_deregister_service(struct local_state *local, const char *id, local_done_fn done,
                              void *arg);
/** Remove a check; success also when there was none. */
void local_deregister_check(struct local_state *local, const char *id, local_done_fn done,
                            void *arg);

/** Set the status of a TTL check and restart its TTL. @status "passing", "warning", "critical". */
void local_update_ttl(struct local_state *local, const char *check_id, const char *status,
                      const char *output, local_done_fn done, void *arg);

/** Begin or end maintenance. @service_id  "" for the node. @reason  "" for the default. */
void local_set_maintenance(struct local_state *local, const char *service_id, bool enable,
                           const char *reason, const char *token, local_done_fn done, void *arg);

// A check as it is listed: the catalog's part, and what only the agent knows.
struct local_check {
        struct catalog_check check;
        bool from_config;
        int64_t ttl_ns; // 0: not a TTL check
};

/** Walk services, by id. @cursor starts at 0. returns NULL at the end; borrowed until a change. */
const struct catalog_service *local_next_service(const struct local_state *local, size_t *cursor);
/** Walk checks, by id; as local_next_service(). */
const struct local_check *local_next_check(const struct local_state *local, size_t *cursor);
/**
 * The records of up to @max services, or checks, in the order of their IDs.
 * @after   an ID that need not exist; NULL: from the first.
 * returns  how many; they are borrowed until a change.
 */
size_t local_services_after(const struct local_state *local, const char *after,
                            const struct record *out[], size_t max);
size_t local_checks_after(const struct local_state *local, const char *after,
                          const struct record *out[], size_t max);
/** One service or NULL; borrowed until a change. */
const struct catalog_service *local_service(const struct local_state *local, const char *id);
/** One check or NULL; borrowed until a change. */
const struct local_check *local_check(const struct local_state *local, const char *id);
/** Numbers of services, checks and TTL checks. */
void local_counts(const struct local_state *local, size_t *services, size_t *checks, size_t *ttls);

/* Counted since the start. */
struct local_metrics {
        uint64_t sync_failures; /* changes that the catalog did not take */
        uint64_t check_changes; /* of a check's status */
};
void local_metrics(const struct local_state *local, struct local_metrics *out);

/** Set the number of nodes in the cluster; anti-entropy is less frequent in a larger one. */
void local_set_cluster_size(struct local_state *local, size_t node_count);

/** The token a service or a check was registered with, "" for none; borrowed until a change. */
const char *local_service_token(const struct local_state *local, const char *id);
/** See local_service_token(); a check without one has its service's. */
const char *local_check_token(const struct local_state *local, const char *id);

/** Watches of the state, which fire after a change. */
struct watch_hub *local_watches(const struct local_state *local);

/** The agent's node; borrowed until the next local_configure(). */
const struct catalog_node *local_node(const struct local_state *local);

/** The status and output of every check, for a successor. returns  NULL without memory. */
json_t *local_check_states(const struct local_state *local);

/** While held, no TTL expires and no alias changes. Afterwards every TTL starts anew. */
void local_hold_deadlines(struct local_state *local, bool is_held);

#endif
