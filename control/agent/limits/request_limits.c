#include "control/agent/limits/request_limits.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "control/cluster/server/server.h"
#include "control/wire/relay/relay.h"
#include "lictor/bytes.h"

#define COMPLAINT_INTERVAL_MS 10000

static struct request_limiter *create(void)
{
        static const char *const names[] = {"global/read", "global/write", "ip/read", "ip/write"};
        struct request_limiter *limiter = calloc(1, sizeof(*limiter));
        uint64_t seed;

        if (limiter == NULL)
                return NULL;
        if (getrandom(&seed, sizeof(seed), 0) < 0)
                seed = uv_hrtime();
        for (size_t i = 0; i < ARRAY_LEN(limiter->classes); i++)
                limiter_init(&limiter->classes[i], seed);
        limiter_init(&limiter->anonymous, seed);
        for (size_t i = 0; i < ARRAY_LEN(names); i++)
                limiter->limits[i].name = names[i];
        limiter->complaints.interval_ms = COMPLAINT_INTERVAL_MS;
        return limiter;
}

int request_limits_configure(struct agent *agent, lacks_token_fn lacks_token, char *error,
                             size_t error_size)
{
        const struct config_request_limits *config = &agent->config->request_limits;

        if (!agent->config->server || config->mode == CONFIG_LIMITS_DISABLED) {
                free(agent->limiter);
                agent->limiter = NULL;
                return 0;
        }
        if (agent->limiter == NULL)
                agent->limiter = create();
        if (agent->limiter == NULL) {
                snprintf(error, error_size, "out of memory");
                return -ENOMEM;
        }
        agent->limiter->lacks_token = lacks_token;
        limiter_set(&agent->limiter->classes[REQUEST_READ], config->read_rate,
                    config->read_rate_per_client, uv_now(&agent->loop));
        limiter_set(&agent->limiter->classes[REQUEST_WRITE], config->write_rate,
                    config->write_rate_per_client, uv_now(&agent->loop));
        limiter_set(&agent->limiter->anonymous, config->write_rate, config->write_rate_per_client,
                    uv_now(&agent->loop));
        return 0;
}

// @source  NULL: only the global rate. @secret  NULL: the caller has been checked.
static enum limiter_verdict judge(const struct agent *agent, enum request_class kind,
                                  const char *source, const char *secret)
{
        struct request_limiter *limiter = agent->limiter;
        const uint64_t now_ms = uv_now(&agent->loop);
        enum limiter_verdict verdict;

        if (kind == REQUEST_WRITE && secret != NULL && limiter->lacks_token(agent, secret))
                return limiter_take(&limiter->anonymous, source, now_ms);
        verdict = limiter_take(&limiter->classes[kind], source, now_ms);
        if (kind == REQUEST_WRITE && verdict == LIMITER_ALLOWS)
                limiter_charge(&limiter->anonymous, now_ms);
        return verdict;
}

static const struct error *take(const struct agent *agent, enum request_class kind,
                                const char *name, const char *source, bool by_source,
                                const char *secret)
{
        const bool enforces = agent->config->request_limits.mode == CONFIG_LIMITS_ENFORCING;
        struct request_limiter *limiter = agent->limiter;
        enum limiter_verdict verdict;
        uint64_t suppressed;
        size_t limit;

        if (limiter == NULL || kind == REQUEST_EXEMPT)
                return NULL;
        verdict = judge(agent, kind, by_source ? source : NULL, secret);
        if (verdict == LIMITER_ALLOWS)
                return NULL;
        limit = verdict == LIMITER_OVER_SOURCE ? REQUEST_EXEMPT + kind : kind;
        limiter->limits[limit].exceeded++;
        if (log_limit_allow(&limiter->complaints, uv_now(&agent->loop), &suppressed))
                log_warn(agent->log, "agent.server.rpc-rate-limit",
                         "RPC exceeded allowed rate limit: rpc=%s source_addr=%s limit_type=%s "
                         "limit_enforced=%s suppressed=%llu",
                         name, source, limiter->limits[limit].name, enforces ? "true" : "false",
                         (unsigned long long)suppressed);
        if (!enforces)
                return NULL;
        return error_of(kind == REQUEST_WRITE && server_leads(agent->server)
                            ? ERROR_RETRY_LATER
                            : ERROR_RETRY_ELSEWHERE);
}

const struct error *request_limits_take(const struct agent *agent, enum request_class kind,
                                        const char *name, const char *source, const char *secret)
{
        return take(agent, kind, name, source, true, secret);
}

static const char *text_of(const struct error *refusal)
{
        return refusal != NULL ? refusal->text : NULL;
}

// The source is a server, which speaks for many and has held each to its own rate.
const char *request_limits_take_forwarded(void *agent, const char *source)
{
        return text_of(take(agent, REQUEST_WRITE, "propose", source, false, NULL));
}

struct log_proposer *request_limits_proposer(const struct agent *agent)
{
        return agent->server != NULL ? server_counted_proposer(agent->server, LEADER_COUNTED)
                                     : agent->proposer;
}

struct log_proposer *request_limits_proposer_of(const struct agent *agent,
                                                const struct command *command)
{
        return command->type == COMMAND_SETTING ? agent->proposer : request_limits_proposer(agent);
}

// Operators must be able to see and mend a cluster that is overloaded.
enum request_class request_class_of(const char *method)
{
        static const char *const exempt[] = {"Status.", "Operator.Raft", "Operator.Autopilot",
                                             "Operator.ServerHealth", "/TransferLeader"};
        static const char *const writing[] = {"Apply", "Delete", "Deregister", "EventFire",
                                              "Login", "Logout", "Update",     "Register",
                                              "Renew", "Set",    "Sign",       "SignIntermediate"};
        const size_t len = strlen(method);

        for (size_t i = 0; i < ARRAY_LEN(exempt); i++) {
                if (strstr(method, exempt[i]) != NULL)
                        return REQUEST_EXEMPT;
        }
        for (size_t i = 0; i < ARRAY_LEN(writing); i++) {
                const size_t end_len = strlen(writing[i]);

                if (len >= end_len && strcmp(method + len - end_len, writing[i]) == 0)
                        return REQUEST_WRITE;
        }
        return REQUEST_READ;
}

const char *request_limits_take_call(void *agent, const char *method, const char *source,
                                     const char *secret)
{
        const struct agent *self = agent;

        return self->limiter != NULL
                   ? text_of(take(self, request_class_of(method), method, source, true, secret))
                   : NULL;
}
