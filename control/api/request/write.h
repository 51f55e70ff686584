#ifndef LICTOR_REQUEST_WRITE_H
#define LICTOR_REQUEST_WRITE_H

// Changes: bodies are parsed, commands proposed, and requests answered when they are applied.

#include "control/base/json/json_schema.h"
#include "control/state/fsm/propose.h"

struct api;
struct http_request;
struct local_result;

// Parse a body. @list  of objects. returns  false when the request has been refused, else *out is
// the caller's.
bool api_parse_body(struct http_request *request, const struct schema_field *schema, unsigned flags,
                    bool list, json_t **out);

// Answers a request whose command was applied.
typedef void (*api_answer_fn)(const struct api *api, struct http_request *request,
                              const struct fsm_result *result);

// Propose a command; a refusal becomes 500 with its text.
void api_propose(struct api *api, struct http_request *request, struct command *command,
                 api_answer_fn answer);
// Likewise in the datacenter that the body names instead of ?dc.
void api_propose_for(struct api *api, struct http_request *request, const json_t *body,
                     struct command *command, api_answer_fn answer);
// Likewise, answering {"ID": id}; 36 characters at most.
void api_propose_with_id(struct api *api, struct http_request *request, struct command *command,
                         const char *id);
// An api_answer_fn: 200 and true.
void api_answer_true(const struct api *api, struct http_request *request,
                     const struct fsm_result *result);

// A request that is answered by a callback, whose argument this is. returns  NULL when the request
// has been refused.
struct api_pending *api_pending_create(struct api *api, struct http_request *request);
// End the wait. returns  the request, to be answered; NULL when its client has gone. @api  may be
// NULL.
struct http_request *api_pending_end(struct api_pending *take_pending, struct api **api);
// A local_done_fn that does so: answers 200 without a body, or the refusal.
void api_answer_local(void *pending, const struct local_result *result);

// Put the request's token into a definition that has none.
void api_take_token(const struct http_request *request, json_t *definition);

#endif
