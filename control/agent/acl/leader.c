// What a server does by itself. Each tells its listeners of expired tokens; the leader deletes
// them, and in the primary datacenter creates the built-in objects.

#include "control/agent/acl/resolver_internal.h"

#define RETRY_MS     1000
#define SLEEP_MAX_MS 60000 // the system's clock may be set meanwhile

static void on_due(uv_timer_t *timer)
{
        token_duties_wake(timer->data);
}

static void on_done(void *arg, json_t *answer, const char *error)
{
        struct tokens *tokens = arg;

        tokens->duty = NULL;
        tokens->is_initialized |= answer != NULL;
        if (error != NULL)
                log_warn(tokens->agent->log, "agent.server",
                         "failed to initialize ACLs or to reap tokens: error=\"%s\"", error);
        uv_timer_start(&tokens->duty_timer, on_due, RETRY_MS, 0);
}

bool tokens_are_ready(const struct tokens *tokens)
{
        return tokens == NULL || tokens->model == NULL || !tokens->in_primary ||
               (tokens->is_initialized &&
                tokens->initialized_restores == store_restore_count(tokens->agent->store));
}

bool token_is_due(const struct tokens *tokens, const char *secret)
{
        return !tokens_are_ready(tokens) && server_leads(tokens->agent->server) &&
               *secret != '\0' &&
               acl_secrets_equal(secret, json_text(tokens->config->tokens, CONFIG_INITIAL_TOKEN));
}

static void lead(struct tokens *tokens, bool has_expired)
{
        if (!tokens_are_ready(tokens)) {
                // A restored snapshot may come from a cluster without ACLs.
                tokens->is_initialized = false;
                tokens->initialized_restores = store_restore_count(tokens->agent->store);
                tokens->duty = acl_call_method(
                    tokens, &acl_initialize,
                    json_pack("{ss}", "Secret",
                              json_text(tokens->config->tokens, CONFIG_INITIAL_TOKEN)),
                    on_done, tokens);
        } else if (has_expired) {
                tokens->duty = acl_call_method(tokens, &acl_reap, json_object(), on_done, tokens);
        }
}

void token_duties_wake(struct tokens *tokens)
{
        uint64_t now_ms = tokens_unix_ms(), sleep_ms;
        const struct deadline *first;
        bool has_expired;

        if (tokens->model == NULL)
                return;
        first = deadlines_first(acl_model_expiries(tokens->model));
        has_expired = first != NULL && first->at_ms <= now_ms;
        if (has_expired && now_ms - tokens->expired_until_ms >= RETRY_MS) {
                tokens->expired_until_ms = now_ms;
                tokens_notify(tokens);
        }
        if (tokens->leads && tokens->duty == NULL)
                lead(tokens, has_expired);
        if (tokens->streams[0].restores != store_restore_count(tokens->agent->store))
                replication_restart(tokens);
        if (first != NULL) {
                sleep_ms = has_expired ? RETRY_MS : first->at_ms - now_ms;
                uv_timer_start(&tokens->duty_timer, on_due,
                               sleep_ms < SLEEP_MAX_MS ? sleep_ms : SLEEP_MAX_MS, 0);
        }
}

void tokens_set_leading(struct tokens *tokens, bool leading)
{
        if (tokens == NULL || tokens->model == NULL || tokens->is_stopped)
                return;
        tokens->leads = leading;
        tokens->is_initialized = false;
        acl_call_cancel(tokens->duty);
        tokens->duty = NULL;
        replication_restart(tokens);
        token_duties_wake(tokens);
}
