#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/cli/acl/acl_internal.h"

static const char *find_bearer(struct acl_run *run)
{
        const char *path = run_flag(run, "bearer-token-file"), *name, *bearer;
        const json_t *values;

        if (run_has(run, "aws-auto-bearer-token")) {
                if (*path == '\0')
                        return run_aws_bearer(run);
                run_fail("Cannot use '-bearer-token-file' flag with '-aws-auto-bearer-token'");
                return NULL;
        }
        json_object_foreach(run->flags, name, values)
        {
                if (strncmp(name, "aws-", 4) == 0 && *run_flag(run, name) != '\0' &&
                    strcmp(run_flag(run, name), "false") != 0) {
                        run_fail("Missing '-aws-auto-bearer-token' flag");
                        return NULL;
                }
        }
        bearer = run_require(run, "bearer-token-file") ? run_load_secret(run, path, "") : NULL;
        if (bearer == NULL || *bearer != '\0')
                return bearer;
        run_fail("No bearer token found in %s", path);
        return NULL;
}

// Readers see the whole secret or the former file, and only its owner may read it. returns  0 or an
// errno.
static int write_sink(const char *path, const char *secret)
{
        char aside[PATH_MAX];
        int fd, error = 0;

        if (snprintf(aside, sizeof(aside), "%s.XXXXXX", path) >= PATH_MAX)
                return ENAMETOOLONG;
        for (char *slash = aside; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
                *slash = '\0';
                mkdir(aside, 0755);
        }
        fd = mkostemp(aside, O_CLOEXEC);
        if (fd < 0)
                return errno;
        if (dprintf(fd, "%s", secret) < 0 || fsync(fd) < 0 || rename(aside, path) < 0) {
                error = errno;
                unlink(aside);
        }
        close(fd);
        return error;
}

bool acl_run_login(struct acl_run *run)
{
        json_t *meta = run_keep(run, json_object());
        const json_t *pair, *token;
        const char *bearer;
        int error;
        size_t i;

        if (run->arg_count > 0)
                return run_fail("Should have no non-flag arguments.");
        bearer = run_require(run, "method") && run_require(run, "token-sink-file")
                     ? find_bearer(run)
                     : NULL;
        if (bearer == NULL)
                return false;
        json_array_foreach(run_values(run, "meta"), i, pair)
        {
                const char *text = json_string_value(pair);
                size_t length = strcspn(text, "=");

                json_object_setn_new(meta, text, length,
                                     json_string(text + length + (text[length] == '=')));
        }
        // The token file may be the sink, which does not exist yet.
        run->client.token = run->client.token_file = NULL;
        unsetenv("CONSUL_HTTP_TOKEN_FILE");
        unsetenv("LICTOR_HTTP_TOKEN_FILE");
        token = run_ask(run, "POST", "/v1/acl/login",
                        run_keep(run, json_pack("{sssssO}", "AuthMethod", run_flag(run, "method"),
                                                "BearerToken", bearer, "Meta", meta)),
                        "Error logging in");
        if (token == NULL)
                return false;
        error = write_sink(run_flag(run, "token-sink-file"), json_text(token, "SecretID"));
        return error == 0 || run_fail("Error writing token to file sink: %s", strerror(error));
}

bool acl_run_logout(struct acl_run *run)
{
        if (run->arg_count > 0)
                return run_fail("Should have no non-flag arguments.");
        return run_ask(run, "POST", "/v1/acl/logout", NULL, "Error destroying token") != NULL;
}
