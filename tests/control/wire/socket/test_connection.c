#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/wire/socket/connection.h"
#include "control/wire/socket/listener.h"
#include "lictor/bytes.h"
#include "tests/control/wire/tls/self_signed.h"

#define LARGE ((size_t)12 << 20) // more than the kernel holds for a socket

enum event { NONE, CONNECTED, RECEIVED, FLUSH, EXPIRED, ENDED, CLOSED, EVENT_COUNT };

struct side {
        struct connection *connection;
        enum event closes_in;
        bool is_closed;
        size_t count[EVENT_COUNT];
        size_t received, pulled, to_pull;
        int error;
        char text[TLS_ERROR_MAX];
};

// What the server does with the first byte TLS_RPC_BYTE, if the client has TLS at all.
enum mode { PLAIN, TLS, TLS_IGNORED };

static uv_loop_t loop;
static struct listener *listener;
static struct tls_context *tls;
static struct side client, server;
static enum mode mode;
static uint8_t *message;

static void close_side(struct side *side)
{
        if (side->connection != NULL && !side->is_closed)
                connection_close(side->connection);
        side->is_closed = true;
}

static void note(struct side *side, enum event event)
{
        cr_assert_eq(side->is_closed, event == CLOSED, "event %d", event);
        side->count[event]++;
        if (side->closes_in == event)
                close_side(side);
}

static void on_connected(void *arg)
{
        note(arg, CONNECTED);
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct side *side = arg;

        note(side, RECEIVED);
        if (memcmp(bytes, message + side->received, len) != 0)
                cr_assert_fail("wrong bytes after %zu", side->received);
        side->received += len;
}

static size_t take(void *arg, uint8_t *out, size_t size)
{
        struct side *side = arg;
        const size_t left = side->to_pull - side->pulled, len = left < size ? left : size;

        memcpy(out, message + side->pulled, len);
        side->pulled += len;
        return len;
}

static void on_flush(void *arg)
{
        struct side *side = arg;

        note(side, FLUSH);
        connection_pull(side->connection, take);
}

static void on_expired(void *arg)
{
        note(arg, EXPIRED);
}

static void on_ended(void *arg, int error, const char *text)
{
        struct side *side = arg;

        side->error = error;
        snprintf(side->text, sizeof(side->text), "%s", text);
        note(side, ENDED);
}

static void on_closed(void *arg)
{
        note(arg, CLOSED);
}

static struct connection_events events_of(struct side *side)
{
        return (struct connection_events){.arg = side,
                                          .connected = on_connected,
                                          .received = on_received,
                                          .flush = on_flush,
                                          .ended = on_ended,
                                          .closed = on_closed};
}

static void on_accept(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        const struct connection_events events = events_of(&server);

        (void)arg, (void)peer;
        server.connection = connection_adopt(listener_wrap(&loop, take_fd), &events);
        connection_pause(server.connection, mode != PLAIN);
}

static struct tls_context *make_context(void)
{
        struct tls_files *files = calloc(1, sizeof(*files));
        struct tls_context *context;
        struct self_signed own;
        char error[TLS_ERROR_MAX];

        self_signed_make(&own);
        files->settings.is_automatic = true;
        context = tls_context_create(&loop, files, "dc1", "consul");
        cr_assert_eq(tls_context_set_automatic(context,
                                               &(struct tls_automatic){own.certificate, own.key,
                                                                       own.certificate, NULL, true},
                                               error, sizeof(error)),
                     0, "%s", error);
        return context;
}

static void set_up(void)
{
        struct sockaddr_in address;

        signal(SIGPIPE, SIG_IGN);
        uv_loop_init(&loop);
        uv_ip4_addr("127.0.0.1", 0, &address);
        cr_assert_eq(listener_open(&listener,
                                   &(struct listener_options){.loop = &loop, .accept = on_accept},
                                   &address),
                     0);
        tls = make_context();
        message = malloc(LARGE);
        for (size_t i = 0; i < LARGE; i++)
                message[i] = (uint8_t)(i % 251);
}

static void tear_down(void)
{
        listener_close(&listener);
        tls_context_close(tls);
        uv_run(&loop, UV_RUN_DEFAULT);
        free(message);
        if (uv_loop_close(&loop) != 0)
                abort();
}

TestSuite(connection, .init = set_up, .fini = tear_down, .timeout = 60);

#define AWAIT(condition)                                                                           \
        do {                                                                                       \
                while (!(condition))                                                               \
                        uv_run(&loop, UV_RUN_ONCE);                                                \
        } while (0)

