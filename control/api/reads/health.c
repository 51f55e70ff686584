// Reads of checks, and of instances with their nodes and checks.

#include "control/api/reads/selection.h"
#include "control/base/bytes/ascii.h"

// @status  NULL: any.
static void add_checks(struct selection *out, struct store_iter *it, const char *status)
{
        const struct check_record *record;

        while ((record = selection_next(out, it)) != NULL) {
                if ((status == NULL || text_equal_fold(record->check.status, status)) &&
                    read_node_matches(out->read, record->check.node))
                        selection_add(out, record);
        }
}

static void select_node_checks(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_checks_of_node(read->store, read->name, &it);
        add_checks(out, &it, NULL);
}

static void select_service_checks(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_checks_of_service(read->store, read->name, &it);
        add_checks(out, &it, NULL);
}

static void select_state(const struct read *read, struct selection *out)
{
        struct store_iter it;

        store_checks(read->store, &it);
        add_checks(out, &it, text_equal_fold(read->name, "any") ? NULL : read->name);
}

static const char *takes_no_tags(const struct read *read)
{
        return read->options.tag_filter ? "Tag filtering is not supported" : NULL;
}

static void select_instances(const struct read *read, struct selection *out)
{
        struct store_iter it;

        // There are no ingress gateways.
        if (read->options.ingress)
                return;
        read_walk_service(read, &it);
        selection_add_instances(out, &it, read->options.passing);
}

// Any service may be a proxy of the one asked for.
static void scope_mesh(const struct read *read, struct read_scope *scope)
{
        if (!read->options.connect)
                return;
        scope->key = NULL;
        scope->tables = READ_HEALTH;
}

static const char *needs_service(const struct read *read)
{
        return *read->name == '\0' ? "Must provide service name" : NULL;
}

// Proxies and gateways tell where their destination is. Consul's subscriptions do not ask for that.
static bool permits_instances(const struct read *read, struct error *error)
{
        return !(read->options.connect || read->options.ingress) || read->is_cached_view ||
               read_permits_destination(read, error);
}

// clang-format off
const struct read_kind health_reads[] = {
    {"/v1/health/node/", .method = "Health.NodeChecks", READ_ARGUMENT(node),
     .rows = ROWS_CHECKS, .select = select_node_checks, .key = &read_by_node,
     .missing = "Missing node name", .shows_consistency = true},
    {"/v1/health/checks/", .method = "Health.ServiceChecks", READ_ARGUMENT(service_name),
     .rows = ROWS_CHECKS, .select = select_service_checks, .key = &read_by_service,
     .adjust_scope = scope_mesh, .missing = "Missing service name", .check_call = takes_no_tags,
     .shows_consistency = true},
    {"/v1/health/state/", .method = "Health.ChecksInState", READ_ARGUMENT(state),
     .rows = ROWS_CHECKS, .select = select_state, .tables = READ_TABLE(STORE_CHECKS),
     .missing = "Missing check state", .shows_consistency = true},
    {"/v1/health/service/", .method = "Health.ServiceNodes", READ_ARGUMENT(service_name),
     .rows = ROWS_INSTANCES, .select = select_instances, .key = &read_by_service,
     .adjust_scope = scope_mesh, .missing = "Missing service name", .check_call = needs_service,
     .permits = permits_instances, .takes_peer = true, .may_merge = true, .is_counted = true,
     .shows_consistency = true},
    {"/v1/health/connect/", .method = "Health.ServiceNodes", READ_ARGUMENT(service_name),
     .rows = ROWS_INSTANCES, .select = select_instances, .tables = READ_HEALTH,
     .missing = "Missing service name", .permits = permits_instances, .connect = true,
     .takes_peer = true, .may_merge = true, .is_counted = true, .shows_consistency = true},
    {0},
};
// clang-format on
