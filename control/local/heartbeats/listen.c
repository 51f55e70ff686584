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

static int bind_port(struct beats *beats, int wanted)
{
        uint16_t port = (uint16_t)wanted;
        int ret;

        // On a DPDK port the kernel would not notice the clash.
        if (wanted == beats->options.config->ports.dns)
                return -EADDRINUSE;
        ret =
            beat_sockets_open(beats->listen.addresses, beats->listen.count, &port, &beats->sockets);
        if (ret < 0)
                return ret;
        if (beats->used_count > 0 && port != beats->port)
                log_warn(beats->options.log, "agent",
                         "The heartbeat port has changed; senders need their grants again: "
                         "old=%u new=%u",
                         beats->port, port);
        beats->port = port;
        return 0;
}

// The HTTP port's number is the default since no other agent on the host has it.
static int open_sockets(struct beats *beats)
{
        const struct config_ports *ports = &beats->options.config->ports;

        choose_addresses(beats->options.config, &beats->listen);
        if (ports->beat > 0)
                return bind_port(beats, ports->beat);
        if (beats->used_count > 0 && bind_port(beats, beats->port) == 0)
                return 0;
        if (ports->http > 0 && bind_port(beats, ports->http) == 0)
                return 0;
        return bind_port(beats, 0);
}

// Lcores keep the wheels where there are any. The sockets' lane is the last.
static int start_lanes(struct beats *beats)
{
        unsigned lcores = 0;
        int ret;

        while (runtime_lcore(beats->runtime, lcores) != NULL)
                lcores++;
        if (!beats->has_lanes &&
            beat_table_start(beats->table, lcores + 1, lcores > 0 ? lcores : 1) < 0)
                return -ENOMEM;
        beats->has_lanes = true;
        for (unsigned i = 0; i < lcores; i++) {
                free(beats->handlers[i]);
                beats->handlers[i] =
                    beat_handler_create(beat_table_lane(beats->table, i), beats->port);
                if (beats->handlers[i] == NULL)
                        return -ENOMEM;
        }
        ret = beat_sockets_serve(beats->sockets, beat_table_lane(beats->table, lcores));
        for (unsigned i = 0; ret == 0 && i < lcores; i++)
                worker_add_handler(runtime_lcore(beats->runtime, i), beats->handlers[i]);
        return ret;
}

int beats_listen(struct beats *beats, char *error, size_t error_size)
{
        int ret;

        if (beats->sockets != NULL)
                return 0;
        ret = beats_make_table(beats);
        if (ret == 0)
                ret = open_sockets(beats);
        if (ret == 0)
                ret = start_lanes(beats);
        if (ret < 0) {
                beat_sockets_close(beats->sockets);
                beats->sockets = NULL;
                snprintf(error, error_size,
                         "Failed to listen for heartbeats (ports.beat, addresses.beat): %s",
                         strerror(-ret));
                return ret;
        }
        log_info(beats->options.log, "agent", "Listening for heartbeats: port=%u network=udp",
                 beats->port);
        beats_save_all(beats);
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

json_t *beats_addresses(const struct beats *beats)
{
        const struct config *config = beats->options.config;
        json_t *list = json_array();
        const char *text;

        for (size_t i = 0; i < beats->listen.count; i++)
                add_listener(list, &beats->listen.addresses[i], config->advertise_address);
        for (size_t i = 0; i < config->dataplane.port_count; i++)
                for (size_t a = 0;
                     (text = network_config_address(&config->dataplane.ports[i], a)) != NULL; a++)
                        add_address(list, text);
        return list;
}
