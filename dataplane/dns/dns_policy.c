#include "dataplane/dns/dns_policy.h"

#include <stdlib.h>
#include <string.h>

#include "dataplane/dns/dns_query.h"

struct dns_policy *dns_policy_compile(const struct dns_policy_settings *settings)
{
        const size_t resolvers_at = prefix_map_size(settings->subnet_count);
        const size_t views_at = resolvers_at + prefix_map_size(settings->resolver_count);
        struct dns_policy *policy = calloc(
            1, sizeof(*policy) + views_at + (settings->view_count + 1) * sizeof(struct dns_view));

        if (policy == NULL)
                return NULL;
        policy->subnets.ranges = policy->ranges;
        policy->resolvers.ranges = (void *)((char *)policy->ranges + resolvers_at);
        if (!prefix_map_fill(&policy->subnets, settings->subnets, settings->subnet_count, 0) ||
            !prefix_map_fill(&policy->resolvers, settings->resolvers, settings->resolver_count,
                             0)) {
                free(policy);
                return NULL;
        }
        policy->views = (void *)((char *)policy->ranges + views_at);
        policy->views[0].subset = settings->subset;
        for (size_t i = 0; i < settings->view_count; i++) {
                policy->views[i + 1] = settings->views[i];
                policy->has_tags |= settings->views[i].tag_count > 0;
        }
        policy->by_client = settings->view_count > 0 || settings->subset > 0;
        policy->extended_errors = settings->extended_errors;
        policy->nsid_length = (uint8_t)strlen(settings->nsid);
        memcpy(policy->nsid, settings->nsid, policy->nsid_length);
        return policy;
}

static struct flat_address address_of_ecs(const struct dns_ecs *ecs)
{
        uint8_t bytes[sizeof(ecs->address)] = {0};

        memcpy(bytes, ecs->address, ecs->length);
        return flat_address_of(bytes, ecs->family == DNS_ECS_FAMILY_IP4);
}

struct dns_client dns_policy_client(const struct dns_policy *policy, struct flat_address source,
                                    const struct dns_query *query)
{
        struct dns_client client = {.address = source};

        if (policy == NULL || !policy->by_client || query->action == DNS_SAY_ERROR ||
            query->action == DNS_SAY_VERDICT)
                return client;
        // RFC 7871 section 7.1.2: an empty prefix leaves the resolver itself as the client.
        client.by_ecs = query->has_ecs && query->ecs.prefix > 0 &&
                        prefix_map_find(&policy->resolvers, source)->value != 0;
        if (client.by_ecs)
                client.address = address_of_ecs(&query->ecs);
        client.view = prefix_map_find(&policy->subnets, client.address)->value;
        if (query->action == DNS_LOOK_UP && query->kind <= DNS_KIND_QUERY)
                client.subset = policy->views[client.view].subset;
        return client;
}

const struct dns_view *dns_policy_selector(const struct dns_policy *policy,
                                           const struct dns_client *client,
                                           const struct dns_query *query)
{
        // A key of more than one label has a tag of the client's own choice.
        if (client->view == 0 || policy->views[client->view].tag_count == 0 ||
            query->action != DNS_LOOK_UP || query->kind != DNS_KIND_SERVICE ||
            query->key_length != dns_query_key(query)[1] + 2u)
                return NULL;
        return &policy->views[client->view];
}
