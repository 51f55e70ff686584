#include "connected.h"

#include <errno.h>
#include <stdlib.h>

#include "self_signed.h"

static struct tls_credentials *credentials(void)
{
        static struct tls_credentials *made;
        static struct self_signed own;
        const struct tls_material material = {.certificate = own.certificate, .key = own.key};
        char error[TLS_ERROR_MAX];

        if (made != NULL)
                return made;
        self_signed_make(&own);
        if (tls_credentials_create(&material, &made, error, sizeof(error)) < 0)
                abort();
        return made;
}

static ssize_t push(gnutls_transport_ptr_t arg, const void *bytes, size_t len)
{
        tls_queue_add(&((struct connected *)arg)->sent, bytes, len);
        return (ssize_t)len;
}

static ssize_t pull(gnutls_transport_ptr_t arg, void *out, size_t size)
{
        const size_t len = tls_queue_take(&((struct connected *)arg)->server->output, out, size);

        errno = EAGAIN;
        return len > 0 ? (ssize_t)len : -1;
}

bool connected_deliver(struct connected *pair, size_t most)
{
        const size_t len = tls_queue_len(&pair->sent) < most ? tls_queue_len(&pair->sent) : most;

        tls_session_feed(pair->server, tls_queue_front(&pair->sent), len);
        tls_queue_drop(&pair->sent, len);
        return len > 0;
}

void connected_open(struct connected *out, const char *priority, size_t record_max)
{
        const struct tls_terms terms = {.credentials = credentials()};
        int client, server = -EAGAIN;

        *out = (struct connected){.server = tls_session_create(&terms)};
        if (gnutls_init(&out->client, GNUTLS_CLIENT | GNUTLS_NONBLOCK) < 0 ||
            gnutls_priority_set_direct(out->client, priority, NULL) < 0 ||
            (record_max > 0 && gnutls_record_set_max_recv_size(out->client, record_max) < 0))
                abort();
        gnutls_credentials_set(out->client, GNUTLS_CRD_CERTIFICATE,
                               terms.credentials->certificates);
        gnutls_handshake_set_timeout(out->client, 0);
        gnutls_transport_set_ptr(out->client, out);
        gnutls_transport_set_push_function(out->client, push);
        gnutls_transport_set_pull_function(out->client, pull);
        do {
                client = gnutls_handshake(out->client);
                if (connected_deliver(out, SIZE_MAX))
                        server = tls_session_step(out->server);
        } while (client == GNUTLS_E_AGAIN && server != -EPROTO);
        if (client != 0 || server != 0)
                abort();
}

void connected_close(struct connected *pair)
{
        gnutls_deinit(pair->client);
        tls_session_destroy(pair->server);
        byte_buffer_fini(&pair->sent.buffer);
}
