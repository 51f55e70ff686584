#include "dataplane/plane/plane.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "dataplane/dns/compile/dns_compile.h"
#include "dataplane/plane/arguments.h"
#include "dataplane/table/svc_reader.h"

// Room for this many names before the table grows for the first time.
#define EXPECTED_ENTRIES 1024u

// A zone and what RCU needs to free it once no reader can hold it.
struct published_zone {
        struct dns_zone *zone;
        struct rcu_head head;
};

// The planes of other datacenters; immutable and replaced whole, as a zone is.
struct plane_peers {
        struct rcu_head head;
        unsigned count;
        struct lictor_dataplane *planes[PLANE_PEERS_MAX];
};

struct retired_policy {
        struct rcu_head head;
        struct dns_policy *policy;
};

struct lictor_dataplane {
        struct svc_table *table;
        struct plane_peers *_Atomic peers;        // as published; NULL: none
        atomic_bool used;                         // as a peer; readers set it, the writer clears it
        struct published_zone *_Atomic published; // the writer replaces it, readers load it
        struct dns_policy *_Atomic policy;        // likewise; NULL: none
        const struct auth *_Atomic auth;          // likewise
        _Atomic uint64_t index;
        _Atomic uint32_t current_s;
};

// The writer's own view of the zone: only it changes the pointer, so a relaxed load will do.
static struct published_zone *writers_zone(const struct lictor_dataplane *dp)
{
        return atomic_load_explicit(&dp->published, memory_order_relaxed);
}

static int published_zone_create(const struct lictor_zone *config, struct published_zone **out)
{
        struct published_zone *published = malloc(sizeof(*published));
        int ret;

        if (published == NULL)
                return -ENOMEM;
        ret = dns_zone_create(config, &published->zone);
        if (ret < 0) {
                free(published);
                return ret;
        }
        *out = published;
        return 0;
}

static void published_zone_destroy(struct published_zone *take_published)
{
        dns_zone_destroy(take_published->zone);
        free(take_published);
}

static void destroy_after_grace_period(struct rcu_head *head)
{
        TSAN_ACQUIRE(SVC_READER_SYNC);
        TSAN_ACQUIRE(head);
        published_zone_destroy(caa_container_of(head, struct published_zone, head));
}

int plane_create(const struct lictor_zone *zone, struct lictor_dataplane **out)
{
        struct lictor_dataplane *dp = calloc(1, sizeof(*dp));
        struct published_zone *published;
        int ret;

        if (dp == NULL)
                return -ENOMEM;
        ret = published_zone_create(zone, &published);
        if (ret < 0)
                goto free_plane;
        atomic_init(&dp->published, published);
        ret = svc_table_create(EXPECTED_ENTRIES, &dp->table);
        if (ret < 0)
                goto destroy_zone;
        *out = dp;
        return 0;
destroy_zone:
        published_zone_destroy(published);
free_plane:
        free(dp);
        return ret;
}

int lictor_dataplane_create(const struct lictor_zone *zone, struct lictor_dataplane **out)
{
        const struct lictor_zone full = plane_zone_with_defaults(zone);

        return out != NULL ? plane_create(&full, out) : -EINVAL;
}

void lictor_dataplane_destroy(struct lictor_dataplane *dp)
{
        if (dp == NULL)
                return;
        // Waits until the zones and peers replaced before are freed.
        rcu_barrier();
        TSAN_ACQUIRE(SVC_READER_SYNC);
        svc_table_destroy(dp->table);
        published_zone_destroy(writers_zone(dp));
        free(atomic_load_explicit(&dp->peers, memory_order_relaxed));
        free(atomic_load_explicit(&dp->policy, memory_order_relaxed));
        free(dp);
}

const struct svc_table *plane_table(const struct lictor_dataplane *dp)
{
        return dp->table;
}

const struct dns_zone *plane_zone(const struct lictor_dataplane *dp)
{
        return atomic_load_explicit(&dp->published, memory_order_acquire)->zone;
}

static void free_after_grace_period(struct rcu_head *head)
{
        TSAN_ACQUIRE(SVC_READER_SYNC);
        TSAN_ACQUIRE(head);
        free(caa_container_of(head, struct plane_peers, head));
}

