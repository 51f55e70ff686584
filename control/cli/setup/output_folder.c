// Writes the files of `lictor cluster`. Only their owner and group may read them: on a host that
// group becomes the agent's.

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/cli/setup/setup_internal.h"

#define FILE_MODE   0640
#define FOLDER_MODE 0750

static int join(const char *folder, const char *name, char out[PATH_MAX])
{
        return snprintf(out, PATH_MAX, "%s/%s", folder, name) < PATH_MAX ? 0 : -ENAMETOOLONG;
}

// Modes are set apart from creating, because a strict umask would shut the agent's group out.
static int make_folders(char *path, size_t from)
{
        for (char *slash = path + from; (slash = strchr(slash + 1, '/')) != NULL;) {
                int ret;

                *slash = '\0';
                ret = mkdir(path, FOLDER_MODE) == 0 ? chmod(path, FOLDER_MODE) : -1;
                *slash = '/';
                if (ret < 0 && errno != EEXIST)
                        return -errno;
        }
        return 0;
}

static int write_file(const char *path, const char *text)
{
        const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, FILE_MODE);
        int ret = 0;

        if (fd < 0)
                return -errno;
        if (fchmod(fd, FILE_MODE) < 0 || dprintf(fd, "%s", text) < 0 || fsync(fd) < 0) {
                ret = -errno;
                unlink(path);
        }
        close(fd);
        return ret;
}

// Removes the files before @end, which may be NULL, and the folders that this empties.
static void remove_until(const char *folder, json_t *files, const char *end)
{
        char path[PATH_MAX], *slash;
        const char *name;
        json_t *text;

        json_object_foreach(files, name, text)
        {
                if (join(folder, name, path) < 0)
                        return;
                if (name != end)
                        unlink(path);
                while ((slash = strrchr(path + strlen(folder) + 1, '/')) != NULL) {
                        *slash = '\0';
                        rmdir(path);
                }
                if (name == end)
                        return;
        }
}

void setup_remove(const char *folder, json_t *files)
{
        remove_until(folder, files, NULL);
}

bool setup_write(const char *folder, json_t *files)
{
        char path[PATH_MAX];
        const char *name;
        json_t *text;

        json_object_foreach(files, name, text)
        {
                int ret = join(folder, name, path);

                if (ret == 0)
                        ret = make_folders(path, strlen(folder));
                if (ret == 0)
                        ret = write_file(path, json_string_value(text));
                if (ret < 0) {
                        fprintf(stderr, "Error writing %s: %s\n", path, strerror(-ret));
                        remove_until(folder, files, name);
                        return false;
                }
        }
        return true;
}
