#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/dlopen/dlopen.h"
#include "control/base/text/uri.h"
#include "control/local/checks/http_request.h"
#include "control/local/checks/http_text.h"
#include "control/local/checks/internal.h"
#include "control/wire/http_client/proxy.h"
#include "control/wire/http_client/transfer.h"

#define REQUESTS_MAX 10 // of one run, with redirects

struct probe {
        struct check_runner *runner;
        struct transfer *transfer;
        struct check_tail body;
        struct http_status status;
        struct http_request redirected; // the last one
        unsigned redirects;
};

static void forget(struct check_runner *runner)
{
        http_request_fini(runner->plan);
        free(runner->plan);
}

static int prepare(struct check_runner *runner)
{
        struct http_request *request = malloc(sizeof(*request));
        int ret;

        if (request == NULL)
                return -ENOMEM;
        ret = http_request_init(request, &runner->spec, runner->spec.target, false);
        if (ret < 0)
                free(request);
        else
                runner->plan = request;
        return ret;
}

static size_t on_header(char *line, size_t size, size_t count, void *arg)
{
        struct probe *probe = arg;

        http_status_take(&probe->status, line, size * count);
        return size * count;
}

static size_t on_body(char *bytes, size_t size, size_t count, void *arg)
{
        struct probe *probe = arg;

        return check_tail_add(&probe->body, bytes, size * count) == 0 ? size * count : 0;
}

static void drop(struct probe *probe)
{
        if (probe->transfer != NULL)
                transfer_end(probe->transfer);
        check_tail_fini(&probe->body);
        http_request_fini(&probe->redirected);
        free(probe);
}

static int send_request(struct probe *probe, const struct http_request *request)
{
        CURL *easy = transfer_handle(probe->transfer);

        curl_easy_setopt(easy, CURLOPT_URL, request->url.url);
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, request->headers);
        curl_easy_setopt(easy, CURLOPT_CONNECT_TO, request->url.connect_to);
        return transfer_begin(probe->transfer, request->url.given, 0);
}

static bool is_same_server(const char *url, const char *other)
{
        static const struct proxy_settings none;
        struct proxy_route a, b;

        return proxy_route_find(&none, url, false, &a) == 0 &&
               proxy_route_find(&none, other, false, &b) == 0 && a.is_https == b.is_https &&
               strcasecmp(a.host, b.host) == 0 && strcmp(a.port, b.port) == 0;
}

// The URL that an answer redirects to: to be freed by curl_free(), or NULL.
static char *find_redirect(const struct probe *probe)
{
        const struct http_request *request =
            probe->redirects > 0 ? &probe->redirected : probe->runner->plan;
        int code = probe->status.code;
        struct curl_header *location;
        char *url = NULL;
        CURLU *parts;

        if (probe->runner->spec.disable_redirects ||
            (code != 301 && code != 302 && code != 303 && code != 307 && code != 308) ||
            curl_easy_header(transfer_handle(probe->transfer), "Location", 0, CURLH_HEADER, -1,
                             &location) != CURLHE_OK)
                return NULL;
        parts = curl_url();
        if (parts != NULL &&
            curl_url_set(parts, CURLUPART_URL, request->url.given, 0) == CURLUE_OK &&
            curl_url_set(parts, CURLUPART_URL, location->value,
                         CURLU_URLENCODE | CURLU_ALLOW_SPACE | CURLU_NON_SUPPORT_SCHEME) ==
                CURLUE_OK)
                (void)curl_url_get(parts, CURLUPART_URL, &url, 0);
        curl_url_cleanup(parts);
        return url;
}

/* libcurl would look the next host up by itself. What it is asked for is what Go's client asks for:
 * after 301 to 303 a GET without a body. */
static CURLcode follow(struct probe *probe, const char *url)
{
        const struct check_spec *spec = &probe->runner->spec;
        CURL *easy = transfer_handle(probe->transfer);
        struct http_request next;

        if (++probe->redirects == REQUESTS_MAX)
                return CURLE_TOO_MANY_REDIRECTS;
        if (http_request_init(&next, spec, url, !is_same_server(spec->target, url)) < 0)
                return CURLE_OUT_OF_MEMORY;
        if (probe->status.code <= 303 && strcmp(spec->method, "HEAD") != 0) {
                curl_easy_setopt(easy, CURLOPT_HTTPGET, 1L);
                curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, NULL);
        }
        http_request_fini(&probe->redirected);
        probe->redirected = next;
        probe->status = (struct http_status){0};
        check_tail_fini(&probe->body);
        check_tail_init(&probe->body, spec->output_max);
        return send_request(probe, &probe->redirected) < 0 ? CURLE_OUT_OF_MEMORY : CURLE_OK;
}