int plane_set_peers(struct lictor_dataplane *dp, struct lictor_dataplane *const planes[],
                    unsigned count)
{
        struct plane_peers *peers = NULL;
        struct plane_peers *old = atomic_load_explicit(&dp->peers, memory_order_relaxed);

        assert(count <= PLANE_PEERS_MAX);
        if (count > 0) {
                peers = calloc(1, sizeof(*peers));
                if (peers == NULL)
                        return -ENOMEM;
                peers->count = count;
                for (unsigned i = 0; i < count; i++)
                        peers->planes[i] = planes[i];
        }
        atomic_store_explicit(&dp->peers, peers, memory_order_release);
        if (old != NULL) {
                TSAN_RELEASE(&old->head);
                call_rcu(&old->head, free_after_grace_period);
        }
        return 0;
}

static bool peer_of(const struct plane_peers *peers, const uint8_t *label,
                    const struct dns_zone **zone, const struct svc_table **table)
{
        for (unsigned i = 0; i < peers->count; i++) {
                struct lictor_dataplane *plane = peers->planes[i];

                *zone = plane_zone(plane);
                if (!dns_zone_is_of(*zone, label))
                        continue;
                *table = plane->table;
                // Written only when it would change: the line stays in every reader's cache.
                if (!atomic_load_explicit(&plane->used, memory_order_relaxed))
                        atomic_store_explicit(&plane->used, true, memory_order_relaxed);
                return true;
        }
        return false;
}

static void free_retired_policy(struct rcu_head *head)
{
        struct retired_policy *retired = caa_container_of(head, struct retired_policy, head);

        TSAN_ACQUIRE(SVC_READER_SYNC);
        TSAN_ACQUIRE(head);
        free(retired->policy);
        free(retired);
}

int plane_set_policy(struct lictor_dataplane *dp, const struct dns_policy_settings *settings)
{
        struct retired_policy *retired = malloc(sizeof(*retired));
        struct dns_policy *policy = retired != NULL ? dns_policy_compile(settings) : NULL;

        if (policy == NULL) {
                free(retired);
                return -ENOMEM;
        }
        retired->policy = atomic_exchange_explicit(&dp->policy, policy, memory_order_release);
        TSAN_RELEASE(&retired->head);
        call_rcu(&retired->head, free_retired_policy);
        return 0;
}

void plane_set_auth(struct lictor_dataplane *dp, const struct auth *auth)
{
        atomic_store_explicit(&dp->auth, auth, memory_order_release);
}

void plane_set_origin(struct lictor_dataplane *dp, uint64_t index, uint32_t current_s)
{
        atomic_store_explicit(&dp->current_s, current_s, memory_order_relaxed);
        atomic_store_explicit(&dp->index, index, memory_order_release);
}

static struct dns_origin origin_of(const struct lictor_dataplane *dp, uint32_t now_s)
{
        const uint64_t index = atomic_load_explicit(&dp->index, memory_order_acquire);
        const uint32_t current_s = atomic_load_explicit(&dp->current_s, memory_order_relaxed);

        return (struct dns_origin){index, index != 0 && now_s > current_s ? now_s - current_s : 0};
}

void plane_fill_env(const struct lictor_dataplane *dp, struct dns_env *env)
{
        env->peers = atomic_load_explicit(&dp->peers, memory_order_acquire);
        env->peer_of = peer_of;
        env->policy = atomic_load_explicit(&dp->policy, memory_order_acquire);
        env->auth = atomic_load_explicit(&dp->auth, memory_order_acquire);
        env->origin = origin_of(dp, env->now_s);
}

bool plane_take_used(struct lictor_dataplane *dp)
{
        return atomic_exchange_explicit(&dp->used, false, memory_order_relaxed);
}

int plane_set_zone(struct lictor_dataplane *dp, const struct lictor_zone *zone)
{
        struct published_zone *published, *old = writers_zone(dp);
        int ret;

        ret = published_zone_create(zone, &published);
        if (ret < 0)
                return ret;
        published->zone->partial = old->zone->partial;
        atomic_store_explicit(&dp->published, published, memory_order_release);
        TSAN_RELEASE(&old->head);
        call_rcu(&old->head, destroy_after_grace_period);
        return 0;
}

void plane_set_partial(struct lictor_dataplane *dp)
{
        writers_zone(dp)->zone->partial = true;
}

int lictor_zone_set(struct lictor_dataplane *dp, const struct lictor_zone *zone)
{
        const struct lictor_zone full = plane_zone_with_defaults(zone);

        return plane_set_zone(dp, &full);
}

int lictor_service_set(struct lictor_dataplane *dp, const struct lictor_service *service)
{
        if (!plane_service_is_complete(service))
                return -EINVAL;
        return dns_compile_service(dp->table, writers_zone(dp)->zone, service);
}

