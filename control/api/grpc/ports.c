#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/grpc/grpc_api.h"
#include "control/config/settings.h"
#include "control/wire/grpc/grpc_server.h"
#include "control/wire/socket/listener.h"
#include "lictor/address.h"
#include "lictor/units.h"

struct port {
        struct grpc_ports *ports;
        const char *name; // its key in "ports"
        int *number;
        struct config_listen *listen;
        demux_accept_fn accept;
        struct listener *listeners;
};

struct grpc_ports {
        struct agent *agent;
        struct grpc_server *server;
        struct grpc_services services;
        struct port plain, secure;
};

static void on_connection(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        const struct port *port = arg;
        uv_tcp_t *tcp = listener_wrap(&port->ports->agent->loop, take_fd);
        char text[ADDRESS_TEXT_MAX] = "unix";

        if (peer->ss_family != AF_UNIX)
                address_text((const struct sockaddr *)peer, text, sizeof(text));
        if (tcp != NULL)
                port->accept(port->ports->server, tcp, text);
}

static int listen_all(struct grpc_ports *ports, struct port *port, char *error, size_t error_size)
{
        const struct config *config = ports->agent->config;
        const struct unix_permissions permissions = {config->unix_user, config->unix_group,
                                                     config->unix_mode};
        const struct listener_options options = {.loop = &ports->agent->loop,
                                                 .arg = port,
                                                 .accept = on_connection,
                                                 .permissions = &permissions};

        for (size_t i = 0; i < port->listen->count; i++) {
                const struct sockaddr_storage *address = &port->listen->addresses[i];
                const int ret = listener_open(&port->listeners, &options, address);
                char text[CONFIG_ADDRESS_TEXT_MAX];

                config_address_text(address, text);
                if (ret < 0) {
                        snprintf(error, error_size, "gRPC cannot listen on %s: %s", text,
                                 uv_strerror(ret));
                        return ret;
                }
                log_info(ports->agent->log, "agent",
                         "Started gRPC listeners: port_name=%s address=%s network=%s", port->name,
                         text, address->ss_family == AF_UNIX ? "unix" : "tcp");
        }
        return 0;
}

// Agents that share a host need not name a port that is open by default: the first one gets it.
// They may also name the same plain port, which release 0.1.0 ignored.
static int open_port(struct grpc_ports *ports, struct port *port, char *error, size_t error_size)
{
        const json_t *named = json_object_get(ports->agent->config->merged, "ports");
        int ret = listen_all(ports, port, error, error_size);

        if (ret == 0 ||
            (strcmp(port->name, "grpc") != 0 && json_object_get(named, port->name) != NULL))
                return ret;
        log_warn(ports->agent->log, "agent", "going on without ports.%s: error=\"%s\"", port->name,
                 error);
        listener_close(&port->listeners);
        port->listen->count = 0;
        *port->number = -1;
        return 0;
}

// A duration in the range of TCP's keep-alive options.
static unsigned seconds_of(const struct config *config, const char *path, int64_t fallback_s)
{
        int64_t seconds =
            setting_duration_ns(config->merged, path, fallback_s * NS_PER_S) / NS_PER_S;

        if (seconds < 1)
                return 1;
        return seconds < INT16_MAX ? (unsigned)seconds : INT16_MAX;
}

int grpc_ports_open(struct agent *agent, char *error, size_t error_size)
{
        struct config *config = agent->config;
        struct grpc_server_options options = {.tls = agent->tls,
                                              .loop = &agent->loop,
                                              .log = agent->log,
                                              .limit = request_limits_take_call,
                                              .limit_arg = agent,
                                              .per_source_max = UINT_MAX};
        struct grpc_ports *ports;
        int ret;

        if (config->grpc_listen.count + config->grpc_tls_listen.count == 0)
                return 0;
        snprintf(error, error_size, "out of memory");
        ports = calloc(1, sizeof(*ports));
        if (ports == NULL)
                return -ENOMEM;
        agent->grpc_ports = ports;
        ports->agent = agent;
        ports->plain = (struct port){
            ports, "grpc", &config->ports.grpc, &config->grpc_listen, grpc_server_accept, NULL};
        ports->secure = (struct port){ports,
                                      "grpc_tls",
                                      &config->ports.grpc_tls,
                                      &config->grpc_tls_listen,
                                      grpc_server_accept_tls,
                                      NULL};
        grpc_services_init(&ports->services, agent, false);
        options.methods = ports->services.methods;
        options.method_count = ports->services.count;
        options.keepalive_s = seconds_of(config, "performance.grpc_keepalive_interval", 30);
        options.keepalive_timeout_s = seconds_of(config, "performance.grpc_keepalive_timeout", 20);
        ret = grpc_server_create(&options, &ports->server);
        if (ret == 0)
                ret = open_port(ports, &ports->plain, error, error_size);
        return ret == 0 ? open_port(ports, &ports->secure, error, error_size) : ret;
}

void grpc_ports_set_limits(struct grpc_ports *ports)
{
        if (ports != NULL)
                grpc_server_set_handshake_timeout(ports->server,
                                                  ports->agent->config->https_handshake_timeout_ms);
}

void grpc_ports_close(struct grpc_ports *take_ports)
{
        if (take_ports == NULL)
                return;
        listener_close(&take_ports->plain.listeners);
        listener_close(&take_ports->secure.listeners);
        grpc_server_destroy(take_ports->server);
        free(take_ports);
}
