#include <criterion/criterion.h>
#include <string.h>

#include "control/cluster/ca/ca_state.h"
#include "lictor/bytes.h"

#define NOW_S   INT64_C(1800000000)
#define DAY_S   INT64_C(86400)
#define CLUSTER "11111111-2222-3333-4444-555555555555"
#define OURS    "spiffe://" CLUSTER ".consul"
#define WEB     OURS "/ns/default/dc/dc1/svc/web"

static struct error error;
static json_t *kept, *state;

static json_t *keep(json_t *take_value)
{
        json_array_append_new(kept, take_value);
        return take_value;
}

static int configure(json_t *which, json_t *take_config)
{
        int ret = ca_configure(
            which, keep(json_pack("{ss so}", "Provider", "consul", "Config", take_config)), &error);

        return ret < 0 ? ret : ca_primary_update(which, NOW_S, &error);
}

static void set_up(void)
{
        kept = json_array();
        state = keep(json_object());
        cr_assert_eq(configure(state, json_pack("{ss}", "cluster_id", CLUSTER)), 0, "%s",
                     error.text);
}

static void tear_down(void)
{
        json_decref(kept);
}

TestSuite(authority, .init = set_up, .fini = tear_down);

static const char *new_key(const char *type, unsigned bits)
{
        return json_string_value(keep(pki_key_create(type, bits, &error)));
}

static const char *new_csr(const char *key, const char *uri, const char *host)
{
        return json_string_value(keep(pki_request_create(
            key, keep(json_pack("{s[s*] s[s*]}", "URIs", uri, "DNSNames", host)), NULL, &error)));
}

static struct ca_request request_of(const char *csr)
{
        return (struct ca_request){csr, keep(pki_request_names(csr, &error)), "dc1", "consul.",
                                   NOW_S};
}

// returns  the chain; "" after a refusal.
static const char *sign(const json_t *by, const char *uri, const char *host)
{
        const struct ca_request request = request_of(new_csr(new_key("ec", 256), uri, host));

        return json_text(keep(ca_sign_leaf(by, &request, &error)), "CertPEM");
}

static const char *root_of(const json_t *which)
{
        return json_text(ca_active_root(which), "RootCert");
}

