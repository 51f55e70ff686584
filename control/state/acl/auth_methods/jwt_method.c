// The auth method `jwt`: keys in the configuration, at a JWKS URL, or found by OIDC discovery.

#include "control/base/json/schema_fields.h"
#include "control/state/acl/auth_methods/auth_internal.h"
#include "control/state/acl/auth_methods/jwt.h"
#include "control/state/acl/auth_methods/jwt_claims.h"

static const struct schema_field settings[] = {
    TEXTS("JWTValidationPubKeys"),
    TEXT("JWKSURL"),
    TEXT("JWKSCACert"),
    TEXT("OIDCDiscoveryURL"),
    TEXT("OIDCDiscoveryCACert"),
    TEXTS("JWTSupportedAlgs"),
    TEXT("BoundIssuer"),
    TEXTS("BoundAudiences"),
    TEXT_MAP("ClaimMappings"),
    TEXT_MAP("ListClaimMappings"),
    DURATION("ExpirationLeeway"),
    DURATION("NotBeforeLeeway"),
    DURATION("ClockSkewLeeway"),
    END,
};

static bool has(const json_t *config, const char *name)
{
        return *json_text(config, name) != '\0';
}

static bool check_ca(const json_t *config, const char *ca, const char *url, struct error *error)
{
        if (!has(config, ca))
                return true;
        if (!has(config, url))
                return auth_invalid(error, "'%s' should not be set unless '%s' is set", ca, url);
        return auth_is_ca(json_text(config, ca)) ||
               auth_invalid(error, "error checking %s: could not parse CA PEM value successfully",
                            ca);
}

static bool check_mappings(const json_t *config, const char *name, struct error *error)
{
        json_t *seen = json_object();
        const char *source, *twice = NULL;
        const json_t *target;

        json_object_foreach(json_object_get(config, name), source, target)
        {
                if (json_object_get(seen, json_string_value(target)) != NULL)
                        twice = json_string_value(target);
                json_object_set_new(seen, json_string_value(target), json_true());
        }
        json_decref(seen);
        return twice == NULL ||
               auth_invalid(error, "%s contains multiple mappings for key \"%s\"", name, twice);
}

static bool check(const json_t *config, struct error *error)
{
        const json_t *keys = json_object_get(config, "JWTValidationPubKeys"), *item;
        size_t i;

        if ((json_array_size(keys) > 0) + has(config, "JWKSURL") +
                has(config, "OIDCDiscoveryURL") !=
            1)
                return auth_invalid(error, "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or "
                                           "'OIDCDiscoveryURL' must be set for type \"jwt\"");
        json_array_foreach(keys, i, item)
        {
                gnutls_pubkey_t key = jwt_key_from_pem(json_string_value(item));

                if (key == NULL)
                        return auth_invalid(
                            error,
                            "error parsing public key JWTValidationPubKeys[%zu]: data does not "
                            "contain any valid RSA, ECDSA, or ED25519 public keys",
                            i);
                gnutls_pubkey_deinit(key);
        }
        json_array_foreach(json_object_get(config, "JWTSupportedAlgs"), i, item)
        {
                if (!jwt_knows_algorithm(json_string_value(item)))
                        return auth_invalid(error, "Invalid supported algorithm: %s",
                                            json_string_value(item));
        }
        return check_ca(config, "JWKSCACert", "JWKSURL", error) &&
               check_ca(config, "OIDCDiscoveryCACert", "OIDCDiscoveryURL", error) &&
               check_mappings(config, "ClaimMappings", error) &&
               check_mappings(config, "ListClaimMappings", error);
}

static json_t *variables(const json_t *config, const char *value)
{
        json_t *values = json_object();
        const json_t *target;
        const char *source;

        json_object_foreach(json_object_get(config, "ClaimMappings"), source, target)
        {
                json_object_set_new(values, json_string_value(target), json_string(value));
        }
        return json_pack("{so}", "value", values);
}

static enum auth_step ask_provider(struct auth_attempt *attempt, const char *context,
                                   const char **key_set)
{
        const char *issuer = json_text(attempt->config, "OIDCDiscoveryURL"),
                   *ca = json_text(attempt->config, "OIDCDiscoveryCACert"), *body;
        enum auth_step step =
            auth_ask(attempt, 0,
                     json_pack("{soss}", "URL",
                               auth_url(issuer, "/.well-known/openid-configuration"), "CA", ca),
                     context, &body);
        json_t *provider = auth_read_json(body);

        if (step == AUTH_ACCEPTED && strcmp(json_text(provider, "issuer"), issuer) != 0)
                step = auth_refuse(attempt,
                                   "%s: oidc: issuer did not match the issuer returned by "
                                   "provider, expected \"%s\" got \"%s\"",
                                   context, issuer, json_text(provider, "issuer"));
        if (step == AUTH_ACCEPTED)
                step =
                    auth_ask(attempt, 1,
                             json_pack("{ssss}", "URL", json_text(provider, "jwks_uri"), "CA", ca),
                             context, key_set);
        json_decref(provider);
        return step;
}

