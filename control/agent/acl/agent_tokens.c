// The agent's own tokens: from the configuration, set by request, and kept in acl-tokens.json.

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"
#include "control/local/services/local.h"
#include "raft/files/files.h"

struct token_saving {
        uv_work_t work;
        struct tokens *tokens;
        struct token_saving *next;
        char path[PATH_MAX], *text;
        int result;
        void (*done)(void *arg, const char *error);
        void *arg;
};

// returns  whether tokens are kept in a file.
static bool find_file(const struct tokens *tokens, char path[PATH_MAX])
{
        const char *folder = tokens->agent->config->data_dir;

        snprintf(path, PATH_MAX, "%s/acl-tokens.json", folder);
        return tokens->config->persists_tokens && *folder != '\0';
}

static void choose(struct tokens *tokens)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const char *name = config_token_name(which);
                bool is_given = json_object_get(tokens->given, name) != NULL;

                tokens->own[which] =
                    json_text(is_given ? tokens->given : tokens->config->tokens, name);
                if (*tokens->own[which] == '\0' && which != OWN_TOKEN_RECOVERY &&
                    which != OWN_TOKEN_REPLICATION)
                        tokens->own[which] = tokens->own[OWN_TOKEN_DEFAULT];
        }
}

// A token that was cleared by request gives way to the configuration's when that is read.
static void forget_cleared(struct tokens *tokens)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const char *name = config_token_name(which);

                if (*json_text(tokens->given, name) == '\0')
                        json_object_del(tokens->given, name);
                else if (*json_text(tokens->config->tokens, name) != '\0')
                        log_warn(tokens->agent->log, "agent",
                                 "\"%s\" token present in both the configuration and persisted "
                                 "token store, using the persisted token",
                                 name);
        }
}

int own_tokens_load(struct tokens *tokens, char *error, size_t error_size)
{
        char path[PATH_MAX];
        bool has_file = find_file(tokens, path) && (access(path, F_OK) == 0 || errno != ENOENT);

        // The parser's error is not shown: it would quote a secret.
        tokens->given = has_file ? json_load_file(path, 0, NULL) : json_object();
        if (json_object_get(tokens->given, "agent_recovery") == NULL)
                json_object_set(tokens->given, "agent_recovery",
                                json_object_get(tokens->given, "agent_master"));
        json_object_del(tokens->given, "agent_master");
        forget_cleared(tokens);
        choose(tokens);
        return json_is_object(tokens->given)
                   ? 0
                   : error_set(error, error_size, "failed to decode tokens file \"%s\"", path);
}

const char *tokens_own(const struct tokens *tokens, enum own_token which)
{
        return tokens != NULL ? tokens->own[which] : "";
}

json_t *tokens_given(const struct tokens *tokens)
{
        return tokens != NULL ? tokens->given : NULL;
}

void tokens_inherit(struct tokens *tokens, json_t *given)
{
        if (tokens == NULL)
                return;
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const char *name = config_token_name(which),
                           *configured = json_text(tokens->config->tokens, name);

                // Of a persisted one, own_tokens_load() has warned.
                if (json_object_get(given, name) != NULL &&
                    json_object_get(tokens->given, name) == NULL && *configured != '\0' &&
                    strcmp(configured, json_text(given, name)) != 0)
                        log_warn(tokens->agent->log, "agent",
                                 "\"%s\" token present in both the configuration and the former "
                                 "process, using the one that was set by API until a reload",
                                 name);
        }
        json_object_update(tokens->given, given);
        choose(tokens);
}

void tokens_reload(struct tokens *tokens)
{
        if (!tokens->config->persists_tokens)
                json_object_clear(tokens->given);
        forget_cleared(tokens);
        choose(tokens);
        replication_restart(tokens);
        tokens_notify(tokens);
}

static void save_in_pool(uv_work_t *work)
{
        struct token_saving *saving = work->data;

        saving->result = saving->text != NULL
                             ? raft_files_replace(&raft_posix_files, saving->path, saving->text,
                                                  strlen(saving->text))
                             : -ENOMEM;
}

static void on_saved(uv_work_t *work, int status)
{
        struct token_saving *saving = work->data;
        char error[128];

        (void)status;
        saving->tokens->saving = saving->next;
        if (saving->next != NULL)
                uv_queue_work(work->loop, &saving->next->work, save_in_pool, on_saved);
        snprintf(error, sizeof(error), "Failed to persist tokens - %s", strerror(-saving->result));
        saving->done(saving->arg, saving->result < 0 ? error : NULL);
        free(saving->text);
        free(saving);
}

void tokens_set_own(struct tokens *tokens, enum own_token which, const char *secret,
                    void (*done)(void *arg, const char *error), void *arg)
{
        struct token_saving *saving = malloc(sizeof(*saving)), **at = &tokens->saving;

        if (saving == NULL ||
            json_object_set_new(tokens->given, config_token_name(which), json_string(secret)) < 0) {
                free(saving);
                done(arg, "out of memory");
                return;
        }
        choose(tokens);
        tokens_notify(tokens);
        if (which == OWN_TOKEN_REPLICATION)
                replication_restart(tokens);
        else if (tokens->agent->local != NULL)
                local_sync(tokens->agent->local);
        log_info(tokens->agent->log, "agent", "Updated agent's ACL token: token=%s",
                 config_token_name(which));
        *saving =
            (struct token_saving){.work.data = saving, .tokens = tokens, .done = done, .arg = arg};
        if (!find_file(tokens, saving->path)) {
                free(saving);
                done(arg, NULL);
                return;
        }
        saving->text = json_dumps(tokens->given, JSON_COMPACT);
        while (*at != NULL)
                at = &(*at)->next;
        *at = saving;
        if (tokens->saving == saving)
                uv_queue_work(&tokens->agent->loop, &saving->work, save_in_pool, on_saved);
}
