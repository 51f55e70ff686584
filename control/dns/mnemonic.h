#ifndef CONTROL_DNS_MNEMONIC_H
#define CONTROL_DNS_MNEMONIC_H

/** Words for response codes and for reasons to drop, as metrics and reports show them. */

#include "dataplane/dns/dns_burst.h"

/** "nxdomain"; digits for a code without a name. @rcode  its lower four bits count. */
const char *dns_rcode_name(unsigned rcode);

/** "not_a_query". @verdict  from DNS_DROP_SHORT on. */
const char *dns_verdict_name(enum dns_verdict verdict);

#endif
