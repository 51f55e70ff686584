#include "control/cli/common/http_multi.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/cli/common/http_request.h"

struct http_multi {
        CURLM *multi;
};

// A request under way and where its result goes; libcurl's private pointer is to the exchange.
struct flight {
        struct cli_request exchange;
        struct pending *pending;
};

struct http_multi *http_multi_create(void)
{
        struct http_multi *http_multi = calloc(1, sizeof(*http_multi));

        if (http_multi != NULL)
                http_multi->multi = curl_multi_init();
        if (http_multi != NULL && http_multi->multi == NULL) {
                free(http_multi);
                http_multi = NULL;
        }
        return http_multi;
}

void http_multi_destroy(struct http_multi *take_http_multi)
{
        if (take_http_multi == NULL)
                return;
        curl_multi_cleanup(take_http_multi->multi);
        free(take_http_multi);
}

static void finish(struct pending *pending, int result)
{
        struct flight *flight = (struct flight *)(void *)pending->exchange;

        pending->done = true;
        pending->result = result;
        pending->exchange = NULL;
        if (flight != NULL)
                cli_request_close(&flight->exchange);
        free(flight);
        if (result < 0) {
                free(pending->reply.body);
                pending->reply.body = NULL;
        }
}

void http_multi_begin(struct http_multi *http_multi, const struct client_options *options,
                      const struct client_call *call, struct pending *pending)
{
        struct flight *flight = calloc(1, sizeof(*flight));
        int ret = -ENOMEM;

        *pending = (struct pending){.error = "out of memory"};
        if (flight != NULL) {
                pending->exchange = &flight->exchange;
                flight->pending = pending;
                ret = cli_request_open(&flight->exchange, options, call, &pending->reply,
                                       pending->error, sizeof(pending->error));
        }
        if (ret == 0 && curl_multi_add_handle(http_multi->multi, flight->exchange.curl) != CURLM_OK)
                ret = -ENOMEM;
        if (ret < 0)
                finish(pending, ret);
}

void http_multi_forget(struct http_multi *http_multi, struct pending *pending)
{
        if (pending->exchange != NULL) {
                curl_multi_remove_handle(http_multi->multi, pending->exchange->curl);
                finish(pending, -ECANCELED);
        }
        free(pending->reply.body);
        *pending = (struct pending){0};
}

static bool take_finished(struct http_multi *http_multi)
{
        CURLMsg *message;
        int left;
        bool any = false;

        while ((message = curl_multi_info_read(http_multi->multi, &left)) != NULL) {
                CURLcode code = message->data.result;
                CURL *curl = message->easy_handle;
                struct flight *flight;
                struct pending *pending;
                int ret;

                if (message->msg != CURLMSG_DONE)
                        continue;
                curl_easy_getinfo(curl, CURLINFO_PRIVATE, (char **)&flight);
                pending = flight->pending;
                ret = cli_request_result(&flight->exchange, code, pending->error,
                                         sizeof(pending->error));
                curl_multi_remove_handle(http_multi->multi, curl);
                finish(pending, ret);
                any = true;
        }
        return any;
}

void http_multi_poll(struct http_multi *http_multi, const int fds[], bool readable[],
                     unsigned count, int timeout_ms)
{
        struct curl_waitfd watched[HTTP_MULTI_FDS_MAX];
        unsigned used = 0;
        int running;

        assert(count <= HTTP_MULTI_FDS_MAX);
        for (unsigned i = 0; i < count; i++) {
                readable[i] = false;
                if (fds[i] >= 0)
                        watched[used++] =
                            (struct curl_waitfd){.fd = fds[i], .events = CURL_WAIT_POLLIN};
        }
        curl_multi_perform(http_multi->multi, &running);
        if (take_finished(http_multi))
                timeout_ms = 0;
        curl_multi_poll(http_multi->multi, watched, used, timeout_ms, NULL);
        for (unsigned i = 0, k = 0; i < count; i++) {
                if (fds[i] >= 0)
                        readable[i] = watched[k++].revents != 0;
        }
        curl_multi_perform(http_multi->multi, &running);
        take_finished(http_multi);
}
