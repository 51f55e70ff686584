// Lictor's servers answer ACL.TokenRead with the whole grant. Consul's give the token, and its
// roles and policies take a call each.

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"

#define ATTEMPTS_MAX 3

static void on_answer(void *arg, json_t *answer, const char *error);

static bool ask(struct grant_fetch *fetch, const char *method, json_t *take_args)
{
        json_object_set_new(take_args, "Token", json_string_nocheck(fetch->secret));
        json_object_set_new(take_args, "AllowStale", json_true());
        fetch->call = acl_call_start(fetch->resolver, method, take_args, on_answer, fetch);
        return fetch->call != NULL;
}

static bool ask_token(struct grant_fetch *fetch)
{
        grant_fetch_cancel(fetch);
        fetch->attempts++;
        return ask(fetch, "ACL.TokenRead",
                   json_pack("{sosssb}", "TokenID", json_string_nocheck(fetch->secret),
                             "TokenIDType", "secret", "Grant", true));
}

static void finish(struct grant_fetch *fetch, const char *error)
{
        json_t *grant = fetch->grant;

        fetch->grant = NULL;
        fetch->done(fetch->arg, error == NULL ? grant : NULL, error);
        json_decref(grant);
}

// Asks for what the grant lacks. returns  false when it has all of the kind.
static bool ask_linked(struct grant_fetch *fetch, enum acl_kind kind, const char *method)
{
        json_t *ids;

        if (json_object_get(fetch->grant, acl_kinds[kind].many) != NULL)
                return false;
        json_object_set_new(fetch->grant, acl_kinds[kind].many, json_null());
        ids = acl_grant_links(fetch->grant, kind);
        if (json_array_size(ids) == 0) {
                json_decref(ids);
                return false;
        }
        if (!ask(fetch, method, json_pack("{so}", acl_kinds[kind].ids_arg, ids)))
                finish(fetch, ACL_BUSY_TEXT);
        return true;
}

static bool is_valid_here(const struct grant_fetch *fetch)
{
        const json_t *token = json_object_get(fetch->grant, "Token");

        return json_is_object(token) &&
               (!json_schema_bool(token, "Local") ||
                text_equal_fold(json_text(fetch->grant, "SourceDatacenter"),
                                fetch->resolver->compiler.datacenter));
}

static void on_answer(void *arg, json_t *answer, const char *error)
{
        struct grant_fetch *fetch = arg;

        fetch->call = NULL;
        if (error != NULL) {
                // A link is refused when the token has changed between two calls.
                if (strstr(error, ACL_DENIED_TEXT) == NULL || fetch->attempts == ATTEMPTS_MAX ||
                    !ask_token(fetch))
                        finish(fetch, error);
                return;
        }
        if (fetch->grant == NULL)
                fetch->grant = json_incref(answer);
        else
                json_object_update(fetch->grant, answer);
        if (!is_valid_here(fetch))
                finish(fetch, ACL_NOT_FOUND_TEXT);
        else if (!ask_linked(fetch, ACL_ROLES, "ACL.RoleResolve") &&
                 !ask_linked(fetch, ACL_POLICIES, "ACL.PolicyResolve"))
                finish(fetch, NULL);
}

bool grant_fetch_start(struct grant_fetch *fetch)
{
        fetch->attempts = 0;
        return ask_token(fetch);
}

void grant_fetch_cancel(struct grant_fetch *fetch)
{
        acl_call_cancel(fetch->call);
        json_decref(fetch->grant);
        fetch->call = NULL;
        fetch->grant = NULL;
}
