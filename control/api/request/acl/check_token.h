#ifndef LICTOR_REQUEST_ACL_ADMIT_H
#define LICTOR_REQUEST_ACL_ADMIT_H

// The ACL check that every HTTP request passes on its way to a handler.

#include "control/api/request/acl/require.h"
#include "control/wire/http/http.h"

/** Parse a new request's options. With ACLs on, give it its secret and an identity without rights.
 */
void api_attach_caller(struct api *api, struct http_request *request);

struct api_copy_slot {
        struct api_copy_read *read; /* NULL: none */
        void (*end)(struct api_copy_read *take_read);
};

/** Where a request keeps its state for answer/from_copy.h, which ends with it. */
struct api_copy_slot *api_copy_slot_of(const struct http_request *request);

/** Resolve the token, check the route's permission, and run the handler or refuse. */
void api_admit(struct api *api, struct http_request *request);

/**
 * Repeat that check for a request that has waited.
 * @done  called once, usually before return; with false the request has been refused.
 */
void api_readmit(struct http_request *request, void (*done)(void *arg, bool is_admitted),
                 void *arg);
/** Keep @done from being called, when the request is cancelled. */
void api_readmit_cancel(struct http_request *request);

/**
 * Go on with the token of a prepared query, unless that is "".
 * returns  false when the handler must return, because it is run again with that token.
 */
bool api_assume_token(struct api *api, struct http_request *request, const char *secret);
/** Whether the handler runs again because of it. */
bool api_has_assumed_token(const struct http_request *request);

/** Filter the answer without sending X-Consul-Results-Filtered-By-ACLs. */
void api_filter_silently(struct http_request *request);

/** http_reply_stream() with 200, for an endless body: it ends with the route's permission. */
void api_reply_endless(struct http_request *request, const char *content_type, http_stream_fn read,
                       void (*end)(void *arg), void *arg);

#endif
