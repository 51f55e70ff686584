#include "control/agent/agent.h"
#include "control/local/services/local_edges.h"
#include "control/start/metrics/metric_list.h"

void metrics_add_edges(struct metric_list *list, const struct agent *agent)
{
        struct local_edge_metrics edges;
        struct metric *metric;

        if (agent->local == NULL)
                return;
        local_edge_metrics(agent->local, &edges);
        if (edges.applied + edges.backlog + edges.panics == 0)
                return;
        metric_add(list, METRIC_COUNTER, "lictor.health.edges",
                   "Changes of status that went to the catalog in batches.", edges.applied);
        metric_add(list, METRIC_COUNTER, "lictor.health.edge_batches",
                   "Commands proposed for edges.", edges.batches);
        metric_add(list, METRIC_GAUGE, "lictor.health.edge_backlog",
                   "Edges not yet sent to the catalog.", edges.backlog);
        metric_add(list, METRIC_COUNTER, "lictor.health.panics",
                   "Times a service reached dataplane.panic_share.", edges.panics);
        metric_add(list, METRIC_GAUGE, "lictor.health.panic_services",
                   "Services whose answers keep instances that have failed.",
                   edges.panicking_services);
        metric_add(list, METRIC_GAUGE, "lictor.health.panic_held",
                   "Failed checks that keep their last state.", edges.held);
        metric = metric_add(list, METRIC_SAMPLE, "lictor.health.edge_to_answer",
                            "Milliseconds from a change of status in the data plane until this "
                            "agent's DNS table has it; a histogram.",
                            0);
        metric->histogram = local_edge_to_answer(agent->local);
        metric->value = (double)metric->histogram->sum_us / 1000;
        metric->max = (double)metric->histogram->max_us / 1000;
        metric->count = metric->histogram->count;
}
