#ifndef CONTROL_CLI_CONNECT_PROXY_INTERNAL_H
#define CONTROL_CLI_CONNECT_PROXY_INTERNAL_H

// `lictor connect proxy`: one thread, whose loop carries the connections and the agent's answers.

#include "control/base/json/json_schema.h"
#include "control/base/log/log.h"
#include "control/cli/common/http_multi.h"
#include "control/wire/tls/stream.h"

struct proxy;

// --- requests.c: requests to the agent.

// @answer  NULL with an @error; JSON's null for an empty body. Borrowed until return.
typedef void (*proxy_answer_fn)(void *arg, const char *error, json_t *answer);

// Zeroed before its first use.
struct proxy_request {
        proxy_answer_fn done; // NULL unless it is under way
        void *arg;
        const char *method;
        json_t *path;
        char *body;
        bool is_sent;
        uint64_t index; // of the last answer
        struct pending pending;
        TAILQ_ENTRY(proxy_request) entry;
};

// Queues a request whose done, arg and method are set. @take_body  may be NULL.
void proxy_ask(struct proxy *proxy, struct proxy_request *request, json_t *take_path,
               json_t *take_body);
// Gives up a request, if it is under way.
void proxy_forget(struct proxy *proxy, struct proxy_request *request);
// Waits for the agent or the loop, and handles what has happened.
void proxy_turn(struct proxy *proxy);
// A path with an escaped name between two texts.
json_t *proxy_path(const char *before, const char *name, const char *after);

// --- proxy.c: what the proxy follows at the agent.

enum { FOLLOW_SERVICE, FOLLOW_ROOTS, FOLLOW_LEAF, FOLLOW_COUNT };

struct follow {
        struct proxy *proxy;
        struct proxy_request request;
        uv_timer_t pause;
        json_t *path, *value;
        bool has_failed;
};

struct proxy {
        struct client_options client;
        struct log log;
        const char *id;       // of the service that configures it; NULL: flags do
        json_t *service;      // as /v1/agent/service/ID; owned
        json_t *registration; // for -register; may be NULL

        uv_loop_t loop;
        struct http_multi *calls;
        struct hosts *hosts;
        struct tls_handshaker *handshaker;
        struct tls_credentials *credentials; // NULL until roots and leaf have come
        struct follow follows[FOLLOW_COUNT];
        struct proxy_request heartbeat;
        uv_timer_t heartbeat_timer;
        uv_signal_t signals[2];
        TAILQ_HEAD(proxy_request_list, proxy_request) requests; // those sent come first
        LIST_HEAD(listener_list, route_listener) listeners;
        LIST_HEAD(tunnel_list, tunnel) tunnels;
        uint64_t random;
        int exit_status;    // -1 while it runs
        char buffer[65536]; // for every read
};

// Runs until a signal. returns  the exit status.
int proxy_run(struct proxy *proxy);

// --- listeners.c

// Opens and closes listeners to match a service; NULL closes all. returns  whether all are open.
bool listeners_update(struct proxy *proxy, const json_t *service);

// --- tunnel.c, pump.c: an accepted connection, and the one that it is joined to.

union proxy_socket {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
};

struct tunnel_end {
        union proxy_socket socket;
        struct tunnel *tunnel;
        struct tunnel_end *other;
        uv_write_t write;
        uv_shutdown_t shutdown;
        char *unwritten;
        bool is_open, is_shut;
};

struct tunnel {
        struct proxy *proxy;
        json_t *route;     // an upstream, or the service's Proxy for the public listener
        json_t *instances; // of an upstream: those not tried yet
        json_t *instance;  // the one being tried
        unsigned attempts;
        struct tunnel_end accepted, dialed;
        struct proxy_request request;
        struct host_lookup *lookup;
        uv_connect_t connect;
        uv_timer_t deadline;
        unsigned handle_count; // not closed yet
        bool is_closed;
        LIST_ENTRY(tunnel) entry;
};

void tunnel_accept(struct proxy *proxy, int take_fd, bool is_pipe, json_t *route);
void tunnel_close(struct tunnel *take_tunnel);
// Copies both ways until both have ended.
void tunnel_pump(struct tunnel *tunnel);

#endif
