#ifndef LICTOR_V1_CONNECT_HANDLERS_H
#define LICTOR_V1_CONNECT_HANDLERS_H

// The HTTP endpoints of the certificate authority. They run on the agent that was asked and call
// the methods of api/consul_rpc/connect_ca.c, or those of Consul's own servers.

struct http_request;

// Handlers of routes.c; @app is the struct api.
void api_ca_roots(struct http_request *request, void *app);
void api_ca_configuration(struct http_request *request, void *app);
void api_ca_configure(struct http_request *request, void *app);
void api_agent_ca_roots(struct http_request *request, void *app);
void api_agent_ca_leaf(struct http_request *request, void *app);
void api_agent_authorize(struct http_request *request, void *app);

#endif
