#include "control/cluster/consul_mirror/follow_http/client.h"

#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/base/json/json_read.h"
#include "control/wire/http_client/named_url.h"
#include "control/wire/http_client/transfer.h"

#define BODY_MAX           ((size_t)256 << 20)
#define CONNECT_TIMEOUT_MS 10000L
#define KEEPALIVE_S        5L
#define UNACKNOWLEDGED_MS  15000
#define QUOTED_MAX         120u /* bytes of an error's body */

struct consul_http {
        struct transfers *transfers;
        const struct config_follow *settings;
};

struct consul_get {
        struct transfer *transfer;
        struct named_url url;
        struct curl_slist *headers;
        struct byte_buffer body;
        consul_reply_fn done;
        void *arg;
};

void consul_get_cancel(struct consul_get *take_get)
{
        if (take_get == NULL)
                return;
        if (take_get->transfer != NULL)
                transfer_end(take_get->transfer);
        named_url_fini(&take_get->url);
        curl_slist_free_all(take_get->headers);
        byte_buffer_fini(&take_get->body);
        free(take_get);
}

// --- Answers.

static size_t on_body(char *bytes, size_t size, size_t count, void *arg)
{
        struct consul_get *get = arg;

        if (size * count > BODY_MAX - get->body.len)
                return 0;
        byte_buffer_append(&get->body, bytes, size * count);
        return size * count;
}

static const char *header_of(CURL *easy, const char *name)
{
        struct curl_header *header;

        return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK
                   ? header->value
                   : "";
}

static void read_head(CURL *easy, struct consul_reply *out)
{
        const char *index = header_of(easy, "X-Consul-Index");
        long version = 0;

        curl_easy_getinfo(easy, CURLINFO_HTTP_VERSION, &version);
        out->is_multiplexed = version == CURL_HTTP_VERSION_2_0;
        out->has_index = *index != '\0' && index[strspn(index, "0123456789")] == '\0';
        out->index = strtoull(index, NULL, 10);
        out->last_contact_ms = strtoull(header_of(easy, "X-Consul-LastContact"), NULL, 10);
        out->known_leader = strcmp(header_of(easy, "X-Consul-KnownLeader"), "false") != 0;
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &out->status);
}

// The length of a body's beginning that may go into a line of the log.
static int quotable_len(const struct byte_buffer *body)
{
        size_t len = 0;

        while (len < body->len && len < QUOTED_MAX && body->bytes[len] >= ' ' &&
               body->bytes[len] <= '~')
                len++;
        return (int)len;
}

static void on_done(void *arg, CURLcode result)
{
        struct consul_get *get = arg;
        const char *text = get->body.len > 0 ? (const char *)get->body.bytes : "";
        const char *detail = transfer_error(get->transfer);
        struct consul_reply reply = {.status = 0};
        char refusal[QUOTED_MAX + 64];

        if (result == CURLE_OK)
                read_head(transfer_handle(get->transfer), &reply);
        if (result == CURLE_WRITE_ERROR) {
                reply.error = "the answer is longer than 256 MiB";
        } else if (result != CURLE_OK) {
                reply.error = *detail != '\0' ? detail : curl_easy_strerror(result);
        } else if (reply.status != 200) {
                snprintf(refusal, sizeof(refusal), "Unexpected response code: %ld (%.*s)",
                         reply.status, quotable_len(&get->body), text);
                reply.error = refusal;
        } else {
                reply.body = json_read(text, get->body.len, 0, NULL);
                reply.error = reply.body == NULL ? "the answer is not JSON" : NULL;
        }
        get->done(get->arg, &reply);
        json_decref(reply.body);
        consul_get_cancel(get);
}

// --- Requests.

static void set_tls(struct transfer *transfer, const struct config_follow *settings)
{
        CURL *easy = transfer_handle(transfer);

        if (*settings->ca_file != '\0')
                transfer_trust_file(transfer, settings->ca_file);
        if (*settings->cert_file != '\0') {
                curl_easy_setopt(easy, CURLOPT_SSLCERT, settings->cert_file);
                curl_easy_setopt(easy, CURLOPT_SSLKEY, settings->key_file);
        }
}

// A dead connection looks like a service without changes, and with HTTP/2 it outlasts the time-outs
// of its requests.
static int limit_silence(void *arg, curl_socket_t fd, curlsocktype purpose)
{
        (void)arg, (void)purpose;
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){UNACKNOWLEDGED_MS}, sizeof(int));
        return CURL_SOCKOPT_OK;
}

static void set_options(struct consul_get *get)
{
        CURL *easy = transfer_handle(get->transfer);

        curl_easy_setopt(easy, CURLOPT_URL, get->url.url);
        curl_easy_setopt(easy, CURLOPT_CONNECT_TO, get->url.connect_to);
        curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
        transfer_set_multiplexed(get->transfer, CONSUL_HTTP_STREAMS);
        curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
        curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, KEEPALIVE_S);
        curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, KEEPALIVE_S);
        curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, limit_silence);
        curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 0L);
        curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 0L);
        curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, get->headers);
        curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, get);
}

static bool set_target(struct consul_get *get, const struct config_follow *settings,
                       const char *target)
{
        char *text;
        int ret;

        if (asprintf(&text, "%s%s", settings->url, target) < 0)
                return false;
        ret = named_url_init(&get->url, text, settings->tls_server_name);
        free(text);
        // libcurl sends no header without a value.
        if (ret < 0 || asprintf(&text, "X-Consul-Token: %s", settings->token) < 0)
                return false;
        get->headers = curl_slist_append(NULL, text);
        free(text);
        return get->headers != NULL;
}

struct consul_get *consul_get_start(struct consul_http *http, uint64_t timeout_ms,
                                    consul_reply_fn done, void *arg, const char *format, ...)
{
        struct consul_get *get = calloc(1, sizeof(*get));
        va_list values;
        char *target;
        bool ok;

        if (get == NULL)
                return NULL;
        get->done = done;
        get->arg = arg;
        get->transfer = transfer_create(http->transfers, on_done, get);
        va_start(values, format);
        if (vasprintf(&target, format, values) < 0)
                target = NULL;
        va_end(values);
        ok = target != NULL && get->transfer != NULL && set_target(get, http->settings, target);
        free(target);
        if (ok) {
                set_options(get);
                set_tls(get->transfer, http->settings);
                if (transfer_begin(get->transfer, get->url.given, timeout_ms) == 0)
                        return get;
        }
        consul_get_cancel(get);
        return NULL;
}

struct consul_http *consul_http_create(uv_loop_t *loop, struct hosts *hosts,
                                       const struct config_follow *settings)
{
        struct consul_http *http = calloc(1, sizeof(*http));

        if (http == NULL || transfers_create(loop, hosts, &http->transfers) < 0) {
                free(http);
                return NULL;
        }
        http->settings = settings;
        return http;
}

void consul_http_destroy(struct consul_http *take_http)
{
        if (take_http != NULL)
                transfers_destroy(take_http->transfers);
        free(take_http);
}
