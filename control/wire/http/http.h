#ifndef CONTROL_WIRE_HTTP_HTTP_H
#define CONTROL_WIRE_HTTP_HTTP_H

// HTTP on a libuv loop: connections, bounded bodies, routing, answers now or later.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

#include "control/base/json/json_writer.h"
#include "control/wire/http/router.h"
#include "control/wire/socket/listener.h"

struct http_server;
struct http_request;
struct http_answer;
struct http_body;
struct z_stream_s;
struct spool;
struct tls_context;
struct uri;

// Bodies that may be larger are kept in files.
#define HTTP_MEMORY_BODY_MAX ((size_t)128 << 20)
#define HTTP_JSON            "application/json"
#define HTTP_TEXT            "text/plain; charset=utf-8"

struct http_header {
        const char *name;
        const char *value;
};

// A network whose members may use methods other than GET.
struct http_prefix {
        struct sockaddr_storage address;
        unsigned bits;
};

// How a request ended.
struct http_outcome {
        unsigned status;
        const char *error; // the beginning of a refusal's text; "" without one
        uint64_t took_ns;  // since its headers were read
        bool is_cut_short; // it waited until its client had gone or the server stopped
};

struct http_server_config {
        const struct sockaddr_storage *addresses; // port 0 takes a free one; AF_UNIX, too
        size_t address_count;
        struct unix_permissions unix_permissions;
        const struct http_route *routes; // borrowed for the server's life
        size_t route_count;
        void *app; // handed to every handler
        // Calls the route's handler, now or later, or answers in its place. NULL: calls it.
        void (*dispatch)(struct http_request *request, const struct http_route *route, void *app);
        http_handler unknown_path; // answers at once for paths without a route; NULL: 404, empty

        unsigned connection_limit;         // 0: as many as descriptors allow
        unsigned connections_per_client;   // 0: no limit
        unsigned idle_timeout_s;           // 0: 120
        size_t body_limit;                 // bytes; 0: 1 MiB
        size_t header_limit;               // bytes; 0: 1 MiB
        uint64_t spool_limit;              // bytes of all bodies in files; 0: 8 GiB
        const char *spool_dir;             // of bodies too large for memory, borrowed; NULL: memory
        const struct http_header *headers; // sent with every answer; borrowed for the server's life
        size_t header_count;
        const char *const *blocked; // path prefixes answered with 403; borrowed likewise
        size_t blocked_count;
        const struct http_prefix *writers; // copied; none: everybody may write
        size_t writer_count;
        bool path_may_be_unprintable;

        // Told of each answer as it is sent, but not of those to injected requests. May be NULL.
        void (*answered)(void *app, const struct http_request *request,
                         const struct http_outcome *outcome);

        // An answer kept for this target, borrowed, or NULL. Asked before anything else is looked
        // at, for plain requests only; NULL: nothing is kept.
        struct http_answer *(*recall)(void *app, const char *target);

        const struct sockaddr_storage *tls_addresses; // for HTTPS; numbered after the others
        size_t tls_address_count;
        struct tls_context *tls; // borrowed for the server's life
        uint64_t handshake_timeout_ms;
        // Told why a handshake has failed. May be NULL.
        void (*handshake_failed)(void *app, const struct sockaddr *peer, const char *error);
};

struct http_stats {
        uint64_t accepted;
        uint64_t refused; // over a connection limit
        uint64_t requests;
        uint64_t bodies_too_large;
        uint64_t out_of_descriptors; // connections refused as there were too many for the process
};

/**
 * Listen and serve on the loop.
 * @error   on failure one line for the operator.
 * returns  0 or a negative errno.
 * context  control thread, like everything here.
 */
int http_server_create(struct http_server **out, uv_loop_t *loop,
                       const struct http_server_config *config, char *error, size_t error_size);

/**
 * Stop listening, end every request (their cancel functions run), close all connections. Memory is
 * freed by the loop's next turns; the server must not be used any more.
 */
void http_server_destroy(struct http_server *take_server);

/**
 * Accept no more, and close each connection after its next answer.
 * returns  whether only idle connections and waiting streams are left.
 */
bool http_server_drain(struct http_server *server);

/**
 * Send the answers that are ready, then end the HTTPS connections that began without
 * verify_incoming. Not to be called from a handler.
 */
void http_server_end_unverified(struct http_server *server);

