#ifndef CONTROL_START_UPGRADE_MESSAGE_H
#define CONTROL_START_UPGRADE_MESSAGE_H

/** The messages of an upgrade; docs/internals/protocols.md has their layout and order. Pure. */

#include <stddef.h>
#include <stdint.h>

#define UPGRADE_VERSION     1u
#define UPGRADE_HEAD_BYTES  9u
#define UPGRADE_NAME_MAX    255u
#define UPGRADE_BODY_MAX    65535u
#define UPGRADE_MESSAGE_MAX (UPGRADE_HEAD_BYTES + UPGRADE_NAME_MAX + UPGRADE_BODY_MAX)

/* Other releases know these numbers. */
enum upgrade_type {
        UPGRADE_REQUEST = 1,
        UPGRADE_RESULT = 2,
        UPGRADE_OFFER = 3,
        UPGRADE_HELLO = 4,
        UPGRADE_PREPARED = 5,
        UPGRADE_ITEM = 6,
        UPGRADE_PROCEED = 7,
        UPGRADE_CAUGHT_UP = 8,
        UPGRADE_CLAIM = 9,
        UPGRADE_SERVING = 10,
        UPGRADE_FAILED = 11,
        UPGRADE_QUESTION = 12,
        UPGRADE_ANSWER = 13,
        UPGRADE_FRAME = 14,
};

/* The number of a result, and the exit status of `lictor upgrade`. */
enum upgrade_outcome { UPGRADE_DONE = 0, UPGRADE_NOT_DONE = 1, UPGRADE_NEEDS_RESTART = 2 };

struct upgrade_message {
        uint8_t type; /* enum upgrade_type, or a later release's */
        uint32_t number;
        char name[UPGRADE_NAME_MAX + 1];
        const void *body; /* borrowed */
        size_t body_length;
};

/** Write what precedes the body. returns  its length. */
size_t upgrade_message_head(const struct upgrade_message *message,
                            uint8_t out[UPGRADE_HEAD_BYTES + UPGRADE_NAME_MAX]);

/** @out  its body lies in @bytes. returns  0, -EBADMSG, or -EPROTONOSUPPORT for another version. */
int upgrade_message_parse(const uint8_t *bytes, size_t length, struct upgrade_message *out);

#endif
