#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include <zlib.h>

#include "control/wire/http/http.h"
#include "tests/control/wire/http/exchange.h"

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

// What handlers get as their app: a place for the request that is to be answered later.
struct fixture {
        uv_loop_t loop;
        struct http_server *server;
        uint16_t port;
        uv_timer_t later;
        struct http_request *waiting;
        unsigned cancelled;
        unsigned part, ended; // of a stream
        bool by_hand;         /* the test goes on with a waiting request, not a timer */
};

static void answer_hello(struct http_request *request, void *app)
{
        struct json_writer w;

        (void)app;
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_array(&w);
        json_writer_string(&w, "hello");
        json_writer_end_array(&w);
        http_reply_header_uint(request, "X-Number", 7);
        http_reply_json(request, 200, &w);
}

static void answer_rest(struct http_request *request, void *app)
{
        const char *second = http_request_param_at(request, "tag", 1);

        (void)app;
        http_reply_text(request, 200, "%s|%s|%s", http_request_rest(request),
                        second != NULL ? second : "-",
                        http_request_param_at(request, "tag", 2) != NULL ? "third" : "-");
}

static void answer_body(struct http_request *request, void *app)
{
        size_t len;
        const char *body = http_request_body(request, &len);

        (void)app;
        http_reply_text(request, 200, "%zu:%.*s", len, (int)(len < 32 ? len : 32), body);
}

static void answer_long(struct http_request *request, void *app)
{
        char *data = malloc(20000);

        (void)app;
        memset(data, 'x', 20000);
        http_reply_bytes(request, 200, "text/plain", data, 20000);
}

static void on_later(uv_timer_t *timer)
{
        struct fixture *f = timer->data;

        http_reply_text(f->waiting, 200, "at last");
        f->waiting = NULL;
}

static void answer_later(struct http_request *request, void *app)
{
        struct fixture *f = app;

        f->waiting = request;
        if (!f->by_hand)
                uv_timer_start(&f->later, on_later, 5, 0);
}

static void on_cancel(void *arg)
{
        struct fixture *f = arg;

        f->cancelled++;
}

static void answer_never(struct http_request *request, void *app)
{
        http_request_on_cancel(request, on_cancel, app);
        uv_stop(&((struct fixture *)app)->loop);
}

// A body made while it is sent, in two parts with a pause between them.
static long read_parts(void *arg, char *out, size_t size)
{
        struct fixture *f = arg;

        (void)size;
        if (f->part == 1 && f->waiting != NULL)
                return HTTP_STREAM_WAIT;
        if (f->part == 2)
                return 0;
        memcpy(out, f->part++ == 0 ? "one," : "two.", 4);
        return 4;
}

static void end_parts(void *arg)
{
        struct fixture *f = arg;

        f->ended++;
        uv_timer_stop(&f->later);
}

static void on_more(uv_timer_t *timer)
{
        struct fixture *f = timer->data;
        struct http_request *request = f->waiting;

        f->waiting = NULL;
        http_reply_stream_continue(request);
}

static void answer_stream(struct http_request *request, void *app)
{
        struct fixture *f = app;

        f->part = 0;
        f->waiting = request;
        if (!f->by_hand)
                uv_timer_start(&f->later, on_more, 5, 0);
        http_reply_stream(request, 200, "text/plain", read_parts, end_parts, f);
}

static const struct http_route routes[] = {
    {HTTP_GET | HTTP_HEAD, "/stream", answer_stream, 0, NULL},
    {HTTP_GET, "/hello", answer_hello, 0, NULL},
    {HTTP_GET, "/rest/", answer_rest, 0, NULL},
    {HTTP_PUT | HTTP_POST, "/body", answer_body, 0, NULL},
    {HTTP_PUT, "/small", answer_body, 10, NULL},
    {HTTP_PUT, "/file", answer_body, HTTP_MEMORY_BODY_MAX + 1, NULL},
    {HTTP_GET, "/long", answer_long, 0, NULL},
    {HTTP_GET, "/later", answer_later, 0, NULL},
    {HTTP_GET, "/never", answer_never, 0, NULL},
    {HTTP_GET, "/blocked/one", answer_hello, 0, NULL},
};

