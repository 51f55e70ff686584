#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>

#include "control/wire/http_client/proxy.h"

static void init(struct proxy_settings *proxies, const char *http, const char *https,
                 const char *exceptions)
{
        unsetenv("all_proxy");
        unsetenv("ALL_PROXY");
        unsetenv("HTTPS_PROXY");
        setenv("http_proxy", http, 1);
        setenv("https_proxy", https, 1);
        setenv("no_proxy", exceptions, 1);
        cr_assert_eq(proxy_settings_init(proxies), 0);
}

Test(route, without_proxies_a_urls_own_server_is_reached)
{
        static const struct {
                const char *url, *host, *port;
                bool is_address, is_https;
        } cases[] = {
            {"http://web.test/x", "web.test", "80", false, false},
            {"https://web.test", "web.test", "443", false, true},
            {"http://u:p@Web.test:8080/x", "Web.test", "8080", false, false},
            {"http://10.0.0.1:81/", "10.0.0.1", "81", true, false},
            {"http://127.1/", "127.0.0.1", "80", true, false},
            {"https://[fd00::1]:82/", "fd00::1", "82", true, true},
            {"web.test:83/x", "web.test", "83", false, false},
        };
        struct proxy_settings proxies;
        struct proxy_route route;

        init(&proxies, "", "", "");
        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                cr_assert_eq(proxy_route_find(&proxies, cases[i].url, false, &route), 0, "%s",
                             cases[i].url);
                cr_expect_str_eq(route.host, cases[i].host);
                cr_expect_str_eq(route.port, cases[i].port);
                cr_expect_eq(route.is_address, cases[i].is_address, "%s", cases[i].url);
                cr_expect_eq(route.is_https, cases[i].is_https, "%s", cases[i].url);
                cr_expect_null(route.proxy);
        }
        cr_expect_eq(proxy_route_find(&proxies, "http://a b/", false, &route), -EINVAL);
        proxy_settings_fini(&proxies);
}

Test(route, a_proxy_is_used_but_for_this_host_and_exceptions)
{
        static const struct {
                const char *url, *host, *port;
        } cases[] = {
            {"http://web.test/", "proxy.test", "3128"},
            {"https://web.test/", "10.9.9.9", "1080"},
            {"http://localhost/", "localhost", "80"},
            {"http://127.0.0.1:8500/", "127.0.0.1", "8500"},
            {"https://127.8.9.10/", "127.8.9.10", "443"},
            {"http://[::1]:80/", "::1", "80"},
            {"http://inside.test/", "inside.test", "80"},
            {"http://db.INSIDE.test/", "db.INSIDE.test", "80"},
            {"http://notinside.test/", "proxy.test", "3128"},
            {"http://a.below.test/", "a.below.test", "80"},
            {"http://b.starred.test/", "b.starred.test", "80"},
            {"http://10.1.2.3/", "10.1.2.3", "80"},
            {"http://10.2.2.3/", "proxy.test", "3128"},
            {"http://192.168.7.7/", "192.168.7.7", "80"},
            {"http://[fd00:1::5]/", "fd00:1::5", "80"},
            {"http://[fd00:2::5]/", "proxy.test", "3128"},
        };
        struct proxy_settings proxies;
        struct proxy_route route;

        init(&proxies, "http://proxy.test:3128", "socks5://10.9.9.9",
             "inside.test, .below.test,*.starred.test,10.1.0.0/16 "
             "192.168.7.7,fd00:1::/32,,/9,10.2.0.0/200");
        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                cr_assert_eq(proxy_route_find(&proxies, cases[i].url, false, &route), 0, "%s",
                             cases[i].url);
                cr_expect_str_eq(route.host, cases[i].host, "%s: %s", cases[i].url, route.host);
                cr_expect_str_eq(route.port, cases[i].port, "%s: %s", cases[i].url, route.port);
        }
        cr_expect_str_eq(proxies.https, "socks5h://10.9.9.9");
        cr_assert_eq(proxy_route_find(&proxies, "http://web.test/", true, &route), 0);
        cr_expect_str_eq(route.host, "10.9.9.9");
        cr_expect(!route.is_https);
        proxy_settings_fini(&proxies);

        init(&proxies, "http://proxy.test:3128", "", "*");
        cr_assert_eq(proxy_route_find(&proxies, "http://web.test/", false, &route), 0);
        cr_expect_str_eq(route.host, "web.test");
        proxy_settings_fini(&proxies);
}
