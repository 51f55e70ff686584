#ifndef CONTROL_BASE_TEXT_NEAREST_H
#define CONTROL_BASE_TEXT_NEAREST_H

/** Which of some names a mistyped or shortened word most likely means. Pure. */

#include <stdbool.h>
#include <stddef.h>

/* Begin with the first two members set and the others zero. */
struct nearest {
        const char *typed; /* need not end with a NUL */
        size_t length;
        const char *name; /* the best so far, borrowed; NULL: none was near */
        size_t distance;
};

/** Consider a name in lower case; of equally near ones the first stays. returns  whether it won. */
bool nearest_offer(struct nearest *nearest, const char *name);

#endif