static void start(struct fixture *f, struct http_server_config *config)
{
        static const struct http_header headers[] = {{"X-Own", "yes"}};
        static const char *const blocked[] = {"/blocked"};
        struct sockaddr_in address = {.sin_family = AF_INET};
        struct sockaddr_storage storage = {0};
        char error[128];

        memset(f, 0, sizeof(*f));
        uv_loop_init(&f->loop);
        uv_timer_init(&f->loop, &f->later);
        f->later.data = f;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        memcpy(&storage, &address, sizeof(address));
        config->addresses = &storage;
        config->address_count = 1;
        config->routes = routes;
        config->route_count = ARRAY_LEN(routes);
        config->app = f;
        config->headers = headers;
        config->header_count = 1;
        config->blocked = blocked;
        config->blocked_count = 1;
        cr_assert_eq(http_server_create(&f->server, &f->loop, config, error, sizeof(error)), 0,
                     "%s", error);
        f->port = http_server_port(f->server, 0);
        cr_assert_neq(f->port, 0);
}

static void stop(struct fixture *f)
{
        http_server_destroy(f->server);
        uv_close((uv_handle_t *)&f->later, NULL);
        uv_run(&f->loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&f->loop), 0, "handles are left");
}

static const struct {
        const char *method, *target, *headers, *body;
        unsigned status;
        const char *text;
} cases[] = {
    {"GET", "/hello", "", NULL, 200, "[\"hello\"]"},
    {"GET", "/hello?pretty", "", NULL, 200, "[\n    \"hello\"\n]\n"},
    {"GET", "/rest/", "", NULL, 200, "|-|-"},
    {"GET", "/rest/a%2Fb%20c?tag=x&tag=y", "", NULL, 200, "a/b c|y|-"},
    {"PUT", "/body", "", "some text", 200, "9:some text"},
    {"POST", "/body", "", "", 200, "0:"},
    {"PUT", "/small", "", "0123456789", 200, "10:0123456789"},
    {"PUT", "/small", "", "0123456789a", 413,
     "Request body(11 bytes) too large, max size: 10 bytes. "
     "See the limits section of the configuration."},
    {"GET", "/later", "", NULL, 200, "at last"},
    {"GET", "/unknown", "", NULL, 404, ""},
    {"PUT", "/hello", "", "x", 405, "method PUT not allowed"},
    {"BREW", "/hello", "", NULL, 405, "method BREW not allowed"},
    {"OPTIONS", "/body", "", NULL, 200, ""},
    {"OPTIONS", "/unknown", "", NULL, 404, ""},
    {"GET", "/blocked/one", "", NULL, 403, "Endpoint is blocked by agent configuration"},
    {"GET", "/rest//a", "", NULL, 301, "<a href=\"/rest/a\">Moved Permanently</a>.\n\n"},
    {"GET", "/rest/a%01", "", NULL, 400, ""},
    {"GET", "/rest/a%zz", "", NULL, 400, "400 Bad Request"},
};

Test(http_server, requests_get_their_status_and_text)
{
        struct http_server_config config = {0};
        struct fixture f;

        start(&f, &config);
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct exchange got;

                exchange_request(&f.loop, f.port, cases[i].method, cases[i].target,
                                 cases[i].headers, cases[i].body, &got);
                cr_expect_eq(got.status, cases[i].status, "%s %s: %u", cases[i].method,
                             cases[i].target, got.status);
                cr_expect_str_eq(got.body, cases[i].text, "%s %s: %s", cases[i].method,
                                 cases[i].target, got.body);
                cr_expect_str_eq(exchange_header(&got, "X-Own"), "yes");
                cr_expect_str_eq(exchange_header(&got, "Vary"), "Accept-Encoding");
                exchange_fini(&got);
        }
        stop(&f);
}

