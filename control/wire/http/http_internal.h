#ifndef CONTROL_WIRE_HTTP_HTTP_INTERNAL_H
#define CONTROL_WIRE_HTTP_HTTP_INTERNAL_H

#include "control/base/bytes/byte_buffer.h"
#include "control/base/text/uri.h"
#include "control/base/turns/turn_queue.h"
#include "control/wire/http/client_counts.h"
#include "control/wire/http/head.h"
#include "control/wire/http/http.h"
#include "control/wire/http/limit_link.h"
#include "control/wire/http/spool.h"
#include "control/wire/tls/context.h"
#include "control/wire/tls/socket.h"

#define HTTP_LISTEN_MAX 32
// Bytes of all headers a handler may add to an answer.
#define HTTP_HEADERS_MAX 4096
// Bodies up to this size are read and dropped when they are refused, so that the client gets to
// read the answer; bigger ones have their connection closed.
#define HTTP_DRAIN_MAX (64u << 20)
// Requests kept for use by the next, which saves their allocation.
#define HTTP_SPARE_MAX 256

enum http_phase {
        HTTP_READS_HEAD,
        HTTP_READS_BODY,
        HTTP_WAITS, // for the answer
        HTTP_SENDS, // it
        HTTP_DROPS, // what the client still sends, so that it gets to read the answer
        HTTP_ENDED,
};

enum http_screening {
        HTTP_PRECHECK_NONE, // not needed, or over
        HTTP_PRECHECK_DUE,
        HTTP_PRECHECK_ASKED,
        HTTP_PRECHECK_PASSED,
};

struct http_connection {
        struct http_server *server;
        struct http_request *request;    // being read or answered
        struct http_client_count *peer;  // NULL: not counted
        struct tls_handshake *handshake; // under way
        struct tls_session *tls;         // NULL: plain text
        uv_poll_t poll;
        int events; // that it asks for
        int fd;
        enum http_phase phase;
        bool may_read;      // the socket may hold more
        bool closes;        // behind the answer
        bool is_unverified; // TLS that asked for no certificate
        bool is_chunked;
        bool is_old;     // the client speaks HTTP/1.0
        bool has_unread; // the answer comes before the body's end
        struct http_chunks chunks;
        uint64_t body_left;
        size_t dropped;

        char *in; // received and not used yet: from in_at on
        size_t in_at, in_len, in_capacity;
        size_t scanned; // of a head whose end has not come

        char *out; // head, or a part of a body that is made while it is sent
        size_t out_at, out_len, out_capacity;
        const char *body; // the answer's, perhaps in gzip
        size_t body_len, body_at;
        size_t sent_len;   // since it was last its turn
        bool was_answered; // at least once
        bool has_body;
        bool is_last; // nothing comes behind what is in out

        uint64_t active_ms;
        struct http_connection *older, *newer; // by that time
        struct turn_item turn;
        struct sockaddr_storage address;
};

struct http_server {
        uv_loop_t *loop;
        struct http_server_config config;
        http_limit_link_fn *limit_link; // may be NULL
        struct http_router *router;
        struct http_prefix *writers;
        http_handler precheck;    // may be NULL
        struct byte_buffer hosts; // allowed names, each with its NUL
        unsigned connection_count;
        uint64_t spooled;                        // by all requests
        struct http_connection *oldest, *newest; // by their last sign of life
        struct turn_queue *turns;                // of connections
        struct http_client_counts peers;
        struct listener *listeners; // plain, then TLS, then those inside the process
        uv_timer_t answered_timer;  // frees answered requests without a connection
        uv_timer_t idle_timer;      // ends connections without a sign of life
        uv_timer_t gone_timer;      // watches clients that have waited for a while
        unsigned open_handle_count; // memory is freed when they are closed
        bool draining;              // every answer ends its connection
        bool stopping;
        uint64_t drain_began_ms;
        struct http_request *waiting; // suspended, doubly linked
        struct http_request *spare;   // to be used again, linked by next
        unsigned spare_count;
        struct http_request *injected; // without a connection, not answered yet; doubly linked
        struct http_request *answered; // without a connection, to be freed; linked by next
        struct z_stream_s *deflater;   // NULL until an answer is compressed
        struct http_stats stats;
        int64_t date_s; // of the line below
        char date[48];  // a header line, made once a second
};

struct http_body {
        unsigned ref_count;
        char *data, *packed; // the second is NULL if gzip is not worth it
        size_t len, packed_len;
        bool has_begun, is_settled; // compressing; until it has settled, packed is a thread's
        LIST_HEAD(http_request_head, http_request) waiting;
};

// Reference-counted.
struct http_answer {
        const struct http_route *route; // of the request that it was made for
        unsigned ref_count;
        unsigned status;
        char *headers; // lines
        size_t headers_len, headers_capacity;
        struct http_body *body; // NULL: none
        bool is_encoded;        // by its handler
        http_stream_fn read;    // instead, for a body made while it is sent
        void (*end)(void *arg);
        void *arg;
};

