#include "control/state/acl/visible.h"

#include "control/base/bytes/memory.h"

static bool reads(const struct acl_identity *identity, enum acl_resource resource, const char *name)
{
        return acl_allows(identity, resource, ACL_READ, name);
}

static bool sees_instance(const struct acl_identity *identity, const char *node,
                          const char *service)
{
        return reads(identity, ACL_NODE, node) &&
               (*service == '\0' || reads(identity, ACL_SERVICE, service));
}

bool acl_sees(const struct acl_identity *identity, const struct record *record)
{
        const union store_row row = {record};

        if (identity == NULL)
                return true;
        switch ((enum record_kind)record->kind) {
        case RECORD_NODE:
                return reads(identity, ACL_NODE, row.node->node.name);
        case RECORD_SERVICE:
                return sees_instance(identity, row.service->service.node,
                                     row.service->service.name);
        case RECORD_CHECK:
                return sees_instance(identity, row.check->check.node,
                                     row.check->check.service_name);
        case RECORD_QUERY:
                return acl_allows(identity, ACL_ACL, ACL_WRITE, "") ||
                       (acl_governs_query(&row.query->query) &&
                        reads(identity, ACL_QUERY, row.query->query.name));
        case RECORD_KV:
                return reads(identity, ACL_KEY, kv_record_key(row.kv));
        case RECORD_SESSION:
                return reads(identity, ACL_SESSION, row.session->session.node);
        case RECORD_COORDINATE:
                return reads(identity, ACL_NODE, row.coordinate->coordinate.node);
        case RECORD_TOMBSTONE:
        case RECORD_SETTING:
        case RECORD_DOCUMENT:
                break;
        }
        return acl_is_management(identity);
}

bool acl_sees_any_instance(const struct acl_identity *identity)
{
        return acl_allows_any(identity, ACL_NODE, ACL_READ) &&
               acl_allows_any(identity, ACL_SERVICE, ACL_READ);
}

bool acl_sees_any_query(const struct acl_identity *identity)
{
        return acl_allows(identity, ACL_ACL, ACL_WRITE, "") ||
               acl_allows_any(identity, ACL_QUERY, ACL_READ);
}

bool acl_sees_any_of_catalog(const struct acl_identity *identity)
{
        return acl_allows_any(identity, ACL_NODE, ACL_READ) ||
               acl_allows_any(identity, ACL_SERVICE, ACL_READ);
}

void acl_redact_query(const struct acl_identity *identity, json_t *definition)
{
        json_t *token = json_object_get(definition, "Token");

        if (json_string_length(token) > 0 && !acl_allows(identity, ACL_ACL, ACL_WRITE, "") &&
            json_string_set(token, "<hidden>") < 0)
                json_object_del(definition, "Token");
}

// A transaction has named the node itself, so a service and its checks need no right for it.
static bool sees_result(const struct acl_identity *identity, const struct txn_result_row *result)
{
        if (result->kind == TXN_SERVICE)
                return reads(identity, ACL_SERVICE, result->row.service->service.name);
        if (result->kind == TXN_CHECK && *result->row.check->check.service_name != '\0')
                return reads(identity, ACL_SERVICE, result->row.check->check.service_name);
        return acl_sees(identity, result->row.record);
}

void *acl_filter_result(const struct acl_identity *identity, const struct fsm_result *result,
                        struct fsm_result *out)
{
        *out = *result;
        if (identity == NULL)
                return NULL;
        out->txn_rows = memory_get(result->txn_row_count * sizeof(*out->txn_rows));
        out->txn_row_count = 0;
        for (uint32_t i = 0; i < result->txn_row_count; i++) {
                if (sees_result(identity, &result->txn_rows[i]))
                        out->txn_rows[out->txn_row_count++] = result->txn_rows[i];
        }
        return out->txn_rows;
}
