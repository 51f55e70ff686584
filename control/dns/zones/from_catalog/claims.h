#ifndef LICTOR_FROM_CATALOG_CLAIMS_H
#define LICTOR_FROM_CATALOG_CLAIMS_H

/** Records that instances claim. Each is in the table for as long as one instance does. */

#include "control/dns/zones/zone_set.h"

struct claim;

struct claims {
        struct zone_set *set;
        struct btree *records; /* struct claim, by its string of a record_list */
        struct btree *names;   /* struct claimed_name, by auth_key() */
        struct claimed_name **changed;
        size_t changed_count, changed_capacity;
        struct auth_record *gathered; /* scratch */
        size_t gathered_count, gathered_capacity;
        size_t incomplete_count; /* of names that lack records in the table */
};

/** @set  borrowed. */
void claims_init(struct claims *claims, struct zone_set *set);
/** Free all claims without changing the table. */
void claims_fini(struct claims *claims);

/** @record  an item of a record_list, whose layer is its zone's position; copied. */
struct claim *claims_take(struct claims *claims, const struct btree_entry *record);
void claims_release(struct claims *claims, struct claim *take_claim);

/** Write the names that have changed to the table, in the order of their changes. */
void claims_publish(struct claims *claims);

#endif
