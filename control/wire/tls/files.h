#ifndef CONTROL_WIRE_TLS_FILES_H
#define CONTROL_WIRE_TLS_FILES_H

/**
 * What the files of a configuration hold, read and checked for all listeners.
 *
 * context  any thread; reading waits for the disk.
 */

#include "control/wire/tls/credentials.h"

struct tls_files {
        struct config_tls settings; /* without its strings */
        struct tls_listener_files {
                char *certificate, *key, *authorities; /* PEM; NULL: not configured */
                struct tls_credentials *credentials;   /* NULL without any of them */
        } listeners[TLS_LISTENER_COUNT];
};

/** returns  0, or a negative errno and one line in @error when a setting cannot be honoured. */
int tls_files_read(const struct config_tls *config, struct tls_files **out, char *error,
                   size_t error_size);

/** NULL is allowed. */
void tls_files_free(struct tls_files *take_files);

/** What a listener's credentials are made of; borrowed from @files. */
struct tls_material tls_files_material(const struct tls_files *files, enum tls_listener listener);

/** Wipe and free a text that holds a private key. NULL is allowed. */
void tls_secret_free(char *take_text);

#endif
