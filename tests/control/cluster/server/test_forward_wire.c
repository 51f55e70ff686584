#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/server/forward/forward.h"
#include "lictor/bytes.h"

/* What servers of version 0.1 said to each other, in hexadecimal: servers of all versions have to
   understand each other while a cluster is upgraded. */
static const struct {
        enum forward_kind kind;
        enum forward_status status;
        const char *request, *answer;
} recorded[] = {
    {FORWARD_INTRODUCE, FORWARD_OK,
     "0000005b01040000f7a57130631d8cd1000000cb5c0560519da56e6f646531d92431313131313131"
     "312d313131312d343131312d383131312d313131313131313131313131af3132372e302e302e323a"
     "3336303239a3646331a7312e31302e313203c2c2c3cd91f1cff7a57130631d8cd10090",
     "0000005b01840000f7a57130631d8cd1000000cb5c0560519da56e6f646532d92432323232323232"
     "322d313131312d343131312d383131312d313131313131313131313131af3132372e302e302e333a"
     "3336303239a3646331a7312e31302e313203c2c2c2cd91f1cff7a57130631d8cd10090"},
    {FORWARD_READ_INDEX, FORWARD_NOT_LEADER, "0000000101020000f7a57130631d8cd1000000cb649f17ff01",
     "0000000001820100f7a57130631d8cd1000000cb649f17ff"},
    {FORWARD_PROPOSE, FORWARD_OK,
     "0000002001010000f7a57130631d8cd1000000cb649f1801010681a24f709403010095a87265636f"
     "72646564c4072276616c7565220000a0",
     "0000000601810000f7a57130631d8cd1000000cb649f18019508c2a09090"},
    {FORWARD_READ_INDEX, FORWARD_OK, "0000000101020000f7a57130631d8cd1000000cb649f180201",
     "0000000801820000f7a57130631d8cd1000000cb649f18020000000000000008"},
    {FORWARD_OPERATOR, FORWARD_OK,
     "0000000f01030000f7a57130631d8cd1000000cb649f18069302c2ab3132372e302e302e393a31",
     "0000004001830000f7a57130631d8cd1000000cb649f180601f4006164647265737320223132372e"
     "302e302e393a312220776173206e6f7420666f756e6420696e20746865205261667420636f6e6669"
     "6775726174696f6e"},
};

#define ID_AT      16u
#define CLUSTER_ID UINT64_C(0xf7a57130631d8cd1)

/* A server on a loop, and the other side of a connection as bare bytes. */
struct wire {
        uv_loop_t loop;
        uv_timer_t guard;
        uv_tcp_t listener, peer;
        struct log log;
        struct forward *forward;
        struct byte_buffer got;
        char buffer[4096];
        char address[32];
        unsigned handled, answered;
};

static size_t bytes_of(const char *hex, uint8_t out[256])
{
        size_t len = strlen(hex) / 2;

        for (size_t i = 0; i < len; i++) {
                unsigned byte;

                cr_assert_eq(sscanf(hex + 2 * i, "%2x", &byte), 1);
                out[i] = (uint8_t)byte;
        }
        return len;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
        struct wire *w = handle->data;

        (void)suggested;
        *buf = uv_buf_init(w->buffer, sizeof(w->buffer));
}

static void on_read(uv_stream_t *stream, ssize_t got, const uv_buf_t *buf)
{
        struct wire *w = stream->data;

        cr_assert_gt(got, 0, "the connection was closed");
        byte_buffer_append(&w->got, buf->base, (size_t)got);
}

static void say(struct wire *w, const void *bytes, size_t len)
{
        const uv_buf_t buf = uv_buf_init((char *)(uintptr_t)bytes, (unsigned)len);

        cr_assert_eq(uv_try_write((uv_stream_t *)&w->peer, &buf, 1), (int)len);
}

static void hear(struct wire *w, size_t len)
{
        while (w->got.len < len)
                uv_run(&w->loop, UV_RUN_ONCE);
}

static uint64_t on_cluster_id(void *arg)
{
        (void)arg;
        return CLUSTER_ID;
}

// Answers what was recorded, and checks that the request was understood.
static void on_request(void *arg, struct forward_incoming *incoming,
                       const struct forward_head *head, const uint8_t *payload)
{
        struct wire *w = arg;
        uint8_t request[256], answer[256];
        unsigned i = w->handled++;

        cr_expect_eq(head->kind, recorded[i].kind);
        cr_expect_eq(head->cluster_id, CLUSTER_ID);
        cr_expect_eq(head->length, bytes_of(recorded[i].request, request) - FORWARD_HEAD_SIZE);
        cr_expect_eq(memcmp(payload, request + FORWARD_HEAD_SIZE, head->length), 0);
        forward_answer(incoming, recorded[i].status, answer + FORWARD_HEAD_SIZE,
                       bytes_of(recorded[i].answer, answer) - FORWARD_HEAD_SIZE);
}

static void on_guard(uv_timer_t *timer)
{
        (void)timer;
        cr_assert_fail("nothing happened");
}

static void on_connection(uv_stream_t *listener, int status)
{
        struct wire *w = listener->data;

        cr_assert_eq(status, 0);
        cr_assert_eq(uv_accept(listener, (uv_stream_t *)&w->peer), 0);
        uv_read_start((uv_stream_t *)&w->peer, on_alloc, on_read);
}

