#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/hosts/lookup.h"
#include "control/cli/connect/proxy_internal.h"
#include "control/cluster/ca/ca_state.h"
#include "lictor/random.h"

#define STEP_TIMEOUT_MS 10000
#define KEEPALIVE_S     60
// Instances of an upstream that are tried for one connection.
#define ATTEMPTS_MAX 3

static void try_instance(struct tunnel *tunnel);

static bool is_inbound(const struct tunnel *tunnel)
{
        return json_object_get(tunnel->route, "DestinationName") == NULL;
}

// --- Ends.

static void release(struct tunnel *tunnel)
{
        if (--tunnel->handle_count > 0)
                return;
        json_decref(tunnel->route);
        json_decref(tunnel->instances);
        json_decref(tunnel->instance);
        free(tunnel->accepted.unwritten);
        free(tunnel->dialed.unwritten);
        free(tunnel);
}

static void on_deadline_closed(uv_handle_t *handle)
{
        release(handle->data);
}

static void on_end_closed(uv_handle_t *handle)
{
        struct tunnel *tunnel = ((struct tunnel_end *)handle->data)->tunnel;

        if (!tunnel->is_closed)
                try_instance(tunnel);
        release(tunnel);
}

static void open_end(struct tunnel *tunnel, struct tunnel_end *end, bool is_pipe)
{
        *end = (struct tunnel_end){.tunnel = tunnel,
                                   .is_open = true,
                                   .other = end == &tunnel->dialed ? &tunnel->accepted
                                                                   : &tunnel->dialed};
        if (is_pipe) {
                uv_pipe_init(&tunnel->proxy->loop, &end->socket.pipe, 0);
        } else {
                uv_tcp_init(&tunnel->proxy->loop, &end->socket.tcp);
                uv_tcp_nodelay(&end->socket.tcp, 1);
                uv_tcp_keepalive(&end->socket.tcp, 1, KEEPALIVE_S);
        }
        end->socket.handle.data = end->write.data = end->shutdown.data = end;
        tunnel->handle_count++;
}

static void close_end(struct tunnel_end *end)
{
        if (end->is_open)
                tls_stream_close(&end->socket.handle, on_end_closed);
        end->is_open = false;
}

static void hang_up(struct tunnel *tunnel)
{
        hosts_cancel(tunnel->lookup);
        tunnel->lookup = NULL;
        close_end(&tunnel->dialed);
}

void tunnel_close(struct tunnel *take_tunnel)
{
        if (take_tunnel->is_closed)
                return;
        take_tunnel->is_closed = true;
        LIST_REMOVE(take_tunnel, entry);
        proxy_forget(take_tunnel->proxy, &take_tunnel->request);
        hang_up(take_tunnel);
        close_end(&take_tunnel->accepted);
        uv_close((uv_handle_t *)&take_tunnel->deadline, on_deadline_closed);
}

// Goes on with another instance once the dialed end is closed, or gives up.
static void fail(struct tunnel *tunnel, const char *why)
{
        log_warn(&tunnel->proxy->log, is_inbound(tunnel) ? "proxy.inbound" : "proxy.upstream",
                 "connection failed: service=%s error=\"%s\"",
                 json_text(tunnel->route,
                           is_inbound(tunnel) ? "DestinationServiceName" : "DestinationName"),
                 why);
        if (json_array_size(tunnel->instances) > 0 && tunnel->attempts < ATTEMPTS_MAX)
                hang_up(tunnel);
        else
                tunnel_close(tunnel);
}

static void on_deadline(uv_timer_t *timer)
{
        fail(timer->data, "i/o timeout");
}

static void set_deadline(struct tunnel *tunnel, const char *setting)
{
        double ms =
            json_number_value(json_object_get(json_object_get(tunnel->route, "Config"), setting));

        uv_timer_start(&tunnel->deadline, on_deadline,
                       ms >= 1 && ms <= INT32_MAX ? (uint64_t)ms : STEP_TIMEOUT_MS, 0);
}

static void secure(struct tunnel_end *end, tls_secured_fn done)
{
        struct tunnel *tunnel = end->tunnel;
        const struct tls_terms terms = {.credentials = tunnel->proxy->credentials,
                                        .is_client = end == &tunnel->dialed,
                                        .verifies = true,
                                        .timeout_ms = uv_timer_get_due_in(&tunnel->deadline) + 1};
        int ret =
            tls_stream_secure(&end->socket.stream, tunnel->proxy->handshaker, &terms, done, tunnel);

        if (ret < 0)
                fail(tunnel, uv_strerror(ret));
}

