#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/tls/tls_internal.h"

#define EXTENSION_SUPPORTED_VERSIONS 43
#define HANDSHAKE_BYTES_MAX          65536

struct tls_session *tls_session_create(const struct tls_terms *terms)
{
        const char *name = terms->server_name != NULL ? terms->server_name : "";
        const size_t name_size = strlen(name) + 1;
        struct tls_session *session = calloc(1, sizeof(*session) + name_size);

        if (session == NULL)
                return NULL;
        session->terms = *terms;
        session->terms.server_name = memcpy(session->server_name, name, name_size);
        tls_credentials_hold(terms->credentials);
        return session;
}

void tls_session_destroy(struct tls_session *take_session)
{
        if (take_session == NULL)
                return;
        if (take_session->gnutls != NULL)
                gnutls_deinit(take_session->gnutls);
        tls_credentials_release(take_session->terms.credentials);
        byte_buffer_fini(&take_session->input.buffer);
        byte_buffer_fini(&take_session->output.buffer);
        free(take_session);
}

void tls_session_feed(struct tls_session *session, const void *bytes, size_t len)
{
        tls_queue_add(&session->input, bytes, len);
}

const uint8_t *tls_session_output(const struct tls_session *session, size_t *len)
{
        *len = tls_queue_len(&session->output);
        return tls_queue_front(&session->output);
}

void tls_session_sent(struct tls_session *session, size_t len)
{
        tls_queue_drop(&session->output, len);
}

static ssize_t pull(gnutls_transport_ptr_t arg, void *out, size_t size)
{
        struct tls_session *session = arg;

        if (tls_queue_len(&session->input) == 0) {
                gnutls_transport_set_errno(session->gnutls, EAGAIN);
                return -1;
        }
        return (ssize_t)tls_queue_take(&session->input, out, size);
}

static ssize_t push(gnutls_transport_ptr_t arg, const void *bytes, size_t len)
{
        struct tls_session *session = arg;

        tls_queue_add(&session->output, bytes, len);
        return (ssize_t)len;
}

static int on_certificate(gnutls_session_t gnutls)
{
        return tls_verify_peer(gnutls_transport_get_ptr(gnutls)) ? 0 : GNUTLS_E_CERTIFICATE_ERROR;
}

static int on_extension(void *arg, unsigned type, const unsigned char *data, unsigned len)
{
        bool *offers_1_3 = arg;

        for (unsigned at = 1; type == EXTENSION_SUPPORTED_VERSIONS && at + 1 < len; at += 2)
                *offers_1_3 |= data[at] == 3 && data[at + 1] == 4;
        return 0;
}

// GnuTLS tells the client's versions too late to choose priorities by them.
static int on_client_hello(gnutls_session_t gnutls, const gnutls_datum_t *hello)
{
        struct tls_session *session = gnutls_transport_get_ptr(gnutls);
        gnutls_priority_t below_1_3 = session->terms.credentials->priority_below_1_3;
        bool offers_1_3 = false;

        if (below_1_3 == NULL)
                return 0;
        (void)gnutls_ext_raw_parse(&offers_1_3, on_extension, hello,
                                   GNUTLS_EXT_RAW_FLAG_TLS_CLIENT_HELLO);
        return offers_1_3 ? 0 : gnutls_priority_set(gnutls, below_1_3);
}

static int on_message(gnutls_session_t gnutls, unsigned type, unsigned when, unsigned incoming,
                      const gnutls_datum_t *message)
{
        struct tls_session *session = gnutls_transport_get_ptr(gnutls);

        (void)when;
        if (!incoming)
                return 0;
        if (type == GNUTLS_HANDSHAKE_CERTIFICATE_VERIFY ||
            type == GNUTLS_HANDSHAKE_SERVER_KEY_EXCHANGE)
                tls_tolerate_key_usage(session);
        if (type == GNUTLS_HANDSHAKE_CLIENT_HELLO && !session->terms.is_client)
                return on_client_hello(gnutls, message);
        return 0;
}

