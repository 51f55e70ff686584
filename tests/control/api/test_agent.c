#include <criterion/criterion.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "control/state/store/watch.h"
#include "control/wire/http/http.h"
#include "tests/control/api/fixture.h"

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

static const struct {
        const char *method, *target, *body;
        unsigned status;
        const char *want;
} steps[] = {
    {"GET", "/v1/agent/services", NULL, 200, "{}"},
    {"GET", "/v1/agent/checks", NULL, 200, "{}"},
    {"PUT", "/v1/agent/service/register",
     "{\"id\":\"w1\",\"name\":\"web\",\"port\":80,\"enable_tag_override\":true,"
     "\"check\":{\"ttl\":\"60s\"}}",
     200, ""},
    {"GET", "/v1/agent/service/w1", NULL, 200, "~\"EnableTagOverride\":true,\"ContentHash\":\""},
    {"GET", "/v1/agent/service/ghost", NULL, 404, "unknown service ID: ghost"},
    {"GET", "/v1/catalog/service/web", NULL, 200, "~\"ServiceID\":\"w1\""},
    {"GET", "/v1/agent/checks?filter=Type%20==%20ttl", NULL, 200, "~\"CheckID\":\"service:w1\""},
    {"GET", "/v1/health/service/web?passing", NULL, 200, "[]"},
    {"GET", "/v1/agent/health/service/id/w1?format=text", NULL, 503, "critical"},
    {"PUT", "/v1/agent/check/pass/service:w1?note=all%20fine", NULL, 200, ""},
    {"GET", "/v1/health/service/web?passing", NULL, 200, "~\"Output\":\"all fine\""},
    {"PUT", "/v1/agent/check/warn/service:w1", NULL, 200, ""},
    {"GET", "/v1/agent/health/service/name/web?format=text", NULL, 429, "warning"},
    {"PUT", "/v1/agent/check/fail/service:w1", NULL, 200, ""},
    {"GET", "/v1/health/state/critical", NULL, 200, "~\"CheckID\":\"service:w1\""},
    {"PUT", "/v1/agent/check/update/service:w1", "{\"Status\":\"passing\",\"Output\":\"42\"}", 200,
     ""},
    {"PUT", "/v1/agent/check/update/service:w1", "{\"Status\":\"great\"}", 400,
     "Invalid check status: 'great'"},
    {"PUT", "/v1/agent/check/pass/ghost", NULL, 404,
     "Unknown check ID \"ghost\". Ensure that the check ID is passed, not the check name."},
    {"PUT", "/v1/agent/check/deregister/ghost", NULL, 200, ""},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"far\",\"Locality\":{\"Zone\":\"z\"}}", 200,
     ""},
    {"GET", "/v1/agent/service/far", NULL, 200, "~\"Locality\":{\"Region\":\"\",\"Zone\":\"z\"}"},
    {"GET", "/v1/catalog/service/far", NULL, 200, "~\"ServiceMeta\":{},\"ServicePort\":0"},
    {"GET", "/v1/catalog/service/far", NULL, 200, "~\"ServiceLocality\":{\"Zone\":\"z\"}"},
    {"PUT", "/v1/agent/service/deregister/far", NULL, 200, ""},
    {"GET", "/v1/agent/members?filter=Name%20==%20ghost", NULL, 200, "[]"},
    {"PUT", "/v1/agent/service/maintenance/w1?enable=true&reason=upgrade", NULL, 200, ""},
    {"GET", "/v1/agent/checks", NULL, 200, "~\"Notes\":\"upgrade\""},
    {"GET", "/v1/agent/health/service/id/w1?format=text", NULL, 503, "maintenance"},
    {"GET", "/v1/health/service/web?passing", NULL, 200, "[]"},
    {"PUT", "/v1/agent/service/maintenance/w1?enable=false", NULL, 200, ""},
    {"GET", "/v1/agent/health/service/id/w1?format=text", NULL, 200, "passing"},
    {"PUT", "/v1/agent/service/maintenance/w1", NULL, 400, "Missing value for enable"},
    {"PUT", "/v1/agent/service/maintenance/ghost?enable=true", NULL, 404,
     "~Unknown service ID \"ghost\""},
    {"PUT", "/v1/agent/maintenance?enable=perhaps", NULL, 400,
     "Invalid value for enable: \"perhaps\""},
    {"PUT", "/v1/agent/maintenance?enable=1", NULL, 200, ""},
    {"GET", "/v1/agent/checks", NULL, 200, "~for this node, but no reason was provided"},
    {"GET", "/v1/health/service/consul?passing", NULL, 200, "[]"},
    {"PUT", "/v1/agent/maintenance?enable=0", NULL, 200, ""},
    {"PUT", "/v1/agent/service/register", "{}", 400, "Missing service name"},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"x\",\"Colour\":1}", 400,
     "~Request decode failed: "},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"x\",\"Address\":\"0.0.0.0\"}", 400,
     "Invalid service address"},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"x\",\"Weights\":{\"Passing\":-1}}", 400,
     "Invalid Weights: Passing must be greater than 0"},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"x\",\"Port\":3000000000}", 400,
     "Request decode failed: json: cannot unmarshal number into field Port of type int"},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"x\",\"Meta\":{\"a b\":\"c\"}}", 400,
     "~Key contains invalid characters"},
    {"PUT", "/v1/agent/service/register", "{\"Name\":\"x\",\"Check\":{\"Interval\":\"10s\"}}", 400,
     "Invalid check: TTL must be > 0 for TTL checks"},
    {"PUT", "/v1/agent/check/register", "{\"TTL\":\"1s\"}", 400, "Missing check name"},
    {"PUT", "/v1/agent/check/register", "{\"Name\":\"x\",\"TTL\":\"1s\",\"ServiceID\":\"ghost\"}",
     404, "ServiceID \"ghost\" does not exist"},
    {"PUT", "/v1/agent/check/register", "{\"Name\":\"x\",\"TTL\":\"1s\",\"Status\":\"blue\"}", 400,
     "Bad check status"},
    {"PUT", "/v1/agent/check/register", "{\"Name\":\"x\",\"Args\":[\"true\"],\"Interval\":\"1s\"}",
     500,
     "Scripts are disabled on this agent from remote calls; to enable, configure "
     "'enable_script_checks' to true"},
    {"PUT", "/v1/agent/service/deregister/w1", NULL, 200, ""},
    {"PUT", "/v1/agent/service/deregister/w1", NULL, 200, ""},
    {"PUT", "/v1/agent/service/deregister/", NULL, 404, "~Unknown service ID"},
    {"GET", "/v1/agent/checks", NULL, 200, "{}"},
    {"GET", "/v1/catalog/service/web", NULL, 200, "[]"},
    {"GET", "/v1/agent/members?wan=1", NULL, 200, "~\"Name\":\"node1.dc1\""},
    {"GET", "/v1/agent/self", NULL, 200, "~\"check_ttls\":\"0\""},
    {"GET", "/v1/agent/self", NULL, 200, "~\"EnableDebug\":true,"},
    {"GET", "/v1/agent/self", NULL, 200, "~\"ConnectEnabled\":true,"},
    {"GET", "/v1/agent/self", NULL, 200, "~\"PeeringEnabled\":true,"},
    {"GET", "/v1/agent/version", NULL, 200, "~\"LictorVersion\""},
    {"GET", "/v1/agent/host", NULL, 200, "~\"CollectionTime\""},
    {"GET", "/v1/agent/metrics?format=prometheus", NULL, 415,
     "Prometheus is not enabled since its retention time is not positive"},
    {"PUT", "/v1/agent/self", NULL, 405, "method PUT not allowed"},
    {"GET", "/v1/agent/nothing", NULL, 404,
     "Invalid URL path: not a recognized HTTP API endpoint\n"},
};

