#ifndef LICTOR_REQUESTS_DECODE_H
#define LICTOR_REQUESTS_DECODE_H

// Bodies as the store's values: the fields each endpoint takes, and how canonical bodies become
// commands. Lists are in the arena, texts in the body or the arena. Pure.

#include <jansson.h>
#include <stddef.h>

#include "control/base/bytes/arena.h"
#include "control/base/json/json_schema.h"
#include "control/state/fsm/command.h"

extern const struct schema_field api_register_schema[];
extern const struct schema_field api_deregister_schema[];
extern const struct schema_field api_coordinate_schema[];
extern const struct schema_field api_txn_schema[]; // of one operation
extern const struct schema_field api_query_schema[];

/**
 * Decode parts of a canonical object.
 * returns  0, or -EINVAL for JSON that is no UTF-8, which json_read() never returns.
 */
void api_decode_node(const json_t *body, struct arena *arena, struct catalog_node *out);
int api_decode_service(const json_t *body, struct arena *arena, struct catalog_service *out);
int api_decode_check(const json_t *body, struct arena *arena, struct catalog_check *out);
/** Decode a session's ServiceChecks into service_checks and service_check_namespaces. */
void api_decode_service_checks(const json_t *services, struct arena *arena,
                               struct catalog_session *out);
/**
 * Whether a registration, or a part of it, is said to come from a peered cluster: such are refused
 * with API_PEER_TEXT.
 */
bool api_registers_import(const json_t *body);
#define API_PEER_TEXT "cannot register requests with PeerName in them"
/** Decode the body of PUT /v1/catalog/register; returns as above. */
int api_decode_register(const json_t *body, const char *datacenter, struct arena *arena,
                        struct command *out);

/** Add the missing fields to a query, as the API shows it. returns  a new reference, or NULL. */
json_t *api_complete_query(const json_t *body, const char *id);

/**
 * Parse the body of PUT /v1/txn, a list of operations, and check it against api_txn_schema.
 * @out     a new reference on success, for api_decode_txn().
 * returns  as schema_parse().
 */
int api_parse_txn(const char *body, size_t len, json_t **out, char error[SCHEMA_ERROR_MAX]);

/**
 * Decode its operations as a command, leaving out empty ones.
 * returns  0, or -EINVAL with @error set.
 */
int api_decode_txn(const json_t *body, const char *datacenter, struct arena *arena,
                   struct command *out, char error[SCHEMA_ERROR_MAX]);

#endif