Test(http_server, headers_say_what_they_should)
{
        struct http_server_config config = {0};
        struct exchange got;
        struct fixture f;

        start(&f, &config);
        exchange_request(&f.loop, f.port, "GET", "/hello", "", NULL, &got);
        cr_expect_str_eq(exchange_header(&got, "Content-Type"), "application/json");
        cr_expect_str_eq(exchange_header(&got, "X-Number"), "7");
        exchange_fini(&got);
        exchange_request(&f.loop, f.port, "HEAD", "/hello", "", NULL, &got);
        cr_expect_eq(got.status, 405);
        cr_expect_str_eq(exchange_header(&got, "Allow"), "OPTIONS,GET");
        exchange_fini(&got);
        exchange_request(&f.loop, f.port, "OPTIONS", "/body", "", NULL, &got);
        cr_expect_str_eq(exchange_header(&got, "Allow"), "OPTIONS,PUT,POST");
        exchange_fini(&got);
        exchange_request(&f.loop, f.port, "GET", "/rest//a%20b?x=y", "", NULL, &got);
        cr_expect_str_eq(exchange_header(&got, "Location"), "/rest/a%20b?x=y");
        exchange_fini(&got);
        stop(&f);
}

Test(http_server, long_answers_are_compressed_for_those_who_accept_it)
{
        static const struct {
                const char *target, *headers;
                bool compressed;
        } rows[] = {
            {"/long", "Accept-Encoding: gzip, deflate\r\n", true},
            {"/long", "Accept-Encoding: gzip;q=0\r\n", false},
            {"/long", "", false},
            {"/hello", "Accept-Encoding: gzip\r\n", false},
        };
        struct http_server_config config = {0};
        struct fixture f;

        start(&f, &config);
        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct exchange got;

                exchange_request(&f.loop, f.port, "GET", rows[i].target, rows[i].headers, NULL,
                                 &got);
                cr_expect_eq(exchange_header(&got, "Content-Encoding") != NULL, rows[i].compressed,
                             "row %zu", i);
                if (rows[i].compressed) {
                        z_stream stream = {.next_in = (Bytef *)got.body,
                                           .avail_in = (uInt)got.body_len};
                        char plain[20001];

                        stream.next_out = (Bytef *)plain;
                        stream.avail_out = sizeof(plain);
                        inflateInit2(&stream, 31);
                        cr_expect_eq(inflate(&stream, Z_FINISH), Z_STREAM_END);
                        cr_expect_eq(stream.total_out, 20000);
                        inflateEnd(&stream);
                }
                exchange_fini(&got);
        }
        stop(&f);
}

Test(http_server, a_chunked_body_beyond_the_limit_is_refused)
{
        static const char bytes[] = "PUT /small HTTP/1.1\r\nHost: t\r\nConnection: close\r\n"
                                    "Transfer-Encoding: chunked\r\n\r\n"
                                    "8\r\n01234567\r\n8\r\n01234567\r\n0\r\n\r\n";
        struct http_server_config config = {0};
        struct exchange got;
        struct fixture f;

        start(&f, &config);
        exchange_bytes(&f.loop, f.port, bytes, sizeof(bytes) - 1, &got);
        cr_expect_eq(got.status, 413, "%u %s", got.status, got.body);
        exchange_fini(&got);
        stop(&f);
}

Test(http_server, a_big_refused_body_is_read_so_that_the_answer_arrives)
{
        struct http_server_config config = {.body_limit = 1000};
        size_t len = 3 << 20;
        char *body = malloc(len + 1);
        struct exchange got;
        struct fixture f;

        memset(body, 'x', len);
        body[len] = '\0';
        start(&f, &config);
        exchange_request(&f.loop, f.port, "PUT", "/body", "", body, &got);
        cr_expect_eq(got.status, 413);
        exchange_fini(&got);
        free(body);
        stop(&f);
}

Test(http_server, bodies_in_files_have_a_bound_together)
{
        static const struct {
                const char *body;
                int status;
        } rows[] = {{"1234", 200}, {"12345", 500}, {"1234", 200}};
        struct http_server_config config = {.body_limit = HTTP_MEMORY_BODY_MAX + 1,
                                            .spool_limit = 4};
        struct exchange got;
        struct fixture f;

        start(&f, &config);
        for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
                exchange_request(&f.loop, f.port, "PUT", "/body", "", rows[i].body, &got);
                cr_expect_eq((int)got.status, rows[i].status, "row %zu", i);
                exchange_fini(&got);
        }
        stop(&f);
}

