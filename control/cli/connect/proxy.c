#include <inttypes.h>
#include <signal.h>

#include "control/base/hosts/lookup.h"
#include "control/base/process/descriptors.h"
#include "control/cli/connect/proxy_internal.h"
#include "control/cluster/ca/ca_state.h"

#define RETRY_MS     1000
#define PAUSE_MS     20
#define HEARTBEAT_MS 10000

static void ask_again(uv_timer_t *timer);

// Begins to follow a path, unless that is followed already.
static void follow_path(struct follow *follow, json_t *take_path)
{
        bool is_same = json_equal(follow->path, take_path);

        json_decref(follow->path);
        follow->path = take_path;
        if (is_same)
                return;
        proxy_forget(follow->proxy, &follow->request);
        json_decref(follow->value);
        follow->value = NULL;
        uv_timer_start(&follow->pause, ask_again, 0, 0);
}

// --- -register.

static void on_registered(void *arg, const char *error, json_t *answer)
{
        const struct proxy *proxy = arg;

        (void)answer;
        if (error != NULL)
                log_warn(&proxy->log, "proxy", "Failed to register: error=\"%s\"", error);
}

// A heartbeat fails at first, and whenever the agent has lost the registration.
static void on_heartbeat(void *arg, const char *error, json_t *answer)
{
        struct proxy *proxy = arg;

        (void)answer;
        if (error == NULL)
                return;
        proxy->heartbeat =
            (struct proxy_request){.done = on_registered, .arg = proxy, .method = "PUT"};
        proxy_ask(proxy, &proxy->heartbeat, json_string("/v1/agent/service/register"),
                  json_incref(proxy->registration));
}

static void send_heartbeat(uv_timer_t *timer)
{
        struct proxy *proxy = timer->data;

        proxy_forget(proxy, &proxy->heartbeat);
        proxy->heartbeat =
            (struct proxy_request){.done = on_heartbeat, .arg = proxy, .method = "PUT"};
        proxy_ask(proxy, &proxy->heartbeat,
                  proxy_path("/v1/agent/check/pass/", json_text(proxy->registration, "ID"), "-ttl"),
                  NULL);
}

// --- Certificates and configuration.

// Listeners open only now, so that the sidecar's check fails until connections can be served.
static void begin_serving(struct proxy *proxy)
{
        if (!listeners_update(proxy, proxy->service)) {
                proxy->exit_status = 1;
                return;
        }
        log_info(&proxy->log, "proxy", "Proxy loaded config and ready to serve");
        if (proxy->registration == NULL)
                return;
        on_heartbeat(proxy, "not registered", NULL);
        uv_timer_start(&proxy->heartbeat_timer, send_heartbeat, HEARTBEAT_MS, HEARTBEAT_MS);
}

static void take_certificates(struct proxy *proxy, const json_t *roots, const json_t *leaf)
{
        struct tls_material material = {.certificate = json_text(leaf, "CertPEM"),
                                        .key = json_text(leaf, "PrivateKeyPEM")};
        struct tls_credentials *credentials;
        bool is_first = proxy->credentials == NULL;
        json_t *trusted = ca_trusted_pem(roots);
        char error[TLS_ERROR_MAX];
        int ret;

        material.authorities = json_string_value(trusted);
        ret = tls_credentials_create(&material, &credentials, error, sizeof(error));
        json_decref(trusted);
        if (ret < 0) {
                log_error(&proxy->log, "proxy", "cannot use the certificates: error=\"%s\"", error);
                return;
        }
        tls_credentials_release(proxy->credentials);
        proxy->credentials = credentials;
        log_info(&proxy->log, "proxy", "Parsed TLS identity: uri=%s serial=%s",
                 json_text(leaf, "ServiceURI"), json_text(leaf, "SerialNumber"));
        if (is_first)
                begin_serving(proxy);
}

static void take_service(struct proxy *proxy, json_t *service)
{
        const char *name = json_text(json_object_get(service, "Proxy"), "DestinationServiceName");

        if (*name == '\0') {
                log_error(&proxy->log, "proxy", "service is not a valid connect proxy");
                proxy->exit_status = 1;
                return;
        }
        json_incref(service);
        json_decref(proxy->service);
        proxy->service = service;
        follow_path(&proxy->follows[FOLLOW_LEAF],
                    proxy_path("/v1/agent/connect/ca/leaf/", name, ""));
        if (proxy->credentials != NULL)
                listeners_update(proxy, service);
}

