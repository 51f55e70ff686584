#ifndef CONTROL_LOCAL_SERVICES_LOCAL_INTERNAL_H
#define CONTROL_LOCAL_SERVICES_LOCAL_INTERNAL_H

#include "control/base/bytes/rate_limit.h"
#include "control/base/bytes/timer_heap.h"
#include "control/local/probes/probes.h"
#include "control/local/services/definition/definition.h"
#include "control/local/services/edges_internal.h"
#include "control/local/services/local.h"
#include "control/local/services/local_proxies.h"
#include "control/state/store/watch.h"

// Consul's minimum for deregistering critical services.
#define LOCAL_REAP_MIN_MS 60000
// The first wait before a failed push is repeated; it doubles each time.
#define LOCAL_RETRY_MS     500
#define LOCAL_RETRY_MAX_MS 15000
// The longest wait of a client for its change to reach the catalog.
#define LOCAL_ANSWER_MS 500
// And for it to be saved.
#define LOCAL_DISK_MS 5000
// The interval of anti-entropy; a random time is added, a longer one in larger clusters.
#define LOCAL_SYNC_MS    60000
#define LOCAL_OUTPUT_MAX 4096
// Deadlines handled in one turn of the loop, as each may write a file.
#define LOCAL_DEADLINE_BURST 64
// Proposals of local_push_all() that may be unanswered at a time.
#define LOCAL_PUSH_WINDOW 512
// Rows that anti-entropy looks at in one turn of the loop.
#define LOCAL_SYNC_STEP 1024
// How the output of a check begins whose TTL has run out.
#define LOCAL_EXPIRED_TEXT "TTL expired"

struct local_service_entry {
        struct service_record *record;
        json_t *definition;
        bool from_config;
        bool marked;         // contained in the configuration being applied
        uint64_t saved;      // the change of files that saved it, by local_disk_added()
        uint32_t generation; // of the last change
        uint32_t pushed;     // the generation in the catalog
        uint32_t listed_in;  // the last review that had its row; 0: none
        struct local_check_entry *checks;
        struct service_edge edge;
};

enum local_deadline {
        LOCAL_DEADLINE_TTL,
        LOCAL_DEADLINE_REAP,
        LOCAL_DEADLINE_PUSH,
        LOCAL_DEADLINE_SETTLE,
        LOCAL_DEADLINE_ALIAS,
        LOCAL_DEADLINE_ANSWER,
        LOCAL_DEADLINE_DISK,
};

struct local_check_entry {
        struct local_check view;                                      // view.check is the record's
        struct local_check_entry *next_of_service, **link_of_service; // NULL: of the node
        struct check_record *record;
        struct local_service_entry *service; // NULL: of the node
        struct check_edge *edge;             // NULL: it has had none
        json_t *definition;
        struct probed_check *probe;  // in place of a runner
        struct check_runner *runner; // NULL: not run by the engine
        struct local_check_entry *next_alias;
        size_t output_max;
        bool marked;
        bool has_saved_state; // or will have soon
        uint64_t saved;       // as of a service
        uint32_t generation;
        uint32_t pushed;
        uint32_t listed_in;    // as of a service
        int64_t reap_after_ms; // 0: the service stays
        struct deadline ttl;
        struct deadline reap;
        struct deadline push;   // of a delayed change of the output
        struct deadline alias;  // of reading the checks it refers to
        struct deadline settle; // of a flapping check
        unsigned changes;       // of the status, each before the time below that the last one set
        uint64_t changes_until_ms;
};

// A service or check to remove from the catalog, kept until that is done.
struct local_removal {
        char *service_id; // "" for a check
        char *check_id;
};

// How far local_push_all() has come.
struct local_walk {
        size_t next; // position among the services, followed by the checks
        unsigned in_flight;
        bool is_open, is_stepping;
};