static void on_done(void *arg, CURLcode result)
{
        struct probe *probe = arg;
        struct check_runner *runner = probe->runner;
        const struct check_spec *spec = &runner->spec;
        // A body that breaks off is no failure: the status has been seen.
        bool is_answered =
            probe->status.code != 0 &&
            (result == CURLE_OK || result == CURLE_PARTIAL_FILE || result == CURLE_RECV_ERROR);
        char *output = NULL, *redirect = is_answered ? find_redirect(probe) : NULL;
        enum check_health health;

        if (redirect != NULL) {
                result = follow(probe, redirect);
                curl_free(redirect);
                if (result == CURLE_OK)
                        return;
                is_answered = false;
        }
        if (!is_answered) {
                output = http_failure_text(transfer_handle(probe->transfer), spec->method,
                                           spec->target, result, transfer_error(probe->transfer));
                health = CHECK_CRITICAL;
        } else {
                char *body = check_tail_text(&probe->body);
                char *url = uri_escape(spec->target, URI_QUOTED);

                if (body == NULL || url == NULL ||
                    asprintf(&output, "HTTP %s %s: %s Output: %s",
                             spec->method[0] != '\0' ? spec->method : "GET", url,
                             probe->status.text, body) < 0)
                        output = NULL;
                free(url);
                free(body);
                health = http_status_health(probe->status.code);
        }
        drop(probe);
        check_finish(runner, health, output != NULL ? output : "out of memory");
        free(output);
}

static void set_method(CURL *easy, const struct check_spec *spec)
{
        const char *method = spec->method;
        size_t len = strlen(spec->body);

        if (strcmp(method, "HEAD") == 0) {
                curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
                return;
        }
        if (len > 0 || strcmp(method, "POST") == 0 || strcmp(method, "PUT") == 0 ||
            strcmp(method, "PATCH") == 0) {
                curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len);
                curl_easy_setopt(easy, CURLOPT_POSTFIELDS, spec->body);
        }
        if (strcmp(method, "POST") != 0 && (len > 0 || method[0] != '\0'))
                curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method[0] != '\0' ? method : "GET");
}

static void set_options(struct probe *probe)
{
        const struct check_runner *runner = probe->runner;
        const struct check_spec *spec = &runner->spec;
        CURL *easy = transfer_handle(probe->transfer);

        curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
        curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
        if (spec->tls_skip_verify)
                transfer_trust_any(probe->transfer);
        curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
        curl_easy_setopt(easy, CURLOPT_HEADERDATA, probe);
        curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, probe);
        set_method(easy, spec);
}

static void begin(struct check_runner *runner)
{
        const char *bad = http_find_bad_header(runner->spec.headers);
        struct probe *probe = bad == NULL ? calloc(1, sizeof(*probe)) : NULL;

        if (bad != NULL) {
                check_fail(runner, "net/http: invalid header field \"%.200s\"", bad);
                return;
        }
        if (probe == NULL) {
                check_fail(runner, "out of memory");
                return;
        }
        probe->runner = runner;
        check_tail_init(&probe->body, runner->spec.output_max);
        probe->transfer = transfer_create(runner->engine->transfers, on_done, probe);
        if (probe->transfer == NULL) {
                drop(probe);
                check_fail(runner, "%s", dlopen_curl_error());
                return;
        }
        set_options(probe);
        runner->probe = probe;
        if (send_request(probe, runner->plan) < 0) {
                drop(probe);
                check_fail(runner, "out of memory");
        }
}

static void cancel(struct check_runner *runner)
{
        drop(runner->probe);
}

static void expire(struct check_runner *runner)
{
        struct probe *probe = runner->probe;
        char *output = http_failure_text(transfer_handle(probe->transfer), runner->spec.method,
                                         runner->spec.target, CURLE_OPERATION_TIMEDOUT, "");

        drop(probe);
        check_finish(runner, CHECK_CRITICAL, output != NULL ? output : "out of memory");
        free(output);
}

const struct check_ops check_http_ops = {
    .name = "http",
    .is_transfer = true,
    .timeout_ms = CHECK_TIMEOUT_MS,
    .prepare = prepare,
    .forget = forget,
    .begin = begin,
    .cancel = cancel,
    .expire = expire,
};