struct http_request {
        struct http_server *server;
        struct http_connection *connection; // NULL: without one
        struct http_injected *injected;     // for those without a connection
        char *text;                         // the head, or only the target
        size_t text_capacity;               // kept when the request is used again
        const char *target;
        char *hurried_target; // replaces it while the server drains
        const char *fields;   // "name\0value\0" one after the other
        size_t fields_len;
        struct uri uri;
        bool uri_parsed;
        bool suspended;
        bool drain;        // the body is read and dropped
        bool is_stream;    // its answer is made while it is sent
        bool will_end;     // that stream
        bool is_cancelled; // the stream is to be broken off
        bool is_gone_watched;
        bool is_cut_short; // it waited until its client had gone or the server stopped
        bool is_plain;
        bool takes_gzip;
        bool awaits_gzip;
        LIST_ENTRY(http_request) of_body;
        bool expects_continue;
        enum http_screening screening;
        enum http_method method;
        struct http_match match;

        char *body;
        size_t body_len;
        size_t body_capacity;
        size_t body_limit;
        size_t body_expected; // as announced; 0: not known
        struct spool *spool;  // the body, if it may be too large for memory
        uint64_t spooled;     // bytes of it

        char *error; // the beginning of a refusal's text; NULL: none
        uint64_t begun_ns;
        bool is_answered;
        struct http_answer *answer; // NULL without memory for it
        char *headers;              // "name\0value\0" one after the other
        size_t headers_len;

        void (*cancel)(void *arg);
        void *cancel_arg;
        void *attached;
        void (*release_attached)(void *data);
        struct http_request *next, **link; // in server->waiting
};

// listen.c
int http_listen_open(struct http_server *server, char *error, size_t error_size);

// server.c
void http_server_release_handle(struct http_server *server);

// connection.c
// Takes the descriptor and, on success, the peer. returns  0 or a negative errno.
int http_connection_take(struct http_server *server, int fd, const struct sockaddr_storage *address,
                         struct http_client_count *take_peer, bool is_tls);
// Have it go on soon.
void http_connection_wake(struct http_connection *connection);
// Put off its end by the idle time.
void http_connection_touch(struct http_connection *connection);
// End all connections, after their requests were cancelled.
void http_connections_stop(struct http_server *server);
// Called when a request begins to wait: notices clients that go away.
void http_connection_watch(struct http_connection *connection);

// receive.c, send.c: one step each. returns  false when the socket or the answer must come first.
bool http_receive_head(struct http_connection *connection);
bool http_receive_body(struct http_connection *connection);
bool http_receive_dropped(struct http_connection *connection);
bool http_send_begin(struct http_connection *connection);
bool http_send_more(struct http_connection *connection);
// Answer a request that could not be read, and end the connection.
void http_send_refusal(struct http_connection *connection, struct http_refusal refusal);
void http_send_continue(const struct http_connection *connection);

// request.c
// Take up a request whose head has been read. returns  false when its body need not be read.
bool http_request_begin(struct http_request *request, const struct http_head *head);
// Keep a piece of the body, or answer why not.
void http_request_take_body(struct http_request *request, const char *data, size_t len);
// The body is complete: answer the request, now or later.
void http_request_end(struct http_request *request);
// Handle a suspended GET that has a cancel function anew, by its present target.
void http_request_restart(struct http_request *request);
void http_request_suspend(struct http_request *request);
void http_request_resume(struct http_request *request);
void http_request_free_spare(struct http_server *server);
void http_request_cancel_all(struct http_server *server);
// Ends a request whose client has closed its side, if it still waits.
void http_request_cancel(struct http_request *request);

// internal_request.c: requests without a connection
struct http_injected;
void http_injected_answer(struct http_request *request, unsigned status, const char *content_type,
                          struct http_body *body);
void http_injected_stream(struct http_request *request, unsigned status, const char *content_type,
                          http_stream_fn read, void (*end)(void *arg), void *arg);
// A stream that waits may have more to read.
void http_injected_continue(struct http_request *request);
const char *http_injected_header(const struct http_request *request, const char *name);
bool http_injected_is_answered(const struct http_request *request);
void http_injected_free_answered(struct http_server *server);
// Parse, find the route, and call the handler.
void http_request_take_injected(struct http_request *request, const char *method);
// @text  the head of a request, or its target; copied.
struct http_request *http_request_make(struct http_server *server, const char *text, size_t len);
void http_request_destroy(struct http_request *request);
void http_injected_cancel_all(struct http_server *server);

// guard.c: refusals that do not depend on the endpoint
bool http_guard_is_blocked(const struct http_server *server, const char *path);
bool http_guard_may_write(const struct http_server *server, const struct sockaddr *peer);

// reply.c
void http_reply_recalled(struct http_request *request, struct http_answer *answer);
// Tell the application that the answer is being sent.
void http_reply_tell(const struct http_request *request);

// compress.c
// Has a body compressed. returns  false when the request has been suspended until that is done.
bool http_compress(struct http_request *request, struct http_body *body);
void http_compress_forget(struct http_request *request);
void http_compress_fini(struct http_server *server);

#endif
