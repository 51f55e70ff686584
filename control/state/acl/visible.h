#ifndef CONTROL_STATE_ACL_VISIBLE_H
#define CONTROL_STATE_ACL_VISIBLE_H

// Which records of the store an identity may read.

#include <jansson.h>

#include "control/state/acl/identity.h"
#include "control/state/fsm/command.h"

/**
 * Whether a record may be listed. Services and checks need the right for their node too; queries
 * without a name need acl:write. Settings, documents and tombstones are for management only.
 */
bool acl_sees(const struct acl_identity *identity, const struct record *record);

/** Whether an identity may see any instance, or any query. Ask once for a list, not for each row.
 */
bool acl_sees_any_instance(const struct acl_identity *identity);
bool acl_sees_any_query(const struct acl_identity *identity);

/** Whether an identity may read any node or any service. */
bool acl_sees_any_of_catalog(const struct acl_identity *identity);

/** Whether query rules apply to a query. The others are open to whoever knows their ID. */
static inline bool acl_governs_query(const struct catalog_query *query)
{
        return *query->name != '\0' || *query->template_type != '\0';
}

/** Hide the token in a query's definition, unless the identity has acl:write. */
void acl_redact_query(const struct acl_identity *identity, json_t *definition);

/**
 * Make a shallow copy of a transaction's result without the rows that an identity may not read.
 * returns  memory to be freed after the copy's last use; NULL with ACLs off.
 */
void *acl_filter_result(const struct acl_identity *identity, const struct fsm_result *result,
                        struct fsm_result *out);

#endif
