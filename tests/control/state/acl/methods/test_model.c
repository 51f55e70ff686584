#include "control/base/json/json_text.h"
#include "control/base/text/timestamp.h"
#include "control/state/acl/methods/grant.h"
#include "control/state/acl/methods/request.h"
#include "control/state/acl/methods/templates.h"
#include "control/wire/consul_codec/acl_json.h"
#include "lictor/bytes.h"
#include "tests/control/state/acl/methods/quoted.h"

#define SECRET "aaaaaaaa-0000-0000-0000-000000000001"

static struct store *store;
static struct acl_model *model;
static struct acl_compiler compiler = {.datacenter = "dc1"};
static struct error last_error;
static time_t now_s = 1000000000;

static void ignore(void *arg)
{
        (void)arg;
}

static enum acl_outcome prepare(struct acl_request *request, const struct acl_method *method,
                                const char *text)
{
        static unsigned serial;
        json_t *args = quoted(text);
        enum acl_outcome outcome;

        *request = (struct acl_request){.method = method,
                                        .model = model,
                                        .store = store,
                                        .args = args,
                                        .datacenter = "dc1",
                                        .in_primary = true,
                                        .has_local_tokens = true,
                                        .now = {now_s, 0}};
        for (size_t i = 0; i < 2; i++)
                snprintf(request->fresh_ids[i], UUID_SIZE, "%08x-0000-4000-8000-000000000000",
                         ++serial);
        outcome = method->run(request);
        last_error = request->error;
        json_decref(args);
        return outcome;
}

static bool apply(struct acl_request *take_request)
{
        bool held;

        store_begin(store, store_applied_index(store) + 1);
        held = command_documents_apply(
            &(struct command_documents){take_request->ops, (uint32_t)take_request->op_count},
            store);
        store_commit(store);
        acl_request_fini(take_request);
        return held;
}

// returns  the error, or "".
static const char *run(const struct acl_method *method, const char *args)
{
        struct acl_request request;
        enum acl_outcome outcome;

        do {
                outcome = prepare(&request, method, args);
                if (outcome == ACL_FAILED)
                        request.op_count = 0;
                cr_assert(apply(&request));
        } while (outcome == ACL_PARTLY_DONE);
        return last_error.text;
}

static void set_token(const char *args)
{
        cr_assert_str_empty(run(acl_method_find("ACL.TokenSet"), args));
}

static void setup(void)
{
        store = store_create();
        model = acl_model_create(store, compiler.key, ignore, NULL);
        acl_compiler_init(&compiler);
        cr_assert_str_empty(run(&acl_initialize, "{'Secret':'root'}"));
}

static void teardown(void)
{
        acl_model_destroy(model);
        acl_compiler_fini(&compiler);
        store_destroy(store);
}

TestSuite(tokens, .init = setup, .fini = teardown);

Test(tokens, a_token_is_checked_before_it_is_stored)
{
        static const char *const cases[][2] = {
            {"'ExpirationTTL':'1m'", ""},
            {"'ExpirationTTL':'59.999s'", "less than 1m0s"},
            {"'ExpirationTTL':9223372036854775807", ""},
            {"'ExpirationTTL':-1", "should be > 0"},
            {"'ExpirationTime':'1969-01-01T00:00:00Z'", "before CreateTime"},
            {"'ExpirationTime':'0001-01-01T00:00:00Z'", ""},
            {"'SecretID':'root'", "not a valid UUID"},
            {"'Policies':[{}]", "No such ACL policy"},
            {"'ServiceIdentities':[{'ServiceName':'a\\' {}'}]", "invalid name"},
            {"'TemplatedPolicies':[{'TemplateName':'builtin/node'}]", "name is required"},
            {"'TemplatedPolicies':[{'TemplateName':'builtin/dns'}]", ""},
        };
        char args[256];

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                snprintf(args, sizeof(args), "{'ACLToken':{%s}}", cases[i][0]);
                run(acl_method_find("ACL.TokenSet"), args);
                cr_expect(*cases[i][1] != '\0' ? strstr(last_error.text, cases[i][1]) != NULL
                                               : *last_error.text == '\0',
                          "%s: %s", args, last_error.text);
        }
}

Test(tokens, of_two_changes_that_claim_the_same_one_is_refused)
{
        static const char *const cases[][2] = {
            {"ACL.TokenSet", "{'ACLToken':{'SecretID':'" SECRET "'}}"},
            {"ACL.PolicySet", "{'Policy':{'Name':'a'}}"},
            {"ACL.RoleSet", "{'Role':{'Name':'a'}}"},
        };
        struct acl_request first, second;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_assert_eq(prepare(&first, acl_method_find(cases[i][0]), cases[i][1]), ACL_DONE);
                cr_assert_eq(prepare(&second, acl_method_find(cases[i][0]), cases[i][1]), ACL_DONE);
                cr_assert(apply(&first));
                cr_assert_not(apply(&second));
        }
}

Test(tokens, expired_ones_are_reaped_and_reported)
{
        uint64_t before;
        json_t *changes;

        set_token("{'ACLToken':{'SecretID':'" SECRET "','ExpirationTTL':'61s'}}");
        for (unsigned i = 0; i < 2 * ACL_CHANGES_KEPT; i++)
                set_token("{'ACLToken':{'ExpirationTTL':'60s'}}");
        before = acl_model_change_index(model);
        cr_assert_eq(before, 1, "new tokens outdate nothing");
        now_s += 60;
        run(&acl_reap, "{}");
        cr_assert_eq(acl_model_expiries(model)->count, 1);
        cr_assert_eq(acl_model_changes(model, before), json_null());

        before = acl_model_change_index(model);
        now_s++;
        cr_assert_str_eq(run(acl_method_find("ACL.TokenRead"), "{'TokenID':'" SECRET "'}"),
                         "token has expired: ACL not found");
        run(&acl_reap, "{}");
        cr_assert_null(acl_model_find(model, ACL_TOKENS, SECRET));
        changes = acl_model_changes(model, before);
        cr_assert_eq(json_array_size(changes), 1);
        json_decref(changes);
}