static int begin_server(struct tls_session *session)
{
        const struct tls_credentials *credentials = session->terms.credentials;

        if (session->terms.verifies)
                gnutls_certificate_server_set_request(session->gnutls, GNUTLS_CERT_REQUIRE);
        return gnutls_session_ticket_enable_server(session->gnutls, &credentials->ticket_key);
}

static int begin_client(struct tls_session *session)
{
        const char *name = session->server_name;

        if (name[0] == '\0')
                return 0;
        return gnutls_server_name_set(session->gnutls, GNUTLS_NAME_DNS, name, strlen(name));
}

static int begin(struct tls_session *session)
{
        const struct tls_terms *terms = &session->terms;
        const unsigned side = terms->is_client
                                  ? GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT | GNUTLS_KEY_SHARE_TOP
                                  : GNUTLS_SERVER;
        gnutls_session_t gnutls;
        int ret = gnutls_init(&gnutls, side | GNUTLS_NONBLOCK);

        if (ret < 0)
                return ret;
        session->gnutls = gnutls;
        gnutls_transport_set_ptr(gnutls, session);
        gnutls_transport_set_pull_function(gnutls, pull);
        gnutls_transport_set_push_function(gnutls, push);
        gnutls_handshake_set_timeout(gnutls, 0);
        gnutls_handshake_set_max_packet_length(gnutls, HANDSHAKE_BYTES_MAX);
        gnutls_handshake_set_hook_function(gnutls, GNUTLS_HANDSHAKE_ANY, GNUTLS_HOOK_PRE,
                                           on_message);
        gnutls_session_set_verify_function(gnutls, on_certificate);
        ret = gnutls_priority_set(gnutls, terms->credentials->priority);
        if (ret == 0)
                ret = gnutls_credentials_set(gnutls, GNUTLS_CRD_CERTIFICATE,
                                             terms->credentials->certificates);
        if (ret == 0 && terms->protocol != NULL) {
                const gnutls_datum_t protocol = {(unsigned char *)(uintptr_t)terms->protocol,
                                                 (unsigned)strlen(terms->protocol)};

                ret = gnutls_alpn_set_protocols(gnutls, &protocol, 1, 0);
        }
        if (ret < 0)
                return ret;
        return terms->is_client ? begin_client(session) : begin_server(session);
}

static int fail(struct tls_session *session, int error)
{
        if (error == GNUTLS_E_FATAL_ALERT_RECEIVED) {
                const char *alert = gnutls_alert_get_name(gnutls_alert_get(session->gnutls));

                snprintf(session->error, sizeof(session->error), "remote error: tls: %s",
                         alert != NULL ? alert : "unknown alert");
                return -EPROTO;
        }
        if (session->error[0] == '\0')
                snprintf(session->error, sizeof(session->error), "tls: %s", gnutls_strerror(error));
        if (session->gnutls != NULL)
                gnutls_alert_send_appropriate(session->gnutls, error);
        return -EPROTO;
}

static bool answer_text(struct tls_session *session)
{
        const char *answer = session->terms.plain_answer;
        const uint8_t first = *tls_queue_front(&session->input);

        if (answer == NULL || first < 'A' || first > 'Z')
                return false;
        tls_queue_add(&session->output, answer, strlen(answer));
        snprintf(session->error, sizeof(session->error),
                 "tls: first record does not look like a TLS handshake");
        return true;
}

int tls_session_step(struct tls_session *session)
{
        int ret;

        if (session->gnutls == NULL) {
                if (answer_text(session))
                        return -EPROTO;
                ret = begin(session);
                if (ret < 0)
                        return fail(session, ret);
        }
        do {
                ret = gnutls_handshake(session->gnutls);
        } while (tls_should_repeat(session, ret));
        if (ret == GNUTLS_E_AGAIN)
                return -EAGAIN;
        if (ret < 0)
                return fail(session, ret);
        // A resumed session has shown no certificate. Its ticket's may have expired, or be missing.
        if (!session->is_verified && !tls_verify_peer(session))
                return fail(session, GNUTLS_E_CERTIFICATE_ERROR);
        if (!tls_verify_suite(session))
                return fail(session, GNUTLS_E_NO_CIPHER_SUITES);
        return 0;
}

const char *tls_session_error(const struct tls_session *session)
{
        return session->error;
}
