#ifndef LICTOR_CAPTURE_FILTER_H
#define LICTOR_CAPTURE_FILTER_H

/**
 * The filter of a capture, e.g. "name ~ web and not (rcode = noerror or tcp)", compiled into a
 * short postfix program without jumps, which workers run. Pure. See docs/troubleshooting.md.
 */

#include "dataplane/capture/record.h"

#define CAPTURE_STEP_MAX   48u /* conditions and operators */
#define CAPTURE_VALUE_SIZE 256u

enum capture_opcode {
        CAPTURE_OR, /* operators by rising precedence */
        CAPTURE_AND,
        CAPTURE_NOT,
        CAPTURE_NAME,
        CAPTURE_TYPE,
        CAPTURE_RCODE,
        CAPTURE_CLIENT,
        CAPTURE_SERVER,
        CAPTURE_PORT,
        CAPTURE_SIZE,
        CAPTURE_ANSWERS,
        CAPTURE_DROP,
        CAPTURE_IS_DROPPED,
        CAPTURE_IS_TRUNCATED,
        CAPTURE_IS_SLOW,
        CAPTURE_IS_TCP,
        CAPTURE_IS_UDP,
};

/* A comparison is the set of orders for which it holds: "!=" is CAPTURE_LESS | CAPTURE_MORE. */
enum { CAPTURE_LESS = 1, CAPTURE_EQUAL = 2, CAPTURE_MORE = 4, CAPTURE_SUBSTRING = 8 };

struct capture_step {
        uint8_t opcode; /* enum capture_opcode */
        uint8_t comparison;
        uint8_t ip_version;
        uint16_t number; /* of an address the prefix length */
        uint8_t address[16];
        char text[CAPTURE_VALUE_SIZE];
};

/* Zeroed: matches everything. */
struct capture_filter {
        unsigned step_count;
        bool reads_question;
        struct capture_step steps[CAPTURE_STEP_MAX];
};

struct capture_filter_error {
        size_t offset;       /* in the text */
        const char *message; /* static */
};

/** returns  0, or -EINVAL with @error set. */
int capture_filter_compile(const char *text, struct capture_filter *out,
                           struct capture_filter_error *error);

/** A comparison is false, with "!=" too, when the record lacks the field. */
bool capture_filter_matches(const struct capture_filter *filter,
                            const struct capture_record *record);

#endif
