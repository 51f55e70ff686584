#include "control/agent/acl/caller.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"

#define BUSY_TEXT "rate limit"

bool rights_is_busy(const char *error)
{
        return error != NULL && strstr(error, BUSY_TEXT) != NULL;
}

char *rights_copy_secret(const char *secret)
{
        return memcpy(memory_get(strlen(secret) + 1), secret, strlen(secret) + 1);
}

static void on_resolved(void *arg, const struct acl_identity *identity, const char *error)
{
        struct rights_lookup *lookup = arg;

        lookup->wait = NULL;
        lookup->done(lookup->arg, error == NULL ? identity : acl_nobody(), error);
}

void rights_resolve(struct rights_lookup *lookup, const struct agent *agent, const char *secret,
                    tokens_resolved_fn done, void *arg)
{
        const struct acl_identity *identity;
        const char *error = NULL;

        rights_cancel(lookup);
        *lookup = (struct rights_lookup){.done = done, .arg = arg};
        if (!rights_enforced(agent)) {
                done(arg, NULL, NULL);
                return;
        }
        identity = tokens_resolve(agent->tokens, secret, &error);
        if (identity != NULL || error != NULL) {
                on_resolved(lookup, identity, error);
                return;
        }
        lookup->wait = tokens_resolve_later(agent->tokens, secret, on_resolved, lookup);
        if (lookup->wait == NULL)
                on_resolved(lookup, NULL,
                            BUSY_TEXT " exceeded: too many tokens are being resolved");
}

void rights_cancel(struct rights_lookup *lookup)
{
        if (lookup->wait != NULL)
                tokens_cancel(lookup->wait);
        lookup->wait = NULL;
}

static void on_held_resolved(void *arg, const struct acl_identity *identity, const char *error)
{
        struct rights_hold *hold = arg;
        struct acl_identity *former = hold->identity;

        hold->is_refused = error != NULL && acl_is_refusal(error);
        if (hold->has_reported && (former == acl_nobody()) == (identity == acl_nobody()) &&
            acl_same_rights(former, identity))
                return;
        hold->has_reported = !rights_is_busy(error);
        hold->identity = acl_identity_hold(identity);
        hold->changed(hold->arg, error);
        acl_identity_release(former);
}

static void resolve_held(void *arg)
{
        struct rights_hold *hold = arg;

        rights_resolve(&hold->lookup, hold->agent, hold->secret, on_held_resolved, hold);
}

void rights_hold_begin(struct rights_hold *hold, const struct agent *agent, const char *secret,
                       void (*changed)(void *arg, const char *error), void *arg)
{
        *hold = (struct rights_hold){.identity = acl_identity_hold(acl_nobody()),
                                     .agent = agent,
                                     .secret = rights_copy_secret(secret),
                                     .changed = changed,
                                     .arg = arg,
                                     .listener = {.changed = resolve_held, .arg = hold}};
        if (rights_enforced(agent))
                tokens_listen(agent->tokens, &hold->listener);
        resolve_held(hold);
}

void rights_hold_refresh(struct rights_hold *hold)
{
        if (hold->lookup.wait == NULL)
                resolve_held(hold);
}

void rights_hold_end(struct rights_hold *hold)
{
        rights_cancel(&hold->lookup);

        tokens_unlisten(&hold->listener);
        acl_identity_release(hold->identity);
        free(hold->secret);
        *hold = (struct rights_hold){0};
}