// How far the comparison with a store has come.
struct local_comparison {
        const struct store *store;
        enum { COMPARING_NOTHING, COMPARING_OWN, COMPARING_SERVICES, COMPARING_CHECKS } phase;
        size_t next;   // as of the walk, among the agent's own
        char *last_id; // among the catalog's rows; NULL before the first
        bool is_due_again;
};

struct local_drift {
        union store_row *suspects; // rows that differed, a reference each
        size_t suspect_count, suspect_capacity;
        bool is_found;
        bool listens; // to the store
        uint32_t review_count, node_listed_in;
        struct rate_limit repairs;
        uv_timer_t timer;
};

struct local_state {
        struct local_options options;
        char *node_id;
        char *data_dir;
        struct node_record *node;
        bool configured;
        bool loading; // reading the data directory
        bool node_pushed;
        bool node_in_flight;
        bool row_is_anothers; // the catalog had another node of this name, when last read
        bool scripts_local, scripts_remote;
        uint64_t output_interval_ms;

        struct local_service_entry **services; // sorted by id
        size_t service_count, service_capacity;
        struct local_check_entry **checks; // sorted by id
        size_t check_count, check_capacity;
        struct local_check_entry *node_checks; // checks without a service, linked in the same way
        struct local_check_entry *aliases;
        struct check_engine *engine;
        size_t output_max;
        bool discard_output;
        struct local_removal *removals;
        size_t removal_count, removal_capacity;
        struct local_walk walk;
        struct local_comparison comparison;
        struct local_drift drift;
        struct report_stamp stamp; // of the last report
        uint64_t unstamped_until_ms;

        struct watch_hub *watches;
        local_proxy_fn report_proxy; // may be NULL
        void *report_proxy_arg;
        struct timer_heap deadlines;
        bool is_held;   // by local_hold_deadlines()
        bool is_behind; // the last burst left deadlines that were due
        struct local_edges edges;
        uint64_t now_ms;
        uint32_t generation;
        uv_timer_t timer;       // for the soonest deadline
        uv_timer_t retry_timer; // for failed pushes
        uv_timer_t sync_timer;  // for anti-entropy
        uv_timer_t step_timer;  // for the next step of the comparison or the walk
        uint64_t retry_ms;      // the next wait
        uint64_t random;
        struct local_metrics figures;
        struct log_limit failures_told, reads_told;
        size_t cluster_size;
        struct local_disk *durable;
        json_t *expiries;       // when TTLs expire; only while loading
        size_t reference_count; // one for each timer and each running proposal
        bool closing;
};

// local.c
void local_release(struct local_state *local);

// local_log.c: tell the operator that the catalog did not take a change, or that a check has
// another status now. @how  "is", or "missed TTL, is".
void local_report_failure(struct local_state *local, const char *what, const char *error);
void local_report_change(struct local_state *local, struct local_check_entry *entry,
                         const char *how, const char *status, const char *output);
void local_report_settled(struct local_state *local, struct local_check_entry *entry);
// Count a change without a line. returns  false while the check is known to flap.
bool local_count_change(struct local_state *local, struct local_check_entry *entry);

// local_tables.c: the sorted arrays.
struct local_service_entry *local_find_service(const struct local_state *local, const char *id);
struct local_check_entry *local_find_check(const struct local_state *local, const char *id);
struct local_service_entry *local_add_service_entry(struct local_state *local, const char *id);
struct local_check_entry *local_add_check_entry(struct local_state *local, const char *id);
// A service's checks have to be dropped before.
void local_drop_service_entry(struct local_state *local, struct local_service_entry *entry);
void local_drop_check_entry(struct local_state *local, struct local_check_entry *entry);
// Adds a check to the list of its service, which must exist, or of the node.
void local_link_check(struct local_state *local, struct local_check_entry *entry);
void local_free_tables(struct local_state *local);

// local_change.c: change the tables without pushing that. 0 or -ENOMEM.
int local_put_service(struct local_state *local, const json_t *definition, bool from_config,
                      bool replace_checks);
