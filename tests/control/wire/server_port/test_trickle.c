// A request that trickles in ends its connection, and one that has arrived may wait for its answer.

#include <criterion/criterion.h>
#include <errno.h>
#include <unistd.h>

#include "control/wire/grpc/grpc_server.h"
#include "control/wire/relay/relay_codec.h"
#include "control/wire/relay/relay_server.h"

#define DRIP_MS  20
#define DRIP_MAX 1500u // less than either request announces

static uv_loop_t loop;
static uv_timer_t pulse;
static struct demux *demux;
static unsigned served, pulses;

static void on_pulse(uv_timer_t *timer)
{
        (void)timer;
        pulses++;
}

static void begin(void)
{
        struct sockaddr_in address;

        signal(SIGPIPE, SIG_IGN);
        cr_assert_eq(uv_loop_init(&loop), 0);
        cr_assert_eq(demux_create(&(struct demux_options){.loop = &loop}, &demux), 0);
        uv_ip4_addr("127.0.0.1", 0, &address);
        cr_assert_eq(demux_listen(demux, (struct sockaddr *)&address), 0);
        uv_timer_init(&loop, &pulse);
        uv_timer_start(&pulse, on_pulse, DRIP_MS, DRIP_MS);
}

static void end(void)
{
        demux_close(demux, NULL, NULL);
        uv_close((uv_handle_t *)&pulse, NULL);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_assert_eq(uv_loop_close(&loop), 0);
}

TestSuite(trickle, .init = begin, .fini = end);

static int connect_and_send(const void *bytes, size_t len)
{
        const int fd = socket(AF_INET, SOCK_STREAM, 0);
        struct sockaddr_in address;

        uv_ip4_addr("127.0.0.1", demux_port(demux), &address);
        cr_assert_eq(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
        cr_assert_eq(write(fd, bytes, len), (ssize_t)len);
        return fd;
}

static bool is_open(int fd)
{
        char bytes[512];
        ssize_t len;

        do
                len = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
        while (len > 0);
        return len < 0 && errno == EAGAIN;
}

static void expect_only_the_trickle_to_end(int whole, int trickle)
{
        for (unsigned sent = 0; is_open(trickle); sent++) {
                cr_assert_lt(sent, DRIP_MAX, "the connection was not ended");
                (void)send(trickle, "", 1, 0);
                for (const unsigned before = pulses; pulses == before;)
                        uv_run(&loop, UV_RUN_ONCE);
        }
        cr_expect(is_open(whole));
        cr_expect_eq(served, 1);
        close(whole);
        close(trickle);
}

static void forget(void *arg)
{
        (void)arg;
}

static void hold_relayed(void *arg, struct relay_incoming *incoming, enum relay_kind kind,
                         const uint8_t *bytes, size_t len)
{
        (void)kind, (void)bytes, (void)len;
        relay_incoming_on_cancel(incoming, forget, arg);
        served++;
}

static int begin_relayed(uint32_t length)
{
        uint8_t bytes[1 + RELAY_HEAD_SIZE + 1] = {DEMUX_RELAY};

        relay_head_encode(&(struct relay_head){length, RELAY_REQUEST, true, 1}, bytes + 1);
        return connect_and_send(bytes, sizeof(bytes));
}

static void accept_relayed(void *server, uv_tcp_t *take_connection, const char *peer)
{
        relay_server_accept(server, take_connection, peer);
}

Test(trickle, between_agents)
{
        const struct log log = {.stream = stderr};
        struct relay_server *server = relay_server_create(&(struct relay_server_options){
            .loop = &loop, .log = &log, .handle = hold_relayed, .sweep_ms = 200});
        int whole;

        demux_register(demux, DEMUX_RELAY, accept_relayed, server);
        whole = begin_relayed(1);
        expect_only_the_trickle_to_end(whole, begin_relayed(4000));
        relay_server_destroy(server);
}

static void hold_grpc(void *owner, struct grpc_call *call, const uint8_t *request, size_t len)
{
        (void)request, (void)len;
        grpc_call_on_cancel(call, forget, owner);
        served++;
}

// The server port's byte, the preface, SETTINGS, and HEADERS for POST http://a/m.
#define GRPC_BEGIN                                                                                 \
        "\x08PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"                                                     \
        "\0\0\0\4\0\0\0\0\0"                                                                       \
        "\0\0\34\1\4\0\0\0\1"                                                                      \
        "\x83\x86\1\1a\4\2/m\x0f\x10\x10"                                                          \
        "application/grpc"

Test(trickle, by_grpc)
{
        // DATA that ends the stream: an empty message; the beginning of one of 4,000 bytes.
        static const char empty[] = GRPC_BEGIN "\0\0\5\0\1\0\0\0\1\0\0\0\0\0";
        static const char partial[] = GRPC_BEGIN "\0\x0f\xa5\0\1\0\0\0\1\0\0\0\x0f\xa0";
        const struct grpc_method method = {"/m", hold_grpc, NULL};
        const struct grpc_server_options options = {.loop = &loop,
                                                    .demux = demux,
                                                    .methods = &method,
                                                    .method_count = 1,
                                                    .patience_ms = 200};
        struct grpc_server *server;
        int whole;

        cr_assert_eq(grpc_server_create(&options, &server), 0);
        whole = connect_and_send(empty, sizeof(empty) - 1);
        expect_only_the_trickle_to_end(whole, connect_and_send(partial, sizeof(partial) - 1));
        cr_expect_geq(pulses, 2, "it was ended at once, as malformed");
        grpc_server_destroy(server);
}
