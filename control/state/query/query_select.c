#include <string.h>
#include <strings.h>

#include "control/state/acl/visible.h"
#include "control/state/query/query.h"
#include "lictor/random.h"

static bool gather(const struct store *s, const struct query_plan *plan, struct nearest *out)
{
        const bool is_barred = !acl_sees_any_instance(plan->identity);
        const struct service_record *record;
        enum store_health health;
        bool is_filtered = false;
        struct store_iter it;

        if (plan->connect)
                store_mesh_instances(s, plan->query.service, &it);
        else
                store_instances(s, plan->query.service, &it);
        while (!(is_barred && is_filtered) && (record = store_next_service(&it)) != NULL) {
                if (plan->connect && !query_is_mesh_of(record, plan->query.service))
                        continue;
                // Rights come first, or the mark would tell of hidden instances' tags and health.
                if (!acl_sees(plan->identity, &record->head))
                        is_filtered = true;
                else if (query_selects(s, &plan->query, record, false, &health))
                        nearest_add(out, record->service.node, record);
        }
        return is_filtered;
}

bool query_select(const struct store *s, const struct query_plan *plan, const char *agent_node,
                  uint64_t random, struct nearest *out)
{
        const char *near = plan->query.near;
        bool is_filtered;

        if (strcmp(near, "_agent") == 0)
                near = agent_node;
        nearest_init(out, s, near);
        is_filtered = gather(s, plan, out);
        for (size_t i = out->count; i > 1; i--)
                nearest_swap(out, i - 1, random_next(&random) % i);
        nearest_sort(out);
        for (size_t i = 0; i < out->count; i++) {
                const struct service_record *record = nearest_at(out, i);

                if (strcasecmp(record->service.node, near) == 0) {
                        nearest_swap(out, 0, i);
                        break;
                }
        }
        return is_filtered;
}
