#include <dirent.h>
#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "control/agent/agent.h"
#include "control/config/settings.h"
#include "control/start/periodic/periodic.h"
#include "lictor/bytes.h"

// auto_reload_config. Files are polled, not watched by inotify, which misses swapped symbolic links
// (Kubernetes mounts files so) and changes on network file systems.

struct watched {
        const struct config_input *input;
        json_t *certificates;         // paths
        uint64_t loaded, before, now; // fingerprints: at the last reload, and of the last two polls
};

static uint64_t fingerprint_file(const char *name, const struct stat *info)
{
        const int64_t facts[] = {(int64_t)info->st_ino, info->st_size, info->st_ctim.tv_sec,
                                 info->st_ctim.tv_nsec};

        return XXH3_64bits_withSeed(name, strlen(name), XXH3_64bits(facts, sizeof(facts)));
}

static bool is_config_name(const char *name)
{
        const char *extension = strrchr(name, '.');

        return extension != NULL &&
               (strcmp(extension, ".json") == 0 || strcmp(extension, ".hcl") == 0);
}

// Of a file, or the sum over a folder's files. @any_name  also those without a known extension.
static uint64_t fingerprint(const char *path, bool any_name)
{
        DIR *folder = opendir(path);
        const struct dirent *entry;
        struct stat info;
        uint64_t sum = 0;

        if (folder == NULL)
                return stat(path, &info) == 0 ? fingerprint_file(path, &info) : 0;
        while ((entry = readdir(folder)) != NULL) {
                if ((any_name || is_config_name(entry->d_name)) &&
                    fstatat(dirfd(folder), entry->d_name, &info, 0) == 0 && !S_ISDIR(info.st_mode))
                        sum += fingerprint_file(entry->d_name, &info);
        }
        closedir(folder);
        return sum;
}

static void poll_files(void *state)
{
        struct watched *watched = state;
        const struct config_input *input = watched->input;

        watched->before = watched->now;
        watched->now = 0;
        for (size_t i = 0; i < input->source_count; i++)
                watched->now +=
                    fingerprint(input->sources[i].path, input->format != CONFIG_FORMAT_BY_NAME);
        for (size_t i = 0; i < json_array_size(watched->certificates); i++)
                watched->now +=
                    fingerprint(json_string_value(json_array_get(watched->certificates, i)), true);
}

static void add_certificates(json_t *paths, const json_t *block)
{
        static const char *const keys[] = {"ca_file", "ca_path", "cert_file", "key_file"};

        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
                if (json_is_string(json_object_get(block, keys[i])))
                        json_array_append(paths, json_object_get(block, keys[i]));
        }
}

static void list_certificates(struct watched *watched, const json_t *merged)
{
        const char *name;
        json_t *block;

        json_array_clear(watched->certificates);
        add_certificates(watched->certificates, merged);
        json_object_foreach(json_object_get(merged, "tls"), name, block)
        {
                add_certificates(watched->certificates, block);
        }
}

static void on_reloaded(void *log, const char *error)
{
        if (error != NULL)
                log_error(log, "agent", "auto-reload config failed: error=\"%s\"", error);
}

// Files must be the same in two polls, so that a certificate and its key are loaded together.
static void reload_if_changed(void *state, struct agent *agent)
{
        struct watched *watched = state;

        list_certificates(watched, agent->config->merged);
        if (!agent->started || watched->now != watched->before || watched->now == watched->loaded)
                return;
        watched->loaded = watched->now;
        log_info(agent->log, "agent", "auto-reload config triggered");
        agent->control->reload(agent, on_reloaded, agent->log);
}

static int init(void *state, const struct agent *agent, char *error, size_t error_size)
{
        struct watched *watched = state;

        (void)error, (void)error_size;
        if (!setting_bool(agent->config->merged, "auto_reload_config", false))
                return 0;
        watched->input = &agent->input;
        watched->certificates = json_array();
        list_certificates(watched, agent->config->merged);
        poll_files(watched);
        watched->loaded = watched->now;
        return 1;
}

static void fini(void *state)
{
        json_decref(((struct watched *)state)->certificates);
}

const struct periodic_job_kind periodic_job_auto_reload = {.interval_ms = 500,
                                                           .state_size = sizeof(struct watched),
                                                           .init = init,
                                                           .work = poll_files,
                                                           .done = reload_if_changed,
                                                           .fini = fini};
