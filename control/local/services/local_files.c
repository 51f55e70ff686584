#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "control/base/json/json_file.h"
#include "control/base/process/file_access.h"
#include "control/local/services/local_internal.h"

// Saved as DATA_DIR/services/HASH, checks/HASH and checks/state/HASH: one JSON object each.
#define SERVICES "services"
#define CHECKS   "checks"
#define STATES   "checks/state"
#define EXPIRIES "checks/state/expiries"

static bool is_kept(const struct local_state *local)
{
        return local->data_dir[0] != '\0';
}

// Not while loading, as the files are up to date then.
static bool is_to_be_saved(const struct local_state *local)
{
        return is_kept(local) && !local->loading;
}

static int make_folder(const struct local_state *local, const char *folder, char *error,
                       size_t error_size)
{
        char *path;
        int ret = 0;

        if (asprintf(&path, "%s/%s", local->data_dir, folder) < 0)
                return -ENOMEM;
        if (mkdir(path, 0700) < 0 && errno != EEXIST) {
                ret = -errno;
                snprintf(error, error_size, "cannot create %s: %s", path, strerror(-ret));
        }
        free(path);
        return ret;
}

// @out  NULL when the file is missing or holds no JSON.
static int read_file(const char *path, json_t **out)
{
        int ret = json_file_read(path, out, NULL);

        return ret == -ENOENT ? 0 : ret;
}

static void load_expiries(struct local_state *local)
{
        char *path;

        if (asprintf(&path, "%s/%s", local->data_dir, EXPIRIES) < 0)
                return;
        (void)read_file(path, &local->expiries);
        free(path);
}

int local_files_open(struct local_state *local, char *error, size_t error_size)
{
        int ret;

        if (!is_kept(local))
                return 0;
        snprintf(error, error_size, "out of memory");
        ret = make_folder(local, SERVICES, error, error_size);
        if (ret == 0)
                ret = make_folder(local, CHECKS, error, error_size);
        if (ret == 0)
                ret = make_folder(local, STATES, error, error_size);
        if (ret == 0)
                load_expiries(local);
        return ret;
}

// Files are named by a hash, as ids may contain any character.
static char *path_of(const struct local_state *local, const char *folder, const char *id)
{
        XXH128_hash_t hash = XXH3_128bits(id, strlen(id));
        char *path;

        if (asprintf(&path, "%s/%s/%016llx%016llx", local->data_dir, folder,
                     (unsigned long long)hash.high64, (unsigned long long)hash.low64) < 0)
                return NULL;
        return path;
}

// Files are written and removed in another thread, in order: the loop waits for no disk. Whoever
// changed something waits for it to be saved.
static void save(const struct local_state *local, enum local_file_change how, char *take_path,
                 json_t *take_content)
{
        char *text = take_content != NULL ? json_dumps(take_content, JSON_COMPACT) : NULL;

        if (take_path == NULL || text == NULL) {
                local_disk_report(local, take_path != NULL ? take_path : local->data_dir, -ENOMEM);
                free(take_path);
                free(text);
        } else {
                local_disk_add(local, how, take_path, text);
        }
        json_decref(take_content);
}

void local_files_save_service(const struct local_state *local,
                              const struct local_service_entry *entry)
{
        if (is_to_be_saved(local))
                save(local, LOCAL_FILE_PUT, path_of(local, SERVICES, entry->record->service.id),
                     json_pack("{s:O}", "Service", entry->definition));
}

void local_files_save_check(const struct local_state *local, const struct local_check_entry *entry)
{
        if (is_to_be_saved(local))
                save(local, LOCAL_FILE_PUT, path_of(local, CHECKS, entry->record->check.id),
                     json_pack("{s:O}", "Check", entry->definition));
}

// A saved state has no time of expiry: after a crash the TTL starts again. States change often, and
// the next heartbeat mends one that a power cut has cost.
void local_files_save_state(const struct local_state *local, const struct local_check_entry *entry)
{
        const struct catalog_check *check = &entry->record->check;

        if (is_to_be_saved(local) && entry->view.ttl_ns > 0)
                save(local, LOCAL_FILE_HASTY, path_of(local, STATES, check->id),
                     json_pack("{s:s, s:s, s:s}", "CheckID", check->id, "Status", check->status,
                               "Output", check->output));
}

// A regular stop saves when the TTLs would expire, in one file for all.
void local_files_save_expiries(const struct local_state *local)
{
        json_t *expiries;
        char *path;

        if (!is_to_be_saved(local) || asprintf(&path, "%s/%s", local->data_dir, EXPIRIES) < 0)
                return;
        expiries = json_object();
        for (size_t i = 0; i < local->check_count; i++) {
                const struct local_check_entry *entry = local->checks[i];
                int64_t left_ms = (int64_t)(entry->ttl.at_ms - local->now_ms);

                if (entry->ttl.slot != 0)
                        json_object_set_new(expiries, entry->record->check.id,
                                            json_integer(time(NULL) + left_ms / 1000));
        }
        save(local, LOCAL_FILE_PUT, path, expiries);
}

