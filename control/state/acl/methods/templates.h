#ifndef LICTOR_METHODS_TEMPLATES_H
#define LICTOR_METHODS_TEMPLATES_H

/** Built-in rules: those of the two global policies, and of templated policies. Pure. */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "control/base/text/service_rules.h"

/** The policy global-management, or builtin/global-read-only. returns  a new reference. */
json_t *acl_builtin_policy(bool writes);

/** The templates by name, as the API lists them. returns  a new reference. */
json_t *acl_templates(void);

/** A template's ID; NULL for an unknown name. */
const char *acl_template_id(const char *template);

/** The variable of a token's or role's templated policy, "" without one. */
const char *acl_template_variable(const json_t *templated);

/** returns  NULL, or what is wrong with a known template's variable. */
const char *acl_template_check(const char *template, const char *variable);

/** The policy that a template gives. returns  a new reference, or NULL if either is invalid. */
json_t *acl_template_policy(const char *template, const char *variable);

/** Whether a name has 1 to @max letters, digits, '-' and '_'. */
bool acl_is_plain_name(const char *name, size_t max);

#endif
