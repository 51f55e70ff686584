#ifndef LICTOR_HTTP_CLIENT_CLIENT_H
#define LICTOR_HTTP_CLIENT_CLIENT_H

/**
 * HTTP requests of an agent beside its checks: to its own API, for watches and remote commands, and
 * to the HTTP handlers of watches. Using its own API over HTTP gives them what every client has:
 * tokens, forwarding to servers and other datacenters, blocking queries, limits.
 *
 * context  the loop's thread.
 */

#include <jansson.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

#define HTTP_TARGET_MAX 128

/* The address of the agent's own API. */
struct http_target {
        char url[HTTP_TARGET_MAX];       /* "http://127.0.0.1:8500" */
        char unix_path[HTTP_TARGET_MAX]; /* "" for TCP */
        bool is_abstract;                /* unix_path is a name outside the file system */
};

/**
 * The address to reach a listener from its own host: loopback for an unspecified one.
 * returns  0, or -EAFNOSUPPORT.
 */
int http_target_of(const struct sockaddr_storage *listener, struct http_target *out);

struct hosts;
struct http_client;
struct http_call;

struct http_call_response {
        long status;       /* 0: there was no answer */
        const char *error; /* the reason, if there was none */
        const char *body;  /* NUL-terminated; borrowed until return */
        size_t length;
        uint64_t total; /* bytes of the body before it was cut */
        uint64_t index; /* X-Consul-Index; 0: none */
};

struct http_call_spec {
        const struct http_target *own; /* the API that `path` belongs to; NULL: it is a URL */
        const char *path;
        const char *method;
        const char *token;     /* "" for none */
        const json_t *headers; /* lines, or NULL */
        const char *body;      /* borrowed until the answer; NULL for none */
        size_t body_len;
        uint64_t timeout_ms; /* at least 1 */
        size_t body_max;     /* of the answer, in bytes */
        bool keep_tail;      /* keep the end of a longer body instead of failing */
        bool tls_skip_verify;
        const char *ca_pem; /* to trust instead of the host's authorities, unless empty; borrowed
                               until the answer */
        /** Called once, after http_call_begin() has returned. The ask is freed afterwards. */
        void (*done)(void *arg, const struct http_call_response *answer);
        void *arg;
};

/** @hosts borrowed. returns 0 or a negative errno. */
int http_client_create(uv_loop_t *loop, struct hosts *hosts, struct http_client **out);
/** Free it when no request is running. NULL is allowed. */
void http_client_destroy(struct http_client *take_http_client);

/**
 * Send a request.
 * @spec    borrowed until return, except as its comments say.
 * returns  0 or -ENOMEM.
 */
int http_call_begin(struct http_client *http_client, const struct http_call_spec *spec,
                    struct http_call **out);

/** Cancel a request without calling done(). NULL is allowed. */
void http_call_cancel(struct http_call *take_call);

#endif
