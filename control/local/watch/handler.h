#ifndef CONTROL_LOCAL_WATCH_HANDLER_H
#define CONTROL_LOCAL_WATCH_HANDLER_H

/**
 * An element of `watches` in a configuration: a watch and its handler, which
 * control/local/watch/watches.h runs. Pure.
 */

#include "control/local/watch/watch.h"

#define WATCH_HTTP_TIMEOUT_MS 10000u

enum watch_handler_kind {
        WATCH_HANDLER_ARGS,  /* a program and its arguments */
        WATCH_HANDLER_SHELL, /* a script for the shell */
        WATCH_HANDLER_HTTP,
};

struct watch_handler {
        enum watch_handler_kind kind;
        json_t *args;       /* ARGS: strings; owned, like all below */
        char *script;       /* SHELL */
        char *url, *method; /* HTTP */
        char *logged_url;   /* HTTP: without blanks and quotes, so that the log finds its secrets */
        json_t *headers;    /* lines "Name: value" */
        uint64_t timeout_ms;
        bool tls_skip_verify;
};

/**
 * Parse an element.
 * @plan     freed by the caller, like @handler; both are empty on failure.
 * @error    on failure Consul's error.
 * returns   0, -EINVAL or -ENOMEM.
 */
int watch_setting_read(const json_t *setting, struct watch_plan **plan,
                       struct watch_handler *handler, char *error, size_t error_size);

/** Free what it holds. */
void watch_handler_fini(struct watch_handler *handler);

#endif
