#ifndef LICTOR_AUTH_METHODS_AUTH_TYPE_H
#define LICTOR_AUTH_METHODS_AUTH_TYPE_H

/**
 * The types of auth methods: their configuration, and how they turn a bearer token into fields such
 * as {"value": {"team": "a"}} for binding rules. A method is {"Type", "Config"} as the API has it.
 *
 * Pure: a type that needs an HTTP answer describes the request, and is run again with the answer.
 */

#include <stdint.h>

#include "control/base/json/json_schema.h"
#include "control/state/acl/rules.h"

#define AUTH_BEARER_MAX ((size_t)128 << 10)

enum auth_step { AUTH_ACCEPTED, AUTH_REFUSED, AUTH_ASKS };

struct auth_attempt {
        json_t *config;     /* from auth_config_of() */
        const char *bearer; /* NULL: only check that the source of keys works */
        int64_t now_s;      /* Unix time */
        json_t *replies; /* [{"Status", "Body"}] so far; with status 0 the body is an error text */

        json_t *fields; /* AUTH_ACCEPTED */
        json_t *
            request; /* AUTH_ASKS: {"URL", "Headers": [lines], "Body" of a POST, "CA", "Retries"} */
        struct error error; /* AUTH_REFUSED */
        bool has_keys;      /* the replies are a key set, good for other bearer tokens */
        bool lacks_key;     /* none of its keys fits */
};

struct pattern_budget;

struct auth_type {
        const char *name;
        const struct schema_field *schema;
        const char *const *selectors; /* as filter_compile() takes them */
        bool (*check)(const json_t *config, struct error *error);
        json_t *(*variables)(const json_t *config,
                             const char *value); /* fields, all with one value */
        enum auth_step (*step)(
            struct auth_attempt *attempt); /* any thread; may take milliseconds */
};

extern const struct auth_type auth_jwt, auth_kubernetes, auth_aws_iam;

/** A method's type; NULL for an unknown one. */
const struct auth_type *auth_type_of(const json_t *method);
/** A method's configuration in its schema's form. returns  a new reference, or NULL and @error. */
json_t *auth_config_of(const json_t *method, struct error *error);
/** Whether a method's configuration is valid, as far as that shows without requests. */
bool auth_method_check(const json_t *method, struct error *error);

/** @fields, which may be NULL, and @value for the variables they lack. returns  a new reference. */
json_t *auth_complete_fields(const json_t *method, const json_t *fields, const char *value);
/** Whether a selector holds; an empty one does. returns  1, 0, or a negative errno and @error. */
int auth_selects(const json_t *method, const char *selector, const json_t *fields,
                 struct error *error);
/** Likewise within a login's budget. returns  also -E2BIG and @error if it cannot be decided. */
int auth_selects_within(const json_t *method, const char *selector, const json_t *fields,
                        struct pattern_budget *budget, struct error *error);
/** Replace each ${variable} by its field. returns  a text in the arena, or NULL and @error. */
const char *auth_interpolate(const char *text, const json_t *fields, bool lower_case,
                             struct arena *arena, struct error *error);

#endif
