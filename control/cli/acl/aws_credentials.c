// AWS credentials from flags, the environment, a profile, or an endpoint that the environment
// names.

#include <curl/curl.h>

#include "control/base/json/json_read.h"
#include "control/cli/acl/acl_internal.h"

const char *run_aws_ask(struct acl_run *run, const char *method, const char *url, json_t *headers,
                        const char *body)
{
        char answer[32768] = "";
        FILE *out = fmemopen(answer, sizeof(answer) - 1, "w");
        CURL *curl = out != NULL ? curl_easy_init() : NULL;
        CURLcode result = CURLE_OUT_OF_MEMORY;
        struct curl_slist *lines = NULL;
        const json_t *values;
        const char *name;
        long status = 0;

        json_object_foreach(headers, name, values)
        {
                lines = curl_slist_append(
                    lines,
                    run_format(run, "%s: %s", name, json_string_value(json_array_get(values, 0))));
        }
        if (curl != NULL) {
                curl_easy_setopt(curl, CURLOPT_URL, url);
                curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
                curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
                curl_easy_setopt(curl, CURLOPT_HTTPHEADER, lines);
                curl_easy_setopt(curl, CURLOPT_TIMEOUT, 30L);
                curl_easy_setopt(curl, CURLOPT_WRITEDATA, out);
                if (body != NULL)
                        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
                // Credentials in plain text must not pass a proxy.
                if (strncmp(url, "https:", 6) != 0)
                        curl_easy_setopt(curl, CURLOPT_PROXY, "");
                result = curl_easy_perform(curl);
                curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
                curl_easy_cleanup(curl);
        }
        curl_slist_free_all(lines);
        if (out != NULL)
                fclose(out);
        if (result == CURLE_OK && status == 200)
                return run_format(run, "%s", answer);
        run_fail(AWS_FAILED "%s: %s", url,
                 result != CURLE_OK ? curl_easy_strerror(result)
                                    : run_format(run, "status %ld", status));
        return NULL;
}

static const char *variable(const char *name, const char *fallback)
{
        const char *value = getenv(name);

        return value != NULL && *value != '\0' ? value : fallback;
}

static const char *read_profile(struct acl_run *run, const char *path, const char *key)
{
        char line[4096], section[128] = "", name[64], value[4096];
        FILE *file = fopen(path, "re");
        const char *found = "";

        if (file == NULL)
                return found;
        while (fgets(line, sizeof(line), file) != NULL) {
                if (sscanf(line, " [profile%*[ ]%127[^]]", section) == 1 ||
                    sscanf(line, " [%127[^]]", section) == 1)
                        continue;
                if (sscanf(line, " %63[a-z_] = %4095s", name, value) == 2 &&
                    strcmp(name, key) == 0 &&
                    strcmp(section, variable("AWS_PROFILE", "default")) == 0)
                        found = run_format(run, "%s", value);
        }
        fclose(file);
        return found;
}

static const char *profile(struct acl_run *run, const char *key)
{
        const char *home = variable("HOME", "");
        const char *value = read_profile(
            run,
            variable("AWS_SHARED_CREDENTIALS_FILE", run_format(run, "%s/.aws/credentials", home)),
            key);

        return *value != '\0'
                   ? value
                   : read_profile(
                         run, variable("AWS_CONFIG_FILE", run_format(run, "%s/.aws/config", home)),
                         key);
}

// NULL for a value of NULL.
static json_t *header(struct acl_run *run, const char *name, const char *value)
{
        return run_keep(run, json_pack("{s[s]}", name, value));
}

// IMDSv2: a session, the role's name, its credentials.
static const char *ask_instance(struct acl_run *run, const char *endpoint)
{
        int length = (int)strlen(endpoint) - (endpoint[strlen(endpoint) - 1] == '/');
        const char *roles =
            run_format(run, "%.*s/latest/meta-data/iam/security-credentials/", length, endpoint);
        json_t *session = header(
            run, "X-aws-ec2-metadata-token",
            run_aws_ask(run, "PUT", run_format(run, "%.*s/latest/api/token", length, endpoint),
                        header(run, "X-aws-ec2-metadata-token-ttl-seconds", "60"), ""));
        const char *role = session != NULL ? run_aws_ask(run, "GET", roles, session, NULL) : NULL;

        return role != NULL
                   ? run_aws_ask(run, "GET",
                                 run_format(run, "%s%.*s", roles, (int)strcspn(role, "\r\n"), role),
                                 session, NULL)
                   : NULL;
}

static const json_t *ask_endpoint(struct acl_run *run)
{
        const char *container = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI", NULL),
                   *instance = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT", NULL);
        const char *file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", NULL), *text = NULL;

        if (container != NULL)
                text = run_aws_ask(
                    run, "GET", container,
                    header(run, "Authorization",
                           file != NULL ? run_load_secret(run, file, AWS_FAILED)
                                        : variable("AWS_CONTAINER_AUTHORIZATION_TOKEN", NULL)),
                    NULL);
        else if (instance != NULL)
                text = ask_instance(run, instance);
        return run_keep(run, json_read_text(text));
}

bool run_aws_credentials(struct acl_run *run, struct aws_credentials *out)
{
        const char *region = run_flag(run, "aws-region");

        if (*region == '\0')
                region = variable("AWS_REGION", variable("AWS_DEFAULT_REGION", ""));
        if (*region == '\0')
                region = profile(run, "region");
        *out = (struct aws_credentials){run_flag(run, "aws-access-key-id"),
                                        run_flag(run, "aws-secret-access-key"),
                                        run_flag(run, "aws-session-token"), region};
        if ((*out->key_id == '\0') != (*out->secret == '\0'))
                return run_fail("Missing '-aws-%s' flag",
                                *out->key_id == '\0' ? "access-key-id" : "secret-access-key");
        if (*out->key_id == '\0' && *out->session != '\0')
                return run_fail("Missing '-aws-access-key-id' and '-aws-secret-access-key' flags");
        if (*region == '\0')
                return run_fail(AWS_FAILED "AWS region not found");
        if (*out->key_id == '\0')
                *out = (struct aws_credentials){variable("AWS_ACCESS_KEY_ID", ""),
                                                variable("AWS_SECRET_ACCESS_KEY", ""),
                                                variable("AWS_SESSION_TOKEN", ""), region};
        if (*out->key_id == '\0')
                *out = (struct aws_credentials){profile(run, "aws_access_key_id"),
                                                profile(run, "aws_secret_access_key"),
                                                profile(run, "aws_session_token"), region};
        if (*out->key_id == '\0') {
                const json_t *served = ask_endpoint(run);

                *out = (struct aws_credentials){json_text(served, "AccessKeyId"),
                                                json_text(served, "SecretAccessKey"),
                                                json_text(served, "Token"), region};
        }
        return (*out->key_id != '\0' && *out->secret != '\0') ||
               run_fail(AWS_FAILED
                        "AWS credentials not found in flags, AWS_ACCESS_KEY_ID, the profile, "
                        "AWS_CONTAINER_CREDENTIALS_FULL_URI or AWS_EC2_METADATA_SERVICE_ENDPOINT");
}
