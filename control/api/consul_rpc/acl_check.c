#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/state/acl/methods/model.h"

// The members of any method's arguments that admission depends on.
struct credentials {
        const char *token;
        bool allows_stale;
};

static void on_resolved(void *arg, const struct acl_identity *identity, const struct error *error)
{
        struct consul_call *call = arg;
        struct acl_identity *former = call->identity;
        struct error refusal;

        call->identity = acl_identity_hold(identity);
        acl_identity_release(former);
        if (error == NULL &&
            api_permission_admits(call->method->permission, identity,
                                  call->service->agent->config->node_name, &refusal)) {
                consul_call_run(call, call->admitted);
                return;
        }
        if (call->cancelled != NULL)
                call->cancelled(call->arg);
        consul_call_refuse(call, "%s", error != NULL ? error->text : refusal.text);
}

void consul_admit(struct consul_call *call, void (*go_on)(struct consul_call *call))
{
        if (call->identity == NULL || call->method->permission == ANYONE) {
                consul_call_run(call, go_on);
                return;
        }
        consul_call_keep_args(call);
        call->admitted = go_on;
        acl_lookup_begin(&call->lookup, call->service->agent, call->secret, on_resolved, call);
}

static void admit_to_method(struct consul_call *call)
{
        call->go_on = NULL;
        consul_admit(call, call->method->serve);
}

void consul_serve_checked(struct consul_call *call)
{
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct credentials, token, "Token", WIRE_TEXT),
            WIRE_FIELD(struct credentials, allows_stale, "AllowStale", WIRE_BOOL)};
        const struct consul_method *method = call->method;
        struct credentials sent = {.token = ""};

        if (!acl_enforced(call->service->agent)) {
                method->serve(call);
                return;
        }
        // Arguments that are no structure have no token; the method judges them.
        (void)wire_get_value(call->args, fields, sizeof(fields) / sizeof(fields[0]), call->arena,
                             &sent);
        call->identity = acl_identity_hold(acl_nobody());
        call->secret = acl_copy_secret(sent.token);
        if (method->permission == ANYONE || method->serve == consul_read_serve)
                method->serve(call); // a read is admitted each time that it looks at the store
        else if (method->anywhere ||
                 (sent.allows_stale && !api_permission_writes(method->permission)))
                admit_to_method(call);
        else
                consul_call_when_readable(call, SERVER_READ_DEFAULT, admit_to_method);
}

bool consul_assume_token(struct consul_call *call, const char *secret,
                         void (*again)(struct consul_call *call))
{
        if (call->identity == NULL || *secret == '\0' || acl_secrets_equal(secret, call->secret))
                return true;
        free(call->secret);
        call->secret = acl_copy_secret(secret);
        consul_admit(call, again);
        return false;
}

bool consul_require(struct consul_call *call, enum acl_resource resource, enum acl_access access,
                    const char *name)
{
        struct error error;

        if (acl_require(call->identity, resource, access, name, &error))
                return true;
        consul_call_refuse(call, "%s", error.text);
        return false;
}
