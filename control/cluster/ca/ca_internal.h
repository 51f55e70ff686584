#ifndef LICTOR_CLUSTER_CA_INTERNAL_H
#define LICTOR_CLUSTER_CA_INTERNAL_H

#include "control/cluster/ca/ca_state.h"

// Members of a state between ca_configure() and the update; never stored.
#define CA_ROTATES           "Rotates"
#define CA_CANNOT_CROSS_SIGN "CannotCrossSign"

#define CA_COMMON_NAME_SIZE 64

// The settings of a state.
int ca_settings_of(const json_t *state, struct ca_settings *out, struct error *error);
// The configured key, or a new one.
json_t *ca_key_for(const struct ca_settings *settings, struct error *error);
// The alternative names of a root or intermediate.
json_t *ca_own_names(const json_t *state);
// A common name that no other authority has, so that verifiers find the right issuer.
const char *ca_common_name(const json_t *state, const char *prefix, char out[CA_COMMON_NAME_SIZE]);
// Turns the result of jansson's setters into that of a transition.
int ca_stored(int ret, struct error *error);

#endif
