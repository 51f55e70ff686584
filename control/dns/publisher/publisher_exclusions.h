#ifndef LICTOR_PUBLISHER_EXCLUSIONS_H
#define LICTOR_PUBLISHER_EXCLUSIONS_H

/** Why the publisher leaves an instance out of an entry. */

#include "control/dns/publisher/publisher.h"

enum publisher_verdict {
        PUBLISHER_SERVED,
        PUBLISHER_UNREADABLE, /* by the token of DNS, or of the query */
        PUBLISHER_CRITICAL,
        PUBLISHER_NOT_PASSING, /* where only passing ones are served */
        PUBLISHER_UNSELECTED   /* by the query's tags or metadata */
};

/** @query  NULL for the service's own name. @out  as it would be published; borrows the store's. */
enum publisher_verdict publisher_exclusion(const struct publisher *p,
                                           const struct catalog_query *query,
                                           const struct service_record *service,
                                           struct lictor_instance *out);

#endif
