#ifndef LICTOR_CLI_CAPTURE_TOP_H
#define LICTOR_CLI_CAPTURE_TOP_H

/** `lictor top`: the agent's answers become a report, which is printed as JSON or as a screen. */

#include <jansson.h>
#include <stdio.h>

/* Borrowed. */
struct top_sources {
        json_t *workers, *self, *metrics;
        json_t *survey; /* of /v1/lictor/top; NULL with a reason in no_survey */
        const char *no_survey;
};

/** All rates are per second. returns  NULL without memory. */
json_t *top_report(const struct top_sources *sources);

/* rows 0: no terminal; lines are as long as they are and have no escape sequences. */
struct top_screen {
        FILE *file;
        unsigned rows, columns;
        unsigned row; /* lines written */
};

/** @problem  shown above the report; may be "". */
void top_draw(struct top_screen screen, json_t *report, const char *problem);

#endif
