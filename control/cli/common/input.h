#ifndef LICTOR_COMMON_INPUT_H
#define LICTOR_COMMON_INPUT_H

#include <stddef.h>

/* The value of an argument: itself, @FILE's content, or with - standard input. */
struct input {
        char *bytes; /* freed with free(), also after a failure */
        size_t length;
};

/** Read it. returns 0, or a negative errno after reporting it on stderr. */
int input_read(const char *argument, struct input *out);

/** Likewise a file, or with - standard input. @prefix  of the report. */
int input_read_path(const char *path, const char *prefix, struct input *out);

#endif
