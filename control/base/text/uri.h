#ifndef CONTROL_BASE_TEXT_URI_H
#define CONTROL_BASE_TEXT_URI_H

#include <stdbool.h>
#include <stddef.h>

// Requests with more parameters are refused.
#define URI_PARAM_MAX 10000

struct uri_param {
        const char *key;
        const char *value; // "" when there is no '='
};

// A parsed request target.
struct uri {
        char *path;             // decoded
        bool path_is_clean;     // no "//", "/./" or "/../" in it
        bool path_is_printable; // no control characters in it
        bool query_is_broken;   // a parameter with a broken escape or a semicolon was left out
        size_t param_count;
        struct uri_param *params;
        void *storage; // memory of all of the above
};

enum uri_verdict {
        URI_OK,
        URI_BAD_ESCAPE,
        URI_TOO_MANY_PARAMS,
        URI_NO_MEMORY,
};

/**
 * Parse a request target, "/path?query".
 * @target  as it stood in the request line; borrowed until return.
 * @out     filled on URI_OK, to be freed with uri_fini(); nothing to free otherwise.
 * returns  why it was refused, or URI_OK.
 * context  any thread.
 */
enum uri_verdict uri_parse(const char *target, struct uri *out);

/** Free what uri_parse() allocated. */
void uri_fini(struct uri *uri);

/**
 * First value of a parameter.
 * returns  NULL when it is not there, "" when it has no value; lives as long as the uri.
 */
const char *uri_param(const struct uri *uri, const char *key);

/**
 * The path without empty, "." and ".." elements; a trailing slash is kept.
 * returns  memory to be freed with free(), or NULL when there is none.
 */
char *uri_clean_path(const char *path);

/**
 * Decode percent escapes in place.
 * returns  NULL, or the first invalid escape, with the text unchanged.
 */
const char *uri_unescape(char *text);

// Characters that uri_escape() keeps, beside letters and digits:
#define URI_WORD     "-_.~"       // in a name or a value
#define URI_FORM     URI_WORD " " // the same where a blank becomes '+', as url.QueryEscape() has it
#define URI_PATH     URI_WORD "/" // in a path
#define URI_LOCATION URI_PATH "$&+,:;=@" // in a decoded path that goes into a header
#define URI_QUOTED                                                                                 \
        URI_LOCATION "?#[]%!'()*<>\\^`{|}" // in a whole URL whose end uri_hide() is to find

/**
 * Percent-encode a text. uri_put_escaped() writes at most 3 bytes for each of the text's, no NUL,
 * and returns the end; uri_escape() returns new memory as uri_clean_path().
 */
char *uri_escape(const char *text, const char *plain);
char *uri_put_escaped(char *to, const char *text, const char *plain);

enum uri_secrets {
        URI_PASSWORD,       // "user:***@", as in Go's errors
        URI_USER_AND_QUERY, // "***@" and "?***": either may be a token
};

/** Copy a text, cut to @size bytes with its NUL, without the secrets of its URLs. returns  @out. */
char *uri_hide(const char *text, enum uri_secrets secrets, char *out, size_t size);

#endif
