#include "control/agent/acl/caller.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"

static const struct error busy = {.text = "rate limit exceeded: too many tokens are being resolved",
                                  .code = ERROR_ACL_BUSY};

char *acl_copy_secret(const char *secret)
{
        return memcpy(memory_get(strlen(secret) + 1), secret, strlen(secret) + 1);
}

static void on_resolved(void *arg, const struct acl_identity *identity, const struct error *error)
{
        struct acl_lookup *lookup = arg;

        lookup->wait = NULL;
        lookup->done(lookup->arg, error == NULL ? identity : acl_nobody(), error);
}

void acl_lookup_begin(struct acl_lookup *lookup, const struct agent *agent, const char *secret,
                      acl_resolved_fn done, void *arg)
{
        const struct acl_identity *identity;
        const struct error *error = NULL;

        acl_lookup_cancel(lookup);
        *lookup = (struct acl_lookup){.done = done, .arg = arg};
        if (!acl_enforced(agent)) {
                done(arg, NULL, NULL);
                return;
        }
        identity = acl_resolve(agent->acl_resolver, secret, &error);
        if (identity != NULL || error != NULL) {
                on_resolved(lookup, identity, error);
                return;
        }
        lookup->wait = acl_resolve_later(agent->acl_resolver, secret, on_resolved, lookup);
        if (lookup->wait == NULL)
                on_resolved(lookup, NULL, &busy);
}

void acl_lookup_cancel(struct acl_lookup *lookup)
{
        if (lookup->wait != NULL)
                acl_resolver_cancel(lookup->wait);
        lookup->wait = NULL;
}

static void on_held_resolved(void *arg, const struct acl_identity *identity,
                             const struct error *error)
{
        struct acl_hold *hold = arg;
        struct acl_identity *former = hold->identity;

        hold->is_refused = error != NULL && error_is_acl_refusal(error);
        if (hold->has_reported && (former == acl_nobody()) == (identity == acl_nobody()) &&
            acl_same_rights(former, identity))
                return;
        hold->has_reported = error == NULL || !error_is_rate_limit(error);
        hold->identity = acl_identity_hold(identity);
        hold->changed(hold->arg, error);
        acl_identity_release(former);
}

static void resolve_held(void *arg)
{
        struct acl_hold *hold = arg;

        acl_lookup_begin(&hold->lookup, hold->agent, hold->secret, on_held_resolved, hold);
}

void acl_hold_begin(struct acl_hold *hold, const struct agent *agent, const char *secret,
                    void (*changed)(void *arg, const struct error *error), void *arg)
{
        *hold = (struct acl_hold){.identity = acl_identity_hold(acl_nobody()),
                                  .agent = agent,
                                  .secret = acl_copy_secret(secret),
                                  .changed = changed,
                                  .arg = arg,
                                  .listener = {.changed = resolve_held, .arg = hold}};
        if (acl_enforced(agent))
                acl_resolver_listen(agent->acl_resolver, &hold->listener);
        resolve_held(hold);
}

void acl_hold_refresh(struct acl_hold *hold)
{
        if (hold->lookup.wait == NULL)
                resolve_held(hold);
}

void acl_hold_end(struct acl_hold *hold)
{
        acl_lookup_cancel(&hold->lookup);

        acl_resolver_unlisten(&hold->listener);
        acl_identity_release(hold->identity);
        free(hold->secret);
        *hold = (struct acl_hold){0};
}
