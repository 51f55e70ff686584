// What a server does by itself. Each tells its listeners of expired tokens; the leader deletes
// them, and in the primary datacenter creates the built-in objects.

#include "control/agent/acl/resolver_internal.h"
#include "control/config/settings.h"

#define RETRY_MS     1000
#define SLEEP_MAX_MS 60000 // the system's clock may be set meanwhile

static void on_due(uv_timer_t *timer)
{
        acl_leader_wake(timer->data);
}

static void on_done(void *arg, const struct error *error, json_t *answer)
{
        struct acl_resolver *resolver = arg;

        resolver->duty = NULL;
        resolver->is_initialized |= answer != NULL;
        if (error != NULL)
                log_warn(resolver->agent->log, "agent.server",
                         "failed to initialize ACLs or to reap tokens: error=\"%s\"", error->text);
        uv_timer_start(&resolver->duty_timer, on_due, RETRY_MS, 0);
}

bool acl_resolver_is_ready(const struct acl_resolver *resolver)
{
        return resolver == NULL || resolver->model == NULL || !resolver->in_primary ||
               (resolver->is_initialized &&
                resolver->initialized_restores == store_restore_count(resolver->agent->store));
}

bool token_is_due(const struct acl_resolver *resolver, const char *secret)
{
        return !acl_resolver_is_ready(resolver) && server_leads(resolver->agent->server) &&
               *secret != '\0' &&
               acl_secrets_equal(secret, json_text(resolver->config->tokens, CONFIG_INITIAL_TOKEN));
}

static void lead(struct acl_resolver *resolver, bool has_expired)
{
        if (!acl_resolver_is_ready(resolver)) {
                // A restored snapshot may come from a cluster without ACLs.
                resolver->is_initialized = false;
                resolver->initialized_restores = store_restore_count(resolver->agent->store);
                resolver->duty = acl_call(
                    resolver->agent, &acl_initialize,
                    json_pack("{sssO*}", "Secret",
                              json_text(resolver->config->tokens, CONFIG_INITIAL_TOKEN), "Initial",
                              setting_get(resolver->agent->config->merged, "acl.initial_tokens")),
                    on_done, resolver);
        } else if (has_expired) {
                resolver->duty =
                    acl_call(resolver->agent, &acl_reap, json_object(), on_done, resolver);
        }
}

void acl_leader_wake(struct acl_resolver *resolver)
{
        uint64_t now_ms = acl_resolver_unix_ms(), sleep_ms;
        const struct deadline *first;
        bool has_expired;

        if (resolver->model == NULL)
                return;
        first = timer_heap_first(acl_model_expiries(resolver->model));
        has_expired = first != NULL && first->at_ms <= now_ms;
        if (has_expired && now_ms - resolver->expired_until_ms >= RETRY_MS) {
                resolver->expired_until_ms = now_ms;
                acl_resolver_notify(resolver);
        }
        if (resolver->leads && resolver->duty == NULL)
                lead(resolver, has_expired);
        if (resolver->replicated_restores != store_restore_count(resolver->agent->store))
                replication_restart(resolver);
        if (first != NULL) {
                sleep_ms = has_expired ? RETRY_MS : first->at_ms - now_ms;
                uv_timer_start(&resolver->duty_timer, on_due,
                               sleep_ms < SLEEP_MAX_MS ? sleep_ms : SLEEP_MAX_MS, 0);
        }
}

void acl_resolver_set_leading(struct acl_resolver *resolver, bool leading)
{
        if (resolver == NULL || resolver->model == NULL || resolver->is_stopped)
                return;
        resolver->leads = leading;
        resolver->is_initialized = false;
        task_cancel(resolver->duty);
        resolver->duty = NULL;
        replication_restart(resolver);
        acl_leader_wake(resolver);
}
