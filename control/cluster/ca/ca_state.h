#ifndef LICTOR_CLUSTER_CA_STATE_H
#define LICTOR_CLUSTER_CA_STATE_H

/**
 * A datacenter's certificate authority as a JSON value, and its transitions. It is one document of
 * the replicated state, so configuration, key and roots change together:
 *
 *   ClusterID                  the trust domain without ".consul"; the primary datacenter's
 *   Provider, Config, State, ForceWithoutCrossSigning     as /v1/connect/ca/configuration
 *   SigningKey, SigningCert    of the active root, or of a secondary datacenter's intermediate
 *   Roots                      as /v1/connect/ca/roots without NotBefore and NotAfter; retired ones
 *                              have TrustedUntil, in Unix seconds
 *
 * Transitions change @state in place and return 0, or a negative errno with a text in @error; the
 * state is then to be discarded. No I/O; the time is an argument.
 *
 * context  any thread; functions that take the time generate keys or sign, so not the loop's.
 */

#include "control/base/json/json_schema.h"
#include "control/cluster/ca/ca_settings.h"
#include "control/wire/pki/pki.h"
#include "control/wire/pki/spiffe.h"

#define CA_DOCUMENT_KIND "ca"
#define CA_DOCUMENT_NAME "authority"
/* Certificates begin this much earlier, for machines whose clocks are behind. */
#define CA_BACKDATED_S 60
#define CA_ROOTS_MAX   64

/** The active one among the member Roots; borrowed, NULL without one. */
json_t *ca_active_root(const json_t *state);

/** Write the trust domain. returns  @out. */
const char *ca_trust_domain(const json_t *state, char out[SPIFFE_PART_SIZE]);

/** Take a configuration; if it asks for another key, the next ca_*_update() rotates. */
int ca_configure(json_t *state, const json_t *configuration, struct error *error);

/** Make or rotate the root as configured, and drop retired roots whose leaves have expired. */
int ca_primary_update(json_t *state, int64_t now_s, struct error *error);

/**
 * Take the primary datacenter's roots. If a new intermediate is due, the state gets the member CSR,
 * and ca_secondary_finish() must follow with the primary's answer to it.
 */
int ca_secondary_update(json_t *state, const json_t *primary, int64_t now_s, struct error *error);
int ca_secondary_finish(json_t *state, const char *intermediate, struct error *error);

/** The one identity among the names of a request. */
int ca_requested_identity(const json_t *names, struct spiffe_id *out, struct error *error);

struct ca_request {
        const char *csr;
        const json_t *names;             /* pki_request_names() of it */
        const char *datacenter, *domain; /* of this server */
        int64_t now_s;
};

/** Sign a leaf. returns  Consul's IssuedCert without times and indexes; NULL with an error. */
json_t *ca_sign_leaf(const json_t *state, const struct ca_request *request, struct error *error);

/** Sign a secondary datacenter's intermediate. returns  its PEM; NULL with an error. */
json_t *ca_sign_intermediate(const json_t *state, const struct ca_request *request,
                             struct error *error);

/** The certificates of the member Roots as one text. returns  a new reference. */
json_t *ca_trusted_pem(const json_t *state);

/** Append a PEM text to a JSON string, with a line end. returns  0 or -ENOMEM. */
int ca_append_pem(json_t *text, const char *pem);

#endif
