#include <errno.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

#include "control/cluster/ca/ca_internal.h"

json_t *ca_active_root(const json_t *state)
{
        json_t *root;
        size_t i;

        json_array_foreach(json_object_get(state, "Roots"), i, root)
        {
                if (json_schema_bool(root, "Active"))
                        return root;
        }
        return NULL;
}

const char *ca_trust_domain(const json_t *state, char out[SPIFFE_PART_SIZE])
{
        snprintf(out, SPIFFE_PART_SIZE, "%.200s.consul", json_text(state, "ClusterID"));
        return out;
}

int ca_stored(int ret, struct error *error)
{
        return ret < 0 ? error_format(error, "out of memory") : 0;
}

int ca_append_pem(json_t *text, const char *pem)
{
        bool is_ended = *pem == '\0' || pem[strlen(pem) - 1] == '\n';
        json_t *joined = json_pack("s++", json_string_value(text), pem, is_ended ? "" : "\n");
        int ret = json_string_set(text, json_string_value(joined));

        json_decref(joined);
        return ret < 0 ? -ENOMEM : 0;
}

json_t *ca_trusted_pem(const json_t *state)
{
        const json_t *roots = json_object_get(state, "Roots");
        json_t *text = json_string("");

        for (size_t i = 0; i < json_array_size(roots); i++)
                ca_append_pem(text, json_text(json_array_get(roots, i), "RootCert"));
        return text;
}

int ca_settings_of(const json_t *state, struct ca_settings *out, struct error *error)
{
        struct error why;

        if (ca_settings_read(json_object_get(state, "Config"), out, &why) == 0)
                return 0;
        error_format(error, "error configuring provider: %s", why.text);
        return -EINVAL;
}

json_t *ca_key_for(const struct ca_settings *settings, struct error *error)
{
        if (*settings->private_key != '\0')
                return json_string(settings->private_key);
        return pki_key_create(settings->key_type, (unsigned)settings->key_bits, error);
}

json_t *ca_own_names(const json_t *state)
{
        char domain[SPIFFE_PART_SIZE];

        return json_pack("{s[s+]}", "URIs", "spiffe://", ca_trust_domain(state, domain));
}

const char *ca_common_name(const json_t *state, const char *prefix, char out[CA_COMMON_NAME_SIZE])
{
        unsigned unique = 0;

        gnutls_rnd(GNUTLS_RND_NONCE, &unique, sizeof(unique));
        snprintf(out, CA_COMMON_NAME_SIZE, "%.3s-%08x.consul.ca.%.8s.consul", prefix, unique,
                 json_text(state, "ClusterID"));
        return out;
}

static int check_provider(const char *provider, struct error *error)
{
        if (strcmp(provider, "vault") == 0 || strcmp(provider, "aws-pca") == 0)
                return error_format(
                    error,
                    "could not initialize provider: Lictor has no CA provider \"%s\"; give the "
                    "provider \"consul\" a PrivateKey and RootCert instead",
                    provider);
        if (strcmp(provider, "consul") != 0)
                return error_format(error,
                                    "could not initialize provider: unknown CA provider \"%.80s\"",
                                    provider);
        return 0;
}

// The built-in provider has no state but the texts that Config.test_state gives it.
static json_t *provider_state(const json_t *state, const json_t *config)
{
        json_t *given = json_object_get(config, "test_state"), *texts, *value;
        const char *key;

        if (!json_is_object(given))
                return json_incref(json_object_get(state, "State"));
        texts = json_object();
        json_object_foreach(given, key, value)
        {
                if (json_is_string(value))
                        json_object_set(texts, key, value);
        }
        return texts;
}

int ca_configure(json_t *state, const json_t *configuration, struct error *error)
{
        const json_t *given_state = json_object_get(configuration, "State");
        json_t *config = json_object_get(configuration, "Config");
        struct ca_settings before, after;
        bool rotates;

        if (json_object_size(given_state) > 0 &&
            !json_equal(given_state, json_object_get(state, "State")))
                return error_raise(error, ERROR_CA_READ_ONLY, "%s",
                                   error_of(ERROR_CA_READ_ONLY)->text);
        if (check_provider(json_text(configuration, "Provider"), error) < 0 ||
            ca_settings_of(configuration, &after, error) < 0)
                return -EINVAL;
        // Settings that came with an archive may be invalid here, and must be replaceable.
        rotates =
            ca_settings_of(state, &before, error) < 0 || !ca_settings_same_key(&before, &after);
        return ca_stored(
            json_object_update_new(
                state,
                json_pack("{ss sO? so? sb sb sb}", "Provider", "consul", "Config",
                          json_is_object(config) ? config : NULL, "State",
                          provider_state(state, config), "ForceWithoutCrossSigning",
                          json_schema_bool(configuration, "ForceWithoutCrossSigning"), CA_ROTATES,
                          rotates, CA_CANNOT_CROSS_SIGN, before.refuses_cross_signing)),
            error);
}
