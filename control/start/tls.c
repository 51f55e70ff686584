#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "control/start/metrics_internal.h"
#include "control/start/start_internal.h"
#include "control/wire/tls/context.h"

int agent_start_tls(struct agent *agent, char *error, size_t error_size)
{
        const struct config *config = agent->config;

        agent->tls =
            tls_context_create(&agent->loop, agent->tls_files, config->datacenter, config->domain);
        agent->tls_files = NULL;
        snprintf(error, error_size, "cannot set up TLS: out of memory or descriptors");
        return agent->tls != NULL ? 0 : -ENOMEM;
}

void agent_judge_certificates(const struct agent *agent)
{
        const struct config_tls *tls = &agent->config->tls;
        const bool needs_name = agent->config->server && tls->verify_server_hostname;
        const char *told = "";

        for (enum tls_listener i = 0; i < TLS_LISTENER_COUNT; i++) {
                const char *path = tls->listeners[i].cert_file, *fault;
                struct tls_terms terms;

                if (path == NULL || strcmp(path, told) == 0 ||
                    !tls_context_terms(agent->tls, i, &terms))
                        continue;
                fault = tls_credentials_fault(terms.credentials,
                                              needs_name ? terms.server_name : NULL, time(NULL));
                if (fault == NULL)
                        continue;
                log_warn(agent->log, "agent.tls",
                         "Peers will refuse this agent's certificate: file=%s reason=\"%s\"", path,
                         fault);
                told = path;
        }
}

void metrics_add_tls(struct metric_list *list, const struct agent *agent)
{
        struct tls_terms terms;
        struct metric *metric;

        if (!tls_context_terms(agent->tls, TLS_RPC, &terms))
                return;
        metric = metric_add(list, METRIC_GAUGE, "consul.agent.tls.cert.expiry",
                            "Seconds until the agent's certificate expires.", 0);
        metric->value = (double)(tls_credentials_expiry_s(terms.credentials) - time(NULL));
}
