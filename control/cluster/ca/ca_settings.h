#ifndef LICTOR_CLUSTER_CA_SETTINGS_H
#define LICTOR_CLUSTER_CA_SETTINGS_H

/** The member Config of the certificate authority's configuration. No I/O. */

#include <jansson.h>

#include "control/state/store/store_write.h"

/* Texts are borrowed from the JSON. */
struct ca_settings {
        int64_t leaf_ttl_s, intermediate_ttl_s, root_ttl_s;
        double requests_per_s;      /* 0: no limit */
        double concurrent_requests; /* counts only without a rate; 0: no limit */
        const char *key_type;
        double key_bits;
        const char *private_key, *root_certificate; /* "": generated */
        bool skips_validation, refuses_cross_signing;
};

/**
 * Read and validate settings. As in Consul, keys have any letter case, numbers and truth values may
 * be texts, and unknown keys are kept without effect.
 * returns  0, or -EINVAL with Consul's text.
 */
int ca_settings_read(const json_t *config, struct ca_settings *out, struct error *error);

/** Whether two settings ask for the same key and root; otherwise a change rotates them. */
bool ca_settings_same_key(const struct ca_settings *a, const struct ca_settings *b);

/** Config for connect.ca_config, which may be NULL: the API's spelling, with default TTLs. */
json_t *ca_settings_of_file(const json_t *ca_config);

#endif
