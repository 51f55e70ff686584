#ifndef LICTOR_API_REQUEST_CALL_H
#define LICTOR_API_REQUEST_CALL_H

/** HTTP requests that are answered by a call (agent/call.h), named as in Consul's RPC. */

#include <jansson.h>
#include <stdbool.h>

struct api;
struct http_request;
struct json_writer;

/** Add a read's options to the arguments. returns  false when the request has been refused. */
bool api_call_add_options(const struct api *api, struct http_request *request, json_t *args);

/** Send the headers of a blocking query, from the Index, KnownLeader and LastContact of a reply. */
void api_call_reply_meta(struct http_request *request, const json_t *reply);

/** Writes a reply as a body. @names  an array, or NULL. context  any thread. */
typedef void api_call_write_fn(struct json_writer *w, const json_t *reply, const json_t *names,
                               const void *what);

/** Answer with a reply, a large one by a thread. It must not change any more. @what  static. */
void api_call_reply(struct api *api, struct http_request *request, api_call_write_fn *write,
                    json_t *reply, json_t *take_names, const void *what);

#endif
