// The auth method `aws-iam`: AWS tells who has signed a request.

#include <stdio.h>

#include "control/base/json/schema_fields.h"
#include "control/state/acl/auth_methods/auth_internal.h"
#include "control/state/acl/auth_methods/aws.h"

static const struct schema_field settings[] = {
    TEXTS("BoundIAMPrincipalARNs"),
    FLAG("EnableIAMEntityDetails"),
    TEXTS("IAMEntityTags"),
    TEXT("ServerIDHeaderValue"),
    NUMBER("MaxRetries"),
    TEXT("IAMEndpoint"),
    TEXT("STSEndpoint"),
    TEXTS("AllowedSTSHeaderValues"),
    END,
};

// Reads "arn:PARTITION:iam|sts::ACCOUNT:". returns  the resource after it, or NULL.
static const char *read_arn(const char *arn, struct aws_principal *out)
{
        char service[4];
        int used = 0;

        if (sscanf(arn, "arn:%31[^:]:%3[a-z]::%31[^:]:%n", out->partition, service, out->account,
                   &used) != 3 ||
            used == 0)
                return NULL;
        return strcmp(service, "iam") == 0 || strcmp(service, "sts") == 0 ? arn + used : NULL;
}

bool aws_principal_parse(const char *arn, struct aws_principal *out)
{
        const char *resource = read_arn(arn, out), *slash = strrchr(arn, '/');
        char session;

        if (resource == NULL || slash == NULL)
                return false;
        out->is_user = strncmp(resource, "user/", strlen("user/")) == 0;
        if (out->is_user || strncmp(resource, "role/", strlen("role/")) == 0)
                return sscanf(slash, "/%255s", out->name) == 1;
        return sscanf(resource, "assumed-role/%255[^/]/%c", out->name, &session) == 2;
}

const struct aws_element *aws_caller_identity(const char *xml, struct arena *arena)
{
        return aws_xml_find(aws_xml_parse(xml, arena),
                            "GetCallerIdentityResponse/GetCallerIdentityResult");
}

static bool check_endpoint(const json_t *config, const char *name, struct error *error)
{
        const char *url = json_text(config, name);
        char first;

        return *url == '\0' || sscanf(url, "%*5[htps]://%c", &first) == 1 ||
               auth_invalid(error, "%s is invalid: url is invalid: \"%s\"", name, url);
}

static bool check(const json_t *config, struct error *error)
{
        const json_t *bound = json_object_get(config, "BoundIAMPrincipalARNs");
        bool has_details = json_schema_bool(config, "EnableIAMEntityDetails");
        struct aws_principal principal;

        if (json_array_size(bound) == 0)
                return auth_invalid(
                    error, "BoundIAMPrincipalARNs is required and must have at least 1 entry");
        for (size_t i = 0; i < json_array_size(bound); i++) {
                const char *arn = json_string_value(json_array_get(bound, i)),
                           *star = strchr(arn, '*');

                if (star != NULL && !has_details)
                        return auth_invalid(error, "Must set EnableIAMEntityDetails=true to use "
                                                   "wildcards in BoundIAMPrincipalARNs");
                if (star != NULL && star[1] != '\0')
                        return auth_invalid(error, "Only one wildcard is allowed at the end of the "
                                                   "bound IAM principal ARN");
                if (read_arn(arn, &principal) == NULL)
                        return auth_invalid(error, "Invalid principal ARN: \"%s\"", arn);
        }
        if (json_array_size(json_object_get(config, "IAMEntityTags")) > 0 && !has_details)
                return auth_invalid(error,
                                    "Must set EnableIAMEntityDetails=true to use IAMUserTags");
        return check_endpoint(config, "STSEndpoint", error) &&
               check_endpoint(config, "IAMEndpoint", error);
}

static json_t *variables(const json_t *config, const char *value)
{
        json_t *tags = json_object();
        const json_t *tag;
        size_t i;

        json_array_foreach(json_object_get(config, "IAMEntityTags"), i, tag)
        {
                json_object_set_new(tags, json_string_value(tag), json_string(value));
        }
        return json_pack("{ssssssss*so}", "entity_name", value, "entity_id", value, "account_id",
                         value, "entity_path",
                         json_schema_bool(config, "EnableIAMEntityDetails") ? value : NULL,
                         "entity_tags", tags);
}

