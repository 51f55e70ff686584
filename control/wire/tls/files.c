#include "control/wire/tls/files.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/wire/tls/tls_internal.h"

#define FILE_MAX ((size_t)16 << 20)

struct complaint {
        char *text;
        size_t size;
};

static int refuse(struct complaint error, const char *text)
{
        snprintf(error.text, error.size, "%s", text);
        return -EINVAL;
}

// Adds a file's text and a newline to *text.
static int append_file(char **text, const char *path)
{
        const size_t before = *text != NULL ? strlen(*text) : 0;
        int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), ret = 0;
        struct stat info = {0};
        char *grown = NULL;

        if (fd < 0)
                return -errno;
        if (fstat(fd, &info) < 0 || (size_t)info.st_size > FILE_MAX)
                ret = -EFBIG;
        else if ((grown = realloc(*text, before + (size_t)info.st_size + 2)) == NULL)
                ret = -ENOMEM;
        if (grown != NULL) {
                ssize_t len = read(fd, grown + before, (size_t)info.st_size);

                ret = len < 0 ? -errno : 0;
                memcpy(grown + before + (len > 0 ? len : 0), "\n", 2);
                *text = grown;
        }
        close(fd);
        return ret;
}

static int refuse_file(struct complaint error, const char *what, const char *subject,
                       const char *path, int ret)
{
        const char *why = strerror(-ret);

        // It may be a private key, which must not reach the log.
        if (strstr(path, "-----BEGIN") != NULL)
                return refuse(error,
                              "Failed to load a TLS file: PEM text is given in place of its path");
        snprintf(error.text, error.size, "%s %s: open %s: %c%s", what, subject, path,
                 tolower((unsigned char)why[0]), why + 1);
        return ret;
}

static int read_half_of_pair(char **text, const char *path, struct complaint error)
{
        int ret = append_file(text, path);

        return ret < 0 ? refuse_file(error, "Failed to load", "cert/key pair", path, ret) : 0;
}

static int read_authority(char **text, const char *path, struct complaint error)
{
        const size_t before = *text != NULL ? strlen(*text) : 0;
        int ret = append_file(text, path);

        if (ret < 0)
                return refuse_file(error, "Error loading from", path, path, ret);
        if (*text != NULL && strstr(*text + before, "-----BEGIN CERTIFICATE-----") != NULL)
                return 0;
        snprintf(error.text, error.size, "failed to parse PEM in %s", path);
        return -EINVAL;
}

static int read_folder(char **text, const char *path, struct complaint error)
{
        char *roots[] = {(char *)(uintptr_t)path, NULL};
        FTS *walk = fts_open(roots, FTS_LOGICAL | FTS_NOCHDIR, NULL);
        const FTSENT *entry;
        int ret = 0;

        if (walk == NULL)
                return refuse_file(error, "Error loading from", "CAPath", path, -errno);
        while (ret == 0 && (entry = fts_read(walk)) != NULL) {
                if (entry->fts_info != FTS_D && entry->fts_info != FTS_DP &&
                    entry->fts_info != FTS_DC)
                        ret = read_authority(text, entry->fts_path, error);
        }
        fts_close(walk);
        if (ret == 0 && *text == NULL)
                return refuse(error, "Error loading from CAPath: no CAs found");
        return ret;
}

static int read_listener(const struct config_tls_listener *config, struct tls_listener_files *out,
                         struct complaint error)
{
        int ret = 0;

        if (tls_is_set(config->cert_file) && tls_is_set(config->key_file)) {
                ret = read_half_of_pair(&out->certificate, config->cert_file, error);
                if (ret == 0)
                        ret = read_half_of_pair(&out->key, config->key_file, error);
        }
        if (ret == 0 && tls_is_set(config->ca_file))
                return read_authority(&out->authorities, config->ca_file, error);
        if (ret == 0 && tls_is_set(config->ca_path))
                return read_folder(&out->authorities, config->ca_path, error);
        return ret;
}

static int check_listener(const struct config_tls_listener *config, bool is_automatic,
                          const struct tls_listener_files *files, struct complaint error)
{
        if (config->verify_incoming && files->authorities == NULL)
                return refuse(error, "VerifyIncoming set but no CA certificates were provided");
        if (config->verify_incoming && files->certificate == NULL && !is_automatic)
                return refuse(error, "VerifyIncoming requires either a Cert and Key pair in the "
                                     "configuration file, or auto_encrypt/auto_config be enabled");
        if (config->verify_outgoing && files->authorities == NULL)
                return refuse(error, "VerifyOutgoing set but no CA certificates were provided");
        if (tls_is_set(config->cert_file) != tls_is_set(config->key_file))
                return refuse(error, "Failed to load cert/key pair: cert_file and key_file must "
                                     "be set together");
        return 0;
}

struct tls_material tls_files_material(const struct tls_files *files, enum tls_listener listener)
{
        return (struct tls_material){.certificate = files->listeners[listener].certificate,
                                     .key = files->listeners[listener].key,
                                     .authorities = files->listeners[listener].authorities,
                                     .min_version = files->settings.listeners[listener].min_version,
                                     .suites = files->settings.listeners[listener].suites};
}

static int load_listener(struct tls_files *files, enum tls_listener listener,
                         struct complaint error)
{
        struct config_tls_listener *config = &files->settings.listeners[listener];
        struct tls_listener_files *own = &files->listeners[listener];
        const bool is_automatic = files->settings.is_automatic;
        struct tls_material material;
        int ret = read_listener(config, own, error);

        if (ret == 0)
                ret = check_listener(config, is_automatic, own, error);
        config->ca_file = config->ca_path = config->cert_file = config->key_file = NULL;
        if (ret < 0 || (own->certificate == NULL && own->authorities == NULL && !is_automatic))
                return ret;
        material = tls_files_material(files, listener);
        return tls_credentials_create(&material, &own->credentials, error.text, error.size);
}

int tls_files_read(const struct config_tls *config, struct tls_files **out, char *error,
                   size_t error_size)
{
        struct tls_files *files = calloc(1, sizeof(*files));
        int ret = 0;

        if (files == NULL) {
                snprintf(error, error_size, "tls: out of memory");
                return -ENOMEM;
        }
        files->settings = *config;
        files->settings.server_name = NULL;
        for (unsigned i = 0; ret == 0 && i < TLS_LISTENER_COUNT; i++)
                ret = load_listener(files, i, (struct complaint){error, error_size});
        if (ret < 0)
                tls_files_free(files);
        else
                *out = files;
        return ret;
}

void tls_secret_free(char *take_text)
{
        if (take_text != NULL)
                explicit_bzero(take_text, strlen(take_text));
        free(take_text);
}

void tls_files_free(struct tls_files *take_files)
{
        for (unsigned i = 0; take_files != NULL && i < TLS_LISTENER_COUNT; i++) {
                free(take_files->listeners[i].certificate);
                free(take_files->listeners[i].authorities);
                tls_secret_free(take_files->listeners[i].key);
                tls_credentials_release(take_files->listeners[i].credentials);
        }
        free(take_files);
}
