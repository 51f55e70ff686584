#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "control/base/bytes/memory.h"
#include "control/base/hosts/answer.h"
#include "control/cli/connect/proxy_internal.h"

struct listener {
        union proxy_socket socket;
        struct proxy *proxy;
        json_t *route;
        LIST_ENTRY(listener) entry;
};

static void on_closed(uv_handle_t *handle)
{
        struct listener *listener = handle->data;

        json_decref(listener->route);
        free(listener);
}

static void close_listener(struct listener *take_listener)
{
        LIST_REMOVE(take_listener, entry);
        uv_close(&take_listener->socket.handle, on_closed);
}

static void on_connection(uv_stream_t *stream, int status)
{
        struct listener *listener = stream->data;

        if (status == 0)
                tunnel_accept(listener->proxy, stream, listener->route);
}

static int bind_path(struct listener *listener, const char *path)
{
        const char *mode = json_schema_string(listener->route, "LocalBindSocketMode");
        int ret;

        uv_pipe_init(&listener->proxy->loop, &listener->socket.pipe, 0);
        if (strlen(path) >= sizeof(((struct sockaddr_un *)NULL)->sun_path))
                return UV_ENAMETOOLONG;
        ret = uv_pipe_bind(&listener->socket.pipe, path);
        if (ret == 0 && *mode != '\0' && chmod(path, (mode_t)strtoul(mode, NULL, 8)) < 0)
                return -errno;
        return ret;
}

static int bind_port(struct listener *listener, const char *host, json_int_t port)
{
        union name_address address;

        uv_tcp_init(&listener->proxy->loop, &listener->socket.tcp);
        if (*host == '\0' || strcmp(host, "localhost") == 0)
                host = "127.0.0.1";
        if (port < 1 || port > UINT16_MAX ||
            (uv_ip4_addr(host, (int)port, &address.four) < 0 &&
             uv_ip6_addr(host, (int)port, &address.six) < 0))
                return UV_EINVAL;
        return uv_tcp_bind(&listener->socket.tcp, &address.any, 0);
}

static bool open_listener(struct proxy *proxy, json_t *route)
{
        const char *path = json_schema_string(route, "LocalBindSocketPath"),
                   *host = json_schema_string(route, "LocalBindAddress");
        json_int_t port = json_schema_int(route, "LocalBindPort");
        struct listener *listener = memory_get_zeroed(1, sizeof(*listener));
        int ret;

        listener->proxy = proxy;
        listener->route = json_incref(route);
        LIST_INSERT_HEAD(&proxy->listeners, listener, entry);
        ret = *path != '\0' ? bind_path(listener, path) : bind_port(listener, host, port);
        listener->socket.handle.data = listener;
        if (ret == 0)
                ret = uv_listen(&listener->socket.stream, SOMAXCONN, on_connection);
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
        const char *host = json_schema_string(config, "bind_address");
        json_int_t port = (json_int_t)json_number_value(json_object_get(config, "bind_port"));

        if (*host == '\0')
                host = json_schema_string(service, "Address");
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
                    *json_schema_string(upstream, "LocalBindSocketPath") != '\0')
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
        struct listener *next;
        bool all_open = true;

        for (struct listener *listener = LIST_FIRST(&proxy->listeners); listener != NULL;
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
