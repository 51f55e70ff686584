#ifndef LICTOR_HTTP_CLIENT_TRANSFER_H
#define LICTOR_HTTP_CLIENT_TRANSFER_H

// libcurl on libuv's loop, with handles that are reused.

#include <curl/curl.h>
#include <stdbool.h>
#include <uv.h>

#include "control/wire/http_client/tail.h"

struct hosts;
struct system_ca;
struct transfers;
struct transfer;

/**
 * Called once, after transfer_begin() has returned. The caller still has to end the transfer.
 */
typedef void (*transfer_done_fn)(void *arg, CURLcode result);

/** @hosts borrowed. returns 0 or a negative errno. */
int transfers_create(uv_loop_t *loop, struct hosts *hosts, struct transfers **out);
/** Free them when no transfer is running; done in the loop's next turns. */
void transfers_destroy(struct transfers *take_transfers);

/**
 * Load libcurl, which takes tens of milliseconds, in a thread. The first transfer loads it
 * otherwise. returns  whether that is done, or has failed.
 */
bool transfers_load(struct transfers *transfers);

/** The authorities that servers' certificates are verified by. */
struct system_ca *transfers_system_ca(struct transfers *transfers);

/**
 * Make a transfer with the options that all share: no signals, new connections (checks are to test
 * whether they are accepted), the environment's proxies except for this host.
 * returns  NULL without memory.
 */
struct transfer *transfer_create(struct transfers *transfers, transfer_done_fn done, void *arg);

/** Its libcurl handle, for options and results. */
CURL *transfer_handle(struct transfer *transfer);

/** Use HTTP/2 where TLS offers it. @streams_max  for each connection, of all transfers. */
void transfer_set_multiplexed(struct transfer *transfer, unsigned streams_max);

/** Accept any certificate of the server. */
void transfer_trust_any(struct transfer *transfer);
/** Accept only servers' certificates of the authorities in a file. */
void transfer_trust_file(struct transfer *transfer, const char *path);
/** Accept only certificates of these authorities. @pem  borrowed until the transfer ends. */
void transfer_trust_only(struct transfer *transfer, const char *pem);

/** For what no HTTP proxy understands: it is asked for a tunnel, as for HTTPS. */
void transfer_set_tunnel(struct transfer *transfer);

/**
 * Start; once it is done, it may be started again.
 * @url         whose host is looked up first, by the agent's resolver: CURLOPT_URL's, or where
 *              CURLOPT_CONNECT_TO leads. NULL for a transfer that needs no name.
 * @timeout_ms  for all of it; 0: the caller ends the transfer in time.
 * returns      0 or a negative errno.
 */
int transfer_begin(struct transfer *transfer, const char *url, uint64_t timeout_ms);

/** End a transfer, which may be running, without calling done(). */
void transfer_end(struct transfer *take_transfer);

/** Details of a failure beyond curl_easy_strerror(), or "". Borrowed. */
const char *transfer_error(const struct transfer *transfer);

#endif
