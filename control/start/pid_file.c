#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "control/start/start_internal.h"

int agent_write_pid_file(struct agent *agent, char *error, size_t error_size)
{
        const char *path = agent->config->pid_file;
        FILE *file;
        int ret = 0;

        if (*path == '\0')
                return 0;
        file = fopen(path, "we");
        if (file != NULL) {
                agent->pid_file_written = true;
                fprintf(file, "%d", getpid());
                if (fclose(file) == 0)
                        return 0;
        }
        ret = errno != 0 ? -errno : -EIO;
        snprintf(error, error_size, "could not write pid_file %s: %s", path,
                 ret == -ENOENT ? "no such file or directory" : strerror(-ret));
        return ret;
}
