#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/http_client/transfer_internal.h"

// libcurl on a libuv loop.

// A socket of libcurl that libuv polls.
struct watch {
        uv_poll_t poll;
        struct transfers *transfers;
        curl_socket_t socket;
};

static void tell_done(struct transfers *transfers)
{
        CURLMsg *message;
        int left;

        while ((message = curl_multi_info_read(transfers->multi, &left)) != NULL) {
                CURLcode result = message->data.result;
                char *private = NULL;
                struct transfer *transfer;

                if (message->msg != CURLMSG_DONE)
                        continue;
                curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &private);
                transfer = (struct transfer *)(void *)private;
                curl_multi_remove_handle(transfers->multi, transfer->easy);
                transfer->is_under_way = false;
                transfer->done(transfer->arg, transfer_conclude(transfer, result));
        }
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
        struct watch *watch = poll->data;
        struct transfers *transfers = watch->transfers;
        // On an error libcurl reads the reason from the socket.
        int flags = status < 0 ? CURL_CSELECT_IN | CURL_CSELECT_OUT : 0, running;

        if (events & UV_READABLE)
                flags |= CURL_CSELECT_IN;
        if (events & UV_WRITABLE)
                flags |= CURL_CSELECT_OUT;
        curl_multi_socket_action(transfers->multi, watch->socket, flags, &running);
        tell_done(transfers);
}

static void on_timer(uv_timer_t *timer)
{
        struct transfers *transfers = timer->data;
        int running;

        curl_multi_socket_action(transfers->multi, CURL_SOCKET_TIMEOUT, 0, &running);
        tell_done(transfers);
}

static int set_timer(CURLM *multi, long timeout_ms, void *arg)
{
        struct transfers *transfers = arg;

        (void)multi;
        if (timeout_ms < 0)
                uv_timer_stop(&transfers->timer);
        else
                uv_timer_start(&transfers->timer, on_timer, (uint64_t)timeout_ms, 0);
        return 0;
}

static void free_handle(uv_handle_t *handle)
{
        free(handle->data);
}

static int watch_socket(CURL *easy, curl_socket_t socket, int what, void *arg, void *assigned)
{
        struct transfers *transfers = arg;
        struct watch *watch = assigned;
        int events = 0;

        (void)easy;
        if (what == CURL_POLL_REMOVE) {
                if (watch != NULL)
                        uv_close((uv_handle_t *)&watch->poll, free_handle);
                curl_multi_assign(transfers->multi, socket, NULL);
                return 0;
        }
        if (watch == NULL) {
                watch = calloc(1, sizeof(*watch));
                if (watch == NULL)
                        return -1;
                if (uv_poll_init_socket(transfers->loop, &watch->poll, socket) < 0) {
                        free(watch);
                        return -1;
                }
                watch->poll.data = watch;
                watch->transfers = transfers;
                watch->socket = socket;
                curl_multi_assign(transfers->multi, socket, watch);
        }
        if (what & CURL_POLL_IN)
                events |= UV_READABLE;
        if (what & CURL_POLL_OUT)
                events |= UV_WRITABLE;
        return uv_poll_start(&watch->poll, events, on_socket) < 0 ? -1 : 0;
}

int transfers_create(uv_loop_t *loop, struct hosts *hosts, struct transfers **out)
{
        struct transfers *transfers = calloc(1, sizeof(*transfers));
        int ret;

        if (transfers == NULL)
                return -ENOMEM;
        transfers->loop = loop;
        transfers->hosts = hosts;
        ret = proxy_settings_init(&transfers->proxies);
        if (ret == 0)
                ret = system_ca_create(loop, &transfers->trust);
        if (ret < 0) {
                proxy_settings_fini(&transfers->proxies);
                free(transfers);
                return ret;
        }
        uv_timer_init(loop, &transfers->timer);
        transfers->timer.data = transfers->loading.data = transfers;
        *out = transfers;
        return 0;
}

static void load_library(uv_work_t *work)
{
        (void)work;
        (void)curl_easy_strerror(CURLE_OK);
}

static void on_loaded(uv_work_t *work, int status)
{
        struct transfers *transfers = work->data;

        (void)status;
        transfers->is_loading = false;
        transfers->is_loaded = true;
        if (transfers->is_closing)
                uv_close((uv_handle_t *)&transfers->timer, free_handle);
}

bool transfers_load(struct transfers *transfers)
{
        if (!transfers->is_loading && !transfers->is_loaded) {
                transfers->is_loading = uv_queue_work(transfers->loop, &transfers->loading,
                                                      load_library, on_loaded) == 0;
                transfers->is_loaded = !transfers->is_loading;
        }
        return transfers->is_loaded;
}

bool transfers_start(struct transfers *transfers)
{
        if (transfers->multi != NULL)
                return true;
        if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
                return false;
        transfers->multi = curl_multi_init();
        if (transfers->multi == NULL) {
                curl_global_cleanup();
                return false;
        }
        curl_multi_setopt(transfers->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
        curl_multi_setopt(transfers->multi, CURLMOPT_SOCKETDATA, transfers);
        curl_multi_setopt(transfers->multi, CURLMOPT_TIMERFUNCTION, set_timer);
        curl_multi_setopt(transfers->multi, CURLMOPT_TIMERDATA, transfers);
        return true;
}

void transfer_set_multiplexed(struct transfer *transfer, unsigned streams_max)
{
        curl_multi_setopt(transfer->transfers->multi, CURLMOPT_MAX_CONCURRENT_STREAMS,
                          (long)streams_max);
        curl_easy_setopt(transfer->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2TLS);
}

void transfers_destroy(struct transfers *take_transfers)
{
        struct transfers *transfers = take_transfers;

        while (transfers->idle != NULL) {
                struct transfer *transfer = transfers->idle;

                transfers->idle = transfer->next_idle;
                transfer_free(transfer);
        }
        if (transfers->multi != NULL) {
                curl_multi_cleanup(transfers->multi);
                curl_global_cleanup();
        }
        proxy_settings_fini(&transfers->proxies);
        system_ca_destroy(transfers->trust);
        transfers->is_closing = true;
        if (!transfers->is_loading)
                uv_close((uv_handle_t *)&transfers->timer, free_handle);
}

struct system_ca *transfers_system_ca(struct transfers *transfers)
{
        return transfers->trust;
}
