#ifndef LICTOR_BLOCKS_FOLLOW_H
#define LICTOR_BLOCKS_FOLLOW_H

/** The block "follow": an agent that answers DNS for a Consul whose cluster it does not join. */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Other datacenters that are copied at a time. */
#define CONFIG_FOLLOW_DATACENTERS_MAX 8u

struct config;

/* All zeroes for an agent that follows none. Texts that were not given are "". */
struct config_follow {
        json_t *settings; /* a copy of all merged settings, which owns what is below */
        const char *url;  /* without a final slash */
        const char *token;
        const char *ca_file, *cert_file, *key_file, *tls_server_name;
        const json_t *datacenters; /* copied without being asked for; NULL: none */
        size_t watches;            /* services with a blocking query of their own */
};

/** Whether a text can be a datacenter's name. */
bool config_follow_is_datacenter(const char *name);

/**
 * The settings that decide DNS answers, in the form of a configuration file.
 * @self    an answer of /v1/agent/self; may be hostile.
 * returns  a new reference; NULL without memory.
 */
json_t *config_follow_learn(const json_t *self);

/**
 * Take those settings over wherever the configuration gives none. The texts of the datacenter and
 * the domains are replaced if they differ.
 * returns  0, or a negative errno with @error, and then nothing has changed.
 */
int config_follow_adopt(struct config *config, const json_t *learned, char *error,
                        size_t error_size);

#endif
