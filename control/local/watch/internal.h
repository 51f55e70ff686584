#ifndef CONTROL_LOCAL_WATCH_INTERNAL_H
#define CONTROL_LOCAL_WATCH_INTERNAL_H

#include "control/local/watch/watch.h"

enum watch_kind {
        WATCH_KEY,
        WATCH_KEYPREFIX,
        WATCH_SERVICES,
        WATCH_NODES,
        WATCH_SERVICE,
        WATCH_CHECKS,
        WATCH_EVENT,
        WATCH_AGENT_SERVICE,
        WATCH_CONNECT_ROOTS,
        WATCH_CONNECT_LEAF,
};

struct watch_plan {
        enum watch_kind kind;
        json_t *params; // owned
        uint64_t index; // of the last answer; 0: ask at once
        char hash[64];  // instead of the index for agent_service; "": ask at once
        bool answered;
        char *last; // the handler's last input, compact; owned
        unsigned failures;
};

/** A parameter's text, "" for none. */
const char *watch_param(const struct watch_plan *plan, const char *name);

/**
 * Convert an answer into the handler's input.
 * @seen   the last index of a watch of events, whose older events are left out.
 * returns 0 with text freed by free(), -EPROTO or -ENOMEM.
 */
int watch_result_text(const struct watch_plan *plan, long status, const json_t *answer,
                      uint64_t seen, bool pretty, char **text, size_t *length);

#endif
