#ifndef CONTROL_CLI_ACL_ACL_INTERNAL_H
#define CONTROL_CLI_ACL_ACL_INTERNAL_H

#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_text.h"
#include "control/cli/acl/acl.h"
#include "control/cli/common/client_flags.h"
#include "control/state/acl/methods/model.h"
#include "lictor/bytes.h"

// One run of a command. All texts and values that the functions below return are the run's, and
// are freed at its end. They return false or NULL after they have reported a failure.
struct acl_run {
        struct client_options client;
        enum acl_kind kind;
        json_t *flags; // name to the list of its values
        json_t *kept;
        char *const *args; // after the flags
        int arg_count;
        int status; // the exit status of an action that succeeds
};

typedef bool acl_action_fn(struct acl_run *run);

// --- run.c

int acl_run_command(const struct flag_set *set, enum acl_kind kind, acl_action_fn *action, int argc,
                    char *const argv[]);
int acl_run_set_flag(void *context, const struct flag *flag, const char *value, const char **why);

// A flag's last value, "" without one; whether it is true; all its values, NULL without any.
const char *run_flag(const struct acl_run *run, const char *name);
bool run_has(const struct acl_run *run, const char *name);
json_t *run_values(const struct acl_run *run, const char *name);
// Whether a flag has a value.
bool run_require(const struct acl_run *run, const char *name);

json_t *run_keep(struct acl_run *run, json_t *take_value);
const char *run_format(struct acl_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// A text escaped for a path or query.
const char *run_escape(struct acl_run *run, const char *text);
// Prints a line on stderr. returns  false.
bool run_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
// A text itself, @FILE's content, or standard input for "-"; a file's content without white space
// around it.
const char *run_load(struct acl_run *run, const char *source, const char *what);
const char *run_load_secret(struct acl_run *run, const char *path, const char *what);
// Asks the agent. @what  begins the report of a failure. returns  null for a GET's 404 and an empty
// body.
json_t *run_ask(struct acl_run *run, const char *method, const char *path, const json_t *body,
                const char *what);

// --- objects.c
acl_action_fn acl_run_create, acl_run_read, acl_run_update, acl_run_delete, acl_run_list,
    acl_run_clone;
// The ID that begins with a prefix.
const char *run_complete_id(struct acl_run *run, enum acl_kind kind, const char *prefix,
                            const char *what);

// --- edit.c: applies the flags to an object. @merges  it is the stored one, not an empty one.
bool run_edit(struct acl_run *run, json_t *object, bool merges);
// The variable of -var, or of another flag that takes "name:VALUE".
json_t *run_variables(struct acl_run *run, const char *flag, size_t i);
// Appends the templated policies of a file in HCL or JSON to @items.
bool run_load_templated(struct acl_run *run, const char *path, json_t *items);

// --- print.c: an object or a list of them, as -format and -meta ask. NULL is a failure.
bool run_print(struct acl_run *run, json_t *value);
void run_print_json(const json_t *value);

// --- actions.c, login.c
acl_action_fn acl_run_bootstrap, acl_run_set_agent_token, acl_run_login, acl_run_logout;
acl_action_fn acl_run_list_templates, acl_run_read_template, acl_run_preview;

// --- aws_bearer.c, aws_credentials.c
struct aws_credentials {
        const char *key_id, *secret, *session, *region;
};

const char *run_aws_bearer(struct acl_run *run);
bool run_aws_credentials(struct acl_run *run, struct aws_credentials *out);
// A request that is not for the agent. @headers  name to the list of its one value. returns  the
// body.
const char *run_aws_ask(struct acl_run *run, const char *method, const char *url, json_t *headers,
                        const char *body);

#define AWS_FAILED "Error with aws-iam auth method: "

#endif
