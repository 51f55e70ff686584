#ifndef CONTROL_API_API_H
#define CONTROL_API_API_H

// The HTTP API: its endpoints are the table in routes.c.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct agent;
struct api;
struct http_stats;

/**
 * Serve the API on the configuration's HTTP addresses.
 * @agent  with loop, config, log, store, proposer, local and node_id set; borrowed.
 * @error  on failure one line for the operator.
 * returns 0 or a negative errno.
 * context control thread.
 */
int api_create(struct api **out, struct agent *agent, char *error, size_t error_size);

/** Stop serving, before the agent's other parts are destroyed. The loop's next turns free it. */
void api_destroy(struct api *take_api);

struct http_injection;
struct http_request;

/** Answer a request that came from another agent, as http_server_internal_request(). */
int api_internal_request(struct api *api, const struct http_injection *injection,
                         struct http_request **out);

/** Port of the i-th HTTP address, in host order. */
uint16_t api_port(const struct api *api, size_t i);

/** Figures of the HTTP server. returns  the number of open connections. */
unsigned api_http_stats(const struct api *api, struct http_stats *out);

/** How long an endpoint's answers took. */
struct api_request_time {
        const char *path; /* static; ends with a slash when names follow it */
        const char *method;
        const struct summary *summary; /* borrowed */
};

/** The next endpoint that was asked. @cursor  begins at 0. returns  false after the last. */
bool api_next_request_time(const struct api *api, size_t *cursor, struct api_request_time *out);

/** Take up the limits of connections after a reload. */
void api_set_limits(struct api *api);

/** With verify_incoming, as http_server_end_unverified(). NULL is allowed. */
void api_enforce_tls(struct api *api);

/** As http_server_listen_inside(). */
int api_listen_inside(struct api *api, char *name, size_t name_size);

/** As http_server_drain(). */
bool api_drain(struct api *api);

#endif