Test(http_server, a_refused_body_without_end_is_answered)
{
        static const char head[] = "PUT /small HTTP/1.1\r\nHost: t\r\n"
                                   "Transfer-Encoding: chunked\r\n\r\n4800000\r\n";
        struct http_server_config config = {0};
        size_t len = sizeof(head) - 1 + 0x4800000;
        char *bytes = calloc(1, len);
        struct exchange got;
        struct fixture f;

        memcpy(bytes, head, sizeof(head) - 1);
        start(&f, &config);
        exchange_bytes(&f.loop, f.port, bytes, len, &got);
        cr_expect_eq(got.status, 413, "%u", got.status);
        exchange_fini(&got);
        free(bytes);
        stop(&f);
}

Test(http_server, a_body_that_cannot_be_kept_is_refused_with_the_reason)
{
        struct http_server_config config = {0};
        struct rlimit limit;
        struct exchange got;
        struct fixture f;

        // As on a full disk.
        signal(SIGXFSZ, SIG_IGN);
        cr_assert_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
        limit.rlim_cur = 4;
        cr_assert_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
        start(&f, &config);
        exchange_request(&f.loop, f.port, "PUT", "/file", "", "some text", &got);
        cr_expect_eq(got.status, 500, "%u", got.status);
        cr_expect_not_null(strstr(got.body, "File too large"), "%s", got.body);
        exchange_fini(&got);
        stop(&f);
}

Test(http_server, garbage_is_answered_or_closed)
{
        static const char *const inputs[] = {
            "\r\n\r\n\r\n\r\n",
            "GET\r\n\r\n",
            "GET / HTTP/9.9\r\n\r\n",
            "GET /hello HTTP/1.1\r\nHost: a\r\nContent-Length: x\r\n\r\n",
            "PUT /body HTTP/1.1\r\nHost: a\r\nContent-Length: -1\r\n\r\n",
            "PUT /body HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
        };
        struct http_server_config config = {.idle_timeout_s = 1};
        struct exchange got;
        struct fixture f;

        start(&f, &config);
        for (size_t i = 0; i < ARRAY_LEN(inputs); i++) {
                exchange_bytes(&f.loop, f.port, inputs[i], strlen(inputs[i]), &got);
                cr_expect(got.status == 0 || got.status >= 400, "%s: %u", inputs[i], got.status);
                exchange_fini(&got);
        }
        exchange_request(&f.loop, f.port, "GET", "/hello", "", NULL, &got);
        cr_expect_eq(got.status, 200);
        exchange_fini(&got);
        stop(&f);
}

static void connect_to(const struct fixture *f, int *fd, const char *bytes)
{
        struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(f->port)};

        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        *fd = socket(AF_INET, SOCK_STREAM, 0);
        cr_assert_eq(connect(*fd, (struct sockaddr *)&address, sizeof(address)), 0);
        cr_assert_eq(send(*fd, bytes, strlen(bytes), 0), (ssize_t)strlen(bytes));
}

Test(http_server, a_request_that_trickles_in_is_ended)
{
        static const char *const beginnings[] = {
            "GET /hello HTTP/1.1\r\nHost: t\r\nX: ",
            "GET /hello HTTP/1.1\r\nHost: t\r\nContent-Length: 100000\r\n\r\n"};
        struct http_server_config config = {.idle_timeout_s = 2};
        struct fixture f;

        start(&f, &config);
        for (size_t i = 0; i < ARRAY_LEN(beginnings); i++) {
                char text[64] = "";
                ssize_t len = -1;
                int fd;

                connect_to(&f, &fd, beginnings[i]);
                for (unsigned sent = 0; sent < 500 && len < 0; sent++) {
                        (void)send(fd, "x", 1, MSG_NOSIGNAL);
                        usleep(20000);
                        uv_run(&f.loop, UV_RUN_NOWAIT);
                        len = recv(fd, text, sizeof(text) - 1, MSG_DONTWAIT);
                }
                // On a busy machine the idle time may end it first.
                cr_expect(len == 0 || strstr(text, " 408 ") != NULL, "%zu: %s", i, text);
                close(fd);
        }
        stop(&f);
}

