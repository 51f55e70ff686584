#include "control/wire/http_client/client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/un.h>

#include "control/wire/http_client/request_url.h"
#include "control/wire/http_client/transfer.h"

struct http_client {
        struct transfers *transfers;
};

struct http_call {
        struct transfer *transfer;
        struct curl_slist *headers;
        char *url;
        char *body; // of the answer
        size_t length, body_max;
        uint64_t total, index;
        bool keep_tail, overflowed;
        void (*done)(void *arg, const struct http_call_response *answer);
        void *arg;
};

int http_target_of(const struct sockaddr_storage *listener, struct http_target *out)
{
        const struct sockaddr_in *four = (const void *)listener;
        const struct sockaddr_in6 *six = (const void *)listener;
        const struct sockaddr_un *local = (const void *)listener;
        struct in6_addr any = IN6ADDR_ANY_INIT;
        char text[INET6_ADDRSTRLEN];

        *out = (struct http_target){0};
        switch (listener->ss_family) {
        case AF_UNIX:
                snprintf(out->url, sizeof(out->url), "http://localhost");
                snprintf(out->unix_path, sizeof(out->unix_path), "%s", local->sun_path);
                return 0;
        case AF_INET:
                inet_ntop(AF_INET, &four->sin_addr, text, sizeof(text));
                snprintf(out->url, sizeof(out->url), "http://%s:%u",
                         four->sin_addr.s_addr == INADDR_ANY ? "127.0.0.1" : text,
                         ntohs(four->sin_port));
                return 0;
        case AF_INET6:
                inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text));
                snprintf(out->url, sizeof(out->url), "http://[%s]:%u",
                         memcmp(&six->sin6_addr, &any, sizeof(any)) == 0 ? "::1" : text,
                         ntohs(six->sin6_port));
                return 0;
        default:
                return -EAFNOSUPPORT;
        }
}

int http_client_create(uv_loop_t *loop, struct hosts *hosts, struct http_client **out)
{
        struct http_client *http_client = calloc(1, sizeof(*http_client));
        int ret =
            http_client != NULL ? transfers_create(loop, hosts, &http_client->transfers) : -ENOMEM;

        if (ret < 0)
                free(http_client);
        else
                *out = http_client;
        return ret;
}

void http_client_destroy(struct http_client *take_http_client)
{
        if (take_http_client == NULL)
                return;
        transfers_destroy(take_http_client->transfers);
        free(take_http_client);
}

static void drop(struct http_call *call)
{
        if (call->transfer != NULL)
                transfer_end(call->transfer);
        curl_slist_free_all(call->headers);
        free(call->url);
        free(call->body);
        free(call);
}

static void on_done(void *arg, CURLcode result)
{
        struct http_call *call = arg;
        CURL *easy = transfer_handle(call->transfer);
        struct http_call_response answer = {.body = call->body != NULL ? call->body : "",
                                            .length = call->length,
                                            .total = call->total,
                                            .index = call->index};
        char error[CURL_ERROR_SIZE + 32];
        long errno_of = 0;

        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answer.status);
        curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &errno_of);
        if (result != CURLE_OK) {
                answer.status = 0;
                if (call->overflowed)
                        snprintf(error, sizeof(error), "the answer is longer than %zu bytes",
                                 call->body_max);
                else if (errno_of == ECONNREFUSED)
                        snprintf(error, sizeof(error), "connect: connection refused");
                else
                        snprintf(error, sizeof(error), "%s",
                                 transfer_error(call->transfer)[0] != '\0'
                                     ? transfer_error(call->transfer)
                                     : curl_easy_strerror(result));
                answer.error = error;
        }
        call->done(call->arg, &answer);
        drop(call);
}

// Makes room for @size bytes of the body and a NUL. returns  false without memory.
static bool make_room(struct http_call *call, size_t size)
{
        char *grown = realloc(call->body, size + 1);

        if (grown != NULL)
                call->body = grown;
        return grown != NULL;
}

