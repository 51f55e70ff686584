#ifndef LICTOR_LICTOR_H
#define LICTOR_LICTOR_H

/** Lictor's own endpoints for people: README.md has their answers. context  the control thread. */

#include <stdint.h>

struct agent;
struct config;
struct http_request;
struct insight;
struct json_writer;

/** Begin to sample the workers. returns  NULL without memory. */
struct insight *insight_create(struct agent *agent);
/** After the last request has ended. The loop's next turn frees it. NULL is allowed. */
void insight_destroy(struct insight *take_insight);

/** The wall clock, for "Now" in answers. */
uint64_t insight_unix_ms(void);

/** Write the members of /v1/lictor/dns but the TTL. */
void insight_put_dns_settings(const struct config *config, struct json_writer *w);

/** The handlers of routes.c. */
void api_insight_services(struct http_request *request, void *app);
void api_insight_nodes(struct http_request *request, void *app);
void api_insight_service(struct http_request *request, void *app);
void api_insight_node(struct http_request *request, void *app);
void api_insight_dns(struct http_request *request, void *app);
void api_insight_workers(struct http_request *request, void *app);
void api_insight_why(struct http_request *request, void *app);
void api_insight_doctor(struct http_request *request, void *app);

#endif
