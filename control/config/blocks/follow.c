#include "control/config/blocks/follow.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_text.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

/* With ten connections for each datacenter this stays below Consul's 200 for a client. */
#define WATCHES_DEFAULT 64
#define WATCHES_MAX     65536
#define TOKEN_MAX       4096u
/* The age of a current copy reaches the time between two heartbeats, which is a second. */
#define MAX_STALE_MIN_MS 2000

bool config_follow_is_datacenter(const char *name)
{
        size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_");

        return len > 0 && len < 64 && name[len] == '\0';
}

static bool is_one_word(const char *text)
{
        while (*text > ' ' && *text <= '~')
                text++;
        return *text == '\0';
}

static bool wants_tls(const json_t *merged)
{
        static const char *const keys[] = {
            "verify_outgoing",           "tls.defaults.verify_outgoing",
            "tls.https.verify_outgoing", "tls.internal_rpc.verify_outgoing",
            "verify_server_hostname",    "tls.internal_rpc.verify_server_hostname"};

        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
                if (setting_bool(merged, keys[i], false))
                        return true;
        }
        return false;
}

static int set_url(struct build *build, json_t *block)
{
        const char *url = json_text(block, "url");
        bool is_https = strncmp(url, "https://", 8) == 0;
        const char *host = is_https || strncmp(url, "http://", 7) == 0 ? strchr(url, '/') + 2 : "";
        size_t len = strlen(url);

        if (strcspn(host, ":/") == 0 || strpbrk(host, "?#@") != NULL || !is_one_word(url))
                return lines_add(&build->errors,
                                 "follow.url must be the address of Consul's HTTP API, such as "
                                 "https://consul.example:8501, without user or query");
        if (!is_https && (*json_text(block, "ca_file") | *json_text(block, "cert_file") |
                          *json_text(block, "tls_server_name")) != '\0')
                return lines_add(&build->errors, "follow: settings of TLS need an https:// URL");
        if (!is_https && wants_tls(build->merged) &&
            lines_add(&build->warnings, "verify_outgoing has no effect on follow.url: with http:// "
                                        "the token and the catalog travel in plain text") < 0)
                return -ENOMEM;
        while (url[len - 1] == '/')
                len--;
        return json_object_set_new(block, "url", json_stringn(url, len)) < 0 ? -ENOMEM : 0;
}

static int set_token(struct build *build, json_t *block)
{
        const char *path = json_text(block, "token_file"), *token = json_text(block, "token");
        char line[TOKEN_MAX] = "";

        if (*path != '\0' && *token != '\0')
                return lines_add(&build->errors, "follow: give token or token_file, not both");
        if (*path != '\0') {
                FILE *file = fopen(path, "re");
                size_t len;

                if (file == NULL)
                        return lines_add(&build->errors, "follow.token_file: %s: %s", path,
                                         strerror(errno));
                len = fread(line, 1, sizeof(line) - 1, file);
                fclose(file);
                while (len > 0 && text_is_space(line[len - 1]))
                        line[--len] = '\0';
                token = line;
        } else if (*token == '\0') {
                token = getenv("CONSUL_HTTP_TOKEN");
        }
        if (token == NULL)
                return 0;
        if (!is_one_word(token) || (*path != '\0' && *token == '\0'))
                return lines_add(&build->errors, "follow: the token must be one word of ASCII");
        return json_object_set_new(block, "token", json_string(token)) < 0 ? -ENOMEM : 0;
}

static int check_files(struct build *build, json_t *block)
{
        static const char *const keys[] = {"ca_file", "cert_file", "key_file"};

        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
                const char *path = json_text(block, keys[i]);

                if (strstr(path, "-----BEGIN") != NULL)
                        return lines_add(&build->errors, "follow.%s must be a path, not PEM text",
                                         keys[i]);
                if (*path != '\0' && access(path, R_OK) < 0)
                        return lines_add(&build->errors, "follow.%s: %s: %s", keys[i], path,
                                         strerror(errno));
        }
        if ((*json_text(block, "cert_file") == '\0') != (*json_text(block, "key_file") == '\0'))
                return lines_add(&build->errors, "follow: cert_file and key_file go together");
        return 0;
}

static int check_limits(struct build *build, json_t *block)
{
        const json_t *list = json_object_get(block, "datacenters"), *name;
        int64_t watches = setting_int(block, "watches", 0);
        size_t i;

        if (watches < 0 || watches > WATCHES_MAX)
                return lines_add(&build->errors, "follow.watches must be 0 to %d", WATCHES_MAX);
        if (setting_duration_ns(block, "max_stale", INT64_MAX) / NS_PER_MS < MAX_STALE_MIN_MS)
                return lines_add(&build->errors, "follow.max_stale must be at least 2s");
        if (json_array_size(list) > CONFIG_FOLLOW_DATACENTERS_MAX)
                return lines_add(&build->errors, "follow.datacenters may have at most %u names",
                                 CONFIG_FOLLOW_DATACENTERS_MAX);
        json_array_foreach(list, i, name)
        {
                if (!config_follow_is_datacenter(json_string_value(name)))
                        return lines_add(&build->errors,
                                         "follow.datacenters: \"%s\" is no datacenter's name",
                                         json_string_value(name));
        }
        return 0;
}

// Refuses what only a member of the cluster can do.
static int check_role(struct build *build, json_t *block)
{
        static const char *const keys[] = {
            "server", "start_join", "retry_join",  "start_join_wan", "retry_join_wan",  "services",
            "checks", "watches",    "acl.enabled", "acl_datacenter", "auto_encrypt.tls"};
        const char *found = build->config->dev_mode ? "-dev" : NULL;

        (void)block;
        for (size_t i = 0; found == NULL && i < ARRAY_LEN(keys); i++) {
                const json_t *value = setting_get(build->merged, keys[i]);

                if (json_is_true(value) || json_array_size(value) > 0 ||
                    json_string_length(value) > 0)
                        found = keys[i];
        }
        if (found == NULL)
                return 0;
        return lines_add(&build->errors,
                         "'follow' cannot be used with '%s': such an agent joins no cluster",
                         found);
}

int build_follow(struct build *build)
{
        static int (*const steps[])(struct build *, json_t *) = {set_url, set_token, check_files,
                                                                 check_limits, check_role};
        struct config_follow *follow = &build->config->follow;
        json_t *block;

        if (json_object_size(json_object_get(build->merged, "follow")) == 0)
                return 0;
        follow->settings = json_deep_copy(build->merged);
        if (follow->settings == NULL)
                return -ENOMEM;
        block = json_object_get(follow->settings, "follow");
        for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
                int ret = steps[i](build, block);

                if (ret < 0 || build->errors.count > 0)
                        return ret;
        }
        follow->url = json_text(block, "url");
        follow->token = json_text(block, "token");
        follow->ca_file = json_text(block, "ca_file");
        follow->cert_file = json_text(block, "cert_file");
        follow->key_file = json_text(block, "key_file");
        follow->tls_server_name = json_text(block, "tls_server_name");
        follow->datacenters = json_object_get(block, "datacenters");
        follow->watches = (size_t)setting_int(block, "watches", WATCHES_DEFAULT);
        if (json_object_get(block, "max_stale") != NULL)
                build->config->dns.max_stale_ms =
                    (uint64_t)setting_duration_ns(block, "max_stale", 0) / NS_PER_MS;
        return 0;
}