Test(http_server, stopping_cancels_those_who_wait)
{
        struct http_server_config config = {0};
        char text[512] = "";
        struct fixture f;
        int fd;

        start(&f, &config);
        connect_to(&f, &fd, "GET /never HTTP/1.1\r\nHost: t\r\n\r\n");
        uv_run(&f.loop, UV_RUN_DEFAULT); // answer_never stops the loop
        cr_expect_eq(f.cancelled, 0);
        stop(&f);
        cr_expect_eq(f.cancelled, 1);
        cr_expect_gt(recv(fd, text, sizeof(text) - 1, 0), 0);
        cr_expect_not_null(strstr(text, " 503 "), "%s", text);
        close(fd);
}

Test(http_server, a_body_is_sent_as_it_is_made)
{
        static const struct {
                const char *line, *body;
        } rows[] = {
            {"GET /stream HTTP/1.1", "4\r\none,\r\n4\r\ntwo.\r\n0\r\n\r\n"},
            {"GET /stream HTTP/1.0", "one,two."},
            {"HEAD /stream HTTP/1.1", ""},
        };
        struct http_server_config config = {0};
        struct fixture f;

        start(&f, &config);
        for (unsigned i = 0; i < ARRAY_LEN(rows); i++) {
                struct exchange got;
                char bytes[128];
                int len = snprintf(bytes, sizeof(bytes),
                                   "%s\r\nHost: t\r\nConnection: close\r\n\r\n", rows[i].line);

                exchange_bytes(&f.loop, f.port, bytes, (size_t)len, &got);
                cr_expect_eq(got.status, 200);
                cr_expect_str_eq(got.body, rows[i].body, "%s: %s", rows[i].line, got.body);
                cr_expect_eq(f.ended, i + 1);
                exchange_fini(&got);
        }
        stop(&f);
}

static void continue_stream(uv_prepare_t *prepare)
{
        const struct fixture *f = prepare->data;

        http_reply_stream_continue(f->waiting);
        uv_close((uv_handle_t *)prepare, NULL);
}

Test(http_server, a_stream_goes_on_as_its_client_sends_something)
{
        static const char question[] = "GET /stream HTTP/1.1\r\nHost: t\r\n\r\n";
        struct http_server_config config = {0};
        char text[1024] = "";
        uv_prepare_t prepare;
        struct fixture f;
        int fd;

        start(&f, &config);
        f.by_hand = true;
        connect_to(&f, &fd, "");
        while (http_server_connections(f.server) == 0)
                uv_run(&f.loop, UV_RUN_ONCE);
        cr_assert_gt(send(fd, question, sizeof(question) - 1, 0), 0);
        while (f.part == 0)
                uv_run(&f.loop, UV_RUN_ONCE);
        // In one turn there may be more to read and the client sends; but there is nothing yet.
        cr_assert_eq(send(fd, "G", 1, 0), 1);
        uv_prepare_init(&f.loop, &prepare);
        prepare.data = &f;
        uv_prepare_start(&prepare, continue_stream);
        uv_run(&f.loop, UV_RUN_ONCE);
        uv_run(&f.loop, UV_RUN_NOWAIT);
        cr_expect_eq(f.ended, 0);
        uv_timer_start(&f.later, on_more, 0, 0);
        while (f.ended == 0)
                uv_run(&f.loop, UV_RUN_ONCE);
        cr_expect_gt(recv(fd, text, sizeof(text) - 1, MSG_DONTWAIT), 0);
        cr_expect_not_null(strstr(text, "4\r\none,\r\n4\r\ntwo.\r\n0\r\n\r\n"), "%s", text);
        close(fd);
        stop(&f);
}

static char *repeat(const char *text, size_t count)
{
        size_t len = strlen(text);
        char *out = malloc(count * len + 1);

        for (size_t i = 0; i < count; i++)
                memcpy(out + i * len, text, len);
        out[count * len] = '\0';
        return out;
}

