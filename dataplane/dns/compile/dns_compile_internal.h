#ifndef LICTOR_COMPILE_DNS_COMPILE_INTERNAL_H
#define LICTOR_COMPILE_DNS_COMPILE_INTERNAL_H

/** Parts of a service's entry, for those made whole (dns_compile.c) and in pages
 * (dns_paged_entry.c). */

#include "dataplane/dns/compile/dns_build.h"
#include "dataplane/dns/compile/dns_targets.h"

static inline enum dns_kind dns_service_kind(const struct lictor_service *service)
{
        return service->kind == LICTOR_QUERY ? DNS_KIND_QUERY : DNS_KIND_SERVICE;
}

/** The entry's key. returns  0, or -EINVAL when no question can have the name. */
int dns_service_key(struct dns_key *key, const struct dns_zone *zone,
                    const struct lictor_service *service);

/** Append the i-th SRV record with its glue, or the i-th CNAME. */
void dns_put_srv(struct dns_build *build, const struct dns_zone *zone,
                 const struct lictor_service *service, const struct dns_srv *srv, size_t i);
void dns_put_cname(struct dns_build *build, const struct dns_zone *zone,
                   const struct dns_name *target, uint32_t ttl_s, size_t i);

#endif