int local_put_check(struct local_state *local, const json_t *definition, bool from_config);
// Copies the services' names and tags into their checks.
void local_refresh_checks(struct local_state *local);
int local_put_maintenance(struct local_state *local, const char *check_id, const char *service_id,
                          const char *reason, const char *token);
int local_set_check_state(struct local_state *local, struct local_check_entry *entry,
                          const char *status, const char *output);
// Takes tags from the catalog, for a service with EnableTagOverride.
void local_take_tags(struct local_state *local, struct local_service_entry *entry,
                     const struct text_list *tags);
void local_forget_service(struct local_state *local, struct local_service_entry *entry);
void local_forget_check(struct local_state *local, struct local_check_entry *entry);

// local.c: sets a check's state and pushes it, later if only the output has changed.
void local_note_state(struct local_state *local, struct local_check_entry *entry,
                      const char *status, const char *output, local_done_fn done, void *arg);

// local_checks.c: checks that the engine runs.
int local_checks_open(struct local_state *local);
void local_checks_close(struct local_state *local);
// Runs a check as its definition says, until it is stopped.
void local_start_check(struct local_state *local, struct local_check_entry *entry);
void local_stop_check(struct local_state *local, struct local_check_entry *entry);

// local_alias.c: alias checks.
void local_start_alias(struct local_state *local, struct local_check_entry *entry);
void local_stop_alias(struct local_state *local, struct local_check_entry *entry);
void local_run_alias(struct local_state *local, struct local_check_entry *entry);
// Updates aliases after a change of a check of the service, or of the node with "".
void local_touch_aliases(struct local_state *local, const char *service_id);
void local_on_catalog_change(void *arg, const char *node);

// local_proxies.c: after a registration; does nothing for other services.
void local_report_proxy(const struct local_state *local, const struct local_service_entry *entry);

// local_stamp.c: the order of reports, and what follows from their results.
struct report_stamp local_next_stamp(struct local_state *local);
// returns  whether a report was turned down only for its stamp, so that the present state is to be
//          reported at once.
bool local_must_report_again(struct local_state *local, struct report_stamp sent,
                             const struct fsm_result *result);
// returns  whether the catalog has the change; if not, logs @failed and schedules a retry.
bool local_push_note_result(struct local_state *local, const struct fsm_result *result,
                            const char *failed);

// local_drift.c: notices when the catalog's rows of this node change. Opening takes a reference for
// drift.timer.
void local_drift_open(struct local_state *local);

// local_push.c: pushes changes to the catalog.
void local_push_begin_register(struct local_state *local, struct command *command);
// Goes on with local_push_all().
void local_push_walk(struct local_state *local);
void local_push_node(struct local_state *local);
void local_push_service(struct local_state *local, const struct local_service_entry *entry,
                        local_done_fn done, void *arg);
void local_push_check(struct local_state *local, const struct local_check_entry *entry,
                      local_done_fn done, void *arg);
// One of the two ids is "".
void local_push_removal(struct local_state *local, const char *service_id, const char *check_id,
                        local_done_fn done, void *arg);
// Pushes everything that the catalog lacks.
void local_push_all(struct local_state *local);
// Ends a client's wait after LOCAL_ANSWER_MS; @push  owns the deadline.
void local_push_answer(void *push);

// local_anti_entropy.c: anti-entropy.
// The factor of that random time in a cluster of this size.
unsigned local_sync_scale(size_t node_count);
// Schedules anti-entropy after a short wait, which doubles each time.
void local_sync_soon(struct local_state *local);
// The next wait after a failure, which doubles.
uint64_t local_retry_delay_ms(struct local_state *local);
// The wait while no leader is in reach, which stays short.
uint64_t local_outage_delay_ms(struct local_state *local);
// Has the comparison and the walk go on in a later turn.
void local_sync_step_soon(struct local_state *local);
// Whether a row describes the cluster itself; the leader maintains these.
bool local_is_cluster_own(const char *service_id, const char *check_id);
// Whether the catalog's row is as the agent wants it.
bool local_same_service(const struct local_service_entry *entry,
                        const struct catalog_service *known);
