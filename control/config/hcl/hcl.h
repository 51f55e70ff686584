#ifndef CONTROL_CONFIG_HCL_HCL_H
#define CONTROL_CONFIG_HCL_HCL_H

/**
 * Reads HCL 1, the language of Consul's configuration files, into JSON values.
 *
 * A block "ports { http = 1 }" and an assignment "ports = { http = 1 }" are one object; each label
 * of a block is a nested object. Repeated keys are combined: objects become a list, lists are
 * joined, and of plain values the last one counts.
 */

#include <jansson.h>
#include <stddef.h>

/* Nesting of blocks and lists; deeper text is refused. */
#define HCL_DEPTH_MAX 64
/* Keys before one value: a block's name and its labels. */
#define HCL_KEYS_MAX 16

/* A position, counted from 1, and the error there. */
struct hcl_error {
        unsigned line;
        unsigned column; /* in characters */
        char text[200];
        const char *discreet; /* static: for logs, if @text quotes what may be a secret; or NULL */
};

/**
 * Read a whole text.
 * @text    UTF-8, need not end with a NUL; borrowed until return.
 * @error   set on failure.
 * returns  an object owned by the caller, or NULL.
 * context  pure.
 */
json_t *hcl_read(const char *text, size_t length, struct hcl_error *error);

/**
 * Find a key in HCL, or in JSON without comments. Letter case and underscores do not count.
 * @path     as errors show it, "services[1].port"; positions in lists do not count either.
 * @earlier  how many keys with that path to pass over.
 * returns   its line, or 0.
 * context   pure.
 */
unsigned hcl_locate(const char *text, size_t length, const char *path, size_t earlier);

#endif
