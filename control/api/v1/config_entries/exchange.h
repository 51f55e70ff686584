#ifndef LICTOR_CONFIG_ENTRIES_EXCHANGE_H
#define LICTOR_CONFIG_ENTRIES_EXCHANGE_H

/** HTTP requests that one of the mesh's methods answers. */

#include "control/agent/mesh/mesh.h"
#include "control/api/request/context.h"
#include "control/api/request/read.h"
#include "control/wire/http/http.h"

/** Makes the body from a reply. returns  a new reference; NULL when it has answered itself. */
typedef json_t *(*api_mesh_show_fn)(struct http_request *request, const json_t *reply);

/** Call a method with the request's token, datacenter and parameters of reads, then answer. */
void api_mesh_ask(struct api *api, struct http_request *request, const struct mesh_method *method,
                  json_t *take_args, api_mesh_show_fn show);

/** Makes the body from a reply that may be long, in any thread. @names  the values of ?name. */
struct api_mesh_list {
        json_t *(*show)(const json_t *reply, const json_t *names);
};

/** Likewise, for a list. @list  static. */
void api_mesh_ask_list(struct api *api, struct http_request *request,
                       const struct mesh_method *method, json_t *take_args,
                       const struct api_mesh_list *list);

/** The body, which is an object; with a @schema, decoded. returns  a new reference, or NULL with
 * @error. */
json_t *api_mesh_body(const struct http_request *request, const struct schema_field *schema,
                      enum schema_source source, struct error *error);

#endif
