#ifndef LICTOR_V1_ACL_ENDPOINTS_INTERNAL_H
#define LICTOR_V1_ACL_ENDPOINTS_INTERNAL_H

// A request becomes a call (agent/acl/call.h) on the agent that was asked.

#include <string.h>

#include "control/api/request/acl/require.h"
#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/v1/acl/endpoints.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/methods/request.h"

struct acl_exchange;
typedef void acl_reply_fn(const struct acl_exchange *exchange, json_t *answer);

struct acl_exchange {
        struct api *api;
        struct http_request *request;
        const struct acl_method *method;
        acl_reply_fn *reply;
        struct task *call;
};

// returns  false when the request has been refused, since ACLs are off.
bool acl_http_enabled(const struct api *api, struct http_request *request);

// Parses the body. returns  a new reference, or NULL after a refusal that begins with @context.
json_t *acl_http_body(struct http_request *request, const struct schema_field *schema,
                      const char *context);

// Calls a method. The token, the datacenter, and a GET's options are added unless they are there.
void acl_http_call(struct api *api, struct http_request *request, const char *method,
                   json_t *take_args, acl_reply_fn *reply);

// Replies with the answer as it is; with the object that it is; with true.
acl_reply_fn acl_reply_plain, acl_reply_object, acl_reply_true;

#endif
