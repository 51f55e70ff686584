#include <criterion/criterion.h>
#include <string.h>

#include "control/api/reads/reads.h"
#include "control/api/routes.h"
#include "control/api/v1/handlers.h"

// A forgotten rule would go unnoticed on a single server.
Test(api_routes, endpoints_of_one_area_share_its_rules)
{
        static const struct {
                const char *path;
                unsigned methods, rules;
        } areas[] = {
            {"/v1/agent/", HTTP_ANY, AGENT},
            {"/v1/agent/service", HTTP_ANY, NS},
            {"/v1/agent/check", HTTP_ANY, NS},
            {"/v1/acl/", HTTP_PUT | HTTP_POST | HTTP_DELETE, HERE},
            {"/v1/acl/token", HTTP_GET, HERE},
            {"/v1/health/", HTTP_GET, FRESH | NS | WAN},
            {"/v1/kv/", HTTP_ANY, NS},
            {"/v1/kv/", HTTP_GET, FRESH},
            {"/v1/session/", HTTP_ANY, NS},
            {"/v1/session/", HTTP_GET, FRESH},
            {"/v1/query", HTTP_GET, FRESH},
            {"/v1/query", HTTP_PUT | HTTP_POST | HTTP_DELETE, COMMANDS},
            {"/v1/internal/ui/", HTTP_GET, FRESH},
        };

        for (size_t i = 0; i < api_route_count; i++) {
                const struct api_route *route = &api_routes[i];

                for (size_t k = 0; k < sizeof(areas) / sizeof(areas[0]); k++) {
                        if (strncmp(route->pattern, areas[k].path, strlen(areas[k].path)) == 0 &&
                            (route->methods & areas[k].methods))
                                cr_expect_eq(route->rules & areas[k].rules, areas[k].rules, "%s",
                                             route->pattern);
                }
                cr_expect_not((route->rules & HERE) && (route->rules & (FRESH | COMMANDS)), "%s",
                              route->pattern);
        }
}

// The two tables find each other by the path alone.
Test(api_routes, each_read_has_a_route_and_each_route_of_a_read_its_entry)
{
        static const struct read_kind *const parts[] = {catalog_reads, health_reads, kv_reads,
                                                        prepared_query_reads};

        for (size_t i = 0; i < api_route_count; i++) {
                if (api_routes[i].handler == api_serve_read)
                        cr_expect(api_routes[i].methods == HTTP_GET &&
                                      read_find_path(api_routes[i].pattern) != NULL,
                                  "%s", api_routes[i].pattern);
        }
        for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
                for (const struct read_kind *kind = parts[i]; kind->method != NULL; kind++) {
                        size_t routes = 0;

                        for (size_t k = 0; k < api_route_count; k++)
                                routes += api_routes[k].methods == HTTP_GET &&
                                          strcmp(api_routes[k].pattern, kind->path) == 0;
                        cr_expect_eq(routes, 1, "%s", kind->path);
                }
        }
}
