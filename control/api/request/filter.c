#include "control/api/request/read.h"
#include "control/state/acl/visible.h"

static const char *const member_selectors[] = {
    "Name",         "Addr",         "#Port",        "Tags.*",       "#Status",      "#ProtocolMin",
    "#ProtocolMax", "#ProtocolCur", "#DelegateMin", "#DelegateMax", "#DelegateCur", NULL};

// The fields that a filter may name in a shape of rows; NULL where it is ignored.
static const char *const *const selectors_of[ROWS_COUNT] = {
    [ROWS_NODES] = api_node_selectors,
    [ROWS_CHECKS] = api_check_selectors,
    [ROWS_SERVICE_NODES] = api_service_node_selectors,
    [ROWS_INSTANCES] = api_health_selectors,
    [ROWS_NODE_SERVICE_MAP] = api_service_selectors,
    [ROWS_NODE_SERVICE_LIST] = api_service_selectors,
    // The filter tests the instances whose tags are gathered.
    [ROWS_SERVICE_TAGS] = api_service_node_selectors,
    [ROWS_NODE_DUMPS] = ui_node_selectors,
    [ROWS_MEMBERS] = member_selectors,
};

static bool compile(const char *text, const char *const *selectors,
                    const struct acl_identity *identity, struct filter **out, struct error *error)
{
        char why[FILTER_ERROR_MAX];

        *out = NULL;
        if (*text == '\0' || selectors == NULL)
                return true;
        if ((acl_sees_any_of_catalog(identity) ? filter_compile : filter_compile_barred)(
                text, selectors, out, why) < 0) {
                error_format(error, "Failed to create boolean expression evaluator: %s", why);
                return false;
        }
        filter_set_clock(*out, uv_hrtime);
        return true;
}

bool api_compile_read_filter(struct read *read, struct error *error)
{
        if (!compile(read->options.filter, selectors_of[read->kind->rows], read->identity,
                     &read->filter, error))
                return false;
        row_filter_bind(read->filter, read->kind->rows);
        return true;
}
