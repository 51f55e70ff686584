#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/lb_health/internal.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "dataplane/reflect/reflector.h"

static int start(struct agent *agent, char *error, size_t error_size)
{
        struct health_answers *answers = memory_get_zeroed(1, sizeof(*answers));

        agent->health_answers = answers;
        answers->source.store = agent->store;
        answers->source.identity = agent_identity_of_dns(agent);
        bound_addresses_start(&answers->bound, agent, &answers->source);
        bfd_sessions_start(&answers->bfd, agent, &answers->source);
        drain_keys_start(&answers->drain_keys, agent, &answers->source);
        return health_listener_start(&answers->listener, agent, &answers->source, error,
                                     error_size);
}

int health_answers_start(struct agent *agent, const json_t *drain_keys, char *error,
                         size_t error_size)
{
        const struct config *config = agent->config;
        struct health_answers *answers;
        int ret;

        if (agent->health_answers == NULL) {
                if (config->health_listen.count == 0 && config->reflect.count == 0 &&
                    config->bfd.count == 0)
                        return 0;
                if (agent->server == NULL && *agent->own_api.url == '\0')
                        return error_set(error, error_size,
                                         "%s ports.http on a "
                                         "client agent, to read the drain keys",
                                         config->bfd.count > 0
                                             ? "dataplane.bfd needs"
                                             : "ports.health and dataplane.reflect need");
                ret = start(agent, error, error_size);
                if (ret < 0)
                        return ret;
        }
        answers = agent->health_answers;
        if (drain_keys != NULL && !answers->source.is_ready)
                drain_keys_set(&answers->drain_keys, drain_keys);
        answers->source.only_passing = config->dns.only_passing;
        ret = bound_addresses_configure(&answers->bound, &answers->source);
        if (ret < 0)
                snprintf(error, error_size, "cannot bind dataplane.reflect: %s", strerror(-ret));
        health_source_touch(&answers->source);
        return ret < 0 ? ret : bfd_sessions_configure(&answers->bfd, error, error_size);
}

int health_answers_configure(struct agent *agent, char *error, size_t error_size)
{
        return health_answers_start(agent, NULL, error, error_size);
}

void health_answers_update_identity(const struct agent *agent)
{
        struct health_answers *answers = agent->health_answers;

        if (answers == NULL)
                return;
        answers->source.identity = agent_identity_of_dns(agent);
        health_source_touch(&answers->source);
}

void health_answers_stop(struct health_answers *answers)
{
        if (answers == NULL)
                return;
        health_listener_stop(&answers->listener);
        bound_addresses_stop(&answers->bound, &answers->source);
        bfd_sessions_stop(&answers->bfd);
        drain_keys_stop(&answers->drain_keys);
}

void health_answers_free(struct health_answers *take_answers)
{
        if (take_answers == NULL)
                return;
        reflector_destroy(take_answers->bound.reflector);
        bfd_speaker_destroy(take_answers->bfd.speaker);
        free(take_answers);
}

const struct health_listener_stats *health_answers_stats(const struct health_answers *answers)
{
        return answers->listener.sockets != NULL ? &answers->listener.stats : NULL;
}

const struct reflector *health_answers_reflector(const struct health_answers *answers)
{
        return answers->bound.reflector;
}

void health_answers_freeze(struct health_answers *answers)
{
        if (answers != NULL)
                drain_keys_freeze(&answers->drain_keys);
}

json_t *health_answers_drain_keys(const struct health_answers *answers)
{
        return answers != NULL && answers->source.is_ready ? drain_keys_list(&answers->drain_keys)
                                                           : NULL;
}

bool health_answers_leave(struct health_answers *answers)
{
        if (answers == NULL)
                return true;
        listener_close(&answers->listener.sockets);
        return answers->listener.connection_count == 0;
}
