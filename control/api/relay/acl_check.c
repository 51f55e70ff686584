#include "control/api/relay/acl_check.h"

#include <stdlib.h>
#include <string.h>

#include "control/agent/agent_loads.h"
#include "control/agent/rpc_client.h"
#include "control/base/bytes/memory.h"

struct checked_call {
        struct agent *agent;
        struct feed *feed;
        struct relay_incoming *incoming; // NULL once the feed has it
        struct acl_hold hold;
        struct feed_reader reader;
        struct acl_lookup lookup; // of the reader of loads
        char *secrets;            // of their reporter and then the reader
        enum relay_kind kind;
        size_t len;
        uint8_t bytes[];
};

static void release(void *take_call)
{
        struct checked_call *call = take_call;

        acl_hold_end(&call->hold);
        acl_identity_release(call->reader.identity);
        acl_lookup_cancel(&call->lookup);
        free(call->secrets);
        free(call);
}

static void on_rights(void *arg, const struct error *error)
{
        struct byte_buffer nothing = BYTE_BUFFER_INIT;
        struct checked_call *call = arg;
        struct relay_incoming *incoming = call->incoming;

        // The feed client comes again, and gets a snapshot for its new rights.
        if (incoming == NULL) {
                feed_drop_reader(&call->reader);
                return;
        }
        call->incoming = NULL;
        relay_incoming_on_cancel(incoming, NULL, NULL);
        if (error == NULL && call->kind == RELAY_FOLLOW) {
                call->reader = (struct feed_reader){acl_identity_hold(call->hold.identity), release,
                                                    call, NULL};
                feed_serve(call->feed, incoming, call->bytes, call->len, &call->reader);
                return;
        }
        if (error != NULL && call->kind == RELAY_FOLLOW)
                feed_refuse(incoming);
        else if (error != NULL)
                relay_incoming_answer(incoming, &nothing);
        else if (call->kind == RELAY_DNS)
                dns_via_relay_serve(call->agent, incoming, call->bytes, call->len, &call->hold);
        else
                agent_loads_serve(call->agent, incoming, call->bytes, call->len,
                                  call->hold.identity, call->reader.identity);
        release(call);
}

// A reader whose token does not resolve learns nothing, but the report still counts.
static void on_loads_reader(void *arg, const struct acl_identity *identity,
                            const struct error *error)
{
        struct checked_call *call = arg;

        (void)error;
        call->reader.identity = acl_identity_hold(identity);
        acl_hold_begin(&call->hold, call->agent, call->secrets, on_rights, call);
}

static void resolve_for_loads(struct checked_call *call, const char *token)
{
        char *separator;

        call->secrets = acl_copy_secret(token);
        separator = strchr(call->secrets, AGENT_LOADS_SEPARATOR);
        if (separator != NULL)
                *separator = '\0';
        acl_lookup_begin(&call->lookup, call->agent,
                         separator != NULL ? separator + 1 : call->secrets, on_loads_reader, call);
}

void api_relay_serve_checked(struct agent *agent, struct feed *feed,
                             struct relay_incoming *take_incoming,
                             const struct relay_envelope *call)
{
        struct checked_call *checked;

        if (call->kind == RELAY_LOADS && agent_loads_is_server_token(agent, call->token)) {
                agent_loads_serve(agent, take_incoming, call->bytes, call->len, NULL, NULL);
                return;
        }
        checked = memory_get(sizeof(*checked) + call->len);
        *checked = (struct checked_call){.agent = agent,
                                         .feed = feed,
                                         .incoming = take_incoming,
                                         .kind = call->kind,
                                         .len = call->len};
        if (call->len > 0)
                memcpy(checked->bytes, call->bytes, call->len);
        relay_incoming_on_cancel(take_incoming, release, checked);
        if (call->kind == RELAY_LOADS)
                resolve_for_loads(checked, call->token);
        else
                acl_hold_begin(&checked->hold, agent, call->token, on_rights, checked);
}