// The URI in the verified certificate of a service. returns  a new reference, or NULL.
static json_t *peer_service(const struct tunnel_end *end, struct spiffe_id *id)
{
        size_t len;
        const uint8_t *der =
            tls_session_peer_certificate(tls_stream_session(&end->socket.stream), &len);
        json_t *hosts = der != NULL ? pki_inspect_names(der, len) : NULL, *uri = NULL;
        struct error error;

        if (ca_requested_identity(hosts, id, &error) == 0 && id->kind == SPIFFE_SERVICE)
                uri = json_incref(json_array_get(json_object_get(hosts, "URIs"), 0));
        json_decref(hosts);
        return uri;
}

// --- Dialing.

// Whoever listens at an instance's address must prove to be that service, in that datacenter.
static bool is_expected(const struct tunnel *tunnel)
{
        const json_t *service = json_object_get(tunnel->instance, "Service");
        const char *name = json_text(json_object_get(service, "Proxy"), "DestinationServiceName");
        const char *datacenter = json_text(json_object_get(tunnel->instance, "Node"), "Datacenter");
        struct spiffe_id id;
        json_t *uri = peer_service(&tunnel->dialed, &id);

        if (uri == NULL)
                return false;
        json_decref(uri);
        if (strcmp(json_text(service, "Kind"), "connect-proxy") != 0)
                name = json_text(service, "Service");
        return strcmp(id.name, name) == 0 &&
               (*datacenter == '\0' || strcasecmp(id.datacenter, datacenter) == 0);
}

static void on_upstream_secured(void *arg, const char *error)
{
        if (error != NULL)
                fail(arg, error);
        else if (!is_expected(arg))
                fail(arg, "peer certificate mismatch");
        else
                tunnel_pump(arg);
}

static void on_connected(uv_connect_t *request, int status)
{
        struct tunnel *tunnel = request->data;

        if (!tunnel->dialed.is_open)
                return;
        if (status < 0)
                fail(tunnel, uv_strerror(status));
        else if (is_inbound(tunnel))
                tunnel_pump(tunnel);
        else
                secure(&tunnel->dialed, on_upstream_secured);
}

static void on_resolved(void *arg, const struct host_answer *answer)
{
        struct tunnel *tunnel = arg;
        uint32_t i = 0;
        int ret = UV_EAI_NONAME;

        tunnel->lookup = NULL;
        // IPv4 first: "localhost" has both, and most services listen only there.
        while (i + 1 < answer->count && answer->addresses[i].any.sa_family != AF_INET)
                i++;
        if (answer->error == 0 && answer->count > 0)
                ret = uv_tcp_connect(&tunnel->connect, &tunnel->dialed.socket.tcp,
                                     &answer->addresses[i].any, on_connected);
        if (ret < 0)
                fail(tunnel, uv_strerror(ret));
}

static void dial(struct tunnel *tunnel, const char *path, const char *host, json_int_t port)
{
        open_end(tunnel, &tunnel->dialed, *path != '\0');
        if (*path != '\0') {
                uv_pipe_connect(&tunnel->connect, &tunnel->dialed.socket.pipe, path, on_connected);
                return;
        }
        if (port > 0 && port <= UINT16_MAX)
                tunnel->lookup =
                    hosts_find(tunnel->proxy->hosts, *host != '\0' ? host : "127.0.0.1",
                               (uint16_t)port, 0, on_resolved, tunnel);
        if (tunnel->lookup == NULL)
                fail(tunnel, "no port to connect to");
}

// --- To an upstream: find its healthy proxies, dial one, verify it.

static void try_instance(struct tunnel *tunnel)
{
        size_t chosen = random_next(&tunnel->proxy->random) % json_array_size(tunnel->instances);
        const json_t *service;
        const char *host;

        json_decref(tunnel->instance);
        tunnel->instance = json_incref(json_array_get(tunnel->instances, chosen));
        json_array_remove(tunnel->instances, chosen);
        tunnel->attempts++;
        service = json_object_get(tunnel->instance, "Service");
        host = json_text(service, "Address");
        if (*host == '\0')
                host = json_text(json_object_get(tunnel->instance, "Node"), "Address");
        set_deadline(tunnel, "connect_timeout_ms");
        dial(tunnel, "", host, json_schema_int(service, "Port"));
}

