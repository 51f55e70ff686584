#ifndef LICTOR_WIRE_HTTP_PRECHECK_H
#define LICTOR_WIRE_HTTP_PRECHECK_H

// Lets the application refuse a request by its head, before its body is spooled to disk.

#include "control/wire/http/http.h"

/**
 * @precheck  called for requests from connections whose route allows more than
 * HTTP_MEMORY_BODY_MAX. Now or later it answers, or calls http_precheck_pass(). Nothing is read
 * until then.
 */
void http_precheck_set(struct http_server *server, http_handler precheck);

/** Go on to read the body. */
void http_precheck_pass(struct http_request *request);

#endif