static void begin_at(const struct sockaddr_storage *address, enum mode wanted, const char *dc)
{
        const struct connection_target target = {
            .address = (const struct sockaddr *)address,
            .security = {.tls = wanted != PLAIN ? tls : NULL, .datacenter = dc}};
        const struct connection_events events = events_of(&client);

        mode = wanted;
        client = server = (struct side){0};
        cr_assert_eq(connection_open(&loop, &target, &events, &client.connection), 0);
}

// Until the server has accepted. With TLS the client is in its handshake then.
static void accept_client(void)
{
        struct tls_terms terms;
        uint8_t first;
        int fd;

        AWAIT(server.connection != NULL);
        if (mode == PLAIN)
                return;
        uv_fileno((uv_handle_t *)connection_tcp(server.connection), &fd);
        AWAIT(recv(fd, &first, 1, 0) == 1);
        cr_assert_eq(first, TLS_RPC_BYTE);
        if (mode == TLS_IGNORED)
                return;
        cr_assert(tls_context_terms(tls, TLS_RPC, &terms));
        connection_pause(server.connection, false);
        cr_assert_eq(connection_secure(server.connection, tls_context_handshaker(tls), &terms), 0);
}

static void begin(enum mode wanted)
{
        begin_at(listener_address(listener, 0), wanted, "");
}

static void finish(void)
{
        close_side(&client);
        close_side(&server);
        AWAIT(client.count[CLOSED] > 0 && (server.connection == NULL || server.count[CLOSED] > 0));
        uv_run(&loop, UV_RUN_NOWAIT);
        cr_expect_eq(client.count[CLOSED], 1);
}

Test(connection, a_large_request_and_a_large_response_arrive_across_a_shutdown)
{
        for (enum mode m = PLAIN; m <= TLS; m++) {
                begin(m);
                connection_write(client.connection, message, 10);
                connection_write(client.connection, message + 10, LARGE - 10);
                connection_shutdown(client.connection);
                cr_expect_eq(connection_backlog(client.connection), LARGE);
                accept_client();
                AWAIT(server.count[ENDED] > 0);
                cr_expect_eq(server.error, UV_EOF);
                cr_expect_eq(server.received, LARGE);
                server.to_pull = LARGE;
                connection_wake(server.connection);
                AWAIT(client.received == LARGE);
                cr_expect_eq(connection_backlog(client.connection), 0);
                cr_expect_eq(client.count[CONNECTED], 1);
                close_side(&server);
                AWAIT(client.count[ENDED] > 0);
                cr_expect_eq(client.error, UV_EOF);
                finish();
        }
}

Test(connection, output_is_pulled_only_as_fast_as_the_peer_reads)
{
        begin(PLAIN);
        accept_client();
        connection_pause(server.connection, true);
        client.to_pull = LARGE;
        connection_wake(client.connection);
        for (unsigned i = 0; i < 100; i++)
                uv_run(&loop, UV_RUN_NOWAIT);
        cr_expect_eq(server.received, 0);
        cr_expect(client.pulled > 0 && client.pulled < LARGE);
        cr_expect_leq(connection_backlog(client.connection), 65536);
        connection_pause(server.connection, false);
        AWAIT(server.received == LARGE);
        finish();
}

Test(connection, a_refusal_ends_it)
{
        const struct sockaddr_storage address = *listener_address(listener, 0);

        listener_close(&listener);
        begin_at(&address, PLAIN, "");
        cr_expect_eq(client.count[ENDED], 0, "never before return");
        AWAIT(client.count[ENDED] > 0);
        cr_expect_eq(client.error, UV_ECONNREFUSED);
        cr_expect_str_eq(client.text, "connection refused");
        connection_write(client.connection, message, 1);
        finish();
        cr_expect_eq(client.count[CONNECTED], 0);
}

Test(connection, no_event_follows_a_failure_to_begin)
{
        const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};
        const struct connection_events events = events_of(&client);

        cr_expect_lt(connection_open(&loop, &(struct connection_target){.address = &nowhere},
                                     &events, &client.connection),
                     0);
        uv_run(&loop, UV_RUN_NOWAIT);
        cr_expect_null(client.connection);
        cr_expect_eq(client.count[CLOSED], 0);
}

Test(connection, a_failed_handshake_names_its_reason)
{
        begin_at(listener_address(listener, 0), TLS, "dc2");
        accept_client();
        AWAIT(client.count[ENDED] > 0 && server.count[ENDED] > 0);
        cr_expect_eq(client.error, UV_EPROTO);
        cr_expect_str_eq(client.text,
                         "TLS handshake: x509: certificate is not valid for server.dc2.consul");
        finish();
        cr_expect_eq(client.count[CONNECTED] + server.count[CONNECTED], 0);
}