static void on_instances(void *arg, const char *error, json_t *answer)
{
        struct tunnel *tunnel = arg;

        tunnel->instances =
            json_incref(json_is_object(answer) ? json_object_get(answer, "Nodes") : answer);
        if (json_array_size(tunnel->instances) == 0)
                fail(tunnel, error != NULL ? error : "no healthy instances found");
        else
                try_instance(tunnel);
}

static void find_instances(struct tunnel *tunnel)
{
        const json_t *route = tunnel->route;
        const char *datacenter = json_text(route, "Datacenter");
        bool is_query = strcmp(json_text(route, "DestinationType"), "prepared_query") == 0;
        json_t *query;

        if (*json_text(route, "DestinationPeer") != '\0') {
                fail(tunnel, "upstreams in peered clusters need gateways");
                return;
        }
        query = proxy_path(
            is_query ? "/execute?connect=true&stale&dc=" : "?passing&stale&dc=", datacenter, "");
        tunnel->request =
            (struct proxy_request){.done = on_instances, .arg = tunnel, .method = "GET"};
        proxy_ask(tunnel->proxy, &tunnel->request,
                  proxy_path(is_query ? "/v1/query/" : "/v1/health/connect/",
                             json_text(route, "DestinationName"), json_string_value(query)),
                  NULL);
        json_decref(query);
}

// --- From the mesh: verify the client, ask the intentions, dial the local service.

static void on_authorized(void *arg, const char *error, json_t *answer)
{
        struct tunnel *tunnel = arg;
        const json_t *route = tunnel->route;

        if (!json_schema_bool(answer, "Authorized")) {
                fail(tunnel, error != NULL ? error : json_text(answer, "Reason"));
                return;
        }
        set_deadline(tunnel, "local_connect_timeout_ms");
        dial(tunnel, json_text(route, "LocalServiceSocketPath"),
             json_text(route, "LocalServiceAddress"), json_schema_int(route, "LocalServicePort"));
}

static void on_client_secured(void *arg, const char *error)
{
        struct tunnel *tunnel = arg;
        struct spiffe_id id;
        json_t *uri;

        // Not a warning: the sidecar's TCP check ends here every ten seconds.
        if (error != NULL) {
                log_debug(&tunnel->proxy->log, "proxy.inbound", "handshake failed: error=\"%s\"",
                          error);
                tunnel_close(tunnel);
                return;
        }
        uri = peer_service(&tunnel->accepted, &id);
        if (uri == NULL) {
                fail(tunnel, "the client's certificate is not a service's");
                return;
        }
        tunnel->request =
            (struct proxy_request){.done = on_authorized, .arg = tunnel, .method = "POST"};
        proxy_ask(tunnel->proxy, &tunnel->request, json_string("/v1/agent/connect/authorize"),
                  json_pack("{ss so}", "Target", json_text(tunnel->route, "DestinationServiceName"),
                            "ClientCertURI", uri));
}

void tunnel_accept(struct proxy *proxy, int take_fd, bool is_pipe, json_t *route)
{
        struct tunnel *tunnel = memory_get(sizeof(*tunnel));
        union proxy_socket *socket = &tunnel->accepted.socket;

        *tunnel = (struct tunnel){.proxy = proxy, .route = json_incref(route), .handle_count = 1};
        LIST_INSERT_HEAD(&proxy->tunnels, tunnel, entry);
        uv_timer_init(&proxy->loop, &tunnel->deadline);
        tunnel->deadline.data = tunnel->connect.data = tunnel;
        open_end(tunnel, &tunnel->accepted, is_pipe);
        set_deadline(tunnel, is_inbound(tunnel) ? "handshake_timeout_ms" : "connect_timeout_ms");
        if ((is_pipe ? uv_pipe_open(&socket->pipe, take_fd) : uv_tcp_open(&socket->tcp, take_fd)) <
            0) {
                close(take_fd);
                tunnel_close(tunnel);
        } else if (is_inbound(tunnel)) {
                secure(&tunnel->accepted, on_client_secured);
        } else {
                find_instances(tunnel);
        }
}
