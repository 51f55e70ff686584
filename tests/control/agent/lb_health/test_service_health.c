#include <criterion/criterion.h>
#include <stdio.h>

#include "control/agent/lb_health/probe_text.h"
#include "control/state/store/store_write.h"
#include "lictor/bytes.h"

static struct store *store;
static struct health_source source;
static struct health_view *view;

static void set_up(void)
{
        store = store_create();
        source = (struct health_source){.store = store, .is_ready = true};
        view = health_view_create(&source, &(struct health_selector){"WEB", "", ""});
}

static void tear_down(void)
{
        health_view_destroy(view);
        health_source_set_drained(&source, NULL, 0);
        store_destroy(store);
}

TestSuite(service_health, .init = set_up, .fini = tear_down);

// An instance of web with the weights 4 and 1, and a check of it.
static void set_check(const char *node_name, const char *check_id, const char *status)
{
        struct catalog_node node = CATALOG_NODE_INIT;
        struct catalog_service service = CATALOG_SERVICE_INIT;
        struct catalog_check check = CATALOG_CHECK_INIT;
        struct error error;

        node.name = service.node = check.node = node_name;
        service.id = service.name = check.service_id = "web";
        service.weight_passing = 4;
        service.weight_warning = 1;
        check.id = check_id;
        check.status = status;
        store_begin(store, store_applied_index(store) + 1);
        cr_assert_eq(store_set_node(store, &node, &error), 0);
        cr_assert_eq(store_set_service(store, &service, &error), 0);
        cr_assert_eq(store_set_check(store, &check, &error), 0);
        store_commit(store);
}

static void expect(uint64_t now_ms, const char *wanted)
{
        char line[REFLECT_LINE_MAX + 1];

        line[reflect_agent_line(health_view_read(view, now_ms), line)] = '\0';
        cr_assert_str_eq(line, wanted);
}

Test(service_health, the_weight_is_the_share_that_serves)
{
        expect(0, "down ready\n");
        set_check("a", "c", "passing");
        expect(0, "up ready 100%\n");
        set_check("b", "c", "warning");
        expect(0, "up ready 62%\n");
        source.only_passing = true;
        health_source_touch(&source);
        expect(0, "up ready 50%\n");
        source.is_ready = false;
        expect(0, "\n");
}

Test(service_health, drain_goes_before_down_and_down_before_maint)
{
        set_check("a", "_service_maintenance:web", "critical");
        expect(0, "maint\n");
        set_check("b", "c", "critical");
        health_source_set_drained(&source, (const char *[]){"z", "Web/B", "we"}, 3);
        expect(0, "down ready\n");
        set_check("b", "c", "passing");
        expect(0, "drain up\n");
        set_check("bb", "c", "passing");
        expect(0, "up ready 33%\n");
}

Test(service_health, a_large_service_is_not_walked_for_every_change)
{
        for (unsigned i = 0; i < 2 * HEALTH_INSTANCES_PER_MS; i++) {
                char node[16];

                snprintf(node, sizeof(node), "n%u", i);
                set_check(node, "c", "critical");
        }
        expect(10, "down ready\n");
        set_check("n0", "c", "passing");
        expect(11, "down ready\n");
        expect(12, "up ready 1%\n");
}

Test(service_health, a_node_and_an_id_are_found_in_any_letter_case)
{
        set_check("a", "c", "warning");
        set_check("b", "c", "passing");
        for (unsigned i = 0; i < 3; i++) {
                health_view_destroy(view);
                view =
                    health_view_create(&source, &(struct health_selector){i < 2 ? "web" : "db", "A",
                                                                          i > 0 ? "WEB" : ""});
                expect(0, i < 2 ? "up ready 25%\n" : "down ready\n");
        }
}

Test(service_health, unchanged_drain_keys_keep_the_views)
{
        health_source_set_drained(&source, (const char *[]){"a", "b"}, 2);
        health_source_set_drained(&source, (const char *[]){"B", "a"}, 2);
        cr_expect_eq(source.version, 1);
        health_source_set_drained(&source, (const char *[]){"a", "c"}, 2);
        cr_expect_eq(source.version, 2);
}

Test(probe_text, a_request_is_judged_at_its_last_byte)
{
        static const struct {
                const char *text, *wanted;
        } cases[] = {
            {"web\n", "web||"},
            {"a%2Fb/n/i/d\r\n", "a/b|n|i/d"},
            {"GET /health/web/n?x=/ HTTP/1.1\r\nA: b\r\n\r\n", "web|n|"},
            {"OPTIONS /health/web HTTP/1.0\n\n", "web||"},
            {"\n", "malformed"},
            {"web//x1\n", "malformed"},
            {"web%00x\n", "malformed"},
            {"web/%z\n", "malformed"},
            {"\x16\3\1\n", "malformed"},
            {"GET /health/ HTTP/1.1\r\n\r\n", "malformed"},
            {"GET /v1/kv/a HTTP/1.1\r\n\r\n", "bad_path"},
            {"PUT /health/web HTTP/1.1\r\n\r\n", "bad_method"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                char text[64], got[64];
                const size_t length = (size_t)snprintf(text, sizeof(text), "%s", cases[i].text);
                struct probe_request r;

                for (size_t part = 0; part < length; part++)
                        cr_assert_eq(probe_request_parse(text, part).status, PROBE_INCOMPLETE);
                r = probe_request_parse(text, length);
                if (r.status == PROBE_VALID)
                        snprintf(got, sizeof(got), "%s|%s|%s", r.selector.service, r.selector.node,
                                 r.selector.id);
                cr_assert_str_eq(r.status == PROBE_VALID ? got : probe_status_name(r.status),
                                 cases[i].wanted);
        }
}

Test(probe_text, a_request_may_fill_the_buffer)
{
        char text[PROBE_REQUEST_MAX];

        memset(text, 'a', sizeof(text));
        cr_assert_eq(probe_request_parse(text, sizeof(text) - 1).status, PROBE_INCOMPLETE);
        cr_assert_eq(probe_request_parse(text, sizeof(text)).status, PROBE_TOO_LONG);
        text[sizeof(text) - 1] = '\n';
        cr_assert_eq(probe_request_parse(text, sizeof(text)).status, PROBE_VALID);
}
