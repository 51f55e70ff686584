// Whether the agent's user can read the files that its settings name.

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/agent/doctor/doctor_internal.h"
#include "control/base/process/file_access.h"
#include "control/config/settings.h"

#define GROUPS_MAX 256

static void add_file(struct doctor_facts *facts, const char *path, bool is_settings)
{
        struct doctor_file *file = &facts->files[facts->file_count];

        if (path == NULL || *path == '\0' || strlen(path) >= sizeof(file->path) ||
            facts->file_count == DOCTOR_FILES_MAX)
                return;
        for (size_t i = 0; i < facts->file_count; i++) {
                if (strcmp(facts->files[i].path, path) == 0)
                        return;
        }
        DOCTOR_COPY(file->path, path);
        file->is_settings = is_settings;
        facts->file_count++;
}

void doctor_list_files(struct doctor_facts *facts, const struct config *config,
                       const struct config_input *input)
{
        static const char *const keys[] = {"follow.token_file", "follow.ca_file",
                                           "follow.cert_file", "follow.key_file",
                                           "auto_config.intro_token_file"};
        const json_t *zones = setting_get(config->merged, "dns_config.zones");

        add_file(facts, config->data_dir, false);
        for (size_t i = 0; i < input->source_count; i++)
                add_file(facts, input->sources[i].path, true);
        for (size_t i = 0; i < TLS_LISTENER_COUNT; i++) {
                const struct config_tls_listener *tls = &config->tls.listeners[i];

                add_file(facts, tls->ca_file, false);
                add_file(facts, tls->ca_path, false);
                add_file(facts, tls->cert_file, false);
                add_file(facts, tls->key_file, false);
        }
        for (size_t i = 0; i < ARRAY_LEN(keys); i++)
                add_file(facts, setting_string(config->merged, keys[i], NULL), false);
        for (size_t i = 0; i < json_array_size(zones); i++)
                add_file(facts, setting_string(json_array_get(zones, i), "file", NULL), false);
}

// Other files in a folder of settings, such as an authority's key, are not the agent's business.
static void examine_settings_folder(struct doctor_file *file)
{
        char pattern[sizeof(file->path) + 32];
        glob_t found;

        if (faccessat(AT_FDCWD, file->path, R_OK | X_OK, AT_EACCESS) < 0) {
                file_access_explain(file->path, -errno, file->problem, sizeof(file->problem));
                return;
        }
        snprintf(pattern, sizeof(pattern), "%.511s/*.{hcl,json}", file->path);
        if (glob(pattern, GLOB_BRACE | GLOB_NOESCAPE | GLOB_PERIOD, NULL, &found) != 0)
                return;
        for (size_t i = 0; i < found.gl_pathc && *file->problem == '\0'; i++) {
                if (file_access_check(found.gl_pathv[i], file->problem, sizeof(file->problem)) < 0)
                        DOCTOR_COPY(file->path, found.gl_pathv[i]);
        }
        globfree(&found);
}

static void examine_files(struct doctor_facts *facts)
{
        for (struct doctor_file *file = facts->files; file < facts->files + facts->file_count;
             file++) {
                struct stat status;

                if (stat(file->path, &status) < 0) {
                        // The agent creates its data folder.
                        if (errno != ENOENT || strcmp(file->path, facts->data_dir) != 0)
                                file_access_explain(file->path, -errno, file->problem,
                                                    sizeof(file->problem));
                } else if (file->is_settings && S_ISDIR(status.st_mode)) {
                        examine_settings_folder(file);
                } else {
                        file_access_check(file->path, file->problem, sizeof(file->problem));
                }
        }
}

// Root can read anything, so it looks with the other user's IDs. Only the command does this: they
// would hold for all threads of an agent.
static void examine_files_as(struct doctor_facts *facts, const struct passwd *user)
{
        const gid_t own_group = getegid();
        gid_t groups[GROUPS_MAX];
        const int group_count = getgroups(GROUPS_MAX, groups);

        if (group_count < 0)
                return;
        if (initgroups(user->pw_name, user->pw_gid) == 0 && setegid(user->pw_gid) == 0 &&
            seteuid(user->pw_uid) == 0)
                examine_files(facts);
        else
                facts->file_count = 0;
        if (seteuid(0) < 0 || setegid(own_group) < 0)
                abort();
        (void)setgroups((size_t)group_count, groups);
}

void doctor_gather_facts_files(struct doctor_facts *facts)
{
        const struct passwd *user =
            *facts->user != '\0' && geteuid() == 0 ? getpwnam(facts->user) : NULL;

        if (user != NULL)
                examine_files_as(facts, user);
        else
                examine_files(facts);
}