/** Change connections_per_client and handshake_timeout_ms, for new connections. */
void http_server_set_limits(struct http_server *server, unsigned connections_per_client,
                            uint64_t handshake_timeout_ms);

/**
 * Listen for this process alone, in plain text; it counts as a client on loopback.
 * @name    gets the name of the abstract Unix socket, without its leading NUL.
 * returns  0 or a negative errno.
 */
int http_server_listen_inside(struct http_server *server, char *name, size_t name_size);

/** Port of the i-th address, in host order. */
uint16_t http_server_port(const struct http_server *server, size_t i);

/** Figures since the start. */
void http_server_stats(const struct http_server *server, struct http_stats *out);

/** Connections open now. */
unsigned http_server_connections(const struct http_server *server);

// --- Requests that do not come over HTTP.

struct http_injected_answer {
        unsigned status;
        const char *content_type; // "" without a body
        const char *headers;      // "name\0value\0" one after the other
        size_t headers_len;
        const char *body;
        size_t body_len;
};

struct http_injection {
        const char *method;
        const char *target;
        const struct http_header *headers; // copied
        size_t header_count;
        const char *body; // copied
        size_t body_len;
        struct spool *take_spool; // the body instead, when not NULL; emptied unless that fails
        const char *origin;       // name of the node whose agent was asked; copied
        const char *source;       // "ip:port" of the agent that passed it on; copied; or NULL
        unsigned hops;            // how often it has been passed on
        /* Called exactly once unless the request is cancelled, perhaps before
         * http_server_internal_request() returns; *answer is borrowed until return. */
        void (*done)(void *arg, const struct http_injected_answer *answer);
        /* Called instead of done for a body that is made while it is sent: read it with
         * http_injected_read() until the request is cancelled. *head, without a body, is borrowed.
         * NULL: such bodies are gathered. */
        void (*stream)(void *arg, const struct http_injected_answer *head);
        bool splits; // stream is called for long bodies that are there already, too
        // There may be more to read. @is_over  the server stops, and the request is gone.
        void (*more)(void *arg, bool is_over);
        void *arg;
};

/**
 * Handle a request as if a client had sent it, but without the checks of a client's address and of
 * the body's size.
 * @out     set before anything is called; to be forgotten when done is called. May be NULL.
 * returns  0, or -ENOMEM and done is not called.
 */
int http_server_internal_request(struct http_server *server, const struct http_injection *injection,
                                 struct http_request **out);

/** End an injected request; none of the injection's functions is called any more. */
void http_injected_cancel(struct http_request *take_request);

/** Read on in a body that streams. returns  as http_stream_fn. */
long http_injected_read(struct http_request *request, char *out, size_t size);

/** Whether the body of http_reply_stream() reaches the client as it is made. */
bool http_request_takes_stream(const struct http_request *request);
/** Whether a long body that is there already may be streamed; it is not compressed then. */
bool http_request_takes_split(const struct http_request *request);

/** The node whose agent the client asked, or NULL for this one. */
const char *http_request_origin(const struct http_request *request);
/** The source of its injection; "" without one. */
const char *http_request_source(const struct http_request *request);
/** How often the request has been passed on from agent to agent. */
unsigned http_request_hops(const struct http_request *request);

// --- The request. Everything returned is borrowed until the answer.

/** The route that the request has matched; NULL before, and for an unknown path or method. */
const struct http_route *http_request_route(const struct http_request *request);
/** The part of the decoded path after the route's pattern; "" when there is none. */
const char *http_request_rest(const struct http_request *request);
/**
 * Undo the escapes that are left in the rest after the path was unescaped.
 * returns  NULL, or the first broken one, up to three characters, in @out.
 */
const char *http_request_unescape_rest(struct http_request *request, char out[4]);
/** The decoded path and query parameters. */
const struct uri *http_request_uri(const struct http_request *request);
/** First value of a query parameter: NULL when absent, "" without a value. */
const char *http_request_param(const struct http_request *request, const char *key);
/** The n-th value of a repeated query parameter, NULL after the last. */
const char *http_request_param_at(const struct http_request *request, const char *key, size_t n);
/** The i-th query parameter, in the order given; false after the last. */
bool http_request_param_next(const struct http_request *request, size_t i, const char **key,
                             const char **value);
