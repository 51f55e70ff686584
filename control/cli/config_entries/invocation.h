#ifndef LICTOR_CONFIG_ENTRIES_INVOCATION_H
#define LICTOR_CONFIG_ENTRIES_INVOCATION_H

/** What the commands of this folder share: flags, requests, and the JSON values they own. */

#include "control/cli/common/fetch.h"
#include "control/state/mesh/value.h"

struct invocation {
        struct client_options client;
        json_t *flags;     /* by name: texts, true, and objects of pairs */
        json_t *owned;     /* freed when the command ends */
        char *const *args; /* behind the flags */
        int arg_count;
};

#define INVOCATION_FLAG(name, kind, value_name, help)                                              \
        {                                                                                          \
                name, kind, value_name, help, invocation_set, NULL                                 \
        }
#define INVOCATION_FLAGS(flags) flags, sizeof(flags) / sizeof((flags)[0])

/** The setter of INVOCATION_FLAG. */
int invocation_set(void *context, const struct flag *flag, const char *value, const char **why);
/** Parse the flags and run a command. returns  its exit status, or @bad_flags. */
int invocation_run(const struct flag_set *set, int argc, char *const argv[],
                   int (*run)(struct invocation *in), int bad_flags);

/** Keep a value until the command ends, as long as the results below. returns  it. */
json_t *invocation_own(struct invocation *in, json_t *take_value);
/** Format a text; escape one for a path or query. */
const char *invocation_text(struct invocation *in, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *invocation_escape(struct invocation *in, const char *text);
/** As fetch_json(). */
json_t *invocation_fetch(struct invocation *in, struct fetch fetch);
/** Read JSON or HCL from a file or "-". returns  NULL after reporting, behind one of two prefixes.
 */
json_t *invocation_load(struct invocation *in, const char *path, const char *unreadable,
                        const char *malformed);

/** Print a line on stderr. returns  1. */
int invocation_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