Test(api_agent, a_conversation_gets_the_expected_answers)
{
        struct fixture f;

        fixture_start(&f, "{}");
        for (size_t i = 0; i < ARRAY_LEN(steps); i++)
                fixture_expect(&f, steps[i].method, steps[i].target, steps[i].body, steps[i].status,
                               steps[i].want);
        fixture_stop(&f);
}

Test(api_agent, an_integer_beyond_63_bits_is_a_float_in_opaque_settings_and_no_port)
{
        struct fixture f;

        fixture_start(&f, "{}");
        fixture_expect(&f, "PUT", "/v1/agent/service/register",
                       "{\"Name\":\"p\",\"Kind\":\"connect-proxy\",\"Port\":1,\"Proxy\":{"
                       "\"DestinationServiceName\":\"w\",\"Config\":{\"n\":18446744073709551615}}}",
                       200, "");
        fixture_expect(&f, "GET", "/v1/agent/service/p", NULL, 200, "~\"n\":1.8446744073709552e19");
        fixture_expect(&f, "PUT", "/v1/agent/service/register",
                       "{\"Name\":\"w\",\"Port\":18446744073709551615}", 400,
                       "~cannot unmarshal number");
        fixture_stop(&f);
}

Test(api_agent, configured_headers_and_blocks_apply)
{
        struct exchange got;
        struct fixture f;

        fixture_start(&f, "{\"http_config\":{\"response_headers\":{\"X-Own\":\"yes\"},"
                          "\"block_endpoints\":[\"/v1/agent/self\"],"
                          "\"allow_write_http_from\":[\"10.0.0.0/8\"]}}");
        fixture_ask(&f, "GET", "/v1/status/leader", NULL, &got);
        cr_expect_str_eq(exchange_header(&got, "X-Own"), "yes");
        exchange_fini(&got);
        fixture_expect(&f, "GET", "/v1/agent/self", NULL, 403,
                       "Endpoint is blocked by agent configuration");
        fixture_expect(&f, "PUT", "/v1/agent/maintenance?enable=1", NULL, 403,
                       "Access is restricted");
        fixture_stop(&f);
}

