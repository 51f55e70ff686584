#ifndef CONTROL_BASE_TEXT_SERVICE_RULES_H
#define CONTROL_BASE_TEXT_SERVICE_RULES_H

/**
 * Consul's rules for services, the same in files, at agents and in the catalog. The functions
 * return what is wrong in Consul's words, or NULL. Pure.
 */

#include <stdbool.h>
#include <stdint.h>

#define META_PAIRS_MAX 64
#define META_TOO_MANY  "Node metadata cannot contain more than 64 key/value pairs"

/** Check a pair of metadata. @kind  the service's; "" for metadata of a node. */
const char *meta_fault(const char *kind, const char *key, const char *value);

/** Check a service's weights. */
const char *weights_fault(int64_t passing, int64_t warning);

/** Whether a service or node of that name can have an identity in ACLs. */
bool acl_is_identity_name(const char *name);

#endif
