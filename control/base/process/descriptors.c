#include "control/base/process/descriptors.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static struct rlimit before;
static bool is_raised;

void descriptors_raise(void)
{
        struct rlimit limit;

        if (is_raised || getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur == limit.rlim_max)
                return;
        before = limit;
        limit.rlim_cur = limit.rlim_max;
        is_raised = setrlimit(RLIMIT_NOFILE, &limit) == 0;
}

size_t descriptors_max(void)
{
        struct rlimit limit;

        return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

void descriptors_restore(pid_t program)
{
        if (is_raised)
                (void)prlimit(program, RLIMIT_NOFILE, &before, NULL);
}

size_t descriptors_count(void)
{
        const struct dirent *entry;
        struct stat status;
        size_t count = 0;
        DIR *folder;

        // Since Linux 6.2 the folder's size is their count. Listing 10,000 takes milliseconds.
        if (stat("/proc/self/fd", &status) == 0 && status.st_size > 0)
                return (size_t)status.st_size;
        folder = opendir("/proc/self/fd");
        if (folder == NULL)
                return errno == EMFILE ? descriptors_max() : 0;
        while ((entry = readdir(folder)) != NULL)
                count += entry->d_name[0] != '.';
        closedir(folder);
        // Without the one that reads the folder.
        return count - 1;
}

bool descriptors_ran_out(void)
{
        int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

        if (fd >= 0)
                close(fd);
        return fd < 0 && errno == EMFILE;
}
