#ifndef LICTOR_LB_HEALTH_PROBE_TEXT_H
#define LICTOR_LB_HEALTH_PROBE_TEXT_H

/**
 * Requests and replies on the health port: HTTP, or one line of HAProxy's agent-send. Header fields
 * are skipped unread, since load balancers often send none, not even Host.
 */

#include "control/agent/lb_health/service_health.h"

#define PROBE_REQUEST_MAX 8192u
#define PROBE_REPLY_MAX   256u

enum probe_status {
        PROBE_VALID,
        PROBE_INCOMPLETE,
        PROBE_MALFORMED,
        PROBE_BAD_METHOD,
        PROBE_BAD_PATH,
        PROBE_TOO_LONG,
        PROBE_STATUS_COUNT
};

struct probe_request {
        enum probe_status status;
        bool is_http;
        bool is_head;
        struct health_selector selector; /* of a valid one */
};

/**
 * Parse what a connection has sent so far.
 * @text  at most PROBE_REQUEST_MAX bytes. Overwritten unless the request is incomplete; the
 *        selector points into it.
 */
struct probe_request probe_request_parse(char *text, size_t length);

/**
 * Write the reply to a request that is not incomplete.
 * @health  unknown for a request that is not valid.
 * returns  its length.
 */
size_t probe_reply_write(const struct probe_request *request, struct reflect_health health,
                         char out[PROBE_REPLY_MAX]);

/** The label for metrics, e.g. "bad_path". */
const char *probe_status_name(enum probe_status status);

#endif