Test(http_server, long_heads_are_taken_up_to_the_limit_and_refused_with_an_answer)
{
        static const struct {
                size_t limit; // 0: the usual one
                const char *line, *fields;
                size_t line_count, field_count;
                unsigned status;
        } rows[] = {
            {0, "a", "", 900000, 0, 200},
            {0, "a", "", 1100000, 0, 414},
            {0, "", "X: yyyyyyyyyyyyyy\r\n", 0, 50000, 200},
            {0, "", "X: yyyyyyyyyyyyyy\r\n", 0, 60000, 431},
            {5000, "a", "", 8000, 0, 200},
            {5000, "a", "", 10000, 0, 414},
            {5000, "", "X: yyyyyyyyyyyyyy\r\n", 0, 1000, 431},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct http_server_config config = {.header_limit = rows[i].limit};
                char *line = repeat(rows[i].line, rows[i].line_count), *target;
                char *fields = repeat(rows[i].fields, rows[i].field_count);
                struct exchange got;
                struct fixture f;

                start(&f, &config);
                cr_assert_gt(asprintf(&target, "/hello?%s", line), 0);
                exchange_request(&f.loop, f.port, "GET", target, fields, NULL, &got);
                cr_expect_eq(got.status, rows[i].status, "row %zu: %u", i, got.status);
                exchange_fini(&got);
                free(target);
                free(fields);
                free(line);
                stop(&f);
        }
}

// Whole requests, and what the answer begins with.
static const struct {
        const char *bytes, *answer;
} spoken[] = {
    {"GET http://test/rest/a?tag=x&tag=y HTTP/1.1\r\nHost: t\r\n\r\n", "HTTP/1.1 200 OK\r\n"},
    {"GET http://test HTTP/1.1\r\nHost: t\r\n\r\n", "HTTP/1.1 404 Not Found\r\n"},
    {"\r\nGET /hello HTTP/1.1\r\nhost:t\r\n\r\n", "HTTP/1.1 200 OK\r\n"},
    {"GET /hello HTTP/1.1\nHost: t\n\n", "HTTP/1.1 200 OK\r\n"},
    {"GET /hello HTTP/1.0\r\n\r\n", "HTTP/1.1 200 OK\r\n"},
    {"GET /hello HTTP/1.1\r\n\r\n", "HTTP/1.1 400 Bad Request\r\n"},
    {"GET /hello HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", "HTTP/1.1 400 Bad Request\r\n"},
    {"\x16\x03\x01\x02", "HTTP/1.1 400 Bad Request\r\n"}, // TLS
    {"GET /hello HTTP/2.0\r\nHost: a\r\n\r\n", "HTTP/1.1 505 HTTP Version Not Supported\r\n"},
    {"PUT /body HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip\r\n\r\n",
     "HTTP/1.1 501 Not Implemented\r\n"},
    // The length is not to be trusted beside chunks, nor what follows them.
    {"PUT /body HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n"
     "5;x=y\r\nhello\r\n0\r\nX: y\r\n\r\n",
     "HTTP/1.1 200 OK\r\n"},
    {"PUT /body HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
     "HTTP/1.1 400 Bad Request\r\n"},
    {"PUT /body HTTP/1.1\r\nHost: a\r\nConnection: close\r\nExpect: "
     "100-continue\r\nContent-Length: 2\r\n\r\nhi",
     "HTTP/1.1 100 Continue\r\n"},
    {"PUT /small HTTP/1.1\r\nHost: a\r\nConnection: close\r\nExpect: "
     "100-continue\r\nContent-Length: 20\r\n\r\n",
     "HTTP/1.1 413 Request Entity Too Large\r\n"},
};

Test(http_server, http_is_spoken_as_its_standard_says)
{
        struct http_server_config config = {0};
        struct exchange got;
        struct fixture f;

        start(&f, &config);
        for (size_t i = 0; i < ARRAY_LEN(spoken); i++) {
                exchange_bytes(&f.loop, f.port, spoken[i].bytes, strlen(spoken[i].bytes), &got);
                cr_expect_eq(strncmp(got.head, spoken[i].answer, strlen(spoken[i].answer)), 0,
                             "%s: %s", spoken[i].bytes, got.head);
                exchange_fini(&got);
        }
        stop(&f);
}

Test(http_server, a_client_that_went_away_does_not_keep_waiting)
{
        struct http_server_config config = {0};
        struct fixture f;
        int fd;

        start(&f, &config);
        connect_to(&f, &fd, "GET /never HTTP/1.1\r\nHost: t\r\n\r\n");
        uv_run(&f.loop, UV_RUN_DEFAULT); // answer_never stops the loop
        close(fd);
        while (f.cancelled == 0 || http_server_connections(f.server) > 0)
                uv_run(&f.loop, UV_RUN_ONCE);
        cr_expect_eq(f.cancelled, 1);
        stop(&f);
        cr_expect_eq(f.cancelled, 1);
}

