#include "control/cluster/snapshot/consul_ca.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/cluster/ca/ca_state.h"
#include "control/wire/consul_codec/struct_codec.h"

#define SHA256_LEN         32u
#define LEAF_TTL_DEFAULT_S (INT64_C(72) * 3600)

static const char *const root_members[] = {"ID",
                                           "Name",
                                           "SerialNumber",
                                           "SigningKeyID",
                                           "ExternalTrustDomain",
                                           "RootCert",
                                           "IntermediateCerts",
                                           "Active",
                                           "PrivateKeyType",
                                           "PrivateKeyBits",
                                           "CreateIndex",
                                           NULL};
static const char *const configuration_members[] = {
    "ClusterID", "Provider", "Config", "State", "ForceWithoutCrossSigning", NULL};

static json_t *pick(const json_t *from, const char *const names[])
{
        json_t *to = json_object();

        for (size_t i = 0; names[i] != NULL; i++)
                json_object_set(to, names[i], json_object_get(from, names[i]));
        return to;
}

// How long a root is trusted after it has been rotated out.
static int64_t grace_s(const json_t *state)
{
        struct ca_settings settings;
        struct error error;

        if (ca_settings_read(json_object_get(state, "Config"), &settings, &error) < 0)
                return 2 * LEAF_TTL_DEFAULT_S;
        return 2 * settings.leaf_ttl_s;
}

int64_t consul_ca_rotated_s(const json_t *state, const json_t *root)
{
        int64_t until_s = json_schema_int(root, "TrustedUntil");

        return until_s > 0 ? until_s - grace_s(state) : 0;
}

// --- Reading.

static void append(json_t **list, json_t *take_item)
{
        if (*list == NULL)
                *list = json_array();
        json_array_append_new(*list, take_item);
}

int consul_ca_take(struct consul_ca *authority, enum consul_type type, struct pack_slice value)
{
        int64_t rotated_s = consul_time_get(wire_member(value, "RotatedOutAt"));
        struct msgpack_reader r = pack_reader_of(value);
        json_t *record, *root;

        if (wire_get_json(&r, &record) < 0)
                return -EINVAL;
        if (type == CONSUL_CA_ROOT) {
                root = pick(record, root_members);
                // The grace is added when the configuration is known.
                if (rotated_s > 0)
                        json_object_set_new(root, "TrustedUntil", json_integer(rotated_s));
                append(&authority->roots, root);
        } else if (type == CONSUL_CA_PROVIDER) {
                append(&authority->providers, json_incref(record));
        } else {
                json_decref(authority->configuration);
                authority->configuration = pick(record, configuration_members);
        }
        json_decref(record);
        return 0;
}

// The newest provider of the active root. There is none when Vault or AWS keep the key.
static const json_t *find_provider(const json_t *providers, const json_t *active)
{
        const json_t *provider, *found = NULL;
        struct pki_facts facts;
        size_t i;

        json_array_foreach(providers, i, provider)
        {
                if (pki_inspect(json_text(provider, "RootCert"), &facts) &&
                    strcmp(facts.fingerprint, json_text(active, "ID")) == 0 &&
                    json_schema_int(provider, "ModifyIndex") >=
                        json_schema_int(found, "ModifyIndex"))
                        found = provider;
        }
        return found;
}

static void complete(json_t *state, const json_t *providers)
{
        const json_t *provider = find_provider(providers, ca_active_root(state)), *root;
        const char *signer =
            *json_text(provider, "IntermediateCert") != '\0' ? "IntermediateCert" : "RootCert";
        size_t i;

        json_object_set(state, "SigningKey", json_object_get(provider, "PrivateKey"));
        json_object_set(state, "SigningCert", json_object_get(provider, signer));
        json_array_foreach(json_object_get(state, "Roots"), i, root)
        {
                json_t *until = json_object_get(root, "TrustedUntil");

                json_integer_set(until, json_integer_value(until) + grace_s(state));
        }
}

int consul_ca_load(struct consul_ca *take_authority, struct consul_rows *rows)
{
        json_t *state = take_authority->configuration;
        int ret = take_authority->roots != NULL ? -EINVAL : 0;

        json_object_set_new(state, "Roots", take_authority->roots);
        if (ca_active_root(state) != NULL && *json_text(state, "ClusterID") != '\0') {
                complete(state, take_authority->providers);
                ret =
                    consul_rows_json(rows, CA_DOCUMENT_KIND, CA_DOCUMENT_NAME, json_incref(state));
        }
        json_decref(take_authority->providers);
        json_decref(state);
        return ret;
}

// --- Writing.

static json_t *root_of(const json_t *state, const json_t *stored)
{
        int64_t rotated_s = consul_ca_rotated_s(state, stored);
        json_t *root = pick(stored, root_members);
        struct pki_facts facts;

        if (pki_inspect(json_text(stored, "RootCert"), &facts)) {
                json_object_set_new(root, "NotBefore", consul_binary_time(facts.not_before_s, 0));
                json_object_set_new(root, "NotAfter", consul_binary_time(facts.not_after_s, 0));
        }
        if (rotated_s > 0)
                json_object_set_new(root, "RotatedOutAt", consul_binary_time(rotated_s, 0));
        return root;
}

// Consul finds a provider's key by a digest of the settings that it was made for.
static json_t *provider_id(const struct ca_settings *settings, bool is_primary)
{
        json_t *text =
            json_sprintf("%s,%s,%s,%.0f,%s", settings->private_key, settings->root_certificate,
                         settings->key_type, settings->key_bits, is_primary ? "true" : "false");
        uint8_t digest[SHA256_LEN] = {0};
        char id[3 * SHA256_LEN + 1];

        gnutls_hash_fast(GNUTLS_DIG_SHA256, json_string_value(text), json_string_length(text),
                         digest);
        json_decref(text);
        for (size_t i = 0; i < SHA256_LEN; i++)
                snprintf(id + 3 * i, sizeof(id) - 3 * i, "%02x:", digest[i]);
        return json_stringn(id, sizeof(id) - 2);
}

static void put_provider(struct byte_buffer *b, const json_t *state, const struct record *head)
{
        const char *signer = json_text(state, "SigningCert");
        const json_t *active = ca_active_root(state);
        struct ca_settings settings;
        struct error error;
        struct pki_facts facts;
        bool is_primary;

        if (!pki_inspect(signer, &facts) ||
            ca_settings_read(json_object_get(state, "Config"), &settings, &error) < 0)
                return;
        is_primary = strcmp(facts.fingerprint, json_text(active, "ID")) == 0;
        consul_put_json_record(
            b, CONSUL_CA_PROVIDER,
            json_pack("{s:o, s:s, s:s, s:s}", "ID", provider_id(&settings, is_primary),
                      "PrivateKey", json_text(state, "SigningKey"), "RootCert",
                      json_text(active, "RootCert"), "IntermediateCert", is_primary ? "" : signer),
            head);
}

int consul_ca_put(struct byte_buffer *b, const struct document_record *record)
{
        json_t *state = json_read_text(record->document.json), *root;
        size_t i;

        if (state == NULL)
                return -EINVAL;
        json_array_foreach(json_object_get(state, "Roots"), i, root)
        {
                consul_put_json_record(b, CONSUL_CA_ROOT, root_of(state, root), &record->head);
        }
        put_provider(b, state, &record->head);
        consul_put_json_record(b, CONSUL_CA_CONFIG, pick(state, configuration_members),
                               &record->head);
        json_decref(state);
        return 0;
}