// @keys  set to a new reference: a list of texts in PEM, or of JWKs.
static enum auth_step find_keys(struct auth_attempt *attempt, json_t **keys)
{
        const json_t *config = attempt->config;
        const char *context = "error verifying token: fetching keys", *body = "";
        bool has_url = has(config, "JWKSURL");
        enum auth_step step;
        json_t *set;

        if (!has_url && !has(config, "OIDCDiscoveryURL")) {
                *keys = json_incref(json_object_get(config, "JWTValidationPubKeys"));
                return AUTH_ACCEPTED;
        }
        if (attempt->bearer == NULL)
                context = has_url ? "error checking JWKSURL" : "error checking OIDCDiscoveryURL";
        if (has_url)
                step = auth_ask(attempt, 0,
                                json_pack("{ssss}", "URL", json_text(config, "JWKSURL"), "CA",
                                          json_text(config, "JWKSCACert")),
                                context, &body);
        else
                step = ask_provider(attempt, context, &body);
        if (step != AUTH_ACCEPTED)
                return step;
        set = auth_read_json(body);
        *keys = json_incref(json_object_get(set, "keys"));
        json_decref(set);
        attempt->has_keys = json_is_array(*keys);
        return attempt->has_keys ? step
                                 : auth_refuse(attempt, "%s: failed to decode keys", context);
}

static bool is_signed(const struct jwt *jwt, const json_t *keys)
{
        const char *id = json_text(jwt->header, "kid");
        bool is_valid = false;

        for (size_t i = 0; !is_valid && i < json_array_size(keys); i++) {
                const json_t *item = json_array_get(keys, i);
                gnutls_pubkey_t key = NULL;

                if (json_is_string(item))
                        key = jwt_key_from_pem(json_string_value(item));
                else if (*id == '\0' || strcmp(id, json_text(item, "kid")) == 0)
                        key = jwt_key_from_jwk(item);
                if (key != NULL) {
                        is_valid = jwt_verify(jwt, key);
                        gnutls_pubkey_deinit(key);
                }
        }
        return is_valid;
}

static bool supports(const json_t *config, const char *algorithm)
{
        const json_t *supported = json_object_get(config, "JWTSupportedAlgs");

        if (json_array_size(supported) > 0)
                return auth_contains(supported, algorithm);
        return !has(config, "OIDCDiscoveryURL") || strcmp(algorithm, "RS256") == 0;
}

static enum auth_step verify(struct auth_attempt *attempt, const struct jwt *jwt,
                             const json_t *keys)
{
        const char *algorithm = json_text(jwt->header, "alg");

        if (!is_signed(jwt, keys)) {
                attempt->lacks_key = jwt_knows_algorithm(algorithm);
                return auth_refuse(
                    attempt, attempt->has_keys
                                 ? "error verifying token: failed to verify id token signature"
                                 : "no known key successfully validated the token signature");
        }
        if (!supports(attempt->config, algorithm))
                return auth_refuse(
                    attempt,
                    "error validating signature: token signed with unsupported algorithm \"%s\"",
                    algorithm);
        return jwt_judge_claims(attempt, jwt->claims, has(attempt->config, "OIDCDiscoveryURL"));
}

static enum auth_step run(struct auth_attempt *attempt)
{
        const char *bearer = attempt->bearer, *fault = NULL;
        struct jwt jwt = {0};
        json_t *keys = NULL;
        enum auth_step step;

        if (bearer != NULL && *bearer == '\0')
                return auth_refuse(attempt, "missing jwt");
        if (bearer != NULL)
                fault = jwt_parse(bearer, &jwt);
        step = fault != NULL ? auth_refuse(attempt, "error parsing token: %s", fault)
                             : find_keys(attempt, &keys);
        if (step == AUTH_ACCEPTED && bearer != NULL)
                step = verify(attempt, &jwt, keys);
        json_decref(keys);
        jwt_fini(&jwt);
        return step;
}

static const char *const selectors[] = {"value.*", "list.*[]", NULL};

const struct auth_type auth_jwt = {"jwt", settings, selectors, check, variables, run};
