#include <errno.h>
#include <stdio.h>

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