/** A request header's value or NULL. */
const char *http_request_header(const struct http_request *request, const char *name);
/** The method as an enum http_method. */
enum http_method http_request_method(const struct http_request *request);
/** The request target as it was sent. */
const char *http_request_target(const struct http_request *request);
/** Whether the answer may be in gzip. */
bool http_request_takes_gzip(const struct http_request *request);
/**
 * Whether the answer depends on the target alone: a GET without body,
 * token and Cache-Control.
 */
bool http_request_is_plain(const struct http_request *request);
/** How many query parameters there are, repeated ones counted. */
size_t http_request_param_count(const struct http_request *request);
/** The body; never NULL. */
const char *http_request_body(const struct http_request *request, size_t *len);
/** The body of a route whose limit is above HTTP_MEMORY_BODY_MAX; passes to the caller. */
void http_request_take_spool(struct http_request *request, struct spool *out);
/** Address of the client. */
const struct sockaddr *http_request_peer(const struct http_request *request);
/** Have its connection wait for turns as that caller from now on, not as its address. */
void http_request_set_caller(struct http_request *request, uint64_t caller);
/** Whether ?pretty was asked for; an argument for the writer of a JSON answer. */
bool http_request_pretty(const struct http_request *request);

/**
 * Have a function called when the request ends without an answer, because the server stops or the
 * client has closed its side of the connection.
 * @cancel  must not reply and must forget the request; replaces an earlier one, NULL removes it.
 */
void http_request_on_cancel(struct http_request *request, void (*cancel)(void *arg), void *arg);

/** Give the request data of the application, once. @release  called when the request is freed. */
void http_request_attach(struct http_request *request, void *data, void (*release)(void *data));
/** That data, or NULL. */
void *http_request_attached(const struct http_request *request);

// --- The answer. A handler that returns without one leaves the connection waiting for it.

/** Add a header to the answer; headers beyond 4 KiB in all are left out. */
void http_reply_header(struct http_request *request, const char *name, const char *value);
/** Add a header with a number. */
void http_reply_header_uint(struct http_request *request, const char *name, uint64_t value);
/** Answer without a body. */
void http_reply_empty(struct http_request *request, unsigned status);
/** Answer with a line of text, as Consul reports errors. */
void http_reply_text(struct http_request *request, unsigned status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/**
 * Keep the answer just given, headers included, for http_server_config.recall.
 * returns  a reference for the caller, or NULL without memory and for an internal error.
 */
struct http_answer *http_request_keep_answer(struct http_request *request);
/** Give a reference back. NULL is allowed and does nothing. */
void http_answer_release(struct http_answer *take_answer);
/** Answer with JSON; the writer is emptied. Out of memory becomes 500. */
void http_reply_json(struct http_request *request, unsigned status, struct json_writer *take_json);
/** Answer with bytes that are freed with free(). */
void http_reply_bytes(struct http_request *request, unsigned status, const char *content_type,
                      char *take_data, size_t len);

/** A body for several answers, compressed once for all. returns  a reference; NULL without memory.
 */
struct http_body *http_body_create(char *take_data, size_t len);
/** NULL is allowed. */
void http_body_release(struct http_body *take_body);
/** Answer with such a body, of which the answer takes a reference of its own. */
void http_reply_body(struct http_request *request, unsigned status, const char *content_type,
                     struct http_body *body);
/** Begin a zlib stream with the settings of answers. context  any thread. */
bool http_gzip_init(struct z_stream_s *stream);

/**
 * Gives the next piece of a body as the connection takes it.
 * @out     at most @size bytes to be written.
 * returns  bytes written; 0 at the end; HTTP_STREAM_WAIT when there are none yet; any other
 *          negative number to break the connection off.
 */
#define HTTP_STREAM_WAIT (-2L)
typedef long (*http_stream_fn)(void *arg, char *out, size_t size);

/**
 * Answer with a body made while it is sent, uncompressed.
 * @end  called once when the body is not read any more, also for an answer that is never sent.
 */
void http_reply_stream(struct http_request *request, unsigned status, const char *content_type,
                       http_stream_fn read, void (*end)(void *arg), void *arg);
/** Say that a stream will end by itself, so that http_server_drain() waits for it. */
void http_request_promise_end(struct http_request *request);
/** Read on in a stream that returned HTTP_STREAM_WAIT, until its end function has been called. */
void http_reply_stream_continue(struct http_request *request);

#endif
