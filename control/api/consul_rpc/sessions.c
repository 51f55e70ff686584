#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/cluster/leader/leader.h"
#include "control/state/requests/session_rules.h"

static bool make_id(const struct store *store, char id[37])
{
        do {
                if (!api_make_uuid(id))
                        return false;
        } while (store_session_get(store, id) != NULL);
        return true;
}

static void create(struct consul_call *call, const struct catalog_session *session)
{
        const struct agent *agent = call->service->agent;
        struct command command = {.type = COMMAND_SESSION_CREATE, .session_create = *session};
        char id[37], error[SESSION_ERROR_MAX];

        if (session->node[0] == '\0') {
                consul_call_refuse(call, "Must provide Node");
        } else if (session_rules_check(session, agent->config->session_ttl_min_ns, error) < 0) {
                consul_call_refuse(call, "%s", error);
        } else if (!make_id(agent->store, id)) {
                consul_call_refuse(call, "no random numbers");
        } else {
                command.session_create.id = id;
                pack_put_text(&call->body, id);
                consul_propose(call, &command, NULL);
        }
}

static void destroy(struct consul_call *call, const char *id)
{
        struct command command = {.type = COMMAND_SESSION_DESTROY, .session_destroy = id};
        struct error error;

        if (id[0] == '\0') {
                consul_call_refuse(call, "Must provide ID");
        } else if (store_session_check_id(id, &error) < 0) {
                consul_call_refuse(call, "Session lookup failed: %s", error.text);
        } else {
                pack_put_text(&call->body, "");
                consul_propose(call, &command, NULL);
        }
}

void consul_session_apply(struct consul_call *call)
{
        struct catalog_session session;
        const char *op;

        if (consul_session_request_get(call->args, call->arena, &op, &session) < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else if (strcmp(op, "create") == 0)
                create(call, &session);
        else if (strcmp(op, "destroy") == 0)
                destroy(call, session.id);
        else
                consul_call_refuse(call, "Invalid session operation \"%.60s\"", op);
}

// --- Renewing: the leader keeps a session's time.

static void answer_renewed(struct consul_call *call)
{
        const struct agent *agent = call->service->agent;
        struct byte_buffer body = BYTE_BUFFER_INIT;
        const struct session_record *session;
        struct consul_query query;
        struct consul_meta meta;

        if (!consul_call_query(call, &query))
                return;
        session = store_session_get(agent->store, query.session_id);
        consul_meta_now(agent, false, store_table_index(agent->store, STORE_SESSIONS), &meta);
        pack_put_map(&body, 1 + CONSUL_META_PAIRS);
        wire_put_name(&body, "Sessions");
        if (session != NULL) {
                pack_put_array(&body, 1);
                consul_put_session(&body, session);
        } else {
                pack_put_nil(&body);
        }
        consul_put_meta(&body, &meta);
        consul_call_answer(call, &body);
}

static void on_renewed(void *arg, const struct operator_answer *answer)
{
        struct consul_call *call = arg;

        // A session that has vanished is answered with an empty list.
        if (answer->status == 404 ? consul_call_resume(call) : consul_leader_agreed(call, answer))
                consul_call_when_readable(call, SERVER_READ_DEFAULT, answer_renewed);
}

void consul_session_renew(struct consul_call *call)
{
        struct agent *agent = call->service->agent;
        const struct session_record *session;
        struct consul_query query;
        struct error error;

        if (!consul_call_query(call, &query))
                return;
        session = store_session_get(agent->store, query.session_id);
        if (session != NULL && !consul_require(call, ACL_SESSION, ACL_WRITE, session->session.node))
                return;
        if (store_session_check_id(query.session_id, &error) < 0) {
                consul_call_refuse(call, "%s", error.text);
        } else if (server_leads(agent->server)) {
                leader_renew_session(agent->leader, query.session_id);
                answer_renewed(call);
        } else {
                consul_call_keep_args(call);
                consul_ask_leader(call, OPERATOR_RENEW_SESSION, query.session_id, on_renewed);
        }
}
