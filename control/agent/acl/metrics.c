#include <assert.h>

#include "control/agent/acl/metrics.h"
#include "control/agent/acl/resolver_internal.h"
#include "lictor/bytes.h"

static const struct {
        const char *method, *metric;
} timed[] = {
    {"ACL.TokenClone", "consul.acl.token.clone"},
    {"ACL.TokenSet", "consul.acl.token.upsert"},
    {"ACL.TokenDelete", "consul.acl.token.delete"},
    {"ACL.PolicySet", "consul.acl.policy.upsert"},
    {"ACL.PolicyDelete", "consul.acl.policy.delete"},
    {"ACL.RoleSet", "consul.acl.role.upsert"},
    {"ACL.RoleDelete", "consul.acl.role.delete"},
    {"ACL.BindingRuleSet", "consul.acl.bindingrule.upsert"},
    {"ACL.BindingRuleDelete", "consul.acl.bindingrule.delete"},
    {"ACL.AuthMethodSet", "consul.acl.authmethod.upsert"},
    {"ACL.AuthMethodDelete", "consul.acl.authmethod.delete"},
    {"ACL.Login", "consul.acl.login"},
    {"ACL.Logout", "consul.acl.logout"},
};
static_assert(ARRAY_LEN(timed) == TIMED_METHOD_COUNT, "a sample for each method");

#define REPLICATION "consul.leader.replication.acl-"

static const struct {
        const char *status, *index;
} replicated[] = {
    [ACL_TOKENS] = {REPLICATION "tokens.status", REPLICATION "tokens.index"},
    [ACL_POLICIES] = {REPLICATION "policies.status", REPLICATION "policies.index"},
    [ACL_ROLES] = {REPLICATION "roles.status", REPLICATION "roles.index"},
};

void token_times_add(struct summary *times, uint64_t start_ns)
{
        summary_add(times, (double)(uv_hrtime() - start_ns) / 1e6, time(NULL));
}

void acl_call_record(const struct acl_call *call)
{
        for (size_t i = 0; call->served_ns != 0 && i < ARRAY_LEN(timed); i++) {
                if (strcmp(timed[i].method, call->method->name) == 0)
                        token_times_add(&call->resolver->method_times[i], call->served_ns);
        }
}

#define SAMPLE(name, help, times) ((struct metric[]){metric_of_summary(name, help, &(times))})
#define NUMBER(kind, name, help, number)                                                           \
        (&(struct metric){name, help, kind, .value = (double)(number)})

void acl_resolver_report(const struct acl_resolver *resolver,
                         void (*add)(void *arg, const struct metric *metric), void *arg)
{
        if (!acl_resolver_enabled(resolver))
                return;
        add(arg, SAMPLE("consul.acl.ResolveToken", "Milliseconds to resolve a token.",
                        resolver->resolve_times));
        add(arg, NUMBER(METRIC_COUNTER, "consul.acl.token.cache_hit", "Tokens found in the cache.",
                        resolver->cache.hits));
        add(arg, NUMBER(METRIC_COUNTER, "consul.acl.token.cache_miss",
                        "Tokens asked for at servers.", resolver->cache.misses));
        for (size_t i = 0; resolver->model != NULL && i < ARRAY_LEN(timed); i++)
                add(arg, SAMPLE(timed[i].metric, "Milliseconds to serve this ACL call.",
                                resolver->method_times[i]));
        for (size_t i = 0; resolver->leads && !resolver->in_primary && i < ARRAY_LEN(replicated);
             i++) {
                const struct replica_stream *stream = &resolver->streams[i];

                if (i == ACL_TOKENS && !resolver->config->replicates_tokens)
                        continue;
                add(arg,
                    NUMBER(METRIC_GAUGE, replicated[i].status, "1 if the last round succeeded.",
                           stream->index != 0 && !stream->has_failed));
                add(arg, NUMBER(METRIC_GAUGE, replicated[i].index,
                                "The primary's index last copied.", stream->index));
        }
}
