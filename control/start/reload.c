#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/acl/resolver.h"
#include "control/agent/dns/datacenters.h"
#include "control/agent/dns/max_stale.h"
#include "control/agent/dns/settings.h"
#include "control/agent/follow/follow.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/agent/rpc_client.h"
#include "control/api/api.h"
#include "control/config/blocks/reflect.h"
#include "control/dns/failover_cache.h"
#include "control/dns/resolver.h"
#include "control/dns/zones/zones.h"
#include "control/local/probes/probes.h"
#include "control/local/services/local.h"
#include "control/start/notify.h"
#include "control/start/privileges.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"
#include "control/start/validate.h"
#include "control/wire/tls/context.h"
#include "dataplane/plane/plane.h"
#include "dataplane/runtime/network_change.h"

// Reads files, which may lie on a disk that hangs, and parses what may be thousands of services.
static int build_again(const struct config_input *input, struct config **out, char *error,
                       size_t error_size)
{
        struct config_report report;
        enum log_level level;
        int ret = config_build(input, out, &report);

        if (ret < 0)
                snprintf(error, error_size, "Failed reading config: %s",
                         report.error != NULL ? report.error : strerror(-ret));
        else if (log_level_parse((*out)->log_level_text, &level) < 0) {
                snprintf(error, error_size, "Invalid log level: %s", (*out)->log_level_text);
                config_destroy(*out);
                ret = -EINVAL;
        } else {
                ret = start_validate(*out, error, error_size);
                if (ret < 0)
                        config_destroy(*out);
        }
        config_report_fini(&report);
        return ret;
}

static int apply_again(struct agent *agent, char *error, size_t error_size)
{
        struct publisher_config settings;
        struct recursor_config recursors;
        int ret;

        snprintf(error, error_size, "out of memory");
        // A reload brings new bound addresses, but the driver stays, and so may a port.
        ret = config_reflect_check(agent->config, error, error_size);
        if (ret == 0)
                ret = follow_configure(agent, error, error_size);
        if (ret == 0)
                ret = local_configure(agent->local, agent->config, error, error_size);
        if (ret == 0) {
                agent_publisher_settings(agent->config, &settings);
                // Refuses only bad names, which a reload does not change.
                ret = publisher_configure(agent->publisher, &settings);
                dns_max_stale_check(agent->dns_max_stale);
                datacenters_configure(agent->datacenters);
        }
        // Before DNS has started there is nothing to change: it will start with the new settings.
        if (ret == 0 && agent->dns_resolver != NULL) {
                agent_recursor_settings(agent->config, &recursors);
                failover_cache_set_age(agent->failover_cache, agent->config->dns.cache_age_ms);
                ret = dns_resolver_configure(agent->dns_resolver, &recursors);
        }
        if (ret == 0)
                ret = plane_set_policy(agent->dataplane, &agent->config->dns.policy);
        if (ret == 0 && agent->runtime != NULL)
                ret = runtime_set_guard(agent->runtime, &agent->config->dataplane.guard);
        if (ret == 0 && agent->started)
                ret = health_answers_configure(agent, error, error_size);
        if (ret == 0)
                ret = agent_set_limits(agent, error, error_size);
        // Last, since it restarts all watches even if none has changed.
        if (ret == 0 && agent->watches != NULL)
                ret = agent_watch(agent, error, error_size);
        return ret;
}

// A reload; the first of the agent's is under way, the others wait.
struct reloading {
        uv_work_t work;
        struct agent *agent;
        struct reloading *next;
        struct config *fresh;
        struct tls_files *tls_files;
        struct network_change *networks;
        struct zone_set *zones;
        int result;
        char error[1024];
        void (*done)(void *arg, const char *error);
        void *arg;
};

static void build_in_pool(uv_work_t *work)
{
        struct reloading *reloading = work->data;

        reloading->result = build_again(&reloading->agent->input, &reloading->fresh,
                                        reloading->error, sizeof(reloading->error));
        if (reloading->result < 0)
                return;
        // Enrollment is part of the start.
        reloading->fresh->tls.is_automatic = reloading->agent->config->tls.is_automatic;
        reloading->result = tls_files_read(&reloading->fresh->tls, &reloading->tls_files,
                                           reloading->error, sizeof(reloading->error));
        if (reloading->result == 0)
                reloading->result = zone_set_load(reloading->fresh, &reloading->zones,
                                                  reloading->error, sizeof(reloading->error));
        if (reloading->result == 0)
                reloading->result = network_change_prepare(
                    &reloading->agent->config->dataplane, &reloading->fresh->dataplane,
                    &reloading->networks,
                    &(struct port_error){reloading->error, sizeof(reloading->error)});
        if (reloading->result < 0)
                config_destroy(reloading->fresh);
}