static void start(struct wire *w)
{
        const struct forward_options options = {.loop = &w->loop,
                                                .log = &w->log,
                                                .arg = w,
                                                .cluster_id = on_cluster_id,
                                                .handle = on_request};
        struct sockaddr_in address;
        int len = sizeof(address);

        *w = (struct wire){.log = {.stream = stderr, .level = LOG_LEVEL_ERROR}};
        cr_assert_eq(uv_loop_init(&w->loop), 0);
        uv_timer_init(&w->loop, &w->guard);
        uv_timer_start(&w->guard, on_guard, 20000, 0);
        uv_tcp_init(&w->loop, &w->listener);
        uv_tcp_init(&w->loop, &w->peer);
        w->listener.data = w->peer.data = w;
        uv_ip4_addr("127.0.0.1", 0, &address);
        cr_assert_eq(uv_tcp_bind(&w->listener, (struct sockaddr *)&address, 0), 0);
        uv_tcp_getsockname(&w->listener, (struct sockaddr *)&address, &len);
        snprintf(w->address, sizeof(w->address), "127.0.0.1:%u", ntohs(address.sin_port));
        w->forward = forward_create(&options);
        cr_assert_not_null(w->forward);
}

static void stop(struct wire *w)
{
        forward_close(w->forward, NULL, NULL);
        uv_close((uv_handle_t *)&w->listener, NULL);
        uv_close((uv_handle_t *)&w->peer, NULL);
        uv_close((uv_handle_t *)&w->guard, NULL);
        uv_run(&w->loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&w->loop), 0);
        byte_buffer_fini(&w->got);
}

static void accept_far(uv_stream_t *listener, int status)
{
        struct wire *w = listener->data;
        uv_tcp_t *tcp = malloc(sizeof(*tcp));

        cr_assert_eq(status, 0);
        uv_tcp_init(&w->loop, tcp);
        cr_assert_eq(uv_accept(listener, (uv_stream_t *)tcp), 0);
        forward_accept(w->forward, tcp, "127.0.0.1");
        w->answered++;
}

static void on_connected(uv_connect_t *request, int status)
{
        cr_assert_eq(status, 0);
        uv_read_start(request->handle, on_alloc, on_read);
}

Test(forward_wire, a_server_of_version_0_1_gets_the_answers_it_knows)
{
        uint8_t request[256], answer[256];
        struct sockaddr_storage address;
        uv_connect_t connect;
        int address_len = sizeof(address);
        struct wire w;

        start(&w);
        cr_assert_eq(uv_listen((uv_stream_t *)&w.listener, 1, accept_far), 0);
        uv_tcp_getsockname(&w.listener, (struct sockaddr *)&address, &address_len);
        uv_tcp_connect(&connect, &w.peer, (struct sockaddr *)&address, on_connected);
        while (w.answered == 0)
                uv_run(&w.loop, UV_RUN_ONCE);
        for (size_t i = 0; i < ARRAY_LEN(recorded); i++) {
                size_t len = bytes_of(recorded[i].request, request);

                // Frames come in pieces of any size.
                for (size_t at = 0; at < len; at += 7) {
                        say(&w, request + at, len - at < 7 ? len - at : 7);
                        uv_run(&w.loop, UV_RUN_NOWAIT);
                }
                len = bytes_of(recorded[i].answer, answer);
                hear(&w, len);
                cr_expect_eq(w.got.len, len);
                cr_expect_eq(memcmp(w.got.bytes, answer, len), 0, "row %zu", i);
                w.got.len = 0;
        }
        stop(&w);
}

static void on_done(void *arg, int error, enum forward_status status, const uint8_t *payload,
                    size_t len)
{
        struct wire *w = arg;
        unsigned i = w->answered++;
        uint8_t answer[256];

        cr_expect_eq(error, 0);
        cr_expect_eq(status, recorded[i].status);
        cr_expect_eq(len, bytes_of(recorded[i].answer, answer) - FORWARD_HEAD_SIZE);
        cr_expect_eq(memcmp(payload, answer + FORWARD_HEAD_SIZE, len), 0);
}

Test(forward_wire, a_server_of_version_0_1_is_asked_as_it_knows)
{
        uint8_t request[256], answer[256];
        struct wire w;

        start(&w);
        cr_assert_eq(uv_listen((uv_stream_t *)&w.listener, 1, on_connection), 0);
        for (size_t i = 0; i < ARRAY_LEN(recorded); i++) {
                size_t len = bytes_of(recorded[i].request, request), first = i == 0;

                forward_send(w.forward, w.address, recorded[i].kind, request + FORWARD_HEAD_SIZE,
                             len - FORWARD_HEAD_SIZE, 60000, on_done, &w);
                hear(&w, first + len);
                cr_expect_eq(w.got.len, first + len);
                cr_expect(!first || w.got.bytes[0] == 0x46, "the byte that tells the protocol");
                // The request id is the asking side's choice.
                len = bytes_of(recorded[i].answer, answer);
                memcpy(answer + ID_AT, w.got.bytes + first + ID_AT, 8);
                memcpy(request + ID_AT, w.got.bytes + first + ID_AT, 8);
                cr_expect_eq(memcmp(w.got.bytes + first, request, w.got.len - first), 0, "row %zu",
                             i);
                w.got.len = 0;
                say(&w, answer, len);
                while (w.answered <= i)
                        uv_run(&w.loop, UV_RUN_ONCE);
        }
        stop(&w);
}
