// PeeringService of servers that have no peerings and make none.

#include "control/api/grpc/services.h"
#include "control/config/settings.h"

static bool check_enabled(struct task *task)
{
        if (setting_bool(task->agent->config->merged, "peering.enabled", true))
                return true;
        grpc_refuse(task, GRPC_FAILED_PRECONDITION, "peering must be enabled to use this endpoint");
        return false;
}

// The answer never changes, so a blocking read lasts its whole time.
void grpc_no_peerings(struct task *task)
{
        const struct grpc_job *job = task->data;

        if (!check_enabled(task))
                return;
        grpc_call_set_metadata(job->call, "index", "1");
        task_sleep(task, job->wait_ms, 1, grpc_answer_empty);
}

void grpc_refuse_peering(struct task *task)
{
        if (check_enabled(task))
                grpc_refuse(task, GRPC_UNIMPLEMENTED,
                            "Cluster peering is not supported by Lictor: join the datacenters over "
                            "the WAN instead");
}