Test(http_server, an_answer_that_comes_as_the_connection_seems_idle_is_sent)
{
        struct http_server_config config = {.idle_timeout_s = 1};
        char text[512] = "";
        struct fixture f;
        int fd;

        start(&f, &config);
        f.by_hand = true;
        connect_to(&f, &fd, "GET /later HTTP/1.1\r\nHost: t\r\n\r\n");
        while (f.waiting == NULL)
                uv_run(&f.loop, UV_RUN_ONCE);
        // In one turn of a busy loop the answer is made first, then idle connections are ended.
        uv_timer_start(&f.later, on_later, 980, 0);
        usleep(1100000);
        while (f.waiting != NULL)
                uv_run(&f.loop, UV_RUN_ONCE);
        uv_run(&f.loop, UV_RUN_NOWAIT);
        cr_expect_gt(recv(fd, text, sizeof(text) - 1, MSG_DONTWAIT), 0);
        cr_expect_not_null(strstr(text, "at last"), "%s", text);
        close(fd);
        stop(&f);
}

Test(http_server, only_configured_networks_may_write)
{
        struct sockaddr_in network = {.sin_family = AF_INET};
        struct http_prefix writers[2] = {{.bits = 9}, {.bits = 8}};
        struct http_server_config config = {.writers = writers, .writer_count = 1};
        struct exchange got;
        struct fixture f;

        inet_pton(AF_INET, "127.128.0.0", &network.sin_addr);
        memcpy(&writers[0].address, &network, sizeof(network));
        inet_pton(AF_INET, "127.0.0.0", &network.sin_addr);
        memcpy(&writers[1].address, &network, sizeof(network));
        for (config.writer_count = 1; config.writer_count <= 2; config.writer_count++) {
                start(&f, &config);
                exchange_request(&f.loop, f.port, "PUT", "/body", "", "x", &got);
                cr_expect_eq(got.status, config.writer_count == 1 ? 403 : 200);
                exchange_fini(&got);
                exchange_request(&f.loop, f.port, "GET", "/hello", "", NULL, &got);
                cr_expect_eq(got.status, 200);
                exchange_fini(&got);
                stop(&f);
        }
}

Test(http_server, a_port_in_use_is_reported_in_one_line)
{
        struct http_server_config config = {0};
        struct sockaddr_in address = {.sin_family = AF_INET};
        struct sockaddr_storage storage = {0};
        struct http_server *second;
        char error[128];
        struct fixture f;

        start(&f, &config);
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        address.sin_port = htons(f.port);
        memcpy(&storage, &address, sizeof(address));
        config.addresses = &storage;
        cr_expect_lt(http_server_create(&second, &f.loop, &config, error, sizeof(error)), 0);
        cr_expect_not_null(strstr(error, "127.0.0.1:"), "%s", error);
        cr_expect_not_null(strstr(error, "in use"), "%s", error);
        stop(&f);
}

Test(http_server, connections_beyond_the_limit_are_refused_until_others_end)
{
        struct http_server_config config = {.connection_limit = 2, .idle_timeout_s = 1};
        struct exchange got;
        struct fixture f;
        int idle[2];

        start(&f, &config);
        connect_to(&f, &idle[0], "GET /hello HTTP/1.1\r\nHost: t\r\n\r\n");
        connect_to(&f, &idle[1], "GET /hello HTTP/1.1\r\nHost: t\r\n\r\n");
        while (http_server_connections(f.server) < 2)
                uv_run(&f.loop, UV_RUN_ONCE);
        exchange_request(&f.loop, f.port, "GET", "/hello", "", NULL, &got);
        cr_expect_eq(got.status, 503);
        exchange_fini(&got);
        // Idle ones time out.
        while (http_server_connections(f.server) > 1)
                uv_run(&f.loop, UV_RUN_ONCE);
        exchange_request(&f.loop, f.port, "GET", "/hello", "", NULL, &got);
        cr_expect_eq(got.status, 200);
        exchange_fini(&got);
        close(idle[0]);
        close(idle[1]);
        stop(&f);
}