int lictor_node_set(struct lictor_dataplane *dp, const struct lictor_node *node)
{
        if (!plane_nodes_are_complete(node, 1))
                return -EINVAL;
        return dns_compile_node(dp->table, writers_zone(dp)->zone, node);
}

struct svc_entry *plane_compile_service(struct lictor_dataplane *dp,
                                        const struct lictor_service *service)
{
        struct svc_entry *entry = NULL;

        dns_compile_service_apart(dp->table, writers_zone(dp)->zone, service, &entry);
        return entry;
}

struct svc_entry *plane_compile_node(struct lictor_dataplane *dp, const struct lictor_node *node)
{
        struct svc_entry *entry = NULL;

        dns_compile_node_apart(dp->table, writers_zone(dp)->zone, node, &entry);
        return entry;
}

void plane_discard(struct lictor_dataplane *dp, struct svc_entry *take_entry)
{
        svc_table_discard(dp->table, take_entry);
}

int plane_add_entry(struct lictor_dataplane *dp, struct svc_entry *take_entry)
{
        const struct svc_key key = {take_entry->key, take_entry->key_length, take_entry->hash};
        const struct svc_entry *present;

        if (svc_table_lookup_burst(dp->table, &key, &present, 1) == 0)
                return svc_table_put(dp->table, take_entry);
        svc_table_discard(dp->table, take_entry);
        return -EEXIST;
}

int plane_paged_entry_create(struct lictor_dataplane *dp, const struct lictor_service *service,
                             struct dns_paged_entry **out)
{
        return dns_paged_entry_create(dp->table, writers_zone(dp)->zone, service, out);
}

void plane_paged_entry_destroy(struct dns_paged_entry *take_paged_entry)
{
        dns_paged_entry_destroy(take_paged_entry);
}

int plane_paged_entry_add(struct lictor_dataplane *dp, struct dns_paged_entry *paged_entry,
                          struct dns_member *member)
{
        return dns_paged_entry_add(paged_entry, writers_zone(dp)->zone, member);
}

void plane_paged_entry_remove(struct dns_paged_entry *paged_entry, struct dns_member *member)
{
        dns_paged_entry_remove(paged_entry, member);
}

int plane_paged_entry_publish(struct lictor_dataplane *dp, struct dns_paged_entry *paged_entry)
{
        return dns_paged_entry_publish(paged_entry, writers_zone(dp)->zone);
}

int lictor_reverse_set(struct lictor_dataplane *dp, const struct lictor_address *address,
                       const char *target)
{
        if (address == NULL || target == NULL)
                return -EINVAL;
        return dns_compile_reverse(dp->table, writers_zone(dp)->zone, address, target);
}

int lictor_nameservers_set(struct lictor_dataplane *dp, const struct lictor_node *servers,
                           size_t server_count)
{
        if (!plane_nodes_are_complete(servers, server_count))
                return -EINVAL;
        return dns_compile_nameservers(dp->table, writers_zone(dp)->zone, servers, server_count);
}

int lictor_service_remove(struct lictor_dataplane *dp, enum lictor_service_kind kind,
                          const char *name, const char *tag)
{
        if (name == NULL)
                return -ENOENT;
        return dns_remove_service(dp->table, kind, name, tag);
}

int lictor_node_remove(struct lictor_dataplane *dp, const char *name)
{
        if (name == NULL)
                return -ENOENT;
        return dns_remove_node(dp->table, name);
}

int lictor_reverse_remove(struct lictor_dataplane *dp, const struct lictor_address *address)
{
        if (address == NULL)
                return -ENOENT;
        return dns_remove_reverse(dp->table, address);
}

void lictor_commit(struct lictor_dataplane *dp)
{
        svc_table_commit(dp->table);
}

void lictor_table_stats(const struct lictor_dataplane *dp, struct lictor_table_stats *out)
{
        struct svc_table_stats stats;

        svc_table_stats(dp->table, &stats);
        *out = (struct lictor_table_stats){
            .entry_count = stats.entry_count,
            .slot_count = stats.slot_count,
            .entry_bytes = stats.entry_bytes,
            .memory_bytes = stats.memory_bytes,
            .on_huge_pages = stats.on_huge_pages,
        };
}

void lictor_reader_register(void)
{
        svc_reader_register();
}

void lictor_reader_unregister(void)
{
        svc_reader_unregister();
}

void lictor_reader_quiescent(void)
{
        svc_reader_quiescent();
}

void lictor_reader_offline(void)
{
        svc_reader_offline();
}

void lictor_reader_online(void)
{
        svc_reader_online();
}
