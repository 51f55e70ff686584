// ACLService, by the methods ACL.Login and ACL.Logout.

#include <string.h>

#include "control/agent/acl/call.h"
#include "control/api/grpc/services.h"
#include "control/state/acl/methods/request.h"

enum {
        LOGIN_METHOD = 1,
        LOGIN_BEARER,
        LOGIN_META,
        LOGIN_NAMESPACE,
        LOGIN_PARTITION,
        LOGIN_DATACENTER
};
enum { PAIR_KEY = 1, PAIR_VALUE };
enum { ANSWER_TOKEN = 1, TOKEN_ACCESSOR = 1, TOKEN_SECRET = 2 };
enum { LOGOUT_SECRET = 1, LOGOUT_DATACENTER };

static json_t *meta_of(const struct grpc_job *job)
{
        struct pb_reader reader = {job->request, job->request + job->request_len};
        json_t *meta = json_object();
        struct pb_field pair, key, value;

        while (pb_next(&reader, &pair) > 0) {
                if (pair.number != LOGIN_META || pair.wire != PB_BYTES)
                        continue;
                key = pb_find(pair.bytes, pair.len, PAIR_KEY, PB_BYTES);
                value = pb_find(pair.bytes, pair.len, PAIR_VALUE, PB_BYTES);
                json_object_setn_new(meta, (const char *)key.bytes, key.len,
                                     json_stringn((const char *)value.bytes, value.len));
        }
        return meta;
}

static void send_token(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;
        size_t begun = pb_begin(&message, ANSWER_TOKEN);

        pb_put_text(&message, TOKEN_ACCESSOR, json_text(task->result, "AccessorID"));
        pb_put_text(&message, TOKEN_SECRET, json_text(task->result, "SecretID"));
        pb_end(&message, begun);
        grpc_answer(task, &message);
}

static void refuse_login(struct task *task)
{
        struct grpc_job *job = task->data;

        if (task->error.code != ERROR_ACL_NOT_FOUND) {
                job->failure = GRPC_UNAUTHENTICATED;
                task_return(task);
                return;
        }
        job->failure = GRPC_INVALID_ARGUMENT;
        task_fail(task, "auth method \"%.128s\" not found", grpc_text(task, LOGIN_METHOD));
}

static bool is_default(const char *scope)
{
        return *scope == '\0' || strcmp(scope, "default") == 0;
}

void grpc_login(struct task *task)
{
        if (!is_default(grpc_text(task, LOGIN_NAMESPACE)) ||
            !is_default(grpc_text(task, LOGIN_PARTITION))) {
                grpc_refuse(task, GRPC_INVALID_ARGUMENT,
                            "Namespaces and partitions are a Consul Enterprise feature");
                return;
        }
        task->on_error = refuse_login;
        acl_await(task, acl_method_find("ACL.Login"),
                  json_pack("{s:s, s:{s:s, s:s, s:o}}", "Datacenter",
                            grpc_text(task, LOGIN_DATACENTER), "Auth", "AuthMethod",
                            grpc_text(task, LOGIN_METHOD), "BearerToken",
                            grpc_text(task, LOGIN_BEARER), "Meta", meta_of(task->data)),
                  send_token);
}

// A token that is gone already counts as logged out.
static void refuse_logout(struct task *task)
{
        if (task->error.code == ERROR_ACL_NOT_FOUND)
                grpc_answer_empty(task);
        else
                task_return(task);
}

void grpc_logout(struct task *task)
{
        const char *secret = grpc_text(task, LOGOUT_SECRET);

        task->on_error = refuse_logout;
        if (*secret == '\0' && acl_enforced(task->agent))
                grpc_refuse(task, GRPC_INVALID_ARGUMENT, "token is required");
        else
                acl_await(task, acl_method_find("ACL.Logout"),
                          json_pack("{s:s, s:s}", "Datacenter", grpc_text(task, LOGOUT_DATACENTER),
                                    "Token", secret),
                          grpc_answer_empty);
}
