#ifndef LICTOR_REQUEST_ACL_RESTORE_H
#define LICTOR_REQUEST_ACL_RESTORE_H

// The ACL check of a snapshot restore before its archive is read.
//
// A token may be new, or known only in the target datacenter. Unless it has acl:write here, the
// servers that will judge the restore get a probe: a stale restore without an archive. Lictor and
// Consul both refuse that with API_STALE_RESTORE_TEXT, but only after they have accepted the token.

#include "control/wire/http/http.h"

#define API_STALE_RESTORE_TEXT "stale not allowed for restore"

struct agent;

/** Whether ACLs are on and the secret is not known here to have acl:write. */
bool api_restore_needs_probe(const struct agent *agent, const char *secret);

/** Send the probe, as api_internal_request() does. @caller  has its origin, done and arg set. */
int api_restore_probe(const struct agent *agent, const char *datacenter, const char *secret,
                      const struct http_injection *caller, struct http_request **out);

/** Whether the probe's answer admits the archive. Any other answer is the caller's refusal. */
bool api_restore_is_admitted(const struct http_injected_answer *answer);

/** The whole check for an HTTP request; see http_precheck_set(). */
void api_restore_precheck(struct http_request *request, void *app);

#endif