static void on_answer(void *arg, const char *error, json_t *answer)
{
        struct follow *follow = arg;
        struct proxy *proxy = follow->proxy;
        const struct follow *all = proxy->follows;

        if (error != NULL && !follow->has_failed)
                log_warn(&proxy->log, "proxy", "Watch errored, will retry: path=%s error=\"%s\"",
                         json_string_value(follow->path), error);
        follow->has_failed = error != NULL;
        uv_timer_start(&follow->pause, ask_again, error != NULL ? RETRY_MS : PAUSE_MS, 0);
        if (error != NULL || json_equal(follow->value, answer))
                return;
        json_decref(follow->value);
        follow->value = json_incref(answer);
        if (follow == &all[FOLLOW_SERVICE])
                take_service(proxy, answer);
        else if (all[FOLLOW_ROOTS].value != NULL && all[FOLLOW_LEAF].value != NULL)
                take_certificates(proxy, all[FOLLOW_ROOTS].value, all[FOLLOW_LEAF].value);
}

static void ask_again(uv_timer_t *timer)
{
        struct follow *follow = timer->data;
        const char *hash = json_text(follow->value, "ContentHash");
        char query[80] = "";

        if (*hash != '\0' && !follow->has_failed)
                snprintf(query, sizeof(query), "?hash=%.64s", hash);
        else if (follow->value != NULL && !follow->has_failed)
                snprintf(query, sizeof(query), "?index=%" PRIu64, follow->request.index);
        follow->request = (struct proxy_request){.done = on_answer, .arg = follow, .method = "GET"};
        proxy_ask(follow->proxy, &follow->request,
                  json_pack("s+", json_string_value(follow->path), query), NULL);
}

// --- The process.

static void on_signal(uv_signal_t *handle, int number)
{
        struct proxy *proxy = handle->data;

        (void)number;
        proxy->exit_status = 0;
}

static void start(struct proxy *proxy)
{
        signal(SIGPIPE, SIG_IGN);
        descriptors_raise();
        TAILQ_INIT(&proxy->requests);
        proxy->exit_status = -1;
        proxy->random = uv_hrtime();
        uv_timer_init(&proxy->loop, &proxy->heartbeat_timer);
        proxy->heartbeat_timer.data = proxy;
        for (size_t i = 0; i < 2; i++) {
                uv_signal_init(&proxy->loop, &proxy->signals[i]);
                proxy->signals[i].data = proxy;
                uv_signal_start(&proxy->signals[i], on_signal, i == 0 ? SIGINT : SIGTERM);
        }
        for (size_t i = 0; i < FOLLOW_COUNT; i++) {
                uv_timer_init(&proxy->loop, &proxy->follows[i].pause);
                proxy->follows[i].pause.data = &proxy->follows[i];
                proxy->follows[i].proxy = proxy;
        }
        follow_path(&proxy->follows[FOLLOW_ROOTS], json_string("/v1/agent/connect/ca/roots"));
        if (proxy->id != NULL)
                follow_path(&proxy->follows[FOLLOW_SERVICE],
                            proxy_path("/v1/agent/service/", proxy->id, ""));
        else
                take_service(proxy, proxy->service);
}

static void stop(struct proxy *proxy)
{
        listeners_update(proxy, NULL);
        while (!LIST_EMPTY(&proxy->tunnels))
                tunnel_close(LIST_FIRST(&proxy->tunnels));
        while (!TAILQ_EMPTY(&proxy->requests))
                proxy_forget(proxy, TAILQ_FIRST(&proxy->requests));
        for (size_t i = 0; i < FOLLOW_COUNT; i++) {
                json_decref(proxy->follows[i].path);
                json_decref(proxy->follows[i].value);
                uv_close((uv_handle_t *)&proxy->follows[i].pause, NULL);
        }
        uv_close((uv_handle_t *)&proxy->signals[0], NULL);
        uv_close((uv_handle_t *)&proxy->signals[1], NULL);
        uv_close((uv_handle_t *)&proxy->heartbeat_timer, NULL);
        tls_credentials_release(proxy->credentials);
}

int proxy_run(struct proxy *proxy)
{
        if (uv_loop_init(&proxy->loop) < 0)
                return 1;
        proxy->exit_status = 1;
        proxy->calls = http_multi_create();
        proxy->handshaker = tls_handshaker_create(&proxy->loop, 0);
        if (proxy->calls != NULL && proxy->handshaker != NULL &&
            hosts_create(&proxy->loop, &proxy->hosts) == 0) {
                start(proxy);
                while (proxy->exit_status < 0)
                        proxy_turn(proxy);
                stop(proxy);
        }
        hosts_destroy(proxy->hosts);
        tls_handshaker_close(proxy->handshaker);
        if (proxy->calls != NULL)
                http_multi_destroy(proxy->calls);
        uv_run(&proxy->loop, UV_RUN_DEFAULT);
        uv_loop_close(&proxy->loop);
        return proxy->exit_status;
}