Test(authority, requests_are_signed_for_identities_of_this_datacenter_only)
{
        static const struct {
                const char *uri, *host, *refusal;
        } cases[] = {
            {WEB, NULL, NULL},
            {WEB, "server.example.com", NULL},
            {WEB, "*.ingress.consul", NULL},
            {"spiffe://unknown.consul/agent/client/dc/dc1/id/n", "localhost", NULL},
            {NULL, "web", "invalid number of URIs: 0"},
            {"https://web", NULL, "must have 'spiffe' scheme"},
            {OURS, NULL, "must be a service"},
            {OURS "/ns/default/dc/dc2/svc/web", NULL, "different datacenter: dc2, we are dc1"},
            {OURS "/ns/other/dc/dc1/svc/web", NULL, "Enterprise"},
            {"spiffe://a.consul/ns/default/dc/dc1/svc/web", NULL, "different trust domain"},
            {WEB, "SERVER.dc2.consul.", "name of a server"},
            {WEB, "*.dc1.consul", "name of a server"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                const char *leaf = sign(state, cases[i].uri, cases[i].host);

                if (cases[i].refusal == NULL)
                        cr_expect(pki_is_signed_by(leaf, root_of(state)), "%zu: %s", i, error.text);
                else
                        cr_expect(*leaf == '\0' && strstr(error.text, cases[i].refusal) != NULL,
                                  "%zu: %s", i, error.text);
        }
}

Test(authority, weak_and_altered_requests_are_refused)
{
        char altered[PKI_TEXT_MAX], *at;

        cr_expect_null(pki_request_names(new_csr(new_key("rsa", 1024), WEB, NULL), &error));
        snprintf(altered, sizeof(altered), "%s", new_csr(new_key("ec", 256), WEB, NULL));
        at = strstr(altered, "-----END") - 12;
        at -= *at == '\n';
        *at = *at == 'A' ? 'B' : 'A';
        cr_expect_null(pki_request_names(altered, &error));
        cr_expect_str_eq(error.text, "CSR is not signed by its key");
}

Test(authority, bad_settings_are_refused)
{
        static const char *const cases[][3] = {
            {"LeafCertTTL", "59m", "greater or equal than 1h0m0s"},
            {"leafcertttl", "8761h", "less than 8760h0m0s"},
            {"LeafCertTTL", "soon", "error decoding 'LeafCertTTL'"},
            {"IntermediateCertTTL", "215h", "(>=216h0m0s)"},
            {"RootCertTTL", "1h", "root cert ttl: 1h0m0s"},
            {"PrivateKeyType", "dsa", "either 'ec' or 'rsa'"},
            {"PrivateKeyType", "rsa", "2048 or 4096"},
            {"PrivateKeyBits", "255", "EC key length"},
            {"RootCert", "x", "must provide a private key"},
            {"PrivateKey", "x", "error parsing private key"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_expect_lt(configure(keep(json_deep_copy(state)),
                                       json_pack("{ss}", cases[i][0], cases[i][1])),
                             0);
                cr_expect_not_null(strstr(error.text, cases[i][2]), "%zu: %s", i, error.text);
        }
        cr_expect_lt(configure(state, json_pack("{ssss}", "RootCert", root_of(state), "PrivateKey",
                                                new_key("ec", 256))),
                     0);
}

Test(authority, every_curve_makes_a_root)
{
        static const int sizes[] = {224, 384, 521};

        for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
                cr_assert_eq(configure(state, json_pack("{si}", "PrivateKeyBits", sizes[i])), 0,
                             "%s", error.text);
                cr_expect_eq(json_schema_int(ca_active_root(state), "PrivateKeyBits"), sizes[i]);
        }
}

Test(authority, the_old_root_vouches_for_the_new_until_its_leaves_have_expired)
{
        const char *old = root_of(state), *leaf, *link;
        const json_t *roots = json_object_get(state, "Roots");

        cr_assert_eq(configure(state, json_pack("{ss}", "LeafCertTTL", "24h")), 0);
        cr_expect_eq(json_array_size(roots), 1);
        cr_assert_eq(
            configure(state, json_pack("{sssi}", "PrivateKeyType", "rsa", "PrivateKeyBits", 2048)),
            0, "%s", error.text);
        leaf = sign(state, WEB, NULL);
        link = strstr(leaf + 1, "-----BEGIN");
        cr_assert_not_null(link);
        cr_expect(pki_is_signed_by(leaf, root_of(state)) && pki_is_signed_by(leaf, link) &&
                  pki_is_signed_by(link, old));
        cr_expect_not(pki_is_signed_by(leaf, old));
        ca_primary_update(state, NOW_S + 6 * DAY_S, &error);
        cr_expect_eq(json_array_size(roots), 2);
        ca_primary_update(state, NOW_S + 6 * DAY_S + 1, &error);
        cr_expect_eq(json_array_size(roots), 1);
}

Test(authority, a_secondary_renews_its_intermediate_at_half_life)
{
        json_t *primary = keep(json_pack("{ss sO}", "TrustDomain", CLUSTER ".consul", "Roots",
                                         json_object_get(state, "Roots")));
        json_t *secondary = keep(json_object()), *before;
        struct ca_request request;
        const char *intermediate;

        cr_assert_eq(ca_secondary_update(secondary, primary, NOW_S, &error), 0, "%s", error.text);
        request = request_of(json_text(secondary, "CSR"));
        intermediate = json_string_value(keep(ca_sign_intermediate(state, &request, &error)));
        cr_expect_lt(ca_secondary_finish(secondary, root_of(state), &error), 0);
        cr_assert_eq(ca_secondary_finish(secondary, intermediate, &error), 0, "%s", error.text);
        cr_expect(pki_is_signed_by(sign(secondary, WEB, NULL), intermediate));
        before = keep(json_deep_copy(secondary));
        ca_secondary_update(secondary, primary, NOW_S + 182 * DAY_S, &error);
        cr_expect(json_equal(before, secondary));
        ca_secondary_update(secondary, primary, NOW_S + 183 * DAY_S, &error);
        cr_expect_not_null(json_object_get(secondary, "CSR"));
}
