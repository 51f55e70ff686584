#ifndef LICTOR_HTTP_CLIENT_TRANSFER_INTERNAL_H
#define LICTOR_HTTP_CLIENT_TRANSFER_INTERNAL_H

#include "control/base/hosts/lookup.h"
#include "control/wire/http_client/proxy.h"
#include "control/wire/http_client/system_ca.h"
#include "control/wire/http_client/transfer.h"

struct transfer {
        struct transfers *transfers;
        struct transfer *next_idle;
        CURL *easy;
        transfer_done_fn done;
        void *arg;
        struct proxy_route route;
        struct host_lookup *lookup;     // of the route's host, before libcurl begins
        struct curl_slist *addresses;   // what it found, in CURLOPT_RESOLVE's form
        struct system_ca_wait *waiting; // for the store, after the look-up
        struct trust_store *store;      // NULL: any certificate will do, or there is none
        const char *ca_pem;             // NULL: the host's authorities
        uint64_t until_ms;              // 0: the caller ends it
        bool is_under_way, is_tunnel, is_trusting;
        bool has_ca_file; // by which libcurl verifies
        char error[CURL_ERROR_SIZE];
        char refusal[CURL_ERROR_SIZE]; // of the server's certificate
};

struct transfers {
        uv_loop_t *loop;
        struct hosts *hosts;
        struct system_ca *trust;
        struct proxy_settings proxies;
        CURLM *multi;
        uv_timer_t timer;
        uv_work_t loading;
        struct transfer *idle;
        unsigned idle_count;
        bool is_loading, is_loaded, is_closing;
};

/** Load and initialise libcurl with the first transfer, to save memory until then. */
bool transfers_start(struct transfers *transfers);

/** Set the error text of a transfer that libcurl has finished. returns  the result to report. */
CURLcode transfer_conclude(struct transfer *transfer, CURLcode result);

void transfer_free(struct transfer *take_transfer);

#endif
