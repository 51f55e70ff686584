#ifndef LICTOR_API_V1_ROWS_H
#define LICTOR_API_V1_ROWS_H

// The reads of api/reads/ by HTTP: their selections are written as JSON.

#include "control/api/request/read.h"

// api_read_init() for the entry of the request's route, with the name at the path's end.
void api_rows_init(struct api_read *read, struct api *api, struct http_request *request);

// The headers that keep a browser from running a key's raw value.
void api_reply_raw_headers(struct http_request *request);

#endif