static enum auth_step admit(struct auth_attempt *attempt, const char *arn)
{
        const json_t *bound;
        size_t i;

        json_array_foreach(json_object_get(attempt->config, "BoundIAMPrincipalARNs"), i, bound)
        {
                const char *pattern = json_string_value(bound);
                size_t fixed = strcspn(pattern, "*");

                if (strncmp(pattern, arn, fixed) == 0 &&
                    (pattern[fixed] == '*' || arn[fixed] == '\0'))
                        return AUTH_ACCEPTED;
        }
        return auth_refuse(attempt, "IAM principal %s is not trusted", arn);
}

static enum auth_step read_entity(struct auth_attempt *attempt, const char *xml, bool is_user,
                                  struct arena *arena)
{
        const struct aws_element *entity =
            aws_xml_find(aws_xml_parse(xml, arena), is_user ? "GetUserResponse/GetUserResult/User"
                                                            : "GetRoleResponse/GetRoleResult/Role");
        const struct aws_element *given_tags = aws_xml_find(entity, "Tags");
        json_t *tags = json_object_get(attempt->fields, "entity_tags");

        // The caller may have asked about somebody else.
        if (strcmp(aws_xml_text(entity, is_user ? "UserId" : "RoleId"),
                   json_text(attempt->fields, "entity_id")) != 0)
                return auth_refuse(attempt, "unique id mismatch in login token");
        json_object_set_new(attempt->fields, "entity_path",
                            json_string(aws_xml_text(entity, "Path")));
        for (const struct aws_element *tag = given_tags != NULL ? given_tags->children : NULL;
             tag != NULL; tag = tag->next) {
                if (strcmp(tag->name, "member") == 0)
                        json_string_set(json_object_get(tags, aws_xml_text(tag, "Key")),
                                        aws_xml_text(tag, "Value"));
        }
        return admit(attempt, aws_xml_text(entity, "Arn"));
}

static enum auth_step identify(struct auth_attempt *attempt, const json_t *requests,
                               struct arena *arena)
{
        const char *body, *id;
        enum auth_step step = auth_ask(attempt, 0, json_incref(json_array_get(requests, 0)),
                                       "error making request", &body);
        const struct aws_element *caller;
        struct aws_principal principal;
        char arn[400];

        if (step != AUTH_ACCEPTED)
                return step;
        caller = aws_caller_identity(body, arena);
        id = aws_xml_text(caller, "UserId");
        if (strcspn(id, ":") == 0 || !aws_principal_parse(aws_xml_text(caller, "Arn"), &principal))
                return auth_refuse(attempt, "error parsing STS response");
        attempt->fields = variables(attempt->config, "");
        if (json_object_update_new(attempt->fields,
                                   json_pack("{ssss%ss}", "entity_name", principal.name,
                                             "entity_id", id, strcspn(id, ":"), "account_id",
                                             principal.account)) < 0)
                return auth_refuse(attempt, "error parsing STS response");
        if (json_array_size(requests) == 1) {
                snprintf(arn, sizeof(arn), "arn:%s:iam::%s:%s/%s", principal.partition,
                         principal.account, principal.is_user ? "user" : "role", principal.name);
                return admit(attempt, arn);
        }
        step = auth_ask(attempt, 1, json_incref(json_array_get(requests, 1)),
                        "error making request", &body);
        return step == AUTH_ACCEPTED ? read_entity(attempt, body, principal.is_user, arena) : step;
}

static enum auth_step run(struct auth_attempt *attempt)
{
        struct arena arena = ARENA_INIT;
        enum auth_step step;
        json_t *requests;

        if (attempt->bearer == NULL)
                return AUTH_ACCEPTED;
        requests = aws_requests_of(attempt->config, attempt->bearer, &attempt->error);
        step = requests != NULL ? identify(attempt, requests, &arena) : AUTH_REFUSED;
        json_decref(requests);
        arena_fini(&arena);
        return step;
}

static const char *const selectors[] = {"entity_name", "entity_id",     "account_id",
                                        "entity_path", "entity_tags.*", NULL};

const struct auth_type auth_aws_iam = {"aws-iam", settings, selectors, check, variables, run};
