// Which entry answers for a name: a delegation above it, its own, or a wildcard.

#include "dataplane/dns/auth/auth_internal.h"

// The labels of a name below its zone's apex. An ancestor is known by how many it leaves out.
struct path {
        const uint8_t *name;
        unsigned count;
        const uint8_t *at; // of each label, then of the apex
};

static bool has_records(const struct svc_entry *node)
{
        return auth_rrset_of(node, DNS_TYPE_ANY) != NULL;
}

static const struct svc_entry *find_in_layers(const struct auth_search *search,
                                              const uint8_t *labels, size_t length)
{
        const struct auth_zone *zone = search->zone;
        const unsigned count =
            zone->static_count + (zone->has_registrations && !search->static_only ? 1u : 0u);
        const struct svc_entry *empty = NULL;
        uint8_t key[AUTH_KEY_MAX];

        for (unsigned i = 0; i < count; i++) {
                const struct svc_entry *node =
                    auth_entry(search->auth, key, auth_key(key, zone->layers[i], labels, length));

                if (auth_rrset_of(node, length == 0 ? search->type : DNS_TYPE_ANY) != NULL)
                        return node;
                if (node != NULL)
                        empty = node;
        }
        return empty;
}

static const struct svc_entry *find_ancestor(const struct auth_search *search,
                                             const struct path *path, unsigned up)
{
        return find_in_layers(search, path->name + path->at[up],
                              (size_t)path->at[path->count] - path->at[up]);
}

static const struct svc_entry *find_wildcard(const struct auth_search *search,
                                             const struct path *path, unsigned up)
{
        const size_t length = (size_t)path->at[path->count] - path->at[up];
        uint8_t labels[DNS_NAME_MAX];

        labels[0] = 1;
        labels[1] = '*';
        memcpy(labels + 2, path->name + path->at[up], length);
        return find_in_layers(search, labels, length + 2);
}

// All ancestors of a name have entries, so the closest that exists is found by bisection.
static unsigned closest_encloser(const struct auth_search *search, const struct path *path)
{
        unsigned low = 1, high = path->count;

        while (low < high) {
                const unsigned middle = (low + high) / 2;

                if (find_ancestor(search, path, middle) != NULL)
                        high = middle;
                else
                        low = middle + 1;
        }
        return high;
}

// The highest delegation at or above the name. Its DS records are the parent's.
static struct auth_match find_cut(const struct auth_search *search, const struct path *path)
{
        const unsigned lowest = search->type == DNS_TYPE_DS ? 1 : 0;

        for (unsigned up = path->count; up-- > lowest;) {
                const struct svc_entry *node;

                if ((search->zone->cut_depths & auth_depth_bit(path->count - up)) == 0)
                        continue;
                node = find_ancestor(search, path, up);
                if (auth_rrset_of(node, DNS_TYPE_NS) != NULL)
                        return (struct auth_match){node, path->name + path->at[up]};
        }
        return (struct auth_match){0};
}

struct auth_match auth_find(const struct auth_search *search, const struct auth_name *name)
{
        const struct auth_zone *zone = search->zone;
        struct path path = {name->wire, 0, name->at};
        struct auth_match match = {0};

        while (name->length - path.at[path.count] > zone->apex.length)
                path.count++;
        if (zone->cut_depths != 0 && !search->for_glue)
                match = find_cut(search, &path);
        if (match.cut != NULL)
                return match;
        match.node = find_ancestor(search, &path, 0);
        if (path.count == 0 ||
            (zone->longest_prefix ? has_records(match.node) : match.node != NULL))
                return match;
        for (unsigned up = closest_encloser(search, &path); up <= path.count; up++) {
                const struct svc_entry *wildcard = find_wildcard(search, &path, up);

                if (wildcard != NULL || !zone->longest_prefix)
                        return (struct auth_match){.node = wildcard};
        }
        return match;
}

bool auth_is_static(const struct auth *auth, const struct auth_zone *zone, const uint8_t *name,
                    uint16_t type)
{
        const struct auth_search search = {auth, zone, type, .static_only = true};
        struct auth_name split;

        auth_name_split(&split, name);
        return auth_rrset_of(auth_find(&search, &split).node,
                             split.length == zone->apex.length ? type : DNS_TYPE_ANY) != NULL;
}

bool auth_is_of_catalog(const struct dns_zone *catalog, const struct auth_name *name)
{
        for (unsigned i = 0; i < catalog->domain_count; i++)
                if (auth_name_is_in(name, &catalog->domains[i].name))
                        return true;
        return false;
}

const struct svc_entry *auth_catalog_entry(const struct dns_env *env, const uint8_t *name)
{
        struct dns_query query = {0};

        if (!dns_parse_target(env->zone, name, auth_name_length(name), &query) ||
            query.action != DNS_LOOK_UP ||
            (env->zone->stale && env->when_stale != DNS_STALE_ANSWER))
                return NULL;
        return dns_find(env, &query);
}

const struct auth_zone *auth_zone_for(const struct dns_env *env, const struct auth_name *name,
                                      const struct auth_zone *near)
{
        const char *view = env->client.view != 0 ? env->policy->views[env->client.view].name : "";

        return auth_zone_around(env->auth, name, view, near);
}

struct auth_search auth_search_target(const struct dns_env *env, const struct auth_name *name,
                                      uint16_t type, const struct auth_zone *near)
{
        return auth_search_in(
            env, auth_is_of_catalog(env->zone, name) ? NULL : auth_zone_for(env, name, near), type);
}

struct auth_search auth_search_in(const struct dns_env *env, const struct auth_zone *zone,
                                  uint16_t type)
{
        // A client without the catalog's table has other rights than those it was published with.
        return (struct auth_search){
            .auth = env->auth,
            .zone = zone,
            .type = type,
            .static_only =
                env->table == NULL || (env->zone->stale && env->when_stale != DNS_STALE_ANSWER),
        };
}
