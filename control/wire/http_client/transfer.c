#include "control/wire/http_client/transfer.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/http_client/tls_backend.h"
#include "control/wire/http_client/transfer_internal.h"
#include "control/wire/tls/purpose.h"

#define IDLE_MAX 64

void transfer_free(struct transfer *transfer)
{
        curl_easy_cleanup(transfer->easy);
        free(transfer);
}

static struct transfer *take_idle(struct transfers *transfers)
{
        struct transfer *transfer = transfers->idle;

        if (transfer != NULL) {
                transfers->idle = transfer->next_idle;
                transfers->idle_count--;
                return transfer;
        }
        transfer = calloc(1, sizeof(*transfer));
        if (transfer == NULL)
                return NULL;
        transfer->easy = curl_easy_init();
        if (transfer->easy == NULL) {
                free(transfer);
                return NULL;
        }
        transfer->transfers = transfers;
        return transfer;
}

// libcurl would look a name up in a thread, which it waits for when the transfer is given up.
static int refuse_lookup(void *resolver, void *reserved, void *arg)
{
        (void)resolver;
        (void)reserved;
        (void)arg;
        return 1;
}

// The host of the URL, which a certificate has to name; "" for a URL that cannot be read.
static struct proxy_route find_server(const struct transfer *transfer)
{
        static const struct proxy_settings none;
        struct proxy_route server = {0};
        char *url = NULL;

        curl_easy_getinfo(transfer->easy, CURLINFO_EFFECTIVE_URL, &url);
        if (url == NULL || proxy_route_find(&none, url, false, &server) < 0)
                server.is_https = true;
        return server;
}

