// GET /v1/lictor/dns: what a DNS client of this agent has to know.

#include <netdb.h>
#include <string.h>

#include "control/agent/dns/settings.h"
#include "control/api/request/read.h"
#include "control/api/v1/lictor/lictor_internal.h"
#include "dataplane/runtime/networks/network_config.h"

// @address  may end with a prefix length.
static void write_listener(struct json_writer *w, const char *address, int port)
{
        json_writer_begin_object(w);
        json_writer_key(w, "Address");
        json_writer_string_len(w, address, strcspn(address, "/"));
        json_writer_put_int(w, "Port", port);
        json_writer_end_object(w);
}

void api_lictor_write_port_listeners(const struct runtime_config *dataplane, size_t port,
                                     struct json_writer *w)
{
        const char *address;

        if (dataplane->driver != RUNTIME_DPDK || port >= dataplane->port_count)
                return;
        for (size_t i = 0; (address = network_config_address(&dataplane->ports[port], i)) != NULL;
             i++)
                write_listener(w, address, dataplane->dns_port);
}

static void put_listeners(const struct config *config, struct json_writer *w)
{
        const struct runtime_config *dataplane = &config->dataplane;

        json_writer_key(w, "Listen");
        json_writer_begin_array(w);
        for (size_t i = 0; i < config->dns_listen.count; i++) {
                char host[NI_MAXHOST];

                if (getnameinfo((const struct sockaddr *)&config->dns_listen.addresses[i],
                                sizeof(struct sockaddr_storage), host, sizeof(host), NULL, 0,
                                NI_NUMERICHOST) == 0)
                        write_listener(w, host, config->ports.dns);
        }
        for (size_t i = 0; i < dataplane->port_count; i++)
                api_lictor_write_port_listeners(dataplane, i, w);
        json_writer_end_array(w);
}

void api_lictor_put_dns_settings(const struct config *config, struct json_writer *w)
{
        json_writer_put_string(w, "Node", config->node_name);
        json_writer_put_string(w, "Datacenter", config->datacenter);
        json_writer_put_string(w, "Domain", config->domain);
        put_listeners(config, w);
        json_writer_put_bool(w, "OnlyPassing", config->dns.only_passing);
        json_writer_put_uint(w, "UDPAnswerLimit", config->dns.udp_answer_limit);
        json_writer_put_uint(w, "ARecordLimit", config->dns.a_record_limit);
        json_writer_put_bool(w, "EnableTruncate", config->dns.enable_truncate);
}

void api_lictor_dns(struct http_request *request, void *app)
{
        const struct api *api = app;
        struct publisher_config settings;
        struct json_writer w;

        agent_publisher_settings(api->agent->config, &settings);
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        api_lictor_put_dns_settings(api->agent->config, &w);
        json_writer_put_uint(
            &w, "TTL", publisher_service_ttl_s(&settings, api_param(request, "service"), true));
        json_writer_end_object(&w);
        http_reply_json(request, 200, &w);
}
