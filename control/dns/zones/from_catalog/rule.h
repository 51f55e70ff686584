#ifndef LICTOR_FROM_CATALOG_RULE_H
#define LICTOR_FROM_CATALOG_RULE_H

/** A rule: the KEY=VALUE words of one tag or metadata value, and the records they ask for. Pure. */

#include "control/dns/zones/zone_set.h"
#include "control/state/records/records.h"

#define RULE_ERROR_MAX   384u
#define RULE_RECORDS_MAX 4096u /* of one instance */

/* The rules of one instance while they are turned into records. */
struct rule_job {
        const struct zone_set *set;
        const struct catalog_service *service;
        struct lictor_instance instance;
        struct record_list records;
        size_t attempts; /* records made, those of refused rules too */
        char error[RULE_ERROR_MAX];
};

/**
 * Add a rule's records for each zone that it applies to, targets before what leads to them.
 * returns  0, or -EINVAL with the error set and none of them added.
 */
int rule_apply(struct rule_job *job, const char *text);

#endif
