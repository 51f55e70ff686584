#include "control/base/process/file_access.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define USER_SIZE 64

static const char *user_text(uid_t id, char out[USER_SIZE])
{
        const struct passwd *user = getpwuid(id);

        if (user != NULL)
                snprintf(out, USER_SIZE, "%s", user->pw_name);
        else
                snprintf(out, USER_SIZE, "%u", (unsigned)id);
        return out;
}

int file_access_explain(const char *path, int error_code, char *error, size_t error_size)
{
        char owner[USER_SIZE], self[USER_SIZE];
        struct stat st;

        if (error_code == -EACCES && stat(path, &st) == 0)
                snprintf(error, error_size,
                         "cannot use %s: %s: it belongs to %s (mode %04o), and this agent runs "
                         "as %s; give it back with chown",
                         path, strerror(-error_code), user_text(st.st_uid, owner),
                         (unsigned)st.st_mode & 07777, user_text(geteuid(), self));
        else
                snprintf(error, error_size, "cannot use %s: %s", path, strerror(-error_code));
        return error_code;
}

// returns  0 or a negative errno.
static int check_entry(const FTSENT *entry)
{
        int mode = entry->fts_info == FTS_D ? R_OK | X_OK : R_OK;

        switch (entry->fts_info) {
        case FTS_DNR:
        case FTS_ERR:
        case FTS_NS:
                // Removed since its folder was read.
                return entry->fts_errno == ENOENT ? 0 : -entry->fts_errno;
        case FTS_D:
        case FTS_F:
                return faccessat(AT_FDCWD, entry->fts_accpath, mode, AT_EACCESS) < 0 ? -errno : 0;
        default:
                return 0;
        }
}

int file_access_check(const char *path, char *error, size_t error_size)
{
        char *paths[] = {(char *)path, NULL};
        FTS *walk = fts_open(paths, FTS_LOGICAL | FTS_NOCHDIR, NULL);
        FTSENT *entry;
        int ret = 0;

        if (walk == NULL)
                return file_access_explain(path, -errno, error, error_size);
        while (ret == 0 && (entry = fts_read(walk)) != NULL) {
                ret = check_entry(entry);
                if (ret < 0)
                        file_access_explain(entry->fts_path, ret, error, error_size);
        }
        fts_close(walk);
        return ret;
}
