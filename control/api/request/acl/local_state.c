#include "control/api/request/acl/local_state.h"

#include <string.h>
#include <strings.h>

#include "control/api/request/context.h"
#include "control/local/services/definition/definition.h"

#define MAINTENANCE_PREFIX "_service_maintenance:"

bool api_may_change_service(const struct api *api, struct http_request *request, const char *id)
{
        const struct catalog_service *service;

        if (*id == '\0')
                return api_require(request, ACL_NODE, ACL_WRITE, api->agent->config->node_name);
        service = local_service(api->agent->local, id);
        return service == NULL || api_require(request, ACL_SERVICE, ACL_WRITE, service->name);
}

bool api_may_change_check(const struct api *api, struct http_request *request, const char *id)
{
        const struct local_check *check =
            api_identity(request) != NULL ? local_check(api->agent->local, id) : NULL;

        return check == NULL || api_may_change_service(api, request, check->check.service_id);
}

// The catalog ignores the letter case of IDs and has rows that the agent lacks. Removals are synced
// with the agent token, so whoever could register such an ID could delete the row. A token that may
// write the node can do that anyway.
static bool writes_node(const struct api *api, const struct http_request *request)
{
        return acl_allows(api_identity(request), ACL_NODE, ACL_WRITE,
                          api->agent->config->node_name);
}

static bool may_take_service_id(const struct api *api, struct http_request *request, const char *id)
{
        const struct catalog_service *service;
        size_t cursor = 0;

        if (writes_node(api, request) || local_service(api->agent->local, id) != NULL)
                return api_may_change_service(api, request, id);
        while ((service = local_next_service(api->agent->local, &cursor)) != NULL) {
                if (strcasecmp(service->id, id) == 0 &&
                    !api_may_change_service(api, request, service->id))
                        return false;
        }
        return strcasecmp(id, "consul") != 0 ||
               api_require(request, ACL_SERVICE, ACL_WRITE, "consul");
}

static bool may_take_check_id(const struct api *api, struct http_request *request, const char *id)
{
        const struct local_check *check;
        size_t cursor = 0;

        if (writes_node(api, request) || local_check(api->agent->local, id) != NULL)
                return api_may_change_check(api, request, id);
        if (strcasecmp(id, "serfHealth") == 0 || strcasecmp(id, "_node_maintenance") == 0)
                return api_may_change_service(api, request, "");
        if (strncasecmp(id, MAINTENANCE_PREFIX, strlen(MAINTENANCE_PREFIX)) == 0)
                return may_take_service_id(api, request, id + strlen(MAINTENANCE_PREFIX));
        while ((check = local_next_check(api->agent->local, &cursor)) != NULL) {
                if (strcasecmp(check->check.id, id) == 0 &&
                    !api_may_change_check(api, request, check->check.id))
                        return false;
        }
        return true;
}

// The checks of a service may have the IDs of another's.
static bool may_replace_checks(const struct api *api, struct http_request *request,
                               const json_t *definition)
{
        bool is_allowed = true;

        for (size_t i = 0; is_allowed && i < definition_check_count(definition); i++) {
                json_t *check = definition_service_check(definition, i);

                if (check == NULL)
                        http_reply_text(request, 500, "out of memory");
                is_allowed =
                    check != NULL && may_take_check_id(api, request, definition_check_id(check));
                json_decref(check);
        }
        return is_allowed;
}

bool api_may_register_service(const struct api *api, struct http_request *request,
                              const json_t *definition)
{
        const char *name = json_text(definition, "Name");
        const json_t *proxy = json_object_get(definition, "Proxy");

        // Without a name the definition is refused as invalid.
        if (api_identity(request) == NULL || *name == '\0')
                return true;
        return api_require(request, ACL_SERVICE, ACL_WRITE, name) &&
               may_take_service_id(api, request, definition_service_id(definition)) &&
               (strcmp(json_text(definition, "Kind"), "connect-proxy") != 0 ||
                api_require(request, ACL_SERVICE, ACL_WRITE,
                            json_text(proxy, "DestinationServiceName"))) &&
               may_replace_checks(api, request, definition);
}

bool api_may_register_check(const struct api *api, struct http_request *request,
                            const json_t *definition)
{
        return api_may_change_service(api, request, json_text(definition, "ServiceID")) &&
               may_take_check_id(api, request, definition_check_id(definition));
}
