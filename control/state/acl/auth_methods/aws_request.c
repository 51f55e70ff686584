// The server sends requests that an unknown caller has made up, and believes the answers. So they
// may go to AWS's own hosts only, and ask for nothing else than the expected action.

#include <stdio.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/base64.h"
#include "control/state/acl/auth_methods/auth_internal.h"
#include "control/state/acl/auth_methods/aws.h"

#define LETTERS     "abcdefghijklmnopqrstuvwxyz"
#define WORD        LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define HEADERS_MAX 64

struct signed_request {
        const char *method, *url, *body;
        json_t *headers; // lower-cased name to value
};

static bool skip(const char **text, const char *prefix)
{
        bool has = strncmp(*text, prefix, strlen(prefix)) == 0;

        *text += has ? strlen(prefix) : 0;
        return has;
}

static const char *lowered(const char *text, struct arena *arena)
{
        uint8_t *copy = arena_get(arena, strlen(text) + 1);

        text_put_lower(copy, text);
        return (const char *)copy;
}

static const char *decoded(const json_t *token, const char *name, struct arena *arena)
{
        const char *text = json_text(token, name);
        uint8_t *bytes = arena_get(arena, strlen(text) + 1);
        size_t bad_at;

        return base64_decode(text, strlen(text), bytes, &bad_at) >= 0 ? (const char *)bytes : "";
}

// returns  NULL unless each name is there once, with one value that fits a header line.
static json_t *read_headers(const char *text, struct arena *arena)
{
        json_t *given = auth_read_json(text), *headers = json_object(), *values;
        const char *name;

        json_object_foreach(given, name, values)
        {
                const char *value = json_string_value(json_array_get(values, 0));

                if (json_array_size(values) == 1 && value != NULL &&
                    strpbrk(value, "\r\n") == NULL && *name != '\0' &&
                    name[strspn(name, WORD)] == '\0')
                        json_object_set_new(headers, lowered(name, arena), json_string(value));
        }
        if (!json_is_object(given) || json_object_size(headers) != json_object_size(given) ||
            json_object_size(given) > HEADERS_MAX) {
                json_decref(headers);
                headers = NULL;
        }
        json_decref(given);
        return headers;
}

// SERVICE[-fips][.REGION].amazonaws.com. A region begins with two letters and a hyphen, which keeps
// out names that customers own, such as the bucket sts.s3.amazonaws.com.
static bool is_aws_host(const char *host, const char *service)
{
        if (!skip(&host, service))
                return false;
        skip(&host, "-fips");
        if (*host == '.' && strspn(host + 1, LETTERS) == 2 && host[3] == '-')
                host += 1 + strspn(host + 1, LETTERS "0123456789-");
        return strcmp(host, ".amazonaws.com") == 0;
}

// Whether a form has this action once, and beside it only a version and @name.
static bool asks_for(const char *form, const char *action, const char *name)
{
        unsigned actions = 0, names = 0;

        do {
                if (skip(&form, action)) {
                        actions++;
                        continue;
                }
                if (name != NULL && skip(&form, name))
                        names++;
                else if (!skip(&form, "Version="))
                        return false;
                form += strspn(form, WORD "%");
        } while (skip(&form, "&"));
        return *form == '\0' && actions == 1 && names == (name != NULL);
}

static bool check_server_id(const json_t *config, const json_t *headers, struct error *error)
{
        static const char name[] = "x-consul-iam-serverid", mark[] = "SignedHeaders=";
        const char *wanted = json_text(config, "ServerIDHeaderValue"),
                   *given = json_text(headers, name);
        const char *list = strstr(json_text(headers, "authorization"), mark);

        if (*wanted == '\0')
                return true;
        if (*given == '\0')
                return auth_invalid(error, "missing header \"" AWS_SERVER_ID_HEADER "\"");
        if (strcmp(given, wanted) != 0)
                return auth_invalid(error, "expected \"%s\" but got \"%s\"", wanted, given);
        if (list != NULL && skip(&list, mark) && strstr(list, mark) == NULL) {
                do {
                        if (skip(&list, name) && strspn(list, WORD) == 0)
                                return true;
                        list += strspn(list, WORD);
                } while (skip(&list, ";"));
        }
        return auth_invalid(error, "server id header wasn't signed");
}

