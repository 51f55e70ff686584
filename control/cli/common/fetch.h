#ifndef LICTOR_COMMON_FETCH_H
#define LICTOR_COMMON_FETCH_H

/** Requests whose bodies and answers are JSON. */

#include <jansson.h>

#include "control/cli/common/client_flags.h"

struct fetch {
        const char *method; /* NULL: GET */
        const char *path;
        const char *name;   /* escaped and appended to the path; may be NULL */
        const json_t *body; /* may be NULL */
        const char *what;   /* as for client_ask() */
        bool absent;        /* likewise */
};

/**
 * Ask the agent.
 * returns  the answer, JSON's null for an empty one and for 404; NULL after reporting a failure.
 */
json_t *fetch_json(const struct client_options *options, const struct fetch *fetch);

#endif
