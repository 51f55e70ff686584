#ifndef LICTOR_LICTOR_H
#define LICTOR_LICTOR_H

/** Lictor's own endpoints for people (docs/http-api.md). context  the control thread. */

#include <stdint.h>

struct agent;
struct config;
struct http_request;
struct api_lictor;
struct json_writer;

/** Begin to sample the workers. returns  NULL without memory. */
struct api_lictor *api_lictor_create(struct agent *agent);
/** After the last request has ended. The loop's next turn frees it. NULL is allowed. */
void api_lictor_destroy(struct api_lictor *take_lictor);

/** The wall clock, for "Now" in answers. */
uint64_t api_lictor_unix_ms(void);

/** Write the members of /v1/lictor/dns but the TTL. */
void api_lictor_put_dns_settings(const struct config *config, struct json_writer *w);

/** The handlers of routes.c. */
void api_lictor_services(struct http_request *request, void *app);
void api_lictor_nodes(struct http_request *request, void *app);
void api_lictor_service(struct http_request *request, void *app);
void api_lictor_node(struct http_request *request, void *app);
void api_lictor_dns(struct http_request *request, void *app);
void api_lictor_workers(struct http_request *request, void *app);
void api_lictor_why(struct http_request *request, void *app);
void api_lictor_doctor(struct http_request *request, void *app);

#endif
