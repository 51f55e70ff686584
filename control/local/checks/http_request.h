#ifndef CONTROL_LOCAL_CHECKS_HTTP_REQUEST_H
#define CONTROL_LOCAL_CHECKS_HTTP_REQUEST_H

// The request of an HTTP check: a URL with headers.

#include <stdbool.h>

#include "control/local/checks/checks.h"
#include "control/wire/http_client/named_url.h"

struct http_request {
        struct curl_slist *headers;
        struct named_url url;
};

/** returns  the name of a header that could inject further lines, or NULL. */
const char *http_find_bad_header(const json_t *headers);

/**
 * @url           the check's own, or one that a redirect leads to.
 * @is_elsewhere  another server than the check's, which must not learn the check's credentials.
 * returns        0, with the request to be freed by http_request_fini(), or -ENOMEM.
 */
int http_request_init(struct http_request *out, const struct check_spec *spec, const char *url,
                      bool is_elsewhere);
void http_request_fini(struct http_request *request);

#endif
