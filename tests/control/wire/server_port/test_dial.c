#include <criterion/criterion.h>
#include <stdbool.h>
#include <unistd.h>

#include "control/wire/server_port/dial.h"

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

static const struct {
        const char *text;
        int family; /* 0: refused */
} addresses[] = {
    {"127.0.0.1:8300", AF_INET},
    {"[::1]:8300", AF_INET6},
    {"127.0.0.1:65535", AF_INET},
    {"127.0.0.1:65536", 0},
    {"127.0.0.1:0", 0},
    {"127.0.0.1:", 0},
    {"127.0.0.1:83x", 0},
    {"127.0.0.1: 83", 0},
    {"127.0.0.1:+83", 0},
    {"127.0.0.1", 0},
    {"::1:8300", 0},
    {"[::1:8300", 0},
    {"[127.0.0.1]:8300", 0},
    {"localhost:8300", 0},
    {"[]:1", 0},
    {":1", 0},
    {"", 0},
    {"[0123:4567:89ab:cdef:0123:4567:89ab:cdef:0123:4567:89ab:cdef]:1", 0},
};

Test(dial, addresses_are_read_or_refused)
{
        for (size_t i = 0; i < ARRAY_LEN(addresses); i++) {
                struct sockaddr_storage out = {0};
                bool wanted = addresses[i].family != 0;

                cr_expect_eq(dial_address_parse(addresses[i].text, &out) == 0, wanted, "\"%s\"",
                             addresses[i].text);
                if (wanted)
                        cr_expect_eq(out.ss_family, addresses[i].family, "%s", addresses[i].text);
        }
}

Test(dial, what_is_no_address_is_not_begun)
{
        uv_loop_t loop;

        cr_assert_eq(uv_loop_init(&loop), 0);
        cr_expect_null(dial_start(&loop, "nowhere", &(struct connection_security){0},
                                  &(struct connection_events){0}));
        cr_expect_eq(uv_loop_close(&loop), 0);
}

static bool can_bind_without_a_port(void)
{
        const int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
        const bool can = setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on)) == 0;

        close(fd);
        return can;
}

// Nothing is connected: the destinations are only looked at.
Test(dial, a_source_is_bound_only_where_it_can_reach_the_server)
{
        static const struct {
                const char *source, *to;
                bool lan, binds;
        } cases[] = {
            {"127.0.0.2", "127.0.0.1:1", true, true},
            {"127.0.0.2", "127.0.0.1:1", false, false},
            {"127.0.0.2", "192.0.2.1:1", true, false},
            {"127.0.0.2", "[::1]:1", true, false},
            {"::1", "[2001:db8::1]:1", true, false},
            {"0.0.0.0", "127.0.0.1:1", true, false},
            {"::", "[::1]:1", true, false},
        };
        uv_loop_t loop;

        if (!can_bind_without_a_port())
                cr_skip_test("IP_BIND_ADDRESS_NO_PORT is unknown here, as under qemu-user");
        cr_assert_eq(uv_loop_init(&loop), 0);
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct sockaddr_storage to;
                struct sockaddr_in from = {0};
                int length = sizeof(from);
                uv_tcp_t tcp;

                uv_tcp_init(&loop, &tcp);
                cr_assert_eq(dial_address_parse(cases[i].to, &to), 0);
                dial_set_source(cases[i].source, cases[i].lan, true);
                dial_bind(&tcp, (struct sockaddr *)&to);
                cr_expect_eq(uv_tcp_getsockname(&tcp, (struct sockaddr *)&from, &length) == 0,
                             cases[i].binds, "case %zu", i);
                cr_expect_eq(from.sin_port, 0, "no port is taken before connecting");
                uv_close((uv_handle_t *)&tcp, NULL);
                uv_run(&loop, UV_RUN_DEFAULT);
        }
        cr_expect_eq(uv_loop_close(&loop), 0);
}
