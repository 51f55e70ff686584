#include <errno.h>
#include <stdlib.h>

#include "control/agent/connect/ca_tasks.h"
#include "control/agent/connect/connect_internal.h"

int connect_create(struct agent *agent, connect_serve_fn serve, void (*cancel)(void *take_call))
{
        struct connect *connect = malloc(sizeof(*connect));

        if (connect == NULL)
                return -ENOMEM;
        *connect = (struct connect){.agent = agent, .serve = serve, .cancel = cancel};
        TAILQ_INIT(&connect->cache_entries);
        agent->connect = connect;
        if (serve == NULL)
                return 0;
        agent_ca_start(agent);
        return 0;
}

void connect_destroy(struct connect *take_connect)
{
        if (take_connect == NULL)
                return;
        connect_cache_destroy(take_connect);
        take_connect->agent->connect = NULL;
        free(take_connect);
}
