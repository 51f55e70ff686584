#include "control/base/json/json_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/json/json_read.h"

int json_file_read(const char *path, json_t **out, json_error_t *error)
{
        FILE *file = fopen(path, "re");
        size_t capacity = 0;
        char *text = NULL;
        ssize_t length;
        int ret = 0;

        *out = NULL;
        if (file == NULL)
                return -errno;
        // JSON has no NUL, so this reads all of the file, or enough to refuse it.
        errno = 0;
        length = getdelim(&text, &capacity, '\0', file);
        if (ferror(file) != 0 || (length < 0 && feof(file) == 0))
                ret = errno != 0 ? -errno : -EIO;
        else
                *out = json_read(text, length > 0 ? (size_t)length : 0, JSON_READ_LOCATE, error);
        free(text);
        fclose(file);
        return ret;
}
