#ifndef LICTOR_COMMON_HTTP_REQUEST_H
#define LICTOR_COMMON_HTTP_REQUEST_H

/* One request to an agent as libcurl makes it; for client.c and http_multi.c. */

#include <curl/curl.h>

#include "control/cli/common/client.h"

struct cli_request {
        CURL *curl;
        struct curl_slist *headers, *connect_to;
        struct client_call
            call; /* the path borrowed by cli_request_open(), the body until the end */
        struct client_reply *reply;
        struct trust_store *authorities; /* of -ca-path, unless libcurl reads that itself */
        char *url;
        char target[256];             /* for messages: "tcp 127.0.0.1:8500" */
        char reason[CURL_ERROR_SIZE]; /* libcurl's */
};

/**
 * Make a handle ready to run. cli_request_close() follows whatever is returned.
 * @x       stays where it is until then.
 * @reply   gets the answer.
 * returns  as client_send().
 */
int cli_request_open(struct cli_request *x, const struct client_options *options,
                     const struct client_call *call, struct client_reply *reply, char *error,
                     size_t error_size);

/** Tell how it ended. returns  as client_send(). */
int cli_request_result(struct cli_request *x, CURLcode code, char *error, size_t error_size);

/** Free all but the reply. */
void cli_request_close(struct cli_request *x);

#endif
