#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/base/bytes/memory.h"
#include "lictor/bytes.h"

// Calls with further combinations of labels are not counted.
#define TIMES_MAX 2048u
#define NO_INDEX  UINT64_MAX

struct read_options {
        uint64_t min_index;
        bool stale;
};

void consul_times_begin(struct consul_call *call, const char *datacenter)
{
        static const struct wire_field fields[] = {
            {"MinQueryIndex", WIRE_U64, offsetof(struct read_options, min_index)},
            {"AllowStale", WIRE_BOOL, offsetof(struct read_options, stale)},
        };
        const struct agent *agent = call->service->agent;
        struct consul_call_labels *labels = &call->labels;
        struct msgpack_reader r = wire_reader_of(call->args);
        struct read_options options = {.min_index = NO_INDEX};
        enum request_class kind;

        // Unreadable arguments are refused by the method.
        (void)wire_get(&r, fields, ARRAY_LEN(fields), call->arena, &options);
        kind =
            options.min_index != NO_INDEX ? REQUEST_READ : request_class_of(call->method->rpc.name);
        labels->reads = kind == REQUEST_READ;
        labels->writes = kind == REQUEST_WRITE || (kind == REQUEST_EXEMPT && *datacenter != '\0');
        labels->stale = labels->reads && options.stale;
        labels->blocking = options.min_index != NO_INDEX && options.min_index > 0;
        if (*datacenter == '\0')
                return;
        labels->forwarded = strcasecmp(datacenter, agent->config->datacenter) != 0;
        // Callers must not be able to invent labels.
        if (!labels->forwarded)
                datacenter = agent->config->datacenter;
        else if (!agent_remembers_datacenter(agent, datacenter))
                datacenter = "unknown";
        snprintf(labels->datacenter, sizeof(labels->datacenter), "%s", datacenter);
}

static bool are_same(const struct consul_call_labels *a, const struct consul_call_labels *b)
{
        return a->method == b->method && a->errored == b->errored && a->leader == b->leader &&
               a->reads == b->reads && a->writes == b->writes && a->stale == b->stale &&
               a->blocking == b->blocking && a->forwarded == b->forwarded &&
               strcasecmp(a->datacenter, b->datacenter) == 0;
}

static struct consul_call_time *find_time(struct consul_service *service,
                                          const struct consul_call_labels *labels)
{
        for (size_t i = 0; i < service->time_count; i++) {
                if (are_same(&service->times[i].labels, labels))
                        return &service->times[i];
        }
        if (service->time_count == TIMES_MAX)
                return NULL;
        service->times =
            memory_resize(service->times, (service->time_count + 1) * sizeof(*service->times));
        service->times[service->time_count] = (struct consul_call_time){.labels = *labels};
        return &service->times[service->time_count++];
}

void consul_times_end(const struct consul_call *call, bool errored)
{
        double took_ms = (double)(uv_hrtime() - call->began_ns) / 1e6;
        struct consul_call_labels labels = call->labels;
        struct consul_call_time *times;

        // Only the methods of the table are counted.
        if ((uintptr_t)call->method - (uintptr_t)consul_methods >=
            consul_method_count * sizeof(consul_methods[0]))
                return;
        labels.method = call->method->rpc.name;
        labels.errored = errored;
        labels.leader = server_leads(call->service->agent->server);
        times = find_time(call->service, &labels);
        if (times != NULL)
                summary_add(&times->summary, took_ms, time(NULL));
}

bool consul_service_next_time(const struct consul_service *service, size_t *cursor,
                              struct consul_call_time *out)
{
        if (*cursor >= service->time_count)
                return false;
        *out = service->times[(*cursor)++];
        return true;
}
