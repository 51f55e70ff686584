#include <assert.h>

#include "control/agent/acl/metrics.h"
#include "control/agent/acl/resolver_internal.h"
#include "lictor/bytes.h"

// clang-format off
#define TIMED(method, name) method, {METRIC_SAMPLE, name, "Milliseconds to serve " method "."}
// clang-format on

static const struct {
        const char *method;
        struct metric_name metric;
} timed[] = {
    {TIMED("ACL.TokenClone", "consul.acl.token.clone")},
    {TIMED("ACL.TokenSet", "consul.acl.token.upsert")},
    {TIMED("ACL.TokenDelete", "consul.acl.token.delete")},
    {TIMED("ACL.PolicySet", "consul.acl.policy.upsert")},
    {TIMED("ACL.PolicyDelete", "consul.acl.policy.delete")},
    {TIMED("ACL.RoleSet", "consul.acl.role.upsert")},
    {TIMED("ACL.RoleDelete", "consul.acl.role.delete")},
    {TIMED("ACL.BindingRuleSet", "consul.acl.bindingrule.upsert")},
    {TIMED("ACL.BindingRuleDelete", "consul.acl.bindingrule.delete")},
    {TIMED("ACL.AuthMethodSet", "consul.acl.authmethod.upsert")},
    {TIMED("ACL.AuthMethodDelete", "consul.acl.authmethod.delete")},
    {TIMED("ACL.Login", "consul.acl.login")},
    {TIMED("ACL.Logout", "consul.acl.logout")},
};
static_assert(ARRAY_LEN(timed) == TIMED_METHOD_COUNT, "a sample for each method");

// clang-format off
#define REPLICATED(what)                                                                           \
        {METRIC_GAUGE, "consul.leader.replication.acl-" what ".status",                            \
         "1 if a secondary's leader copied the " what " in its last round."},                      \
        {METRIC_GAUGE, "consul.leader.replication.acl-" what ".index",                             \
         "The primary's index up to which the " what " are copied."}
// clang-format on

static const struct {
        struct metric_name status, index;
} replicated[] = {
    [ACL_TOKENS] = {REPLICATED("tokens")},
    [ACL_POLICIES] = {REPLICATED("policies")},
    [ACL_ROLES] = {REPLICATED("roles")},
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
#define NAMED(row, number) NUMBER((row).kind, (row).name, (row).help, number)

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
                add(arg,
                    SAMPLE(timed[i].metric.name, timed[i].metric.help, resolver->method_times[i]));
        for (size_t i = 0; resolver->leads && !resolver->in_primary && i < ARRAY_LEN(replicated);
             i++) {
                const struct replica_stream *stream = &resolver->streams[i];

                if (i == ACL_TOKENS && !resolver->config->replicates_tokens)
                        continue;
                add(arg, NAMED(replicated[i].status, stream->index != 0 && !stream->has_failed));
                add(arg, NAMED(replicated[i].index, stream->index));
        }
}