Test(tokens, the_anonymous_secret_resolves_before_its_token_is_stored)
{
        const struct acl_method *method = acl_method_find("ACL.TokenRead");

        run(&acl_replicate, "{'Keep':{}}");
        cr_assert_null(acl_model_find(model, ACL_TOKENS, ACL_ANONYMOUS_SECRET));
        cr_assert_str_empty(run(method, "{'TokenID':'anonymous','Grant':true}"));
        cr_assert_str_not_empty(run(method, "{'TokenID':'root','Grant':true}"));
}

Test(tokens, equal_rules_are_compiled_once)
{
        const struct acl_identity *a, *b;

        set_token("{'ACLToken':{'SecretID':'" SECRET
                  "','Policies':[{'Name':'global-management'}],'NodeIdentities':[{'NodeName':'n','"
                  "Datacenter':'dc2'}]}}");
        a = acl_identity_of(&compiler, model, acl_model_find(model, ACL_TOKENS, "root"));
        b = acl_identity_of(&compiler, model, acl_model_find(model, ACL_TOKENS, SECRET));
        cr_assert(a != b && acl_is_management(a) && acl_is_management(b));
        cr_assert_eq(compiler.shared.count, 1);
}

static int gather(void *buffer, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(buffer, bytes, len);
        return 0;
}

Test(tokens, a_restored_state_counts_before_listeners_have_heard_of_it)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct store_state *state;

        store_snapshot_write(store, gather, &bytes);
        run(&acl_replicate, "{'Kind':0,'Keep':{}}");
        set_token("{'ACLToken':{'SecretID':'" SECRET "'}}");
        cr_assert_null(acl_model_find(model, ACL_TOKENS, "root"));
        cr_assert_eq(store_state_decode(bytes.bytes, bytes.len, &state), 0);
        store_adopt(store, state);
        do {
                cr_assert_not_null(acl_model_find(model, ACL_TOKENS, "root"));
                cr_assert_null(acl_model_find(model, ACL_TOKENS, SECRET));
        } while (store_background_step(store));
        byte_buffer_fini(&bytes);
}

Test(tokens, replication_spares_local_tokens_and_takes_no_hidden_secret)
{
        set_token("{'ACLToken':{'SecretID':'" SECRET "','Local':true}}");
        run(&acl_replicate, "{'Kind':0,'Keep':{}}");
        cr_assert_not_null(acl_model_find(model, ACL_TOKENS, SECRET));
        cr_assert_str_not_empty(
            run(&acl_replicate, "{'Set':[{'AccessorID':'a','SecretID':'<hidden>'}]}"));
}

Test(templates, each_gives_rules)
{
        json_t *all = acl_templates(), *value;
        const char *name;

        json_object_foreach(all, name, value)
        {
                json_t *policy = acl_template_policy(name, "web");
                const char *text = json_text(policy, "Rules");
                struct acl_rules rules = {0};

                cr_expect(acl_rules_parse(&rules, text, strlen(text), "", &last_error) == 0 &&
                              rules.count > 0,
                          "%s", name);
                acl_rules_fini(&rules);
                json_decref(policy);
        }
        json_decref(all);
}

Test(acl_json, hashes_and_times_are_binary_on_the_wire)
{
        json_t *value = quoted("[{'Hash':'/wD/"
                               "','CreateTime':'1970-01-01T00:00:00.5Z','MaxTokenTTL':'5m0s','Meta'"
                               ":{'Hash':'x'}}]"),
               *back;
        struct byte_buffer wire = BYTE_BUFFER_INIT;

        acl_json_put(&wire, value);
        cr_assert_not_null(memmem(wire.bytes, wire.len, "\xa3\xff\0\xff", 4));
        cr_assert_not_null(memmem(wire.bytes, wire.len,
                                  "\xaf\1\0\0\0\x0e\x77\x91\xf7\0\x1d\xcd\x65\0\xff\xff", 16));
        back = acl_json_get((struct pack_slice){wire.bytes, (uint32_t)wire.len});
        cr_assert(json_equal(value, back));
        for (uint32_t cut = 0; cut < wire.len; cut++)
                cr_assert_null(acl_json_get((struct pack_slice){wire.bytes, cut}));
        byte_buffer_fini(&wire);
        json_decref(value);
        json_decref(back);
}

Test(timestamp, is_read_strictly_and_written_in_utc)
{
        static const char *const cases[][2] = {
            {"2024-02-29T23:59:50.100-01:30", "2024-03-01T01:29:50.1Z"},
            {"0001-01-01T00:00:00Z", "0001-01-01T00:00:00Z"},
            {"2023-02-29T00:00:00Z", ""},
            {"2024-01-01T00:00:60Z", ""},
            {"2024-01-01T00:00:00", ""},
            {"2024-01-01T00:00:00+01", ""},
        };
        char text[TIMESTAMP_TEXT_MAX];
        struct timespec at;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_str_eq(timestamp_parse(cases[i][0], &at) ? timestamp_format(at, text)
                                                                   : "",
                                 cases[i][1]);
}