// Deregisters the service when a request waits for it.
static void on_turn(uv_prepare_t *prepare)
{
        struct fixture *f = prepare->data;

        if (watch_count(local_watches(f->agent.local)) == 0)
                return;
        uv_prepare_stop(prepare);
        local_deregister_service(f->agent.local, "w1", NULL, NULL);
}

Test(api_agent, a_known_hash_waits_for_the_service_to_change)
{
        char target[128], hash[64];
        struct exchange got;
        uv_prepare_t turn;
        struct fixture f;

        fixture_start(&f, "{}");
        fixture_expect(&f, "PUT", "/v1/agent/service/register", "{\"ID\":\"w1\",\"Name\":\"w\"}",
                       200, "");
        fixture_ask(&f, "GET", "/v1/agent/service/w1?hash=other", NULL, &got);
        cr_assert_eq(got.status, 200, "another hash is answered at once");
        snprintf(hash, sizeof(hash), "%s", exchange_header(&got, "X-Consul-ContentHash"));
        exchange_fini(&got);
        snprintf(target, sizeof(target), "/v1/agent/service/w1?wait=10ms&hash=%s", hash);
        fixture_ask(&f, "GET", target, NULL, &got);
        cr_expect_str_eq(exchange_header(&got, "X-Consul-ContentHash"), hash);
        exchange_fini(&got);
        uv_prepare_init(&f.agent.loop, &turn);
        turn.data = &f;
        uv_prepare_start(&turn, on_turn);
        snprintf(target, sizeof(target), "/v1/agent/service/w1?hash=%s", hash);
        fixture_expect(&f, "GET", target, NULL, 404, "unknown service ID: w1");
        cr_expect_eq(watch_count(local_watches(f.agent.local)), 0);
        uv_close((uv_handle_t *)&turn, NULL);
        fixture_stop(&f);
}

Test(api_txn, operations_apply_together_or_not_at_all)
{
        static const struct {
                const char *body;
                unsigned status;
                const char *want;
        } rows[] = {
            {"[{\"Node\":{\"Verb\":\"set\",\"Node\":{\"Node\":\"t\",\"Address\":\"10.6.0.1\"}}},"
             "{\"Service\":{\"Verb\":\"set\",\"Node\":\"t\",\"Service\":{\"Service\":\"s\"}}}]",
             200, "~\"Service\":{\"ID\":\"s\",\"Service\":\"s\",\"Tags\":null,"},
            {"[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"t\",\"CheckID\":\"c\"}}}]", 200,
             "~\"ServiceTags\":null,"},
            {"[{\"Node\":{\"Verb\":\"get\",\"Node\":{\"Node\":\"t\"}}}]", 200,
             "~\"KnownLeader\":true"},
            {"[{\"Node\":{\"Verb\":\"get\",\"Node\":{\"Node\":\"ghost\"}}}]", 409,
             "~{\"OpIndex\":0,\"What\":\"node \\\"ghost\\\" doesn't exist\"}"},
            {"[{\"Service\":{\"Verb\":\"delete\",\"Node\":\"t\",\"Service\":{\"ID\":\"s\","
             "\"Service\":\"s\"}}},{\"Node\":{\"Verb\":\"zap\",\"Node\":{\"Node\":\"t\"}}}]",
             409,
             "{\"Results\":null,\"Errors\":[{\"OpIndex\":1,\"What\":\"unknown Node verb "
             "\\\"zap\\\"\"}]}"},
            {"[{\"Service\":{\"Verb\":\"delete\",\"Node\":\"t\",\"Service\":{\"ID\":\"s\","
             "\"Service\":\"s\"}}}]",
             200, "{\"Results\":[],\"Errors\":null}"},
            {"[{}]", 200, "~\"Results\":[]"},
            {"{}", 400, "~Failed to parse body: "},
            {"[]", 200, "~\"Results\":[]"},
        };
        struct fixture f;

        fixture_start(&f, "{}");
        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
                fixture_expect(&f, "PUT", "/v1/txn", rows[i].body, rows[i].status, rows[i].want);
        fixture_stop(&f);
}