// Used for one start only: after a crash in the next run TTLs start again.
void local_files_drop_expiries(struct local_state *local)
{
        char *path;

        if (local->expiries == NULL)
                return;
        json_decref(local->expiries);
        local->expiries = NULL;
        if (asprintf(&path, "%s/%s", local->data_dir, EXPIRIES) < 0)
                return;
        unlink(path);
        free(path);
}

static void remove_file(const struct local_state *local, const char *folder, const char *id)
{
        char *path = is_kept(local) ? path_of(local, folder, id) : NULL;

        if (path != NULL)
                local_disk_add(local, LOCAL_FILE_REMOVE, path, NULL);
}

void local_files_remove_service(const struct local_state *local, const char *id)
{
        remove_file(local, SERVICES, id);
}

void local_files_remove_check_definition(const struct local_state *local, const char *id)
{
        remove_file(local, CHECKS, id);
}

void local_files_remove_check(const struct local_state *local, const char *id)
{
        local_files_remove_check_definition(local, id);
        remove_file(local, STATES, id);
}

bool local_files_load_state(const struct local_state *local, const char *id, char **status,
                            char **output)
{
        char *path = is_kept(local) ? path_of(local, STATES, id) : NULL;
        json_int_t expires_s = json_schema_int(local->expiries, id);
        json_t *state = NULL;
        bool usable;

        if (path != NULL)
                (void)read_file(path, &state);
        usable = state != NULL && strcmp(json_text(state, "CheckID"), id) == 0 &&
                 (expires_s == 0 || expires_s > time(NULL));

        if (usable) {
                *status = strdup(json_text(state, "Status"));
                *output = strdup(json_text(state, "Output"));
                usable = *status != NULL && *output != NULL;
                if (!usable) {
                        free(*status);
                        free(*output);
                        *status = *output = NULL;
                }
        }
        json_decref(state);
        free(path);
        return usable;
}

static void load_service(struct local_state *local, const json_t *definition)
{
        // A definition in the configuration replaces the saved one.
        if (local_find_service(local, definition_service_id(definition)) == NULL)
                local_put_service(local, definition, false, false);
}

static void load_check(struct local_state *local, const json_t *definition)
{
        const char *id = definition_check_id(definition);
        const char *service_id = json_text(definition, "ServiceID");
        const char *reason = json_text(definition, "Notes");

        if (local_find_check(local, id) != NULL)
                return;
        if (service_id[0] != '\0' && local_find_service(local, service_id) == NULL)
                local_files_remove_check(local, id);
        else if (definition_upkeep(definition) != DEFINITION_NONE)
                local_put_check(local, definition, false);
        else
                local_put_maintenance(local, id, service_id, reason,
                                      json_text(definition, "Token"));
}

struct kept_kind {
        const char *folder, *member;
        const struct schema_field *schema;
        void (*load)(struct local_state *local, const json_t *definition);
};

// A damaged file is passed over; one that cannot be read ends the start, or what is registered
// would be taken for gone and removed from the catalog.
static int load_file(struct local_state *local, const struct kept_kind *kind, const char *path,
                     char *error, size_t error_size)
{
        char problem[SCHEMA_ERROR_MAX];
        json_t *content, *definition;
        int ret = read_file(path, &content);

        if (ret < 0)
                return file_access_explain(path, ret, error, error_size);
        if (content != NULL &&
            schema_apply(kind->schema, SCHEMA_IGNORE_UNKNOWN,
                         json_object_get(content, kind->member), &definition, problem) == 0) {
                kind->load(local, definition);
                json_decref(definition);
        } else {
                log_warn(local->options.log, "agent", "ignored damaged file: path=%s", path);
        }
        json_decref(content);
        return 0;
}

static int load_folder(struct local_state *local, const struct kept_kind *kind, char *error,
                       size_t error_size)
{
        struct dirent *entry;
        char *path;
        DIR *dir;
        int ret = 0;

        if (asprintf(&path, "%s/%s", local->data_dir, kind->folder) < 0)
                return -ENOMEM;
        dir = opendir(path);
        if (dir == NULL)
                ret = file_access_explain(path, -errno, error, error_size);
        while (ret == 0 && (entry = readdir(dir)) != NULL) {
                char *file;

                // The names have 32 digits, unlike those of folders and temporary files.
                if (strlen(entry->d_name) != 32 ||
                    asprintf(&file, "%s/%s", path, entry->d_name) < 0)
                        continue;
                ret = load_file(local, kind, file, error, error_size);
                free(file);
        }
        if (dir != NULL)
                closedir(dir);
        free(path);
        return ret;
}

int local_files_load(struct local_state *local, char *error, size_t error_size)
{
        static const struct kept_kind kinds[] = {
            {SERVICES, "Service", service_definition_schema, load_service},
            {CHECKS, "Check", kept_check_schema, load_check},
        };
        int ret = 0;

        if (!is_kept(local))
                return 0;
        local->loading = true;
        for (size_t i = 0; ret == 0 && i < sizeof(kinds) / sizeof(kinds[0]); i++)
                ret = load_folder(local, &kinds[i], error, error_size);
        local->loading = false;
        return ret;
}