bool local_same_check(const struct local_check_entry *entry, const struct catalog_check *known);
// The delay of a change that concerns only the output.
uint64_t local_output_delay_ms(struct local_state *local);

// local_disk.c: changes files in another thread, in order.
enum local_file_change {
        LOCAL_FILE_PUT,    // write it durably, whole or not at all
        LOCAL_FILE_HASTY,  // write it whole or not at all; a power cut may cost it
        LOCAL_FILE_REMOVE, // if it is there
};
// @error  0 or a negative errno.
typedef void (*local_saved_fn)(void *arg, int error);

int local_disk_create(struct local_state *local);
void local_disk_destroy(struct local_state *local);
// @take_path, @take_text  from malloc; the text only of LOCAL_FILE_PUT.
void local_disk_add(const struct local_state *local, enum local_file_change kind, char *take_path,
                    char *take_text);
// Whether changes have not been made yet.
bool local_disk_is_busy(const struct local_state *local);
// How many changes have been added so far.
uint64_t local_disk_added(const struct local_state *local);
// Calls done() once all changes added since there were @from are durable, or with the first error;
// at once when there are none.
void local_disk_wait(const struct local_state *local, uint64_t from, local_saved_fn done,
                     void *arg);
// Logs that a file cannot be saved: once, until it works again, as with a full disk all fail.
void local_disk_report(const struct local_state *local, const char *path, int error);

// local_ack.c: answers a change once the catalog and the disk have it.
struct local_ack;
// Call it before the change. @done  may be NULL.
struct local_ack *local_ack_begin(struct local_state *local, local_done_fn done, void *arg);
// Names a new service and check, removed again when they cannot be saved. "" for none.
void local_ack_add(struct local_ack *receipt, const char *new_service_id, const char *new_check_id);
// Call it after the change and before the push, whose local_done_fn is local_ack_pushed().
void local_ack_save(struct local_ack *receipt);
void local_ack_pushed(void *receipt, const struct local_result *result);
// Ends the client's wait after LOCAL_DISK_MS; @receipt  owns the deadline.
void local_ack_lose_patience(void *receipt);
// The change was not made for want of memory: answers that, in place of the two above.
void local_ack_refuse(struct local_ack *take_receipt);

// local_time.c: TTLs, and the removal of critical services.
void local_arm_ttl(struct local_state *local, struct local_check_entry *entry);
void local_arm_reap(struct local_state *local, struct local_check_entry *entry);
// The output of a check once it has expired, to be freed; NULL without memory.
char *local_expiry_output(const struct local_check_entry *entry);
// Handles deadlines that are due, at most a burst. @now_ms  the loop's time, or a test's.
void local_run_deadlines(struct local_state *local, uint64_t now_ms);
void local_rearm_timer(struct local_state *local);

// local_files.c: saves the state in the data directory, if there is one.
int local_files_open(struct local_state *local, char *error, size_t error_size);
int local_files_load(struct local_state *local, char *error, size_t error_size);
void local_files_save_service(const struct local_state *local,
                              const struct local_service_entry *entry);
void local_files_save_check(const struct local_state *local, const struct local_check_entry *entry);
void local_files_save_state(const struct local_state *local, const struct local_check_entry *entry);
// Saves when TTLs expire; deletes that file.
void local_files_save_expiries(const struct local_state *local);
void local_files_drop_expiries(struct local_state *local);
void local_files_remove_service(const struct local_state *local, const char *id);
void local_files_remove_check(const struct local_state *local, const char *id);
// Deletes the definition but not the state.
void local_files_remove_check_definition(const struct local_state *local, const char *id);
// Reads the state of a TTL check, unless it has expired. Strings to be freed.
bool local_files_load_state(const struct local_state *local, const char *id, char **status,
                            char **output);

// local_push.c: the token in whose name a check is pushed; borrowed until a change.
const char *local_token_of_check(const struct local_state *local,
                                 const struct local_check_entry *entry);
bool local_has_acls(const struct local_state *local);

#endif
