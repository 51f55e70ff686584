#ifndef LICTOR_LICTOR_CAPTURE_ENDPOINTS_H
#define LICTOR_LICTOR_CAPTURE_ENDPOINTS_H

/** Endpoints that look at this agent's DNS traffic for as long as the request lasts. */

#include "control/wire/http/http.h"

/** GET /v1/lictor/capture: a line of JSON, then records as in dataplane/capture/record.h. */
void api_capture(struct http_request *request, void *app);

/** GET /v1/lictor/top: the most frequent names and clients of the next ?duration. */
void api_capture_top(struct http_request *request, void *app);

#endif
