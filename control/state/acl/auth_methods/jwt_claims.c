#include "control/state/acl/auth_methods/jwt_claims.h"
#include "control/base/text/strconv.h"
#include "control/state/acl/auth_methods/auth_internal.h"

#define CLAIM_LEEWAY_S 150
#define CLOCK_LEEWAY_S 60
#define INVALID        "error validating claims: "

// 0 stands for the default, and a negative duration for none.
static double leeway_s(const json_t *config, const char *name, double fallback_s)
{
        json_int_t ns = json_schema_int(config, name);

        if (ns == 0)
                return fallback_s;
        return ns < 0 ? 0 : (double)ns / 1e9;
}

static bool read_time(const json_t *claims, const char *name, double *out)
{
        const json_t *value = json_object_get(claims, name);

        *out = json_number_value(value);
        return value == NULL || json_is_null(value) || json_is_number(value);
}

static const char *time_fault(const struct auth_attempt *attempt, const json_t *claims,
                              bool discovered)
{
        double skew = leeway_s(attempt->config, "ClockSkewLeeway", CLOCK_LEEWAY_S);
        double now = (double)attempt->now_s, issued, from, until;

        if (!read_time(claims, "iat", &issued) || !read_time(claims, "nbf", &from) ||
            !read_time(claims, "exp", &until))
                return INVALID "iat, nbf and exp must be numbers";
        if (discovered && until < now)
                return "error validating signature: oidc: token is expired";
        if (issued == 0 && from == 0 && until == 0)
                return "no issue time, notbefore, or expiration time encoded in token";
        if (until == 0)
                until = (from > issued ? from : issued) +
                        leeway_s(attempt->config, "ExpirationLeeway", CLAIM_LEEWAY_S);
        if (from == 0 && !discovered)
                from = issued != 0
                           ? issued
                           : until - leeway_s(attempt->config, "NotBeforeLeeway", CLAIM_LEEWAY_S);
        if (now + skew < from)
                return INVALID "validation failed, token not valid yet (nbf)";
        if (now - skew > until)
                return INVALID "validation failed, token is expired (exp)";
        return now + skew < issued ? INVALID "validation failed, token issued in the future (iat)"
                                   : NULL;
}

static bool is_text_or_none(const json_t *value)
{
        return value == NULL || json_is_null(value) || json_is_string(value);
}

// An audience that is no text would pass for none.
static bool names_are_texts(const json_t *claims)
{
        const json_t *audience = json_object_get(claims, "aud");

        for (size_t i = 0; i < json_array_size(audience); i++) {
                if (!json_is_string(json_array_get(audience, i)))
                        return false;
        }
        return (json_is_array(audience) || is_text_or_none(audience)) &&
               is_text_or_none(json_object_get(claims, "iss")) &&
               is_text_or_none(json_object_get(claims, "sub")) &&
               is_text_or_none(json_object_get(claims, "jti"));
}

static const char *party_fault(const json_t *config, const json_t *claims, bool discovered)
{
        const json_t *bound = json_object_get(config, "BoundAudiences"),
                     *audience = json_object_get(claims, "aud");
        const char *issuer = json_text(claims, "iss"),
                   *bound_issuer = json_text(config, "BoundIssuer");

        if (!names_are_texts(claims))
                return INVALID "aud, iss, sub and jti must be strings";
        if (discovered && strcmp(issuer, json_text(config, "OIDCDiscoveryURL")) != 0)
                return "error validating signature: oidc: id token issued by a different provider";
        if (*bound_issuer != '\0' && strcmp(issuer, bound_issuer) != 0)
                return INVALID "validation failed, invalid issuer claim (iss)";
        for (size_t i = 0; i < json_array_size(bound); i++) {
                if (auth_contains(audience, json_string_value(json_array_get(bound, i))))
                        return NULL;
        }
        if (json_array_size(bound) > 0)
                return INVALID "aud claim does not match any bound audience";
        if (!discovered && (json_is_string(audience) || json_array_size(audience) > 0))
                return INVALID "audience claim found in JWT but no audiences are bound";
        return NULL;
}

// A claim by its name or by a JSON pointer (RFC 6901); NULL if it is missing or null.
static const json_t *find_claim(const json_t *value, const char *path)
{
        char *part = malloc(strlen(path) + 1);
        uint64_t index;

        if (*path != '/')
                value = json_object_get(value, path);
        while (part != NULL && *path == '/') {
                char *to = part;

                for (path++; *path != '\0' && *path != '/'; path++) {
                        if (*path == '~' && (path[1] == '0' || path[1] == '1'))
                                *to++ = *++path == '0' ? '~' : '/';
                        else
                                *to++ = *path;
                }
                *to = '\0';
                value = json_is_array(value) && go_parse_uint(part, &index) == NULL
                            ? json_array_get(value, index)
                            : json_object_get(value, part);
        }
        free(part);
        return json_is_null(value) ? NULL : value;
}

// returns  a new string, or NULL for a list, an object or null.
static json_t *as_text(const json_t *value)
{
        double real = json_real_value(value);

        if (json_is_boolean(value))
                return json_string(json_is_true(value) ? "true" : "false");
        if (json_is_number(value) && real > -9e18 && real < 9e18)
                return json_sprintf("%lld", json_is_real(value) ? (long long)real
                                                                : json_integer_value(value));
        return json_string(json_string_value(value));
}

static json_t *as_list(const json_t *value)
{
        size_t count = json_is_array(value) ? json_array_size(value) : 1;
        json_t *list = json_array();

        for (size_t i = 0; i < count; i++) {
                json_t *text = as_text(json_is_array(value) ? json_array_get(value, i) : value);

                if (text == NULL) {
                        json_decref(list);
                        return NULL;
                }
                if (json_string_length(text) > 0)
                        json_array_append(list, text);
                json_decref(text);
        }
        return list;
}

// returns  NULL, or the name of a claim that cannot be converted.
static const char *map_claims(json_t *mappings, const json_t *claims,
                              json_t *(*convert)(const json_t *value), json_t *out)
{
        const json_t *target;
        const char *source;

        json_object_foreach(mappings, source, target)
        {
                const json_t *claim = find_claim(claims, source);

                if (claim != NULL &&
                    json_object_set_new(out, json_string_value(target), convert(claim)) < 0)
                        return source;
        }
        return NULL;
}

enum auth_step jwt_judge_claims(struct auth_attempt *attempt, const json_t *claims, bool discovered)
{
        const char *fault = time_fault(attempt, claims, discovered);

        if (fault == NULL)
                fault = party_fault(attempt->config, claims, discovered);
        if (fault != NULL)
                return auth_refuse(attempt, "%s", fault);
        attempt->fields = json_pack("{s{}s{}}", "value", "list");
        fault = map_claims(json_object_get(attempt->config, "ClaimMappings"), claims, as_text,
                           json_object_get(attempt->fields, "value"));
        if (fault != NULL)
                return auth_refuse(
                    attempt,
                    "error converting claim '%s' to string from unknown type %sinterface {}", fault,
                    json_is_array(find_claim(claims, fault)) ? "[]" : "map[string]");
        fault = map_claims(json_object_get(attempt->config, "ListClaimMappings"), claims, as_list,
                           json_object_get(attempt->fields, "list"));
        return fault == NULL
                   ? AUTH_ACCEPTED
                   : auth_refuse(attempt, "\"%s\" list claim could not be converted to string list",
                                 fault);
}