static void warn_of_fixed_key(void *log, const char *key)
{
        log_warn(
            log, "agent",
            "Setting stays as it was, since its change needs a restart or `lictor upgrade`: key=%s",
            key);
}

static void warn_of_fixed_ports(const struct agent *agent, const struct runtime_config *fresh)
{
        const struct runtime_config *running = &agent->config->dataplane;

        if (running->port_count != fresh->port_count)
                log_warn(agent->log, "agent.dataplane",
                         "Adding or removing a port needs a restart");
        for (size_t i = 0; i < running->port_count; i++)
                if (network_config_match(&running->ports[i], fresh) == NULL)
                        log_warn(
                            agent->log, "agent.dataplane",
                            "Port stays as it was, since its change needs a restart: device=%s",
                            running->ports[i].device);
}

static void finish_networks(struct reloading *reloading)
{
        struct agent *agent = reloading->agent;

        if (reloading->networks == NULL)
                return;
        network_change_finish(agent->stopping ? NULL : agent->runtime, reloading->networks,
                              reloading->result == 0);
        if (!agent->stopping)
                probes_reroute(agent->probes);
}

static void take_over(struct reloading *reloading)
{
        struct agent *agent = reloading->agent;

        log_info(agent->log, "agent", "Reloading configuration...");
        config_swap_reloadable(agent->config, reloading->fresh);
        reloading->result = apply_again(agent, reloading->error, sizeof(reloading->error));
        if (reloading->result == 0) {
                reloading->result = tls_context_reload(agent->tls, reloading->tls_files,
                                                       reloading->error, sizeof(reloading->error));
                reloading->tls_files = NULL;
        }
        if (reloading->result < 0) {
                config_swap_reloadable(agent->config, reloading->fresh);
                if (agent->runtime != NULL)
                        (void)runtime_set_guard(agent->runtime, &agent->config->dataplane.guard);
                return;
        }
        agent->log->level = agent->config->log_level;
        zones_serve(agent->zones, reloading->zones);
        reloading->zones = NULL;
        privileges_limit_dumps(agent->config);
        acl_resolver_reload(agent->acl_resolver);
        if (acl_need_tokens(agent) &&
            !json_equal(agent->config->acl.tokens, reloading->fresh->acl.tokens))
                agent_identity_follow_servers(agent);
        agent_judge_certificates(agent);
        config_list_unapplied(agent->config, reloading->fresh, warn_of_fixed_key, agent->log);
        warn_of_fixed_ports(agent, &reloading->fresh->dataplane);
}

static void begin(struct reloading *reloading);

static void on_built(uv_work_t *work, int status)
{
        struct reloading *reloading = work->data;
        struct agent *agent = reloading->agent;

        (void)status;
        if (reloading->result == 0) {
                if (agent->stopping) {
                        reloading->result = -ECANCELED;
                        snprintf(reloading->error, sizeof(reloading->error), "the agent ends");
                } else {
                        json_t *settings = json_deep_copy(reloading->fresh->merged);

                        take_over(reloading);
                        if (reloading->result == 0)
                                upgrade_note_reload(agent->upgrade, settings);
                        json_decref(settings);
                }
                config_destroy(reloading->fresh);
        }
        finish_networks(reloading);
        tls_files_free(reloading->tls_files);
        zones_discard(agent->zones, reloading->zones);
        agent_tell_ready(agent);
        agent->reloading = reloading->next;
        if (agent->reloading != NULL)
                begin(agent->reloading);
        reloading->done(reloading->arg, reloading->result < 0 ? reloading->error : NULL);
        // Only now, since the reload's own answer may need such a connection.
        if (!agent->stopping)
                api_enforce_tls(agent->api);
        free(reloading);
}

static void begin(struct reloading *reloading)
{
        notifier_reloading(reloading->agent->notifier);
        // It fails only without a function to call.
        uv_queue_work(&reloading->agent->loop, &reloading->work, build_in_pool, on_built);
}

void agent_reload(struct agent *agent, void (*done)(void *arg, const char *error), void *arg)
{
        struct reloading *reloading = calloc(1, sizeof(*reloading)), **at = &agent->reloading;

        if (reloading == NULL) {
                done(arg, "out of memory");
                return;
        }
        reloading->work.data = reloading;
        reloading->agent = agent;
        reloading->done = done;
        reloading->arg = arg;
        while (*at != NULL)
                at = &(*at)->next;
        *at = reloading;
        if (agent->reloading == reloading)
                begin(reloading);
}
