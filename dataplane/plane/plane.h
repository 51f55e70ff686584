#ifndef LICTOR_PLANE_H
#define LICTOR_PLANE_H

/** Functions of a data plane for workers, besides the public ones. */

#include "dataplane/dns/compile/dns_paged_entry.h"
#include "dataplane/dns/dns_burst.h"
#include "dataplane/dns/dns_zone.h"
#include "dataplane/table/svc_table.h"
#include "lictor/dataplane.h"

/** The table entries are read from; the same one for the data plane's whole life. */
const struct svc_table *plane_table(const struct lictor_dataplane *dp);

/**
 * The zone now in force; fetch it once per burst.
 * returns  borrowed until this thread's next quiescent state; never NULL.
 * context  registered reader, or the writer, which alone replaces what it reads; never blocks.
 */
const struct dns_zone *plane_zone(const struct lictor_dataplane *dp);

/** As the public functions, but without defaults: in an agent's settings zero means zero. */
int plane_create(const struct lictor_zone *zone, struct lictor_dataplane **out);
int plane_set_zone(struct lictor_dataplane *dp, const struct lictor_zone *zone);

/** From now on punt every name that the table lacks. context  writer, before there are readers. */
void plane_set_partial(struct lictor_dataplane *dp);

/**
 * Compile an entry that no reader sees, for one answer.
 * returns  NULL when there is nothing to answer with, or no memory.
 * context  writer.
 */
struct svc_entry *plane_compile_service(struct lictor_dataplane *dp,
                                        const struct lictor_service *service);
struct svc_entry *plane_compile_node(struct lictor_dataplane *dp, const struct lictor_node *node);
void plane_discard(struct lictor_dataplane *dp, struct svc_entry *take_entry);
/** Publish such an entry after all. returns  0; -EEXIST when its key has one; -ENOMEM. */
int plane_add_entry(struct lictor_dataplane *dp, struct svc_entry *take_entry);

/**
 * The entry of a large service, changed one instance at a time; as the functions of
 * dns_paged_entry.h, which say what they promise.
 */
int plane_paged_entry_create(struct lictor_dataplane *dp, const struct lictor_service *service,
                             struct dns_paged_entry **out);
void plane_paged_entry_destroy(struct dns_paged_entry *take_paged_entry);
int plane_paged_entry_add(struct lictor_dataplane *dp, struct dns_paged_entry *paged_entry,
                          struct dns_member *member);
void plane_paged_entry_remove(struct dns_paged_entry *paged_entry, struct dns_member *member);
int plane_paged_entry_publish(struct lictor_dataplane *dp, struct dns_paged_entry *paged_entry);

#define PLANE_PEERS_MAX 16u

/**
 * Answer names of other datacenters from planes of their own, each known by its zone's datacenter.
 * Names of any further datacenter are answered as if there were no peers.
 * @planes  borrowed. One that a later call leaves out may be destroyed: that waits for its readers.
 * returns  0, or -ENOMEM with nothing changed.
 * context  writer.
 */
int plane_set_peers(struct lictor_dataplane *dp, struct lictor_dataplane *const planes[],
                    unsigned count);

/** Answer for further zones. @auth  or NULL; borrowed until a grace period after the next call. */
void plane_set_auth(struct lictor_dataplane *dp, const struct auth *auth);

/** Replace views, subsets and EDNS settings. returns  0, or -ENOMEM. context  writer. */
int plane_set_policy(struct lictor_dataplane *dp, const struct dns_policy_settings *settings);

/**
 * Say which index the table has reached, and until which Unix time it counts as current: so the age
 * of answers grows even while the writer stands still. context  writer.
 */
void plane_set_origin(struct lictor_dataplane *dp, uint64_t index, uint32_t current_s);

/** Set peers, policy and origin of an environment that has the time. context  as plane_zone. */
void plane_fill_env(const struct lictor_dataplane *dp, struct dns_env *env);

/** Whether a plane was asked as a peer since the last call. context  writer. */
bool plane_take_used(struct lictor_dataplane *dp);

#endif
