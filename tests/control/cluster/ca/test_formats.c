#include <criterion/criterion.h>
#include <string.h>

#include "control/state/records/mesh_key.h"
#include "control/wire/consul_codec/auto_config.h"
#include "control/wire/pki/spiffe.h"
#include "lictor/bytes.h"

Test(spiffe, uris_of_every_kind_are_read_and_written_back)
{
        static const struct {
                const char *uri;
                enum spiffe_kind kind;
                const char *name;
        } cases[] = {
            {"spiffe://a.consul/ns/default/dc/dc1/svc/web", SPIFFE_SERVICE, "web"},
            {"spiffe://a.consul/ns/default/dc/dc1/svc/a%2Fb%20c", SPIFFE_SERVICE, "a/b c"},
            {"spiffe://a.consul/agent/client/dc/dc1/id/n1", SPIFFE_AGENT, "n1"},
            {"spiffe://a.consul/agent/server/dc/dc1", SPIFFE_SERVER, ""},
            {"spiffe://a.consul/gateway/mesh/dc/dc1", SPIFFE_GATEWAY, ""},
            {"spiffe://a.consul", SPIFFE_AUTHORITY, ""},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                char uri[SPIFFE_URI_SIZE];
                struct spiffe_id id;

                cr_assert(spiffe_parse(cases[i].uri, &id), "%s", cases[i].uri);
                cr_expect_eq(id.kind, cases[i].kind);
                cr_expect_str_eq(id.name, cases[i].name);
                cr_assert(spiffe_format(id.kind, id.host, id.datacenter, id.name, uri));
                cr_expect_str_eq(uri, cases[i].uri);
        }
}

Test(spiffe, other_uris_are_refused)
{
        static const char *const cases[] = {"",
                                            "https://a.consul",
                                            "spiffe://",
                                            "spiffe://a",
                                            "spiffe://a.b/",
                                            "spiffe://a.b/ap/",
                                            "spiffe://a.b/ns/n/dc/d/svc/",
                                            "spiffe://a.b/ns/n/dc/d/svc/web/x",
                                            "spiffe://a.b/ns/n/dc/d/svc/web%00x",
                                            "spiffe://a.b/ns/n/dc/d/svc/web%4",
                                            "spiffe://a.b/ns/n/dc/d/svc/web?x"};
        struct spiffe_id id;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_not(spiffe_parse(cases[i], &id), "%s", cases[i]);
}

Test(spiffe, names_have_1_to_255_bytes)
{
        char name[SPIFFE_PART_SIZE + 2] = "", uri[SPIFFE_URI_SIZE];

        for (size_t len = 0; len <= SPIFFE_PART_SIZE; name[len++] = '/')
                cr_expect_eq(spiffe_format(SPIFFE_SERVICE, "a.b", "dc1", name, uri),
                             len > 0 && len < SPIFFE_PART_SIZE, "%zu", len);
}

Test(mesh_key, a_proxy_is_indexed_by_its_own_destination)
{
        static const char *const cases[][2] = {
            {"{\"DestinationServiceName\":\"db\"}", "db"},
            {"{\"Config\":{\"DestinationServiceName\":\"x\"},\"DestinationServiceName\":\"db\"}",
             "db"},
            {"{\"Mode\":\"\\\"{\",\"DestinationServiceName\":\"a\\\"b\"}", "a\"b"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                const struct catalog_service proxy = {
                    .kind = "connect-proxy", .proxy_json = cases[i][0], .connect_json = ""};
                char stored[MESH_KEY_SIZE], asked[MESH_KEY_SIZE];

                cr_assert(mesh_key_of_instance(&proxy, stored));
                mesh_key_of_name(cases[i][1], asked);
                cr_expect_str_eq(stored, asked);
        }
}

Test(auto_config, nested_settings_share_their_messages)
{
        static const uint8_t expected[] = {0x0a, 21,  0x2a, 7,    0x08, 1,    0x42, 3,
                                           0x2a, 1,   't',  0x3a, 10,   0x0a, 5,    0x0a,
                                           1,    'k', 0x18, 1,    0x12, 1,    'j'};
        json_t *settings = json_pack(
            "{sb ss ss sb sb s[s]}", "acl.enabled", true, "acl.tokens.agent", "t", "encrypt", "k",
            "encrypt_verify_incoming", false, "encrypt_verify_outgoing", true, "retry_join", "j");
        json_t *answer = json_pack("{so}", "Settings", settings),
               *read = auto_config_answer_get((struct pack_slice){expected, sizeof(expected)});
        struct byte_buffer b = BYTE_BUFFER_INIT;

        auto_config_answer_put(&b, answer);
        cr_assert_eq(b.len, sizeof(expected));
        cr_expect_arr_eq(b.bytes, expected, b.len);
        cr_expect(json_equal(json_object_get(read, "Settings"), settings));
        byte_buffer_fini(&b);
        json_decref(answer);
        json_decref(read);
}
