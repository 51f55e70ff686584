#ifndef LICTOR_CONFIG_ENTRIES_ENDPOINTS_H
#define LICTOR_CONFIG_ENTRIES_ENDPOINTS_H

/** Handlers of config entries, discovery chains, virtual addresses and intentions, for routes.c. */

struct http_request;

/** config.c */
void api_config_get(struct http_request *request, void *app);
void api_config_put(struct http_request *request, void *app);
void api_config_delete(struct http_request *request, void *app);
void api_discovery_chain(struct http_request *request, void *app);
void api_gateway_services(struct http_request *request, void *app);
void api_virtual_ip_assign(struct http_request *request, void *app);

/** intentions.c; the last two serve GET, PUT and DELETE. */
void api_intention_list(struct http_request *request, void *app);
void api_intention_create(struct http_request *request, void *app);
void api_intention_match(struct http_request *request, void *app);
void api_intention_check(struct http_request *request, void *app);
void api_intention_exact(struct http_request *request, void *app);
void api_intention_by_id(struct http_request *request, void *app);

#endif
