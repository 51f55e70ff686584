#include <ctype.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <string.h>

#include "control/base/bytes/uuid.h"
#include "control/cluster/ca/ca_internal.h"

#define CROSS_SIGNED_MIN_S (INT64_C(7) * 86400)

// The making of a root. Its JSON members are owned.
struct rotation {
        json_t *state; // borrowed
        struct ca_settings settings;
        int64_t now_s;
        json_t *key, *certificate, *chain;
        struct pki_facts facts;
};

static int found_cluster(json_t *state, struct error *error)
{
        const char *given = json_text(json_object_get(state, "Config"), "cluster_id");
        uint8_t random[16];
        char id[UUID_SIZE];

        if (*given != '\0' && !uuid_is_valid(given))
                return error_format(error, "cluster_id was supplied but was not a valid UUID");
        if (gnutls_rnd(GNUTLS_RND_RANDOM, random, sizeof(random)) < 0)
                return error_format(error, "no random numbers");
        uuid_make(random, id);
        for (size_t i = 0; given[i] != '\0'; i++)
                id[i] = (char)tolower((unsigned char)given[i]);
        return ca_stored(
            json_object_update_new(state, json_pack("{sss[]}", "ClusterID", id, "Roots")), error);
}

static json_t *sign_root(const struct rotation *r, struct error *error)
{
        char name[CA_COMMON_NAME_SIZE];
        json_t *names = ca_own_names(r->state);
        const struct pki_order order = {.role = PKI_ROOT,
                                        .common_name = ca_common_name(r->state, "pri", name),
                                        .names = names,
                                        .issuer_key = json_string_value(r->key),
                                        .not_before_s = r->now_s - CA_BACKDATED_S,
                                        .not_after_s =
                                            r->now_s - CA_BACKDATED_S + r->settings.root_ttl_s};
        json_t *certificate = pki_issue(&order, error);

        json_decref(names);
        return certificate;
}

static int make_root(struct rotation *r, struct error *error)
{
        const char *given = r->settings.root_certificate;

        r->key = ca_key_for(&r->settings, error);
        if (r->key == NULL)
                return -EINVAL;
        r->certificate = *given != '\0' ? json_string("") : sign_root(r, error);
        if (r->certificate == NULL || ca_append_pem(r->certificate, given) < 0)
                return -EINVAL;
        if (!pki_inspect(json_string_value(r->certificate), &r->facts))
                return error_format(error, "no PEM-encoded data found");
        if (strstr(given, "PRIVATE KEY") != NULL)
                return error_format(error, "RootCert is public and must not hold a key");
        if (!r->facts.is_authority)
                return error_format(error, "RootCert is not a CA certificate");
        if (r->facts.not_after_s <= r->now_s)
                return error_format(error, "RootCert has expired");
        if (!pki_key_matches(json_string_value(r->certificate), json_string_value(r->key)))
                return error_format(error, "PrivateKey is not the key of RootCert");
        return 0;
}

// The old root vouches for the new one, so that peers that know only the old accept new leaves.
static int cross_sign(struct rotation *r, struct error *error)
{
        const struct pki_order order = {.role = PKI_CROSS_SIGNED,
                                        .subject = json_string_value(r->certificate),
                                        .issuer = json_text(r->state, "SigningCert"),
                                        .issuer_key = json_text(r->state, "SigningKey"),
                                        .not_before_s = r->now_s - CA_BACKDATED_S,
                                        .not_after_s =
                                            r->now_s + CROSS_SIGNED_MIN_S + r->settings.leaf_ttl_s};

        if (json_schema_bool(r->state, "ForceWithoutCrossSigning"))
                return 0;
        if (json_schema_bool(r->state, CA_CANNOT_CROSS_SIGN) || *order.issuer_key == '\0')
                return error_format(error,
                                    "The current CA Provider does not support cross-signing. "
                                    "You can try again with ForceWithoutCrossSigningSet but "
                                    "this may cause disruption - see documentation for more.");
        r->chain = json_pack("[o]", pki_issue(&order, error));
        return r->chain != NULL ? 0 : -EINVAL;
}

// Removes retired roots whose time is over, and the one with @id, which is about to return.
static void prune(json_t *roots, const char *id, int64_t now_s)
{
        for (size_t i = json_array_size(roots); i-- > 0;) {
                const json_t *root = json_array_get(roots, i);
                int64_t until_s = json_schema_int(root, "TrustedUntil");

                if (!json_schema_bool(root, "Active") &&
                    ((until_s != 0 && until_s < now_s) || strcmp(json_text(root, "ID"), id) == 0))
                        json_array_remove(roots, i);
        }
}

static int activate(const struct rotation *r, struct error *error)
{
        json_t *roots = json_object_get(r->state, "Roots"), *old = ca_active_root(r->state);
        int ret = 0;

        prune(roots, r->facts.fingerprint, r->now_s);
        if (json_array_size(roots) >= CA_ROOTS_MAX)
                return error_format(error, "too many rotations: %d roots are still trusted",
                                    CA_ROOTS_MAX);
        if (old != NULL)
                ret = json_object_update_new(
                    old, json_pack("{sbsI}", "Active", false, "TrustedUntil",
                                   (json_int_t)r->now_s + 2 * r->settings.leaf_ttl_s));
        ret |= json_array_append_new(
            roots,
            json_pack("{ss ss sI ss ss sO sO? sb ss si}", "ID", r->facts.fingerprint, "Name",
                      "Consul CA Primary Cert", "SerialNumber", (json_int_t)r->facts.serial_number,
                      "SigningKeyID", r->facts.key_id, "ExternalTrustDomain",
                      json_text(r->state, "ClusterID"), "RootCert", r->certificate,
                      "IntermediateCerts", r->chain, "Active", true, "PrivateKeyType",
                      r->facts.key_type, "PrivateKeyBits", (int)r->facts.key_bits));
        ret |= json_object_set(r->state, "SigningKey", r->key);
        ret |= json_object_set(r->state, "SigningCert", r->certificate);
        return ca_stored(ret, error);
}

static int rotate(struct rotation *r, struct error *error)
{
        const json_t *old = ca_active_root(r->state);
        struct error why = {.text = "out of memory"};

        if (make_root(r, &why) < 0)
                return error_format(error, "error generating CA root certificate: %s", why.text);
        if (strcmp(json_text(old, "ID"), r->facts.fingerprint) == 0)
                return 0;
        if (old != NULL && cross_sign(r, error) < 0)
                return -EINVAL;
        return activate(r, error);
}

int ca_primary_update(json_t *state, int64_t now_s, struct error *error)
{
        struct rotation r = {.state = state, .now_s = now_s};
        int ret = ca_settings_of(state, &r.settings, error);

        if (ret == 0 && json_object_get(state, "ClusterID") == NULL)
                ret = found_cluster(state, error);
        if (ret == 0 && (ca_active_root(state) == NULL || json_schema_bool(state, CA_ROTATES)))
                ret = rotate(&r, error);
        prune(json_object_get(state, "Roots"), "", now_s);
        json_object_del(state, CA_ROTATES);
        json_object_del(state, CA_CANNOT_CROSS_SIGN);
        json_decref(r.key);
        json_decref(r.certificate);
        json_decref(r.chain);
        return ret;
}
