// The agent's own tokens: from the configuration, set by request, and kept in acl-tokens.json.

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"
#include "control/base/json/json_file.h"
#include "control/local/services/local.h"
#include "raft/files/files.h"

struct token_saving {
        uv_work_t work;
        struct acl_resolver *resolver;
        struct token_saving *next;
        char path[PATH_MAX], *text;
        int result;
        void (*done)(void *arg, const char *error);
        void *arg;
};

// returns  whether tokens are kept in a file.
static bool find_file(const struct acl_resolver *resolver, char path[PATH_MAX])
{
        const char *folder = resolver->agent->config->data_dir;

        snprintf(path, PATH_MAX, "%s/acl-tokens.json", folder);
        return resolver->config->persists_tokens && *folder != '\0';
}

static void choose(struct acl_resolver *resolver)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const char *name = config_token_name(which);
                bool is_given = json_object_get(resolver->given, name) != NULL;

                resolver->own[which] =
                    json_text(is_given ? resolver->given : resolver->config->tokens, name);
                if (*resolver->own[which] == '\0' && which != OWN_TOKEN_RECOVERY &&
                    which != OWN_TOKEN_REPLICATION)
                        resolver->own[which] = resolver->own[OWN_TOKEN_DEFAULT];
        }
}

// A token that was cleared by request gives way to the configuration's when that is read.
static void forget_cleared(struct acl_resolver *resolver)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const char *name = config_token_name(which);

                if (*json_text(resolver->given, name) == '\0')
                        json_object_del(resolver->given, name);
                else if (*json_text(resolver->config->tokens, name) != '\0')
                        log_warn(resolver->agent->log, "agent",
                                 "\"%s\" token present in both the configuration and persisted "
                                 "token store, using the persisted token",
                                 name);
        }
}

int acl_agent_tokens_load(struct acl_resolver *resolver, char *error, size_t error_size)
{
        char path[PATH_MAX];
        bool has_file = find_file(resolver, path) && (access(path, F_OK) == 0 || errno != ENOENT);

        // The parser's error is not shown: it would quote a secret.
        if (has_file)
                json_file_read(path, &resolver->given, NULL);
        else
                resolver->given = json_object();
        if (json_object_get(resolver->given, "agent_recovery") == NULL)
                json_object_set(resolver->given, "agent_recovery",
                                json_object_get(resolver->given, "agent_master"));
        json_object_del(resolver->given, "agent_master");
        forget_cleared(resolver);
        choose(resolver);
        return json_is_object(resolver->given)
                   ? 0
                   : error_set(error, error_size, "failed to decode tokens file \"%s\"", path);
}

const char *acl_agent_token(const struct acl_resolver *resolver, enum own_token which)
{
        return resolver != NULL ? resolver->own[which] : "";
}

json_t *acl_resolver_given(const struct acl_resolver *resolver)
{
        return resolver != NULL ? resolver->given : NULL;
}

void acl_resolver_inherit(struct acl_resolver *resolver, json_t *given)
{
        if (resolver == NULL)
                return;
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                const char *name = config_token_name(which),
                           *configured = json_text(resolver->config->tokens, name);

                // Of a persisted one, acl_agent_tokens_load() has warned.
                if (json_object_get(given, name) != NULL &&
                    json_object_get(resolver->given, name) == NULL && *configured != '\0' &&
                    strcmp(configured, json_text(given, name)) != 0)
                        log_warn(resolver->agent->log, "agent",
                                 "\"%s\" token present in both the configuration and the former "
                                 "process, using the one that was set by API until a reload",
                                 name);
        }
        json_object_update(resolver->given, given);
        choose(resolver);
}

void acl_resolver_reload(struct acl_resolver *resolver)
{
        if (!resolver->config->persists_tokens)
                json_object_clear(resolver->given);
        forget_cleared(resolver);
        choose(resolver);
        replication_restart(resolver);
        acl_resolver_notify(resolver);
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
        saving->resolver->saving = saving->next;
        if (saving->next != NULL)
                uv_queue_work(work->loop, &saving->next->work, save_in_pool, on_saved);
        snprintf(error, sizeof(error), "Failed to persist tokens - %s", strerror(-saving->result));
        saving->done(saving->arg, saving->result < 0 ? error : NULL);
        free(saving->text);
        free(saving);
}

void acl_set_agent_token(struct acl_resolver *resolver, enum own_token which, const char *secret,
                         void (*done)(void *arg, const char *error), void *arg)
{
        struct token_saving *saving = malloc(sizeof(*saving)), **at = &resolver->saving;

        if (saving == NULL || json_object_set_new(resolver->given, config_token_name(which),
                                                  json_string(secret)) < 0) {
                free(saving);
                done(arg, "out of memory");
                return;
        }
        choose(resolver);
        acl_resolver_notify(resolver);
        if (which == OWN_TOKEN_REPLICATION)
                replication_restart(resolver);
        else if (resolver->agent->local != NULL)
                local_sync(resolver->agent->local);
        log_info(resolver->agent->log, "agent", "Updated agent's ACL token: token=%s",
                 config_token_name(which));
        *saving = (struct token_saving){
            .work.data = saving, .resolver = resolver, .done = done, .arg = arg};
        if (!find_file(resolver, saving->path)) {
                free(saving);
                done(arg, NULL);
                return;
        }
        saving->text = json_dumps(resolver->given, JSON_COMPACT);
        while (*at != NULL)
                at = &(*at)->next;
        *at = saving;
        if (resolver->saving == saving)
                uv_queue_work(&resolver->agent->loop, &saving->work, save_in_pool, on_saved);
}
