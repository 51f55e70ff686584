#ifndef LICTOR_DIAGNOSE_OUTPUT_H
#define LICTOR_DIAGNOSE_OUTPUT_H

/** What `lictor doctor` and `lictor why` share: -format, and text that is safe for a terminal. */

#include "control/base/json/json_text.h"
#include "control/cli/common/client_flags.h"

/* The exit status when the command worked and has bad news. */
#define OUTPUT_EXIT_TROUBLE 2

struct output_options {
        struct client_options client;
        bool as_json;
};

/** @context  begins with a struct output_options. */
int output_set_format(void *context, const struct flag *flag, const char *value, const char **why);

#define OUTPUT_FLAGS                                                                               \
        CLIENT_FLAGS,                                                                              \
        {                                                                                          \
                "format", FLAG_STRING, "<format>", "Output format: pretty (the default) or json.", \
                    output_set_format, NULL                                                        \
        }

/** Print a line, with '?' for control characters: anybody's check may have written them. */
void output_line(const char *format, ...) __attribute__((format(printf, 1, 2)));

/** Print a text behind a label, and fold it to the same column. */
void output_folded(const char *label, const char *text);

/** Print a value, indented. */
void output_json(const json_t *value);

#endif
