#ifndef LICTOR_WIRE_HTTP_CSRF_H
#define LICTOR_WIRE_HTTP_CSRF_H

// Guards against web pages that make a visitor's browser call the API: CSRF and DNS rebinding.

#include "control/wire/http/http.h"

/**
 * Add a name, which is copied, to those that a Host header may have. Until the first call any name
 * passes; IP addresses and "localhost" always do.
 */
void http_csrf_allow_host(struct http_server *server, const char *name);

/** Why a request from a connection must be refused with 403, or NULL. */
const char *http_csrf_refusal(const struct http_request *request);

#endif
