// GET /v1/lictor/workers.

#include "control/api/v1/lictor/lictor_internal.h"
#include "control/base/text/strconv.h"
#include "control/dns/dns_tcp.h"
#include "control/dns/publisher/publisher.h"
#include "dataplane/runtime/placement.h"

static void put_pollers(const struct runtime *runtime, size_t port, struct json_writer *w)
{
        const char *name;

        json_writer_key(w, "Workers");
        json_writer_begin_array(w);
        for (unsigned i = 0; (name = placement_poller(runtime, port, i)) != NULL; i++)
                json_writer_string(w, name);
        json_writer_end_array(w);
}

static void put_ports(const struct agent *agent, bool with_statistics, struct json_writer *w)
{
        struct runtime *runtime = agent->runtime;
        struct runtime_port_status port;

        json_writer_key(w, "Ports");
        json_writer_begin_array(w);
        for (size_t i = 0; runtime != NULL && runtime_port_status(runtime, i, &port); i++) {
                json_writer_begin_object(w);
                json_writer_put_string(w, "Name", port.name);
                json_writer_put_string(w, "Driver", runtime_port_driver(runtime, i));
                json_writer_key(w, "Listen");
                json_writer_begin_array(w);
                api_lictor_write_port_listeners(&agent->config->dataplane, i, w);
                json_writer_end_array(w);
                put_pollers(runtime, i, w);
                json_writer_put_bool(w, "Up", port.is_up);
                json_writer_put_uint(w, "Losses", port.losses);
                json_writer_put_uint(w, "Reopened", port.reopened);
                if (*port.problem != '\0')
                        json_writer_put_string(w, "Problem", port.problem);
                if (port.is_contested)
                        json_writer_put_string(w, "Conflict", port.claim);
                api_lictor_put_device(runtime, i, &port, with_statistics, w);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

static void put_interfaces(const struct runtime *runtime, struct json_writer *w)
{
        const struct runtime_choice *choice;

        json_writer_key(w, "Interfaces");
        json_writer_begin_array(w);
        for (size_t i = 0; runtime != NULL && (choice = runtime_choice(runtime, i)) != NULL; i++) {
                json_writer_begin_object(w);
                json_writer_put_string(w, "Name", choice->interface);
                json_writer_put_bool(w, "XDP", choice->worker_count > 0);
                if (choice->worker_count == 0)
                        json_writer_put_string(w, "Reason", choice->reason);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

static void put_tcp(const struct dns_tcp *tcp, struct json_writer *w)
{
        struct dns_tcp_stats stats = {0};

        if (tcp != NULL)
                dns_tcp_stats(tcp, &stats);
        json_writer_key(w, "TCP");
        json_writer_begin_object(w);
        json_writer_put_uint(w, "Connections", tcp != NULL ? dns_tcp_connections(tcp) : 0);
        json_writer_put_uint(w, "Answered", stats.answered);
        json_writer_end_object(w);
}

static void put_table(const struct agent *agent, struct json_writer *w)
{
        struct lictor_table_stats table;
        struct publisher_stats publisher;

        lictor_table_stats(agent->dataplane, &table);
        publisher_stats(agent->publisher, &publisher);
        json_writer_key(w, "Table");
        json_writer_begin_object(w);
        json_writer_put_uint(w, "Entries", table.entry_count);
        json_writer_put_uint(w, "Slots", table.slot_count);
        json_writer_put_uint(w, "EntryBytes", table.entry_bytes);
        json_writer_put_uint(w, "MemoryBytes", table.memory_bytes);
        json_writer_put_bool(w, "HugePages", table.on_huge_pages);
        json_writer_put_uint(w, "Commits", publisher.commits);
        json_writer_end_object(w);
}

void api_lictor_workers(struct http_request *request, void *app)
{
        static const char *const drivers[] = {
            [RUNTIME_SOCKET] = "socket", [RUNTIME_DPDK] = "dpdk", [RUNTIME_AUTO] = "auto"};
        const char *wanted = http_request_param(request, "seconds");
        const struct api *api = app;
        const struct agent *agent = api->agent;
        uint64_t seconds = HISTORY_SECONDS;
        struct json_writer w;

        if (wanted != NULL &&
            (go_parse_uint(wanted, &seconds) != NULL || seconds > HISTORY_SECONDS)) {
                http_reply_text(request, 400, "Invalid seconds: 0 to %u are kept", HISTORY_SECONDS);
                return;
        }
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        json_writer_put_uint(&w, "Now", api_lictor_unix_ms());
        json_writer_put_string(&w, "Node", agent->config->node_name);
        json_writer_put_string(&w, "Driver", drivers[agent->config->dataplane.driver]);
        json_writer_put_uint(&w, "Second", api->lictor->history.sample_count);
        json_writer_key(&w, "Workers");
        history_write(&api->lictor->history, (unsigned)seconds, &w);
        json_writer_key(&w, "SlowPath");
        history_write_slow(&api->lictor->history, (unsigned)seconds, &w);
        put_ports(agent, http_request_param(request, "statistics") != NULL, &w);
        put_interfaces(agent->runtime, &w);
        put_tcp(agent->dns_tcp, &w);
        put_table(agent, &w);
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
}
