// The auth method `kubernetes`: the API server reviews a service account's token.

#include <stdio.h>

#include "control/base/json/schema_fields.h"
#include "control/state/acl/auth_methods/auth_internal.h"
#include "control/state/acl/auth_methods/jwt.h"

#define NAME_ANNOTATION "consul.hashicorp.com/service-name"

static const struct schema_field settings[] = {
    TEXT("Host"),
    TEXT("CACert"),
    TEXT("ServiceAccountJWT"),
    END,
};

static const char *jwt_fault(const char *text)
{
        struct jwt jwt;
        const char *fault = jwt_parse(text, &jwt);

        jwt_fini(&jwt);
        return fault;
}

static bool check(const json_t *config, struct error *error)
{
        const char *ca = json_text(config, "CACert"), *own = json_text(config, "ServiceAccountJWT");
        const char *fault = jwt_fault(own);

        if (*json_text(config, "Host") == '\0')
                return auth_invalid(error, "Config.Host is required");
        if (*ca == '\0')
                return auth_invalid(error, "Config.CACert is required");
        if (!auth_is_ca(ca))
                return auth_invalid(error, "error parsing kubernetes ca cert: data does not "
                                           "contain any valid RSA or ECDSA certificates");
        if (*own == '\0')
                return auth_invalid(error, "Config.ServiceAccountJWT is required");
        return fault == NULL ||
               auth_invalid(error, "Config.ServiceAccountJWT is not a valid JWT: %s", fault);
}

static json_t *fields_of(const char *space, const char *name, const char *uid)
{
        return json_pack("{s{ssssss}}", "serviceaccount", "namespace", space, "name", name, "uid",
                         uid);
}

static json_t *variables(const json_t *config, const char *value)
{
        (void)config;
        return fields_of(value, value, value);
}

static json_t *request_of(const json_t *config, const char *path, json_t *take_body)
{
        const char *own = json_text(config, "ServiceAccountJWT");
        char *body = json_dumps(take_body, JSON_COMPACT);
        json_t *request =
            json_pack("{sosss[oss]ss*}", "URL", auth_url(json_text(config, "Host"), path), "CA",
                      json_text(config, "CACert"), "Headers",
                      json_sprintf("Authorization: Bearer %.*s", (int)strcspn(own, "\r\n"), own),
                      "Content-Type: application/json", "Accept: application/json", "Body", body);

        json_decref(take_body);
        free(body);
        return request;
}

static enum auth_step read_account(struct auth_attempt *attempt, const json_t *status)
{
        const json_t *user = json_object_get(status, "user");
        const char *username = json_text(user, "username"), *body, *alias;
        char space[64], name[254], path[400];
        enum auth_step step;
        json_t *account;
        int used = 0;

        if (*json_text(status, "error") != '\0')
                return auth_refuse(attempt, "lookup failed: %s", json_text(status, "error"));
        if (!json_is_true(json_object_get(status, "authenticated")))
                return auth_refuse(attempt, "lookup failed: service account jwt not valid");
        if (sscanf(username, "system:serviceaccount:%63[a-z0-9-]:%253[a-z0-9.-]%n", space, name,
                   &used) != 2 ||
            username[used] != '\0')
                return auth_refuse(attempt,
                                   "lookup failed: username returned is not a service account");
        snprintf(path, sizeof(path), "/api/v1/namespaces/%s/serviceaccounts/%s", space, name);
        step = auth_ask(attempt, 1, request_of(attempt->config, path, NULL),
                        "annotation lookup failed", &body);
        if (step != AUTH_ACCEPTED)
                return step;
        account = auth_read_json(body);
        if (account == NULL)
                return auth_refuse(attempt, "annotation lookup failed: the answer is not JSON");
        alias = json_text(json_object_get(json_object_get(account, "metadata"), "annotations"),
                          NAME_ANNOTATION);
        attempt->fields = fields_of(space, *alias != '\0' ? alias : name, json_text(user, "uid"));
        json_decref(account);
        return step;
}

static enum auth_step run(struct auth_attempt *attempt)
{
        const char *fault, *body;
        enum auth_step step;
        json_t *review;

        if (attempt->bearer == NULL)
                return AUTH_ACCEPTED;
        fault = jwt_fault(attempt->bearer);
        if (fault != NULL)
                return auth_refuse(attempt, "failed to parse and validate JWT: %s", fault);
        review = json_pack("{sssss{ss}}", "kind", "TokenReview", "apiVersion",
                           "authentication.k8s.io/v1", "spec", "token", attempt->bearer);
        step = auth_ask(
            attempt, 0,
            request_of(attempt->config, "/apis/authentication.k8s.io/v1/tokenreviews", review),
            "lookup failed", &body);
        if (step != AUTH_ACCEPTED)
                return step;
        review = auth_read_json(body);
        step = read_account(attempt, json_object_get(review, "status"));
        json_decref(review);
        return step;
}

static const char *const selectors[] = {"serviceaccount.namespace", "serviceaccount.name",
                                        "serviceaccount.uid", NULL};

const struct auth_type auth_kubernetes = {"kubernetes", settings, selectors, check, variables, run};
