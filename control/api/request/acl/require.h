#ifndef LICTOR_REQUEST_ACL_REQUIRE_H
#define LICTOR_REQUEST_ACL_REQUIRE_H

// The ACL rights of an HTTP request, for handlers. Those of an RPC are in consul_internal.h.

#include "control/state/acl/identity.h"

struct api;
struct http_request;
struct record;

/** Whether the peer has a loopback address or a UNIX socket. */
bool api_is_from_loopback(const struct http_request *request);

/** The secret in ?token, X-Consul-Token or Authorization; "" without one. */
const char *api_sent_secret(const struct http_request *request);
/** The request's secret: its own, or else the agent's default token, or else "". */
const char *api_secret(const struct api *api, const struct http_request *request);

/**
 * The caller; NULL with ACLs off. Borrowed until the handler returns, since a blocking read
 * resolves its token again before it answers.
 */
const struct acl_identity *api_identity(const struct http_request *request);

/** Ask for a right. returns  false when the request has been refused with 403. */
bool api_require(struct http_request *request, enum acl_resource resource, enum acl_access access,
                 const char *name);

/** Whether an item of a list may be read; if not, api_mark_filtered() is called. */
bool api_may_list(struct http_request *request, enum acl_resource resource, const char *name);
/** Likewise for a record of the store, by acl_sees(). */
bool api_sees(struct http_request *request, const struct record *record);
/** Send X-Consul-Results-Filtered-By-ACLs, unless the caller is anonymous. May be repeated. */
void api_mark_filtered(struct http_request *request);
bool api_is_marked_filtered(const struct http_request *request);

/** Whether the caller may read no name of a resource. Ask once for a list, not for each row. */
bool api_is_barred(const struct http_request *request, enum acl_resource resource);
/**
 * Whether a list needs no more rows. For a caller who is barred from them, that is when the first
 * has set the header, or at once for one who never gets the header.
 */
bool api_list_is_settled(const struct http_request *request, bool is_barred);

/** Answer with an error and its usual status. */
void api_reply_error(struct http_request *request, const struct error *error);

#endif
