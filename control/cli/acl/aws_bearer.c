// The bearer token of the auth method aws-iam: requests signed by AWS Signature Version 4.

#include <gnutls/crypto.h>
#include <time.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/base64.h"
#include "control/cli/acl/acl_internal.h"
#include "control/state/acl/auth_methods/aws.h"

#define DIGEST_SIZE 32

struct request {
        const char *service, *region, *url, *body;
        json_t *headers; // name to the list of its one value
};

static const char *hex(struct acl_run *run, const uint8_t digest[DIGEST_SIZE])
{
        char text[2 * DIGEST_SIZE + 1];

        for (size_t i = 0; i < DIGEST_SIZE; i++)
                snprintf(text + 2 * i, 3, "%02x", digest[i]);
        return run_format(run, "%s", text);
}

static const char *sha256(struct acl_run *run, const char *text)
{
        uint8_t digest[DIGEST_SIZE] = {0};

        gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), digest);
        return hex(run, digest);
}

// Each text's HMAC is the key for the next.
static const char *chain_hmac(struct acl_run *run, const char *key, const char *const texts[])
{
        uint8_t digest[DIGEST_SIZE] = {0}, last[DIGEST_SIZE];

        gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, strlen(key), *texts, strlen(*texts), digest);
        while (*++texts != NULL) {
                memcpy(last, digest, sizeof(last));
                gnutls_hmac_fast(GNUTLS_MAC_SHA256, last, sizeof(last), *texts, strlen(*texts),
                                 digest);
        }
        return hex(run, digest);
}

static const char *dump(struct acl_run *run, const json_t *value)
{
        char *text = json_dumps(value, JSON_COMPACT);
        const char *kept = run_format(run, "%s", text != NULL ? text : "");

        free(text);
        return kept;
}

static void add_header(struct request *request, const char *name, const char *value)
{
        if (*value != '\0')
                json_object_set_new(request->headers, name, json_pack("[s]", value));
}

// In the order of their names, as the signature needs them. Consul finds the entity's by Go's
// spelling only.
static void add_headers(struct acl_run *run, struct request *request, const char *now,
                        const char *session, const struct request *entity)
{
        char host[256] = "";

        (void)sscanf(request->url, "%*[^:]://%255[^/]", host);
        request->headers = run_keep(run, json_object());
        add_header(request, "Content-Type", "application/x-www-form-urlencoded; charset=utf-8");
        add_header(request, "Host", host);
        add_header(request, "X-Amz-Date", now);
        add_header(request, "X-Amz-Security-Token", session);
        if (entity != NULL) {
                add_header(request, "X-Consul-Iam-Getentity-Body", entity->body);
                add_header(request, "X-Consul-Iam-Getentity-Headers", dump(run, entity->headers));
                add_header(request, "X-Consul-Iam-Getentity-Method", "POST");
                add_header(request, "X-Consul-Iam-Getentity-Url", entity->url);
        }
        add_header(request, AWS_SERVER_ID_HEADER, run_flag(run, "aws-server-id-header-value"));
}

static void sign(struct acl_run *run, const struct aws_credentials *credentials,
                 struct request *request, const struct request *entity)
{
        const char *lines = "", *names = "", *name, *day, *scope, *canonical, *signature;
        const time_t seconds = time(NULL);
        const json_t *values;
        struct tm utc;
        char now[32];

        strftime(now, sizeof(now), "%Y%m%dT%H%M%SZ", gmtime_r(&seconds, &utc));
        add_headers(run, request, now, credentials->session, entity);
        json_object_foreach(request->headers, name, values)
        {
                char lower[64] = "";

                text_put_lower((uint8_t *)lower, name);
                lines = run_format(run, "%s%s:%s\n", lines, lower,
                                   json_string_value(json_array_get(values, 0)));
                names = run_format(run, "%s%s%s", names, *names != '\0' ? ";" : "", lower);
        }
        day = run_format(run, "%.8s", now);
        scope = run_format(run, "%s/%s/%s/aws4_request", day, request->region, request->service);
        canonical =
            run_format(run, "POST\n/\n\n%s\n%s\n%s", lines, names, sha256(run, request->body));
        signature =
            chain_hmac(run, run_format(run, "AWS4%s", credentials->secret),
                       (const char *const[]){day, request->region, request->service, "aws4_request",
                                             run_format(run, "AWS4-HMAC-SHA256\n%s\n%s\n%s", now,
                                                        scope, sha256(run, canonical)),
                                             NULL});
        add_header(request, "Authorization",
                   run_format(run,
                              "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s",
                              credentials->key_id, scope, names, signature));
}

// STS tells whose the credentials are, and so which user or role to ask IAM for.
static bool add_entity(struct acl_run *run, const struct aws_credentials *credentials,
                       struct request *sts)
{
        const char *answer = run_aws_ask(run, "POST", sts->url, sts->headers, sts->body), *type;
        struct request iam = {"iam", "us-east-1", "https://iam.amazonaws.com/", NULL, NULL};
        struct aws_principal caller;
        struct arena arena = ARENA_INIT;
        bool is_known =
            answer != NULL &&
            aws_principal_parse(aws_xml_text(aws_caller_identity(answer, &arena), "Arn"), &caller);

        arena_fini(&arena);
        if (!is_known)
                return answer != NULL &&
                       run_fail(AWS_FAILED "the entity is not an IAM role or IAM user");
        if (strcmp(caller.partition, "aws-us-gov") == 0) {
                iam.region = "us-gov-west-1";
                iam.url = "https://iam.us-gov.amazonaws.com/";
        }
        type = caller.is_user ? "User" : "Role";
        iam.body = run_format(run, "Action=Get%s&%sName=%s&Version=2010-05-08", type, type,
                              run_escape(run, caller.name));
        sign(run, credentials, &iam, NULL);
        sign(run, credentials, sts, &iam);
        return true;
}

static json_t *encoded(const char *text)
{
        size_t length = base64_text_len(strlen(text));
        char *bytes = memory_get(length);
        json_t *value;

        base64_encode((const uint8_t *)text, strlen(text), bytes);
        value = json_stringn(bytes, length);
        free(bytes);
        return value;
}

const char *run_aws_bearer(struct acl_run *run)
{
        struct request sts = {.service = "sts",
                              .url = run_flag(run, "aws-sts-endpoint"),
                              .body = "Action=GetCallerIdentity&Version=2011-06-15"};
        struct aws_credentials credentials;

        if (!run_aws_credentials(run, &credentials))
                return NULL;
        sts.region = credentials.region;
        if (*sts.url == '\0')
                sts.url = run_format(run, "sts.%s.amazonaws.com/", sts.region);
        if (strstr(sts.url, "://") == NULL)
                sts.url = run_format(run, "https://%s", sts.url);
        sign(run, &credentials, &sts, NULL);
        if (run_has(run, "aws-include-entity") && !add_entity(run, &credentials, &sts))
                return NULL;
        return dump(run,
                    run_keep(run, json_pack("{sssososo}", "iam_http_request_method", "POST",
                                            "iam_request_url", encoded(sts.url),
                                            "iam_request_headers", encoded(dump(run, sts.headers)),
                                            "iam_request_body", encoded(sts.body))));
}