enum phase { CONNECTING, IN_HANDSHAKE, IDLE, WRITING, WRITING_TLS, PHASE_COUNT };

static void reach(enum phase phase)
{
        begin(phase == IN_HANDSHAKE ? TLS_IGNORED : phase == WRITING_TLS ? TLS : PLAIN);
        if (phase > CONNECTING)
                accept_client();
        if (phase < IDLE)
                return;
        AWAIT(client.count[CONNECTED] > 0);
        connection_pause(server.connection, true);
        if (phase == IDLE)
                return;
        connection_write(client.connection, message, LARGE);
        connection_shutdown(client.connection);
        cr_assert_gt(connection_backlog(client.connection), 0);
}

Test(connection, it_can_be_closed_in_every_phase)
{
        for (enum phase phase = CONNECTING; phase < PHASE_COUNT; phase++) {
                reach(phase);
                connection_set_deadline(client.connection, 0);
                connection_wake(client.connection);
                close_side(&client);
                cr_expect_eq(client.count[CLOSED], 0, "never before return");
                connection_write(client.connection, message, 1);
                connection_pause(client.connection, false);
                connection_set_deadline(client.connection, 0);
                connection_wake(client.connection);
                connection_close(client.connection);
                AWAIT(server.connection != NULL);
                finish();
        }
}

Test(connection, the_deadline_ends_every_phase)
{
        for (enum phase phase = CONNECTING; phase < PHASE_COUNT; phase++) {
                reach(phase);
                connection_set_deadline(client.connection, UINT32_MAX);
                connection_set_deadline(client.connection, 0);
                AWAIT(client.count[ENDED] > 0 && server.connection != NULL);
                cr_expect_eq(client.error, UV_ETIMEDOUT);
                cr_expect_str_eq(client.text, "i/o timeout");
                close_side(&server);
                for (unsigned i = 0; i < 10; i++)
                        uv_run(&loop, UV_RUN_NOWAIT);
                cr_expect_eq(client.count[ENDED], 1, "phase %d", phase);
                // Since 1.45 libuv polls before it runs timers, so a connect on loopback may win.
                if (phase != CONNECTING)
                        cr_expect_eq(client.count[CONNECTED], phase >= IDLE ? 1 : 0, "phase %d",
                                     phase);
                finish();
        }
}

Test(connection, the_peer_may_close_in_every_phase)
{
        for (enum phase phase = IN_HANDSHAKE; phase < PHASE_COUNT; phase++) {
                reach(phase);
                // Then only the failed write can tell.
                connection_pause(client.connection, phase >= WRITING);
                close_side(&server);
                AWAIT(client.count[ENDED] > 0);
                cr_expect_eq(client.error == UV_EOF, phase == IDLE, "phase %d", phase);
                finish();
        }
}

Test(connection, every_event_may_close_it)
{
        for (unsigned i = 0; i < 2 * (ENDED - NONE); i++) {
                struct connection_events events = events_of(&client);

                begin(i % 2 ? TLS : PLAIN);
                events.expired = on_expired;
                connection_set_events(client.connection, &events);
                client.closes_in = CONNECTED + i / 2;
                accept_client();
                if (!client.is_closed)
                        connection_set_deadline(client.connection, 0);
                connection_write(server.connection, message, 200000);
                connection_shutdown(server.connection);
                AWAIT(client.is_closed);
                finish();
                cr_expect_eq(client.count[client.closes_in], 1, "row %u", i);
        }
}

Test(connection, a_response_is_received_although_the_request_was_cut_off)
{
        reach(IDLE);
        connection_write(client.connection, message, 1);
        connection_write(server.connection, message, 100);
        close_side(&server);
        for (unsigned i = 0; i < 3; i++)
                connection_write(client.connection, message, 1);
        client.closes_in = ENDED;
        AWAIT(client.is_closed);
        cr_expect_eq(client.received, 100);
        finish();
}

// Unlike a TCP peer, that of a Unix socket can refuse writes and stay connected.
Test(connection, a_peer_that_shuts_its_reading_side_ends_it)
{
        const struct connection_events events = events_of(&client);
        int fds[2];

        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
        cr_assert_eq(write(fds[1], message, 5), 5);
        cr_assert_eq(shutdown(fds[1], SHUT_RD), 0);
        client.connection = connection_adopt(listener_wrap(&loop, fds[0]), &events);
        connection_write(client.connection, message, 1);
        for (unsigned i = 0; i < 10; i++)
                uv_run(&loop, UV_RUN_NOWAIT);
        cr_expect_eq(client.received, 5);
        cr_expect_eq(client.error, UV_EPIPE);
        finish();
        close(fds[1]);
}
