#include "control/start/data_dir.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/base/bytes/uuid.h"
#include "control/base/process/file_access.h"
#include "lictor/bytes.h"
#include "raft/files/files.h"

static int make_directories(const char *path)
{
        char part[PATH_MAX];
        size_t length = strlen(path);

        if (length >= sizeof(part))
                return -ENAMETOOLONG;
        for (size_t i = 1; i <= length; i++) {
                if (path[i] != '/' && path[i] != '\0')
                        continue;
                memcpy(part, path, i);
                part[i] = '\0';
                if (mkdir(part, 0755) < 0 && errno != EEXIST)
                        return -errno;
        }
        return 0;
}

// Only what is an agent's: a folder of its own file system may hold others' files, too.
static int check_contents(const char *path, char *error, size_t error_size)
{
        static const char *const names[] = {"node-id", "services", "checks", "serf", "raft"};
        char file[PATH_MAX];
        int ret = 0;

        for (size_t i = 0; ret == 0 && i < ARRAY_LEN(names); i++) {
                snprintf(file, sizeof(file), "%s/%s", path, names[i]);
                ret = file_access_check(file, error, error_size);
        }
        return ret;
}

int data_dir_open(const char *path, int *lock, char *error, size_t error_size)
{
        char file[PATH_MAX];
        int ret, fd;

        *lock = -1;
        if (*path == '\0')
                return 0;
        ret = make_directories(path);
        if (ret < 0) {
                snprintf(error, error_size, "cannot create data_dir \"%s\": %s", path,
                         strerror(-ret));
                return ret;
        }
        snprintf(file, sizeof(file), "%s/lictor.lock", path);
        fd = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        if (fd < 0) {
                ret = -errno;
                snprintf(error, error_size, "cannot write in data_dir \"%s\": %s", path,
                         strerror(-ret));
                return ret;
        }
        if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
                ret = -ENOLCK;
                snprintf(error, error_size, "data_dir \"%s\" is in use by another agent", path);
                close(fd);
                return ret;
        }
        ret = check_contents(path, error, error_size);
        if (ret < 0) {
                close(fd);
                return ret;
        }
        *lock = fd;
        return 0;
}

static void copy_lower(char out[NODE_ID_SIZE], const char *id)
{
        for (int i = 0; i < NODE_ID_SIZE; i++)
                out[i] = (char)tolower((unsigned char)id[i]);
}

static int make_random(char out[NODE_ID_SIZE])
{
        uint8_t random[16];

        if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random))
                return -EIO;
        uuid_make(random, out);
        return 0;
}

// returns 1 when one was read, 0 when there is none, -EINVAL when the file holds something else.
static int read_remembered(const char *file, char out[NODE_ID_SIZE])
{
        char line[128] = "";
        FILE *stream = fopen(file, "re");

        if (stream == NULL)
                return errno == ENOENT ? 0 : -errno;
        if (fgets(line, sizeof(line), stream) == NULL)
                line[0] = '\0';
        fclose(stream);
        line[strcspn(line, " \t\r\n")] = '\0';
        if (!uuid_is_valid(line))
                return -EINVAL;
        copy_lower(out, line);
        return 1;
}

int data_dir_node_id(const char *path, const char *configured, char out[NODE_ID_SIZE], char *error,
                     size_t error_size)
{
        char file[PATH_MAX];
        int ret = 0;

        snprintf(file, sizeof(file), "%s/node-id", path);
        if (*configured != '\0') {
                if (!uuid_is_valid(configured)) {
                        snprintf(error, error_size,
                                 "failed to setup node ID: node_id \"%s\" is not a UUID such as "
                                 "40e4a748-2192-161a-0510-9bf59fe950b5",
                                 configured);
                        return -EINVAL;
                }
                copy_lower(out, configured);
        } else {
                ret = *path != '\0' ? read_remembered(file, out) : 0;
                if (ret < 0 && ret != -EINVAL)
                        return file_access_explain(file, ret, error, error_size);
                if (ret < 0) {
                        snprintf(error, error_size,
                                 "failed to setup node ID: \"%s\" does not hold a UUID; remove it "
                                 "to get a new one",
                                 file);
                        return ret;
                }
                if (ret > 0)
                        return 0;
                ret = make_random(out);
        }
        if (ret == 0 && *path != '\0')
                ret = raft_files_replace(&raft_posix_files, file, out, strlen(out));
        if (ret < 0)
                snprintf(error, error_size, "failed to setup node ID: cannot write \"%s\": %s",
                         file, strerror(-ret));
        return ret;
}
