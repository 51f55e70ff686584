#ifndef LICTOR_BYTES_ERROR_H
#define LICTOR_BYTES_ERROR_H

/**
 * An error for a client: a text in Consul's words for people, and a code for the program. Only the
 * text travels between agents, so error_receive() is the one place that reads an error's words.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ERROR_TEXT_MAX 1024

/* Words that longer texts are made of. */
#define ERROR_ACL_DENIED_TEXT    "Permission denied"
#define ERROR_ACL_NOT_FOUND_TEXT "ACL not found"
#define ERROR_ACL_BUSY_TEXT      "rate limit exceeded: too many ACL requests are under way"
#define ERROR_UNREADABLE_TEXT    "the server's answer cannot be read"

/* The errors that some caller tells from others. error.c has their words and statuses. */
enum error_code {
        ERROR_OTHER,
        ERROR_ACL_NO_BOOTSTRAP,
        ERROR_ACL_NOT_FOUND,
        ERROR_ACL_DENIED,
        ERROR_ACL_ROOT,
        ERROR_ACL_DISABLED,
        ERROR_ACL_NOT_REPLICATED,
        ERROR_ACL_BUSY,        /* this and the next three are rate limits */
        ERROR_RPC_RATE,        /* limits.rpc_rate */
        ERROR_RETRY_ELSEWHERE, /* limits.request_limits */
        ERROR_RETRY_LATER,     /* likewise, at the leader */
        ERROR_CONNECT_DISABLED,
        ERROR_CA_RATE,
        ERROR_CA_READ_ONLY,
        ERROR_NO_LEADER,
        ERROR_NO_PATH,
        ERROR_NO_METHOD,
        ERROR_NO_QUERY,
        ERROR_NO_INTENTION,
        ERROR_NO_SERVICE,
        ERROR_BAD_ID, /* no UUID */
        ERROR_CODE_COUNT
};

/* Zeroed, it is no error. Longer texts are cut. */
struct error {
        char text[ERROR_TEXT_MAX];
        enum error_code code;
        bool is_received;     /* from another agent */
        uint16_t fault_count; /* of a list of faults that is being gathered in the text */
};

/* An error of ERROR_OTHER with a literal text, valid until the end of the block. */
#define ERROR_SAYING(literal)                                                                      \
        (&(const struct error){.text = literal}) // NOLINT(bugprone-macro-parentheses)

/** The error of a code, in its usual words; static. */
const struct error *error_of(enum error_code code);

/** Set an error, of ERROR_OTHER or of @code. returns  -EINVAL. */
int error_format(struct error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
int error_raise(struct error *error, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** Set an error to @cause, which may be the same, behind a prefix. returns  -EINVAL. */
int error_wrap(struct error *error, const struct error *cause, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** Set an error from a text that another agent has sent. returns  @error. */
const struct error *error_receive(struct error *error, const char *text, size_t len);

/** The HTTP status of an error, unless an endpoint has another. */
unsigned error_http_status(const struct error *error);

/** Whether ACLs have refused: the token is unknown, or lacks a right. */
static inline bool error_is_acl_refusal(const struct error *error)
{
        return error->code == ERROR_ACL_DENIED || error->code == ERROR_ACL_NOT_FOUND;
}

/** Whether a limit has refused, which says nothing about the request or its token. */
static inline bool error_is_rate_limit(const struct error *error)
{
        return error->code >= ERROR_ACL_BUSY && error->code <= ERROR_RETRY_LATER;
}

#endif
