#ifndef LICTOR_AUTH_METHODS_AUTH_INTERNAL_H
#define LICTOR_AUTH_METHODS_AUTH_INTERNAL_H

#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/auth_methods/auth_type.h"

// Set an error. returns  false; AUTH_REFUSED.
bool auth_invalid(struct error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
#define auth_refuse(attempt, ...)                                                                  \
        (auth_invalid(&(attempt)->error, __VA_ARGS__), (enum auth_step)AUTH_REFUSED)

// Parses a credential or a provider's reply, in which nothing may be mended. @text  may be NULL.
static inline json_t *auth_read_json(const char *text)
{
        return text != NULL ? json_read(text, strlen(text), JSON_READ_STRICT, NULL) : NULL;
}

// The body of the @n-th reply. returns  AUTH_ACCEPTED with *body set, AUTH_ASKS with the request
// while there is none, or AUTH_REFUSED with @context before the error unless its status is 2xx.
enum auth_step auth_ask(struct auth_attempt *attempt, size_t n, json_t *take_request,
                        const char *context, const char **body);

// Whether a text is the value, or an item of it.
bool auth_contains(const json_t *text_or_list, const char *text);
// Whether a text holds certificates in PEM.
bool auth_is_ca(const char *pem);
// A URL without its final slash, and a path. returns  a new reference.
json_t *auth_url(const char *base, const char *path);

#endif
