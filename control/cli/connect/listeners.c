#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "control/base/bytes/memory.h"
#include "control/base/hosts/answer.h"
#include "control/cli/connect/proxy_internal.h"
#include "control/wire/socket/listener.h"

struct route_listener {
        struct listener *socket;
        struct proxy *proxy;
        json_t *route;
        LIST_ENTRY(route_listener) entry;
};

static void close_listener(struct route_listener *take_listener)
{
        LIST_REMOVE(take_listener, entry);
        listener_close(&take_listener->socket);
        json_decref(take_listener->route);
        free(take_listener);
}

static void on_connection(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        struct route_listener *listener = arg;

        tunnel_accept(listener->proxy, take_fd, peer->ss_family == AF_UNIX, listener->route);
}

static int listen_at(struct route_listener *listener, const void *address)
{
        const char *mode = json_text(listener->route, "LocalBindSocketMode");
        const struct unix_permissions permissions = {
            UNIX_PERMISSION_KEEP, UNIX_PERMISSION_KEEP,
            *mode != '\0' ? (uint32_t)strtoul(mode, NULL, 8) : UNIX_PERMISSION_KEEP};
        const struct listener_options options = {.loop = &listener->proxy->loop,
                                                 .arg = listener,
                                                 .accept = on_connection,
                                                 .permissions = &permissions,
                                                 .is_dual_stack = true};

        return listener_open(&listener->socket, &options, address);
}

static int listen_at_path(struct route_listener *listener, const char *path)
{
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        const size_t size = strlen(path) + 1;
        struct stat info;
        int ret;

        if (size > sizeof(address.sun_path))
                return UV_ENAMETOOLONG;
        // The path comes from a registration, which must not displace another program's socket.
        if (lstat(path, &info) == 0)
                return UV_EADDRINUSE;
        memcpy(address.sun_path, path, size);
        ret = listen_at(listener, &address);
        // A missing folder is reported as libuv reports it.
        return ret == UV_ENOENT ? UV_EACCES : ret;
}

static int listen_at_port(struct route_listener *listener, const char *host, json_int_t port)
{
        union name_address address;

        if (*host == '\0' || strcmp(host, "localhost") == 0)
                host = "127.0.0.1";
        if (port < 1 || port > UINT16_MAX ||
            (uv_ip4_addr(host, (int)port, &address.four) < 0 &&
             uv_ip6_addr(host, (int)port, &address.six) < 0))
                return UV_EINVAL;
        return listen_at(listener, &address);
}

static bool open_listener(struct proxy *proxy, json_t *route)
{
        const char *path = json_text(route, "LocalBindSocketPath"),
                   *host = json_text(route, "LocalBindAddress");
        json_int_t port = json_schema_int(route, "LocalBindPort");
        struct route_listener *listener = memory_get_zeroed(1, sizeof(*listener));
        int ret;

        listener->proxy = proxy;
        listener->route = json_incref(route);
        LIST_INSERT_HEAD(&proxy->listeners, listener, entry);
        ret = *path != '\0' ? listen_at_path(listener, path) : listen_at_port(listener, host, port);
        if (ret < 0) {
                log_error(&proxy->log, "proxy", "cannot listen: bind_addr=%s%s:%lld error=\"%s\"",
                          path, host, port, uv_strerror(ret));
                close_listener(listener);
                return false;
        }
        log_info(&proxy->log, "proxy", "Starting listener: bind_addr=%s%s:%lld", path, host, port);
        return true;
}

// The route of the public listener: the service's Proxy, bound like an upstream.
static json_t *public_route(const json_t *service)
{
        json_t *route = json_copy(json_object_get(service, "Proxy"));
        const json_t *config = json_object_get(route, "Config");
        const char *host = json_text(config, "bind_address");
        json_int_t port = (json_int_t)json_number_value(json_object_get(config, "bind_port"));

        if (*host == '\0')
                host = json_text(service, "Address");
        json_object_del(route, "Upstreams");
        json_object_del(route, "DestinationName");
        json_object_update_new(
            route, json_pack("{ss sI}", "LocalBindAddress", *host != '\0' ? host : "0.0.0.0",
                             "LocalBindPort", port != 0 ? port : json_schema_int(service, "Port")));
        return route;
}

static json_t *routes_of(const json_t *service)
{
        json_t *routes = json_array(), *upstream;
        size_t i;

        if (json_schema_int(service, "Port") != 0)
                json_array_append_new(routes, public_route(service));
        // Upstreams that only central configuration names have nothing to bind.
        json_array_foreach(json_object_get(json_object_get(service, "Proxy"), "Upstreams"), i,
                           upstream)
        {
                if (json_schema_int(upstream, "LocalBindPort") != 0 ||
                    *json_text(upstream, "LocalBindSocketPath") != '\0')
                        json_array_append(routes, upstream);
        }
        return routes;
}

static bool remove_equal(json_t *list, const json_t *value)
{
        for (size_t i = 0; i < json_array_size(list); i++) {
                if (json_equal(json_array_get(list, i), value))
                        return json_array_remove(list, i) == 0;
        }
        return false;
}

bool listeners_update(struct proxy *proxy, const json_t *service)
{
        json_t *missing = routes_of(service);
        struct route_listener *next;
        bool all_open = true;

        for (struct route_listener *listener = LIST_FIRST(&proxy->listeners); listener != NULL;
             listener = next) {
                next = LIST_NEXT(listener, entry);
                if (!remove_equal(missing, listener->route))
                        close_listener(listener);
        }
        for (size_t i = 0; i < json_array_size(missing); i++)
                all_open = open_listener(proxy, json_array_get(missing, i)) && all_open;
        json_decref(missing);
        return all_open;
}
