#ifndef LICTOR_COMPILE_DNS_PAGED_ENTRY_H
#define LICTOR_COMPILE_DNS_PAGED_ENTRY_H

/**
 * The entry of a large service, changed one instance at a time.
 *
 * Its records lie in pages of DNS_PAGE_RECORDS (dns_layout.h). A publication makes new the pages
 * that changed, and an entry that leads to them and to all others. So a change costs two or three
 * pages and eight bytes for each other one, and readers see the service as it was or as it is.
 *
 * context  the table's writer.
 */

#include "dataplane/dns/compile/dns_distinct.h"

struct dns_paged_entry;

/**
 * Make the paged entry of a service without members. Nothing is published yet.
 * @service  its name and tag are borrowed for the paged entry's life; its instances are not read.
 * returns   0, -ENOMEM, or -EINVAL when the name cannot be written in DNS.
 */
int dns_paged_entry_create(struct svc_table *t, const struct dns_zone *zone,
                           const struct lictor_service *service, struct dns_paged_entry **out);

/** Free it. Its entry leaves the table, unless another has taken its place. NULL is allowed. */
void dns_paged_entry_destroy(struct dns_paged_entry *take_paged_entry);

/**
 * Add a member, which is borrowed and unchanged until it is removed.
 * returns  0, or -ENOMEM with nothing changed. What cannot be written in DNS is left out.
 */
int dns_paged_entry_add(struct dns_paged_entry *r, const struct dns_zone *zone,
                        struct dns_member *member);
void dns_paged_entry_remove(struct dns_paged_entry *r, struct dns_member *member);

/**
 * Publish the present members.
 * returns  0, -E2BIG or -ENOMEM; then the entry stays as it was, and the next call tries again.
 */
int dns_paged_entry_publish(struct dns_paged_entry *r, const struct dns_zone *zone);

#endif
