#ifndef CONTROL_GOSSIP_MEMBER_KEYRING_FILE_H
#define CONTROL_GOSSIP_MEMBER_KEYRING_FILE_H

/**
 * Gossip keys in the data directory, in the format of Serf and Consul: a JSON list of base64 texts,
 * the primary key first.
 */

#include "control/gossip/swim/keyring.h"

/** Read a key's base64 text. returns  0 or -EINVAL. */
int keyring_key_from_text(const char *text, size_t length, struct keyring_key *out);

/** Read a list. @error  for the operator, without the file's name. returns  0 or -EINVAL. */
int keyring_from_json(const char *text, size_t length, struct keyring *out, char *error,
                      size_t error_size);

/** returns  the list, to be freed; NULL without memory. */
char *keyring_to_json(const struct keyring *ring);

/** Read a file. returns  0, -ENOENT, or another negative errno with @error for the operator. */
int keyring_file_read(const char *path, struct keyring *out, char *error, size_t error_size);

/** Replace the file atomically; only its owner may read it. returns  0 or a negative errno. */
int keyring_file_write(const char *path, const struct keyring *ring);

#endif
