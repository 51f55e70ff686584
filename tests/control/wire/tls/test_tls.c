#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "control/wire/tls/stream.h"
#include "self_signed.h"

#define MESSAGE_LEN 300000u

struct side {
        uv_pipe_t pipe;
        bool is_done, is_ended;
        char error[TLS_ERROR_MAX];
        size_t received;
        char small[1000];
};

static uv_loop_t loop;
static struct tls_handshaker *handshaker;
static struct tls_credentials *trusting, *by_mesh, *distrusting;
static char message[MESSAGE_LEN];

static struct tls_credentials *make(const struct self_signed *own, const char *authorities,
                                    const char *mesh_authorities)
{
        const struct tls_material material = {.certificate = own->certificate,
                                              .key = own->key,
                                              .authorities = authorities,
                                              .mesh_authorities = mesh_authorities};
        struct tls_credentials *made = NULL;
        char error[TLS_ERROR_MAX] = "";

        cr_assert_eq(tls_credentials_create(&material, &made, error, sizeof(error)), 0, "%s",
                     error);
        return made;
}

static void set_up(void)
{
        struct self_signed own, other;

        signal(SIGPIPE, SIG_IGN);
        self_signed_make(&own);
        self_signed_make(&other);
        trusting = make(&own, own.certificate, NULL);
        by_mesh = make(&own, other.certificate, own.certificate);
        distrusting = make(&own, other.certificate, NULL);
        uv_loop_init(&loop);
        handshaker = tls_handshaker_create(&loop, 2);
}

static void tear_down(void)
{
        tls_handshaker_close(handshaker);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&loop), 0);
        tls_credentials_release(trusting);
        tls_credentials_release(by_mesh);
        tls_credentials_release(distrusting);
}

TestSuite(tls, .init = set_up, .fini = tear_down);

static uv_stream_t *stream_of(struct side *side)
{
        return (uv_stream_t *)&side->pipe;
}

static void on_secured(void *arg, const char *error)
{
        struct side *side = arg;

        side->is_done = true;
        snprintf(side->error, sizeof(side->error), "%s", error != NULL ? error : "");
}

static void open_pair(struct side sides[2])
{
        const int small = 4096;
        int fds[2];

        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
        for (int i = 0; i < 2; i++) {
                memset(&sides[i], 0, sizeof(sides[i]));
                setsockopt(fds[i], SOL_SOCKET, SO_SNDBUF, &small, sizeof(small));
                uv_pipe_init(&loop, &sides[i].pipe, 0);
                uv_pipe_open(&sides[i].pipe, fds[i]);
        }
}

static void secure(struct side *side, struct tls_credentials *credentials, bool is_client,
                   const char *name)
{
        const struct tls_terms terms = {.credentials = credentials,
                                        .is_client = is_client,
                                        .verifies = true,
                                        .server_name = name,
                                        .timeout_ms = UINT32_MAX};

        cr_assert_eq(tls_stream_secure(stream_of(side), handshaker, &terms, on_secured, side), 0);
}

static void await(const bool *condition)
{
        while (!*condition)
                uv_run(&loop, UV_RUN_ONCE);
}

static void close_all(struct side sides[], size_t count)
{
        for (size_t i = 0; i < count; i++)
                tls_stream_close((uv_handle_t *)&sides[i].pipe, NULL);
        uv_run(&loop, UV_RUN_DEFAULT);
}

Test(tls, peers_are_judged_by_authority_and_name)
{
        const struct {
                struct tls_credentials *server, *client;
                const char *name, *client_error;
                bool is_accepted, is_server;
        } rows[] = {
            {trusting, trusting, SELF_SIGNED_NAME, "", true, true},
            {by_mesh, by_mesh, NULL, "", true, false},
            {distrusting, trusting, NULL, "", false, false},
            {trusting, distrusting, NULL, "x509: certificate signed by unknown authority", false,
             false},
            {trusting, trusting, "x", "x509: certificate is not valid for x", false, false},
            {trusting, by_mesh, SELF_SIGNED_NAME,
             "x509: certificate is not valid for " SELF_SIGNED_NAME, false, false},
        };

        for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
                const struct tls_session *session;
                struct side sides[2];

                open_pair(sides);
                secure(&sides[0], rows[i].server, false, SELF_SIGNED_NAME);
                secure(&sides[1], rows[i].client, true, rows[i].name);
                await(&sides[0].is_done);
                await(&sides[1].is_done);
                session = tls_stream_session(stream_of(&sides[0]));
                cr_expect_str_eq(sides[1].error, rows[i].client_error, "row %zu: %s", i,
                                 sides[1].error);
                cr_expect_eq(session != NULL, rows[i].is_accepted, "row %zu", i);
                cr_expect_eq(session != NULL && tls_session_peer_is_server(session),
                             rows[i].is_server, "row %zu", i);
                close_all(sides, 2);
        }
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
        struct side *side = (struct side *)handle;

        (void)suggested;
        *out = uv_buf_init(side->small, sizeof(side->small));
}

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
        struct side *side = (struct side *)stream;

        tls_stream_read_stop(stream);
        side->is_ended = len < 0;
        if (len <= 0)
                return;
        cr_assert_eq(memcmp(buffer->base, message + side->received, (size_t)len), 0);
        side->received += (size_t)len;
}

static void read_once(struct side *side)
{
        tls_stream_read_start(stream_of(side), on_allocate, on_read);
        uv_run(&loop, UV_RUN_NOWAIT);
}

Test(tls, what_was_reported_as_written_reaches_a_reader_that_pauses)
{
        struct side sides[2];

        for (size_t i = 0; i < MESSAGE_LEN; i++)
                message[i] = (char)(i % 251);
        open_pair(sides);
        secure(&sides[0], trusting, false, NULL);
        secure(&sides[1], trusting, true, NULL);
        await(&sides[0].is_done);
        await(&sides[1].is_done);
        for (unsigned sent = 0; sent < MESSAGE_LEN;) {
                const uv_buf_t rest = uv_buf_init(message + sent, MESSAGE_LEN - sent);
                int ret = tls_stream_try_write(stream_of(&sides[0]), &rest, 1);

                cr_assert(ret >= 0 || ret == UV_EAGAIN);
                sent += ret > 0 ? (unsigned)ret : 0;
                read_once(&sides[1]);
        }
        tls_stream_close((uv_handle_t *)&sides[0].pipe, NULL);
        while (!sides[1].is_ended)
                read_once(&sides[1]);
        cr_expect_eq(sides[1].received, MESSAGE_LEN);
        close_all(&sides[1], 1);
}

Test(tls, a_new_handshake_displaces_the_one_silent_longest)
{
        struct side sides[6];

        for (size_t i = 0; i < 6; i += 2) {
                open_pair(&sides[i]);
                secure(&sides[i], trusting, false, NULL);
        }
        secure(&sides[5], trusting, true, NULL);
        await(&sides[4].is_done);
        cr_expect_str_eq(sides[4].error, "");
        cr_expect_str_eq(sides[0].error, "tls: handshake timed out");
        cr_expect_not(sides[2].is_done);
        close_all(sides, 6);
}

Test(tls, a_stream_may_be_closed_while_a_thread_works_on_it)
{
        struct side sides[2];

        open_pair(sides);
        secure(&sides[0], trusting, true, NULL);
        uv_run(&loop, UV_RUN_NOWAIT);
        close_all(sides, 2);
        cr_expect_not(sides[0].is_done);
}
