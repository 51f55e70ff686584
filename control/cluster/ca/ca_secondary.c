#include <errno.h>
#include <string.h>

#include "control/cluster/ca/ca_internal.h"
#include "lictor/bytes.h"

// An intermediate is renewed when half of its life is over: no leaf outlives it then.
static bool needs_intermediate(const json_t *state, const json_t *primary, int64_t now_s)
{
        struct pki_facts facts;

        return json_schema_bool(state, CA_ROTATES) ||
               !json_equal(json_object_get(ca_active_root(state), "ID"),
                           json_object_get(ca_active_root(primary), "ID")) ||
               !pki_inspect(json_text(state, "SigningCert"), &facts) ||
               now_s > (facts.not_before_s + CA_BACKDATED_S + facts.not_after_s) / 2;
}

// A root of the primary datacenter as it is kept here, with this datacenter's indexes.
static json_t *adopt_root(const json_t *state, const json_t *theirs)
{
        static const char *const shared[] = {"ID",
                                             "Name",
                                             "SerialNumber",
                                             "SigningKeyID",
                                             "ExternalTrustDomain",
                                             "RootCert",
                                             "IntermediateCerts",
                                             "Active",
                                             "PrivateKeyType",
                                             "PrivateKeyBits"};
        json_t *root = json_object();
        const json_t *ours;
        size_t i;

        for (i = 0; i < ARRAY_LEN(shared); i++)
                json_object_set_new(root, shared[i],
                                    json_deep_copy(json_object_get(theirs, shared[i])));
        json_array_foreach(json_object_get(state, "Roots"), i, ours)
        {
                if (json_equal(json_object_get(ours, "ID"), json_object_get(theirs, "ID")))
                        json_object_set(root, "CreateIndex", json_object_get(ours, "CreateIndex"));
        }
        return root;
}

static int adopt_roots(json_t *state, const json_t *primary)
{
        const char *domain = json_text(primary, "TrustDomain");
        json_t *roots = json_array();
        const json_t *root;
        size_t i;
        int ret =
            json_object_set_new(state, "ClusterID", json_stringn(domain, strcspn(domain, ".")));

        json_array_foreach(json_object_get(primary, "Roots"), i, root)
        {
                ret |= json_array_append_new(roots, adopt_root(state, root));
        }
        return ret | json_object_set_new(state, "Roots", roots);
}

// Agents tell by the active root's SigningKeyID whether their leaves are current.
static int publish_intermediate(json_t *state, struct error *error)
{
        json_t *root = ca_active_root(state);
        struct pki_facts facts;
        int ret;

        pki_inspect(json_text(state, "SigningCert"), &facts);
        ret = json_object_set_new(root, "SigningKeyID", json_string(facts.key_id));
        if (!json_is_array(json_object_get(root, "IntermediateCerts")))
                ret |= json_object_set_new(root, "IntermediateCerts", json_array());
        ret |= json_array_append(json_object_get(root, "IntermediateCerts"),
                                 json_object_get(state, "SigningCert"));
        return ca_stored(ret, error);
}

static int request_intermediate(json_t *state, struct error *error)
{
        char name[CA_COMMON_NAME_SIZE];
        struct ca_settings settings;
        json_t *names, *request;

        if (ca_settings_of(state, &settings, error) < 0 ||
            json_object_set_new(state, "SigningKey", ca_key_for(&settings, error)) < 0)
                return -EINVAL;
        names = ca_own_names(state);
        request = pki_request_create(json_text(state, "SigningKey"), names,
                                     ca_common_name(state, "sec", name), error);
        json_decref(names);
        return json_object_set_new(state, "CSR", request) < 0 ? -EINVAL : 0;
}

int ca_secondary_update(json_t *state, const json_t *primary, int64_t now_s, struct error *error)
{
        bool is_due = needs_intermediate(state, primary, now_s);

        json_object_del(state, CA_ROTATES);
        json_object_del(state, CA_CANNOT_CROSS_SIGN);
        if (ca_active_root(primary) == NULL)
                return error_format(
                    error, "primary datacenter does not have an active root CA for Connect");
        if (ca_stored(adopt_roots(state, primary), error) < 0)
                return -ENOMEM;
        return is_due ? request_intermediate(state, error) : publish_intermediate(state, error);
}

int ca_secondary_finish(json_t *state, const char *intermediate, struct error *error)
{
        json_object_del(state, "CSR");
        // The primary may have rotated its root between the two calls.
        if (!pki_is_signed_by(intermediate, json_text(ca_active_root(state), "RootCert")) ||
            !pki_key_matches(intermediate, json_text(state, "SigningKey")))
                return error_format(error, "could not verify intermediate cert against root");
        if (ca_stored(json_object_set_new(state, "SigningCert", json_string(intermediate)), error) <
            0)
                return -ENOMEM;
        return publish_intermediate(state, error);
}