Test(api_query, simple_queries_are_made_read_and_deleted)
{
        struct exchange got;
        char target[128], id[37] = "";
        struct fixture f;

        fixture_start(&f, "{}");
        fixture_ask(&f, "POST", "/v1/query",
                    "{\"Name\":\"q\",\"Service\":{\"Service\":\"web\"},\"DNS\":{\"TTL\":\"10s\"}}",
                    &got);
        cr_assert_eq(got.status, 200, "%s", got.body);
        cr_assert_eq(sscanf(got.body, "{\"ID\":\"%36[^\"]\"}", id), 1, "%s", got.body);
        exchange_fini(&got);
        fixture_expect(&f, "GET", "/v1/query", NULL, 200, "~\"Name\":\"q\"");
        snprintf(target, sizeof(target), "/v1/query/%s", id);
        fixture_expect(&f, "GET", target, NULL, 200, "~\"TTL\":\"10s\"");
        fixture_expect(&f, "PUT", "/v1/catalog/register",
                       "{\"Node\":\"n\",\"Address\":\"10.0.0.1\",\"Service\":{\"Service\":\"web\"},"
                       "\"Check\":{\"CheckID\":\"c\",\"Status\":\"passing\"}}",
                       200, "true");
        fixture_expect(&f, "GET", "/v1/query/q/execute", NULL, 200, "~\"Tags\":null,");
        fixture_expect(&f, "GET", "/v1/query/q/execute", NULL, 200, "~\"ServiceTags\":null,");
        fixture_expect(&f, "GET", "/v1/health/service/web", NULL, 200, "~\"ServiceTags\":[],");
        fixture_expect(&f, "DELETE", target, NULL, 200, "");
        fixture_expect(&f, "GET", target, NULL, 404, "Query not found");
        fixture_expect(&f, "GET", "/v1/query", NULL, 200, "[]");
        fixture_expect(&f, "POST", "/v1/query", "{\"Name\":5}", 400, "~Request decode failed: ");
        fixture_expect(&f, "POST", "/v1/query", "{\"Name\":\"x\"}", 500, NULL);
        fixture_stop(&f);
}

#define QUERY(name, selection)                                                                     \
        "{\"Name\":\"" name "\",\"Service\":{\"Service\":\"web\"," selection "}}"

Test(api_query, those_of_current_clients_are_taken)
{
        static const struct {
                const char *body;
                unsigned status;
                const char *want;
        } rows[] = {
            {QUERY("a", "\"Peer\":\"\",\"SamenessGroup\":\"\",\"Failover\":{\"NearestN\":0,"
                        "\"Datacenters\":null,\"Targets\":null}"),
             200, "~{\"ID\":"},
            {QUERY("b",
                   "\"Failover\":{\"Targets\":[{\"Datacenter\":\"dc8\"},{\"Peer\":\"east\"}]}"),
             200, "~{\"ID\":"},
            {QUERY("b", "\"Failover\":{\"NearestN\":1,\"Targets\":[{\"Datacenter\":\"dc8\"}]}"),
             500,
             "Invalid prepared query: Targets cannot be populated with NearestN or Datacenters"},
            {QUERY("b", "\"Failover\":{\"Targets\":[{\"Planet\":\"mars\"}]}"), 400,
             "~Request decode failed: "},
            {QUERY("b", "\"SamenessGroup\":\"all\""), 500,
             "Invalid prepared query: sameness-groups are an enterprise-only feature"},
            {QUERY("c", "\"Peer\":\"east\""), 200, "~{\"ID\":"},
        };
        struct fixture f;

        fixture_start(&f, "{}");
        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
                fixture_expect(&f, "POST", "/v1/query", rows[i].body, rows[i].status, rows[i].want);
        fixture_expect(&f, "GET", "/v1/query", NULL, 200,
                       "~\"Targets\":[{\"Datacenter\":\"dc8\",\"Peer\":\"\"},{\"Peer\":\"east\","
                       "\"Datacenter\":\"\"}]");
        fixture_stop(&f);
}