// The server is known and has not been told anything yet.
static int on_connected(void *arg, char *peer, char *own, int peer_port, int own_port)
{
        struct transfer *transfer = arg;
        const struct curl_tlssessioninfo *tls = NULL;
        const struct proxy_route server = find_server(transfer);
        const bool has_authorities = transfer->store != NULL || transfer->has_ca_file;

        (void)peer;
        (void)own;
        (void)peer_port;
        (void)own_port;
        if (transfer->is_trusting || !server.is_https)
                return CURL_PREREQFUNC_OK;
        // Other backends have verified chain, name and purpose in the handshake.
        if (has_authorities && !tls_backend_is_gnutls(transfer->easy))
                return CURL_PREREQFUNC_OK;
        curl_easy_getinfo(transfer->easy, CURLINFO_TLS_SSL_PTR, &tls);
        if (!has_authorities || tls == NULL || tls->internals == NULL)
                snprintf(transfer->refusal, sizeof(transfer->refusal), "certificate not seen");
        else if (!transfer->has_ca_file)
                trust_store_verify(transfer->store, tls->internals, server.host, transfer->refusal,
                                   sizeof(transfer->refusal));
        else if (!tls_peer_is_for_servers(tls->internals))
                snprintf(transfer->refusal, sizeof(transfer->refusal),
                         "certificate specifies an incompatible key usage");
        return transfer->refusal[0] == '\0' ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

CURLcode transfer_conclude(struct transfer *transfer, CURLcode result)
{
        if (transfer->refusal[0] != '\0') {
                memcpy(transfer->error, transfer->refusal, sizeof(transfer->error));
                return CURLE_PEER_FAILED_VERIFICATION;
        }
        if (result == CURLE_PEER_FAILED_VERIFICATION && !tls_backend_is_gnutls(transfer->easy)) {
                const struct proxy_route server = find_server(transfer);

                tls_backend_reword(server.host, transfer->error);
        }
        return result;
}

struct transfer *transfer_create(struct transfers *transfers, transfer_done_fn done, void *arg)
{
        struct transfer *transfer = transfers_start(transfers) ? take_idle(transfers) : NULL;

        if (transfer == NULL)
                return NULL;
        transfer->done = done;
        transfer->arg = arg;
        transfer->error[0] = '\0';
        transfer->is_tunnel = false;
        transfer->is_trusting = transfer->has_ca_file = false;
        transfer->ca_pem = NULL;
        curl_easy_setopt(transfer->easy, CURLOPT_PRIVATE, transfer);
        curl_easy_setopt(transfer->easy, CURLOPT_ERRORBUFFER, transfer->error);
        curl_easy_setopt(transfer->easy, CURLOPT_NOSIGNAL, 1L);
        curl_easy_setopt(transfer->easy, CURLOPT_FRESH_CONNECT, 1L);
        curl_easy_setopt(transfer->easy, CURLOPT_FORBID_REUSE, 1L);
        curl_easy_setopt(transfer->easy, CURLOPT_PATH_AS_IS, 1L);
        // libcurl would read the authorities' certificates for each connection.
        curl_easy_setopt(transfer->easy, CURLOPT_CAINFO, NULL);
        curl_easy_setopt(transfer->easy, CURLOPT_CAPATH, NULL);
        curl_easy_setopt(transfer->easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(transfer->easy, CURLOPT_SSL_VERIFYHOST, 0L);
        curl_easy_setopt(transfer->easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
        curl_easy_setopt(transfer->easy, CURLOPT_SSLCERT,
                         system_ca_certificate_path(transfers->trust));
        curl_easy_setopt(transfer->easy, CURLOPT_PREREQFUNCTION, on_connected);
        curl_easy_setopt(transfer->easy, CURLOPT_PREREQDATA, transfer);
        return transfer;
}

CURL *transfer_handle(struct transfer *transfer)
{
        return transfer->easy;
}

void transfer_trust_any(struct transfer *transfer)
{
        transfer->is_trusting = true;
}

void transfer_trust_file(struct transfer *transfer, const char *path)
{
        transfer->has_ca_file = true;
        curl_easy_setopt(transfer->easy, CURLOPT_CAINFO, path);
        // A cache would hide for a day that the file has changed.
        curl_easy_setopt(transfer->easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
        curl_easy_setopt(transfer->easy, CURLOPT_SSL_VERIFYPEER, 1L);
        curl_easy_setopt(transfer->easy, CURLOPT_SSL_VERIFYHOST, 2L);
}

void transfer_trust_only(struct transfer *transfer, const char *pem)
{
        transfer->ca_pem = pem;
}

void transfer_set_tunnel(struct transfer *transfer)
{
        transfer->is_tunnel = true;
        curl_easy_setopt(transfer->easy, CURLOPT_HTTPPROXYTUNNEL, 1L);
}

static int send_request(struct transfer *transfer)
{
        uint64_t now_ms = uv_now(transfer->transfers->loop);

        if (transfer->store != NULL && !tls_backend_is_gnutls(transfer->easy) &&
            tls_backend_verify_by(transfer->easy, transfer->store, transfer->ca_pem) < 0)
                return -ENOMEM;
        if (transfer->until_ms > 0)
                curl_easy_setopt(transfer->easy, CURLOPT_TIMEOUT_MS,
                                 transfer->until_ms > now_ms ? (long)(transfer->until_ms - now_ms)
                                                             : 1L);
        if (curl_multi_add_handle(transfer->transfers->multi, transfer->easy) != CURLM_OK)
                return -ENOMEM;
        transfer->is_under_way = true;
        return 0;
}

static void on_trust(void *arg, struct trust_store *store)
{
        struct transfer *transfer = arg;

        transfer->waiting = NULL;
        transfer->store = store;
        if (store == NULL || send_request(transfer) < 0)
                transfer->done(transfer->arg, CURLE_OUT_OF_MEMORY);
}

static int begin(struct transfer *transfer)
{
        if (transfer->is_trusting || transfer->has_ca_file || !transfer->route.is_https)
                return send_request(transfer);
        if (transfer->ca_pem != NULL) {
                transfer->store = trust_store_of_pem(transfer->ca_pem);
                return transfer->store != NULL ? send_request(transfer) : -ENOMEM;
        }
        transfer->waiting = system_ca_await(transfer->transfers->trust, on_trust, transfer);
        return transfer->waiting != NULL ? 0 : -ENOMEM;
}

static void forget_addresses(struct transfer *transfer)
{
        curl_easy_setopt(transfer->easy, CURLOPT_RESOLVE, NULL);
        curl_slist_free_all(transfer->addresses);
        transfer->addresses = NULL;
}

// "+HOST:PORT:ADDRESS,ADDRESS", for CURLOPT_RESOLVE. The DNS cache is shared; "+" makes the entry
// expire.
static int give_addresses(struct transfer *transfer, const struct host_answer *answer)
{
        char line[PROXY_ROUTE_HOST_MAX + HOST_ADDRESSES_MAX * INET6_ADDRSTRLEN + 16];
        size_t len = (size_t)snprintf(line, sizeof(line), "+%s:%s", transfer->route.host,
                                      transfer->route.port);

        for (uint32_t i = 0; i < answer->count; i++) {
                line[len++] = i == 0 ? ':' : ',';
                uv_ip_name(&answer->addresses[i].any, line + len, sizeof(line) - len);
                len += strlen(line + len);
        }
        transfer->addresses = curl_slist_append(NULL, line);
        curl_easy_setopt(transfer->easy, CURLOPT_RESOLVE, transfer->addresses);
        return transfer->addresses != NULL ? 0 : -ENOMEM;
}

static void on_found(void *arg, const struct host_answer *answer)
{
        struct transfer *transfer = arg;
        char why[HOSTS_FAILURE_MAX];

        transfer->lookup = NULL;
        if (answer->error < 0) {
                snprintf(transfer->error, sizeof(transfer->error), "%.*s", CURL_ERROR_SIZE - 1,
                         hosts_failure(transfer->route.host, answer->error, why));
                transfer->done(transfer->arg, CURLE_COULDNT_RESOLVE_HOST);
        } else if (give_addresses(transfer, answer) < 0 || begin(transfer) < 0) {
                transfer->done(transfer->arg, CURLE_OUT_OF_MEMORY);
        }
}

int transfer_begin(struct transfer *transfer, const char *url, uint64_t timeout_ms)
{
        struct transfers *transfers = transfer->transfers;
        struct proxy_route *route = &transfer->route;

        forget_addresses(transfer);
        trust_store_release(transfer->store);
        transfer->store = NULL;
        transfer->refusal[0] = '\0';
        transfer->until_ms = timeout_ms > 0 ? uv_now(transfers->loop) + timeout_ms : 0;
        *route = (struct proxy_route){.is_address = true};
        // A URL that cannot be read is for libcurl to refuse.
        if (url != NULL &&
            proxy_route_find(&transfers->proxies, url, transfer->is_tunnel, route) < 0)
                *route = (struct proxy_route){0};
        curl_easy_setopt(transfer->easy, CURLOPT_PROXY, route->proxy != NULL ? route->proxy : "");
        curl_easy_setopt(transfer->easy, CURLOPT_NOPROXY, "");
        curl_easy_setopt(transfer->easy, CURLOPT_RESOLVER_START_FUNCTION,
                         route->is_address ? NULL : refuse_lookup);
        if (route->is_address || route->host[0] == '\0')
                return begin(transfer);
        transfer->lookup =
            hosts_find(transfers->hosts, route->host, 0, timeout_ms, on_found, transfer);
        return transfer->lookup != NULL ? 0 : -ENOMEM;
}

void transfer_end(struct transfer *take_transfer)
{
        struct transfers *transfers = take_transfer->transfers;

        if (take_transfer->is_under_way)
                curl_multi_remove_handle(transfers->multi, take_transfer->easy);
        take_transfer->is_under_way = false;
        hosts_cancel(take_transfer->lookup);
        take_transfer->lookup = NULL;
        system_ca_cancel(take_transfer->waiting);
        take_transfer->waiting = NULL;
        trust_store_release(take_transfer->store);
        take_transfer->store = NULL;
        forget_addresses(take_transfer);
        if (transfers->idle_count == IDLE_MAX) {
                transfer_free(take_transfer);
                return;
        }
        curl_easy_reset(take_transfer->easy);
        take_transfer->next_idle = transfers->idle;
        transfers->idle = take_transfer;
        transfers->idle_count++;
}

const char *transfer_error(const struct transfer *transfer)
{
        return transfer->error;
}
