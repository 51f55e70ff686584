#ifndef CONTROL_LOCAL_CHECKS_STREAM_INTERNAL_H
#define CONTROL_LOCAL_CHECKS_STREAM_INTERNAL_H

#include <gnutls/gnutls.h>

#include "control/base/hosts/lookup.h"
#include "control/local/checks/internal.h"
#include "control/local/checks/stream.h"
#include "control/wire/http_client/system_ca.h"

#define STREAM_HOST_MAX    256
#define STREAM_PEER_MAX    80
#define STREAM_ADDRESS_MAX 8

struct stream {
        uv_loop_t *loop;
        struct hosts *hosts;
        struct stream_target target;
        stream_event_fn fn;
        void *arg;
        char host[STREAM_HOST_MAX];
        char peer[STREAM_PEER_MAX];
        char error[CHECK_ERROR_MAX];
        struct host_lookup *lookup; // while it is under way
        union name_address addresses[STREAM_ADDRESS_MAX];
        size_t address_count, address_at;
        uv_timer_t timer; // first to start, then for the time of one address
        uv_poll_t *poll;  // of fd; allocated, as every socket needs a new one
        int fd;           // -1: none
        bool is_open;
        gnutls_session_t session;                     // NULL without TLS
        gnutls_certificate_credentials_t credentials; // when any certificate will do
        struct system_ca_wait *waiting;               // for the store, after the look-up
        struct trust_store *store;
};

// stream_tls.c
/** Begin TLS on a connected stream. returns 0 or -ENOMEM. */
int stream_tls_begin(struct stream *stream);
/** Continue the handshake. returns 1 when done, 0 to wait for @events, -EPROTO with the error set.
 */
int stream_tls_shake(struct stream *stream, int *events);
void stream_tls_end(struct stream *stream);

#endif