static bool is_allowed_header(const json_t *config, const char *name)
{
        static const char *const of_signature[] = {
            "algorithm",      "content-sha256", "credential",    "date",
            "security-token", "signature",      "signedheaders", NULL};
        const json_t *allowed;
        size_t i;

        json_array_foreach(json_object_get(config, "AllowedSTSHeaderValues"), i, allowed)
        {
                if (text_equal_fold(json_string_value(allowed), name))
                        return true;
        }
        if (!skip(&name, "x-amz-"))
                return strcmp(name, "transfer-encoding") != 0;
        for (i = 0; of_signature[i] != NULL; i++) {
                if (strcmp(of_signature[i], name) == 0)
                        return true;
        }
        return false;
}

static bool check_request(const json_t *config, const struct signed_request *request, bool is_sts,
                          struct error *error)
{
        const char *body = request->body, *name;
        const json_t *value;

        if (request->headers == NULL)
                return auth_invalid(error, is_sts
                                               ? "invalid token: iam_request_headers cannot be read"
                                               : "missing header \"" AWS_ENTITY_HEADER "Headers\"");
        if (strcmp(request->method, "POST") != 0)
                return auth_invalid(error, "iam_http_request_method must be POST");
        if (is_sts ? !asks_for(body, "Action=GetCallerIdentity", NULL)
                   : !asks_for(body, "Action=GetRole", "RoleName=") &&
                         !asks_for(body, "Action=GetUser", "UserName="))
                return auth_invalid(error, "iam_request_body error: unexpected action or field");
        json_object_foreach(request->headers, name, value)
        {
                if (!is_allowed_header(config, name))
                        return auth_invalid(error, "invalid request header: %s", name);
        }
        return check_server_id(config, request->headers, error);
}

static bool add_request(json_t *requests, const json_t *config,
                        const struct signed_request *request, struct error *error)
{
        bool is_sts = json_array_size(requests) == 0;
        const char *endpoint = json_text(config, is_sts ? "STSEndpoint" : "IAMEndpoint"), *name;
        const json_t *value;
        char host[256];
        json_t *lines;
        int used = 0;

        if (!check_request(config, request, is_sts, error))
                return false;
        if (sscanf(request->url, "%*5[htps]://%255[a-zA-Z0-9.:-]%n", host, &used) != 1 ||
            (request->url[used] != '\0' && strcmp(request->url + used, "/") != 0))
                return auth_invalid(
                    error, "invalid token: the URL must have a host, and no path or query");
        if (*endpoint == '\0' && !is_aws_host(host, is_sts ? "sts" : "iam"))
                return auth_invalid(error, "invalid %s hostname: \"%s\"", is_sts ? "STS" : "IAM",
                                    host);
        lines = json_pack("[s+]", "Host: ", host);
        json_object_foreach(request->headers, name, value)
        {
                if (strcmp(name, "host") != 0 && strcmp(name, "content-length") != 0)
                        json_array_append_new(
                            lines, json_sprintf("%s: %s", name, json_string_value(value)));
        }
        return json_array_append_new(requests,
                                     json_pack("{sososssI}", "URL",
                                               auth_url(*endpoint != '\0' ? endpoint : host, "/"),
                                               "Headers", lines, "Body", request->body, "Retries",
                                               json_schema_int(config, "MaxRetries"))) == 0 ||
               auth_invalid(error, "out of memory");
}

json_t *aws_requests_of(const json_t *config, const char *bearer, struct error *error)
{
        json_t *token = auth_read_json(bearer), *requests = json_array();
        struct arena arena = ARENA_INIT;
        const struct signed_request sts = {
            .method = json_text(token, "iam_http_request_method"),
            .url = decoded(token, "iam_request_url", &arena),
            .body = decoded(token, "iam_request_body", &arena),
            .headers = read_headers(decoded(token, "iam_request_headers", &arena), &arena),
        };
        const struct signed_request iam = {
            .method = json_text(sts.headers, lowered(AWS_ENTITY_HEADER "Method", &arena)),
            .url = json_text(sts.headers, lowered(AWS_ENTITY_HEADER "URL", &arena)),
            .body = json_text(sts.headers, lowered(AWS_ENTITY_HEADER "Body", &arena)),
            .headers = read_headers(
                json_text(sts.headers, lowered(AWS_ENTITY_HEADER "Headers", &arena)), &arena),
        };

        if (!add_request(requests, config, &sts, error) ||
            (json_schema_bool(config, "EnableIAMEntityDetails") &&
             !add_request(requests, config, &iam, error))) {
                json_decref(requests);
                requests = NULL;
        }
        json_decref(iam.headers);
        json_decref(sts.headers);
        json_decref(token);
        arena_fini(&arena);
        return requests;
}
