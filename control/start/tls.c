#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "control/start/metrics/metric_list.h"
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

static struct tls_uses uses_of(const struct agent *agent, enum tls_listener listener,
                               const struct tls_terms *terms)
{
        const struct config *config = agent->config;
        const struct config_tls_listener *own = &config->tls.listeners[listener];
        const bool needs_name = config->server && config->tls.verify_server_hostname;

        if (listener != TLS_RPC)
                return (struct tls_uses){
                    .as_server =
                        (listener == TLS_HTTPS ? config->ports.https : config->ports.grpc_tls) > 0};
        return (struct tls_uses){.as_server = config->server,
                                 .as_client = own->verify_outgoing || own->verify_incoming,
                                 .among_agents = own->ca_file != NULL || own->ca_path != NULL,
                                 .server_name = needs_name ? terms->server_name : NULL};
}

// returns  whether it has warned.
static bool judge_listener(const struct agent *agent, enum tls_listener listener, const char *path)
{
        const char *who = "Peers", *fault;
        struct tls_terms terms;
        struct tls_uses uses;

        if (!tls_context_terms(agent->tls, listener, &terms))
                return false;
        uses = uses_of(agent, listener, &terms);
        fault = tls_credentials_fault(terms.credentials, &uses, time(NULL));
        if (fault == NULL && uses.as_server && tls_credentials_lack_suites(terms.credentials)) {
                who = "Peers without TLS 1.3";
                fault = "none of tls_cipher_suites fits its key";
        } else if (fault == NULL && uses.as_server && listener == TLS_HTTPS &&
                   tls_credentials_may_not_sign(terms.credentials)) {
                who = "Lictor's commands and other strict clients";
                fault = "its key usage lacks digitalSignature";
        }
        if (fault != NULL)
                log_warn(agent->log, "agent.tls",
                         "%s will refuse this agent's certificate: file=%s reason=\"%s\"", who,
                         path, fault);
        return fault != NULL;
}

void agent_judge_certificates(const struct agent *agent)
{
        const char *told = "";

        for (enum tls_listener i = 0; i < TLS_LISTENER_COUNT; i++) {
                const char *path = agent->config->tls.listeners[i].cert_file;

                if (path != NULL && strcmp(path, told) != 0 && judge_listener(agent, i, path))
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
