#ifndef LICTOR_DEFINITION_H
#define LICTOR_DEFINITION_H

// Definitions of services and checks in requests and configuration files: their fields, rules for
// them, and how they become catalog records. Pure.

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "control/base/catalog_fields/catalog_schema.h"
#include "control/local/checks/checks.h"
#include "control/local/services/local.h"
#include "control/state/records/records.h"

// The origin of a definition, on which some errors and permissions depend.
enum definition_source { DEFINITION_REMOTE, DEFINITION_FILE };

struct definition_rules {
        enum definition_source source;
        bool scripts_enabled;
        const struct probes *probes; // may be NULL
};

/**
 * Check a service's definition, its checks included.
 * @definition  canonical (schema_apply()).
 * @refusal     on failure Consul's status and text; unchanged otherwise.
 * returns      0 or -EINVAL.
 */
int definition_check_service(const json_t *definition, const struct definition_rules *rules,
                             struct local_result *refusal);
/** definition_check_service(), with errors that name the sidecar. */
int definition_check_sidecar(const json_t *definition, const struct definition_rules *rules,
                             struct local_result *refusal);
/** Check a check's definition; see definition_check_service(). */
int definition_check_check(const json_t *definition, const struct definition_rules *rules,
                           struct local_result *refusal);

/** The id of a definition: its ID (for a check first CheckID), else its name. Borrowed. */
const char *definition_service_id(const json_t *definition);
const char *definition_check_id(const json_t *definition);

/** The TTL of a TTL check, else 0. */
int64_t definition_ttl_ns(const json_t *definition);

// How a check is kept up to date.
enum definition_upkeep {
        DEFINITION_TTL,   // by heartbeats
        DEFINITION_RUN,   // by running it: definition_check_spec()
        DEFINITION_ALIAS, // as the checks of another service or node
        DEFINITION_NONE   // not at all: maintenance
};

enum definition_upkeep definition_upkeep(const json_t *definition);
/** The Type of its catalog record: "http", "ttl", ... */
const char *definition_check_type(const json_t *definition);
/** Whether it has a command to run, in a container or not. */
bool definition_is_script(const json_t *definition);
/** Whether it has a target to probe or a command to run. */
bool definition_has_target(const json_t *definition);
/** Whether it names another service or node. */
bool definition_is_alias(const json_t *definition);
/** The specification of a DEFINITION_RUN check, which borrows from the definition. */
void definition_check_spec(const json_t *definition, struct check_spec *out);

/** Make a record of a definition. returns  one reference, or NULL without memory. */
struct service_record *definition_service_record(const json_t *definition, const char *node);

struct definition_check_context {
        const char *node;
        const struct catalog_service *service; // the service it belongs to, or NULL
        const char *status;                    // "": the definition's, or else critical
        const char *output;
        bool untyped; // without Type, as Consul has checks that a file defines outside of services
};

/** Make a check's record, never NULL. */
struct check_record *definition_check_record(const json_t *definition,
                                             const struct definition_check_context *context);

/**
 * The canonical definition of a service's n-th check, with ServiceID, and with a generated id and
 * name if it has none.
 * @n       0 ... definition_check_count() - 1.
 * returns  a new reference, or NULL when memory ran out.
 */
json_t *definition_service_check(const json_t *definition, size_t n);
/** The number of checks in a service's definition. */
size_t definition_check_count(const json_t *definition);

/**
 * The body of PUT /v1/agent/service/register for a service as a file defines it.
 * returns  a new reference, or NULL if the definition does not fit its schema.
 */
json_t *definition_request_body(const json_t *in_file);

// Checks the checks of a configuration by the rules that hold on every host.
// returns  0, or -EINVAL with the error of Consul's `validate`.
int definition_check_files(const json_t *services, const json_t *checks, char *error,
                           size_t error_size);

#endif
