#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "control/cli/tls/tls.h"

static const char *why(int error)
{
        return error == ENOENT ? "no such file or directory" : strerror(error);
}

bool tls_exists(const char *path)
{
        return access(path, F_OK) == 0 || errno != ENOENT;
}

int tls_save(const char *path, const json_t *text, bool is_secret)
{
        int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, is_secret ? 0600 : 0644);
        FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
        bool written = file != NULL && fputs(json_string_value(text), file) >= 0;

        if (file != NULL)
                written = fclose(file) == 0 && written;
        else if (fd >= 0)
                close(fd);
        if (!written) {
                fprintf(stderr, "open %s: %s\n", path, why(errno));
                return 1;
        }
        printf("==> Saved %s\n", path);
        return 0;
}

int tls_load(const char *path, const char *what, json_t **out)
{
        gnutls_datum_t text = {0};
        int ret;

        if (access(path, R_OK) != 0) {
                fprintf(stderr, "Error reading %s: open %s: %s\n", what, path, why(errno));
                return 1;
        }
        ret = gnutls_load_file(path, &text);
        if (ret >= 0 && (*out = json_stringn_nocheck((const char *)text.data, text.size)) == NULL)
                ret = GNUTLS_E_MEMORY_ERROR;
        gnutls_free(text.data);
        if (ret < 0)
                fprintf(stderr, "Error reading %s: %s: %s\n", what, path, gnutls_strerror(ret));
        return ret < 0 ? 1 : 0;
}
