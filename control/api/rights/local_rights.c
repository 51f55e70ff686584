#include "control/api/rights/local_rights.h"

#include <string.h>

#include "control/api/context.h"
#include "control/local/services/definition.h"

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
                    check != NULL && api_may_change_check(api, request, definition_check_id(check));
                json_decref(check);
        }
        return is_allowed;
}

bool api_may_register_service(const struct api *api, struct http_request *request,
                              const json_t *definition)
{
        const char *name = json_schema_string(definition, "Name");
        const json_t *proxy = json_object_get(definition, "Proxy");

        // Without a name the definition is refused as invalid.
        if (api_identity(request) == NULL || *name == '\0')
                return true;
        return api_require(request, ACL_SERVICE, ACL_WRITE, name) &&
               api_may_change_service(api, request, definition_service_id(definition)) &&
               (strcmp(json_schema_string(definition, "Kind"), "connect-proxy") != 0 ||
                api_require(request, ACL_SERVICE, ACL_WRITE,
                            json_schema_string(proxy, "DestinationServiceName"))) &&
               may_replace_checks(api, request, definition);
}

bool api_may_register_check(const struct api *api, struct http_request *request,
                            const json_t *definition)
{
        return api_may_change_service(api, request, json_schema_string(definition, "ServiceID")) &&
               api_may_change_check(api, request, definition_check_id(definition));
}
