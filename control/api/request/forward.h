#ifndef LICTOR_REQUEST_FORWARD_H
#define LICTOR_REQUEST_FORWARD_H

// Requests that servers answer, of this datacenter or of another.

#include <jansson.h>
#include <stdbool.h>

#include "control/base/msgpack/pack.h"

struct api;
struct http_request;
struct json_writer;

// forward.c: pass a request on to a server if its route says so, or to from_copy.h.
// returns  whether it was passed on.
bool api_forward(struct api *api, struct http_request *request);
// Pass a client's read on to its servers after all. @wait_ms  in place of its own, unless 0.
void api_forward_read(const struct api *api, struct http_request *request, uint64_t wait_ms);
// Whether it is a datacenter other than this agent's; NULL and "" are not.
bool api_is_elsewhere(const struct api *api, const char *datacenter);
// Whether the datacenter that a change's body names is this one, or one that api_propose_for()
// reaches. Otherwise the request has been passed on or refused.
bool api_is_own_datacenter(const struct api *api, struct http_request *request, const json_t *body);
// The datacenter in ?dc, or else this agent's.
const char *api_datacenter(const struct api *api, const struct http_request *request);
// Whether that one is reached by Consul's RPC: the store here says nothing about it then.
bool api_asks_consul(const struct api *api, const struct http_request *request);
// The node whose agent the client asked: what ?near=_agent means.
const char *api_asking_node(const struct api *api, const struct http_request *request);

// via_consul.c: answer with the help of Consul's servers. returns  false when the handler is to
// run, whose commands will go to them.
bool api_via_consul(struct api *api, struct http_request *request);
// Have them carry out a method, then reply with @take_answer; NULL: without a body.
void api_write_via_consul(const struct api *api, struct http_request *request, const char *method,
                          json_t *take_args, struct json_writer *take_answer);
// Their answer to an executed query as the API shows it; NULL when it cannot be read.
json_t *api_render_executed(struct api *api, struct http_request *request, struct pack_slice body);

// translate.c, for translate_wan_addrs: whether the answer of another agent may need WAN addresses;
// put them into an answer, unless it is a query's whose instances are in this datacenter; and reply
// with 200 and a value.
bool api_may_translate(const struct api *api, const struct http_request *request);
void api_translate(const struct api *api, json_t *answer);
void api_reply_value(struct http_request *request, json_t *take_value);

#endif
