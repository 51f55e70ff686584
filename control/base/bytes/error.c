#include "control/base/bytes/error.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

// NOLINTBEGIN(bugprone-macro-parentheses): a literal in parentheses initializes no array
#define KIND(name, status, words, other_words)                                                     \
        [name] = {{.text = words, .code = name}, status, other_words}
// NOLINTEND(bugprone-macro-parentheses)

// A received text has the first code whose usual text it contains, or whose other words.
static const struct {
        struct error usual;
        unsigned http_status;
        const char *other_words;
} kinds[ERROR_CODE_COUNT] = {
    KIND(ERROR_OTHER, 500, "out of memory", NULL),
    KIND(ERROR_ACL_NO_BOOTSTRAP, 500, "ACL bootstrap no longer allowed", NULL),
    KIND(ERROR_ACL_NOT_FOUND, 403, ERROR_ACL_NOT_FOUND_TEXT, NULL),
    KIND(ERROR_ACL_DENIED, 403, ERROR_ACL_DENIED_TEXT, NULL),
    KIND(ERROR_ACL_ROOT, 500, "Cannot resolve root ACL", NULL),
    KIND(ERROR_ACL_DISABLED, 500, "ACL support disabled", NULL),
    KIND(ERROR_ACL_NOT_REPLICATED, 500,
         "Token replication is required for auth methods to function", "replication is required"),
    KIND(ERROR_ACL_BUSY, 500, ERROR_ACL_BUSY_TEXT, "rate limit exceeded: too many"),
    KIND(ERROR_RPC_RATE, 429, "RPC rate limit exceeded", NULL),
    KIND(ERROR_RETRY_ELSEWHERE, 429,
         "rate limit exceeded, try again later or against a different server", NULL),
    KIND(ERROR_RETRY_LATER, 503,
         "rate limit exceeded for operation that can only be performed by the leader, try again "
         "later",
         NULL),
    KIND(ERROR_CONNECT_DISABLED, 500, "Connect must be enabled in order to use this endpoint",
         NULL),
    KIND(ERROR_CA_RATE, 500, "Rate limit reached, try again later", NULL),
    KIND(ERROR_CA_READ_ONLY, 500, "CA Provider State is read-only", NULL),
    KIND(ERROR_NO_LEADER, 500, "No cluster leader", NULL),
    KIND(ERROR_NO_PATH, 500, "No path to datacenter", NULL),
    KIND(ERROR_NO_METHOD, 500, "can't find method", NULL),
    KIND(ERROR_NO_QUERY, 500, "Query not found", NULL),
    KIND(ERROR_NO_INTENTION, 500, "Intention not found", NULL),
    KIND(ERROR_NO_SERVICE, 500, "Missing service registration", "Unknown service ID"),
    KIND(ERROR_BAD_ID, 500, "index error", "UUID"),
};

const struct error *error_of(enum error_code code)
{
        return &kinds[code].usual;
}

unsigned error_http_status(const struct error *error)
{
        return kinds[error->code].http_status;
}

int error_format(struct error *error, const char *format, ...)
{
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(error->text, sizeof(error->text), format, arguments);
        va_end(arguments);
        error->code = ERROR_OTHER;
        error->is_received = false;
        return -EINVAL;
}

int error_raise(struct error *error, enum error_code code, const char *format, ...)
{
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(error->text, sizeof(error->text), format, arguments);
        va_end(arguments);
        error->code = code;
        error->is_received = false;
        return -EINVAL;
}

int error_wrap(struct error *error, const struct error *cause, const char *format, ...)
{
        char prefix[ERROR_TEXT_MAX];
        const struct error copy = *cause;
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(prefix, sizeof(prefix), format, arguments);
        va_end(arguments);
        error_raise(error, copy.code, "%s%s", prefix, copy.text);
        error->is_received = copy.is_received;
        return -EINVAL;
}

static bool has_words(const char *text, enum error_code code)
{
        const char *other = kinds[code].other_words;

        return strstr(text, kinds[code].usual.text) != NULL ||
               (other != NULL && strstr(text, other) != NULL);
}

const struct error *error_receive(struct error *error, const char *text, size_t len)
{
        error_format(error, "%.*s", (int)(len < ERROR_TEXT_MAX ? len : ERROR_TEXT_MAX), text);
        for (enum error_code code = ERROR_CODE_COUNT - 1; code > ERROR_OTHER; code--) {
                if (has_words(error->text, code))
                        error->code = code;
        }
        error->is_received = true;
        return error;
}
