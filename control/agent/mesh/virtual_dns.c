#include <stdlib.h>

#include "control/agent/acl/caller.h"
#include "control/agent/follow/follow.h"
#include "control/agent/mesh/mesh.h"
#include "control/dns/resolver.h"

struct question {
        struct task *call;
        void (*done)(void *arg, const json_t *answer);
        void *arg;
};

static void on_answer(void *arg, const struct error *error, json_t *reply)
{
        const struct question question = *(struct question *)arg;

        (void)error;
        free(arg);
        question.done(question.arg, reply);
}

static void *ask(void *arg, const char *name, void (*done)(void *done_arg, const json_t *answer),
                 void *done_arg)
{
        struct agent *agent = arg;
        struct question *question = agent->connect != NULL ? malloc(sizeof(*question)) : NULL;
        json_t *args;

        if (question == NULL)
                return NULL;
        args = json_pack("{sosssb}", "ServiceName", mesh_string(name), "Token",
                         acl_own_secret(agent, OWN_TOKEN_DNS), "AllowStale",
                         agent->config->dns.allow_stale);
        *question = (struct question){mesh_call(agent, &mesh_virtual_ip, args, on_answer, question),
                                      done, done_arg};
        return question;
}

static void cancel(void *take_question)
{
        struct question *question = take_question;

        task_cancel(question->call);
        free(question);
}

void mesh_dns(struct agent *agent, struct dns_failover *out)
{
        *out = (struct dns_failover){agent, ask, cancel};
        if (agent->follow != NULL)
                follow_virtual_ips(agent->follow, out);
}
