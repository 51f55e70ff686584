#include "control/api/v1/connect/render.h"

#include <time.h>

#include "control/base/json/json_schema.h"
#include "control/base/text/timestamp.h"
#include "control/wire/pki/pki.h"

#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

// Members that are absent become null.
static json_t *select_members(const json_t *from, const char *const names[])
{
        json_t *to = json_object();

        for (; *names != NULL; names++) {
                json_t *value = json_object_get(from, *names);

                json_object_set(to, *names, value != NULL ? value : json_null());
        }
        return to;
}

json_t *connect_time_text(int64_t unix_s)
{
        char text[TIMESTAMP_TEXT_MAX];

        return json_string(timestamp_format((struct timespec){.tv_sec = unix_s}, text));
}

json_t *connect_render_roots(const json_t *roots, connect_time_fn time_of)
{
        json_t *shaped = select_members(roots, NAMES("ActiveRootID", "TrustDomain")),
               *list = json_array();
        const json_t *given;
        size_t i;

        json_array_foreach(json_object_get(roots, "Roots"), i, given)
        {
                json_t *root = select_members(
                    given,
                    NAMES("ID", "Name", "SerialNumber", "SigningKeyID", "ExternalTrustDomain",
                          "NotBefore", "NotAfter", "RootCert", "IntermediateCerts", "Active",
                          "PrivateKeyType", "PrivateKeyBits", "CreateIndex", "ModifyIndex"));
                struct pki_facts facts;

                pki_inspect(json_text(root, "RootCert"), &facts);
                json_object_update_new(root, json_pack("{sI so so}", "SerialNumber",
                                                       (json_int_t)facts.serial_number, "NotBefore",
                                                       time_of(facts.not_before_s), "NotAfter",
                                                       time_of(facts.not_after_s)));
                json_array_append_new(list, root);
        }
        json_object_set_new(shaped, "Roots", list);
        return shaped;
}

json_t *connect_render_leaf(const json_t *leaf, connect_time_fn time_of)
{
        json_t *shaped = select_members(leaf, NAMES("SerialNumber", "CertPEM", "PrivateKeyPEM",
                                                    "Service", "ServiceURI", "Agent", "AgentURI",
                                                    "ServerURI", "Kind", "KindURI")),
               *value;
        struct pki_facts facts;
        const char *key;
        void *next;

        json_object_foreach_safe(shaped, next, key, value)
        {
                if (json_string_length(value) == 0)
                        json_object_del(shaped, key);
        }
        pki_inspect(json_text(leaf, "CertPEM"), &facts);
        json_object_update_new(shaped,
                               json_pack("{so so sI sI}", "ValidAfter", time_of(facts.not_before_s),
                                         "ValidBefore", time_of(facts.not_after_s), "CreateIndex",
                                         json_schema_int(leaf, "CreateIndex"), "ModifyIndex",
                                         json_schema_int(leaf, "ModifyIndex")));
        return shaped;
}

json_t *connect_render_configuration(const json_t *state)
{
        return select_members(state,
                              NAMES("Provider", "Config", "State", "ForceWithoutCrossSigning",
                                    "CreateIndex", "ModifyIndex"));
}