static size_t on_body(char *bytes, size_t size, size_t count, void *arg)
{
        struct http_call *call = arg;
        size_t taken = size * count, excess;

        call->total += taken;
        call->overflowed = !call->keep_tail && call->total > call->body_max;
        if (call->overflowed || !make_room(call, call->length + taken))
                return 0;
        memcpy(call->body + call->length, bytes, taken);
        call->length += taken;
        if (call->length > call->body_max) {
                excess = call->length - call->body_max;
                memmove(call->body, call->body + excess, call->body_max);
                call->length = call->body_max;
        }
        call->body[call->length] = '\0';
        return taken;
}

static size_t on_header(char *line, size_t size, size_t count, void *arg)
{
        static const char name[] = "X-Consul-Index:";
        struct http_call *call = arg;
        char text[64];

        if (size * count < sizeof(text) && strncasecmp(line, name, sizeof(name) - 1) == 0) {
                snprintf(text, sizeof(text), "%.*s", (int)(size * count), line);
                call->index = strtoull(text + sizeof(name) - 1, NULL, 10);
        }
        return size * count;
}

static bool add_line(struct http_call *call, const char *line)
{
        struct curl_slist *grown = curl_slist_append(call->headers, line);

        if (grown != NULL)
                call->headers = grown;
        return grown != NULL;
}

static int make_headers(struct http_call *call, const struct http_call_spec *spec)
{
        const json_t *line;
        char *token = NULL;
        bool ok = add_line(call, "Expect:");
        size_t i;

        json_array_foreach(spec->headers, i, line)
        {
                ok = ok && add_line(call, json_string_value(line));
        }
        if (spec->token != NULL && *spec->token != '\0') {
                ok = ok && asprintf(&token, "X-Consul-Token: %s", spec->token) >= 0 &&
                     add_line(call, token);
                free(token);
        }
        return ok ? 0 : -ENOMEM;
}

static void set_options(struct http_call *call, const struct http_call_spec *spec)
{
        CURL *easy = transfer_handle(call->transfer);

        curl_easy_setopt(easy, CURLOPT_URL, call->url);
        curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
        if (spec->own != NULL) {
                // Blocking queries follow each other, so they may reuse their connection.
                curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 0L);
                curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 0L);
        }
        if (spec->own != NULL && spec->own->unix_path[0] != '\0')
                curl_easy_setopt(easy,
                                 spec->own->is_abstract ? CURLOPT_ABSTRACT_UNIX_SOCKET
                                                        : CURLOPT_UNIX_SOCKET_PATH,
                                 spec->own->unix_path);
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, spec->method);
        if (spec->body != NULL) {
                curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)spec->body_len);
                curl_easy_setopt(easy, CURLOPT_POSTFIELDS, spec->body);
        }
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, call->headers);
        if (spec->tls_skip_verify)
                transfer_trust_any(call->transfer);
        else if (spec->ca_pem != NULL && *spec->ca_pem != '\0')
                transfer_trust_only(call->transfer, spec->ca_pem);
        curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
        curl_easy_setopt(easy, CURLOPT_HEADERDATA, call);
        curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, call);
}

int http_call_begin(struct http_client *http_client, const struct http_call_spec *spec,
                    struct http_call **out)
{
        struct http_call *call = calloc(1, sizeof(*call));
        int ret = -ENOMEM;

        if (call == NULL)
                return ret;
        call->done = spec->done;
        call->arg = spec->arg;
        call->body_max = spec->body_max;
        call->keep_tail = spec->keep_tail;
        call->transfer = transfer_create(http_client->transfers, on_done, call);
        if (spec->own == NULL)
                call->url = request_url(spec->path);
        else if (asprintf(&call->url, "%s%s", spec->own->url, spec->path) < 0)
                call->url = NULL;
        if (call->transfer != NULL && call->url != NULL)
                ret = make_headers(call, spec);
        if (ret == 0) {
                set_options(call, spec);
                ret = transfer_begin(call->transfer, spec->own != NULL ? NULL : call->url,
                                     spec->timeout_ms);
        }
        if (ret < 0)
                drop(call);
        else
                *out = call;
        return ret;
}

void http_call_cancel(struct http_call *take_call)
{
        if (take_call != NULL)
                drop(take_call);
}
