// Where heartbeats are received: one UDP port, on kernel sockets and on every DPDK port.

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "control/local/heartbeats/heartbeats_internal.h"
#include "dataplane/runtime/networks/network_config.h"
#include "dataplane/worker/worker.h"

static_assert(CONFIG_LISTEN_MAX <= BEAT_SOCKET_MAX, "every address gets a socket");

// Without addresses.beat, senders find the port where they find the HTTP API.
static void choose_addresses(const struct config *config, struct config_listen *out)
{
        const struct sockaddr_in loopback = {.sin_family = AF_INET,
                                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        const struct config_listen *from =
            config->beat_listen.count > 0 ? &config->beat_listen : &config->http_listen;

        out->count = 0;
        for (size_t i = 0; i < from->count; i++)
                if (from->addresses[i].ss_family != AF_UNIX)
                        out->addresses[out->count++] = from->addresses[i];
        if (out->count == 0)
                memcpy(&out->addresses[out->count++], &loopback, sizeof(loopback));
}

static int bind_port(struct heartbeats *heartbeats, int wanted)
{
        uint16_t port = (uint16_t)wanted;
        int ret;

        // On a DPDK port the kernel would not notice the clash.
        if (wanted == heartbeats->options.config->ports.dns)
                return -EADDRINUSE;
        ret = beat_sockets_open(heartbeats->listen.addresses, heartbeats->listen.count, &port,
                                &heartbeats->sockets);
        if (ret < 0)
                return ret;
        if (heartbeats->used_count > 0 && port != heartbeats->port)
                log_warn(heartbeats->options.log, "agent",
                         "The heartbeat port has changed; senders need their grants again: "
                         "old=%u new=%u",
                         heartbeats->port, port);
        heartbeats->port = port;
        return 0;
}

// The HTTP port's number is the default since no other agent on the host has it.
static int open_sockets(struct heartbeats *heartbeats)
{
        const struct config_ports *ports = &heartbeats->options.config->ports;

        choose_addresses(heartbeats->options.config, &heartbeats->listen);
        if (ports->beat > 0)
                return bind_port(heartbeats, ports->beat);
        if (heartbeats->used_count > 0 && bind_port(heartbeats, heartbeats->port) == 0)
                return 0;
        if (ports->http > 0 && bind_port(heartbeats, ports->http) == 0)
                return 0;
        return bind_port(heartbeats, 0);
}

// Lcores keep the wheels where there are any. The sockets' lane is the last.
static int start_lanes(struct heartbeats *heartbeats)
{
        unsigned lcores = 0;
        int ret;

        while (runtime_lcore(heartbeats->runtime, lcores) != NULL)
                lcores++;
        if (!heartbeats->has_lanes &&
            beat_table_start(heartbeats->table, lcores + 1, lcores > 0 ? lcores : 1) < 0)
                return -ENOMEM;
        heartbeats->has_lanes = true;
        for (unsigned i = 0; i < lcores; i++) {
                free(heartbeats->handlers[i]);
                heartbeats->handlers[i] =
                    beat_handler_create(beat_table_lane(heartbeats->table, i), heartbeats->port);
                if (heartbeats->handlers[i] == NULL)
                        return -ENOMEM;
        }
        ret = beat_sockets_serve(heartbeats->sockets, beat_table_lane(heartbeats->table, lcores));
        for (unsigned i = 0; ret == 0 && i < lcores; i++)
                worker_add_handler(runtime_lcore(heartbeats->runtime, i), heartbeats->handlers[i]);
        if (lcores > 0)
                runtime_add_udp_port(heartbeats->runtime, heartbeats->port);
        return ret;
}

int heartbeats_listen(struct heartbeats *heartbeats, char *error, size_t error_size)
{
        int ret;

        if (heartbeats->sockets != NULL)
                return 0;
        ret = heartbeats_make_table(heartbeats);
        if (ret == 0)
                ret = open_sockets(heartbeats);
        if (ret == 0)
                ret = start_lanes(heartbeats);
        if (ret < 0) {
                beat_sockets_close(heartbeats->sockets);
                heartbeats->sockets = NULL;
                snprintf(error, error_size,
                         "Failed to listen for heartbeats (ports.beat, addresses.beat): %s",
                         strerror(-ret));
                return ret;
        }
        log_info(heartbeats->options.log, "agent", "Listening for heartbeats: port=%u network=udp",
                 heartbeats->port);
        heartbeats_save_all(heartbeats);
        return 0;
}

// @text  may end in a prefix length.
static void add_address(json_t *list, const char *text)
{
        json_t *address = json_stringn(text, strcspn(text, "/"));
        bool is_new = true;

        for (size_t i = 0; i < json_array_size(list); i++)
                is_new = is_new && !json_equal(json_array_get(list, i), address);
        if (is_new)
                json_array_append(list, address);
        json_decref(address);
}

static void add_listener(json_t *list, const struct sockaddr_storage *address,
                         const char *advertised)
{
        const bool is_ipv6 = address->ss_family == AF_INET6;
        char text[INET6_ADDRSTRLEN] = "";

        uv_ip_name((const struct sockaddr *)address, text, sizeof(text));
        if (strcmp(text, is_ipv6 ? "::" : "0.0.0.0") != 0) {
                add_address(list, text);
                return;
        }
        add_address(list, is_ipv6 ? "::1" : "127.0.0.1");
        if ((strchr(advertised, ':') != NULL) == is_ipv6)
                add_address(list, advertised);
}

json_t *heartbeats_addresses(const struct heartbeats *heartbeats)
{
        const struct config *config = heartbeats->options.config;
        json_t *list = json_array();
        const char *text;

        for (size_t i = 0; i < heartbeats->listen.count; i++)
                add_listener(list, &heartbeats->listen.addresses[i], config->advertise_address);
        for (size_t i = 0; i < config->dataplane.port_count; i++)
                for (size_t a = 0;
                     (text = network_config_address(&config->dataplane.ports[i], a)) != NULL; a++)
                        add_address(list, text);
        return list;
}
