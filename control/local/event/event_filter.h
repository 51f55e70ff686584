#ifndef CONTROL_LOCAL_EVENT_EVENT_FILTER_H
#define CONTROL_LOCAL_EVENT_EVENT_FILTER_H

/** A regular expression for names of nodes, services or tags. Pure. */

#include <stdbool.h>
#include <stddef.h>

#include "control/base/pattern/pattern.h"

/* Shared by the filters of one event. */
struct event_filter_work {
        struct pattern_budget budget;
        int error; /* of pattern_match() */
};

struct event_filter {
        void *code;                     /* NULL: everything matches */
        struct event_filter_work *work; /* NULL: each match has a budget of its own */
};

/**
 * Compile a filter.
 * @text    "" matches everything.
 * @error   set on failure.
 * returns  0 or -EINVAL.
 */
int event_filter_compile(const char *text, struct event_filter *out, char *error,
                         size_t error_size);
void event_filter_fini(struct event_filter *filter);

static inline bool event_filter_is_open(const struct event_filter *filter)
{
        return filter->code == NULL;
}

/** Whether the text contains a match; false also after an error, which goes to its work. */
bool event_filter_matches(const struct event_filter *filter, const char *text);

#endif
