#include "control/api/request/query_run.h"

#include <string.h>

#include "control/agent/agent.h"
#include "control/state/acl/identity.h"

static const char *keep(struct query_run *run, const char *text)
{
        return arena_text(&run->plan.arena, text, strlen(text));
}

void query_run_init(struct query_run *run, const struct agent *agent, struct query_plan *take_plan,
                    const char *origin, uint64_t random)
{
        *run = (struct query_run){.plan = *take_plan, .random = random, .limit = SIZE_MAX};
        acl_identity_hold(run->plan.identity);
        run->origin = keep(run, origin);
        run->plan.query.near = keep(run, run->plan.query.near);
        for (size_t found = 0; found < 2; found++) {
                run->sources[found] = query_failover_source(agent, run->plan.definition, found > 0);
                run->sources[found].datacenter = keep(run, run->sources[found].datacenter);
        }
}

void query_run_fini(struct query_run *run)
{
        acl_identity_release((struct acl_identity *)run->plan.identity);
        query_plan_fini(&run->plan);
}