static void keep_line(void *arg, const char *line, size_t len)
{
        char *lines = arg;
        size_t used = strlen(lines);

        cr_assert_lt(used + len, 4096);
        memcpy(lines + used, line, len + 1);
}

Test(api_log, each_request_has_a_line_and_failures_say_why)
{
        static const struct {
                const char *target;
                unsigned status;
                const char *wanted, *unwanted;
        } rows[] = {
            {"/v1/kv/none?raw", 404,
             "[DEBUG] agent.http: Request finished: method=GET url=/v1/kv/none?raw from=127.0.0.1:",
             "[ERROR]"},
            {"/v1/catalog/nodes?dc=nosuch&token=secret&stale", 500,
             "[ERROR] agent.http: Request error: method=GET "
             "url=/v1/catalog/nodes?dc=nosuch&token=<hidden>&stale from=127.0.0.1:",
             "secret"},
            {"/v1/catalog/nodes?dc=nosuch", 500, "status=500 error=\"No path to datacenter\"",
             NULL},
            {"/v1/agent/health/service/id/x?format=text", 404, "[DEBUG]", "[ERROR]"},
            {"/favicon.ico", 404, "status=404", "[ERROR]"},
            {"/v1/unheard", 404, "[ERROR]", NULL},
            {"/v1/acl/info/?x", 404, "url=/v1/acl/info/<hidden>?x from", "<hidden><hidden>"},
            {"/v1/acl/info/secret?x", 404, "url=/v1/acl/info/<hidden>?x from", "secret"},
        };
        struct fixture f;

        fixture_start(&f, "{}");
        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                char lines[4096] = "";
                struct log_sink sink = {.level = LOG_LEVEL_DEBUG, .write = keep_line, .arg = lines};

                log_add_sink(&f.log, &sink);
                fixture_expect(&f, "GET", rows[i].target, NULL, rows[i].status, NULL);
                log_remove_sink(&f.log, &sink);
                cr_expect_not_null(strstr(lines, rows[i].wanted), "%s: %s", rows[i].target, lines);
                cr_expect(rows[i].unwanted == NULL || strstr(lines, rows[i].unwanted) == NULL,
                          "%s: %s", rows[i].target, lines);
        }
        fixture_stop(&f);
}

static int begin_waiting(struct fixture *f, unsigned number)
{
        static const char text[] =
            "GET /v1/kv/none?index=9999&wait=60s HTTP/1.1\r\nHost: t\r\n\r\n";
        struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(f->port)};
        struct http_stats stats = {0};
        int fd = socket(AF_INET, SOCK_STREAM, 0);

        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        cr_assert_eq(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
        cr_assert_eq(send(fd, text, sizeof(text) - 1, 0), (ssize_t)sizeof(text) - 1);
        while (stats.requests < number) {
                uv_run(&f->agent.loop, UV_RUN_ONCE);
                api_http_stats(f->agent.api, &stats);
        }
        return fd;
}

Test(api_log, requests_that_end_while_they_wait_are_no_failures)
{
        char lines[4096] = "";
        struct log_sink sink = {.level = LOG_LEVEL_DEBUG, .write = keep_line, .arg = lines};
        struct fixture f;
        int fd;

        fixture_start(&f, "{}");
        log_add_sink(&f.log, &sink);
        // The client gives up.
        close(begin_waiting(&f, 1));
        while (strstr(lines, "Request finished") == NULL)
                uv_run(&f.agent.loop, UV_RUN_ONCE);
        // The agent stops.
        fd = begin_waiting(&f, 2);
        fixture_stop(&f);
        close(fd);
        cr_expect_not_null(strstr(strstr(lines, "Request finished") + 1, "Request finished"));
        cr_expect_null(strstr(lines, "[ERROR]"), "%s", lines);
}
