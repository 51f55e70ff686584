#ifndef LICTOR_DEFINITION_SIDECAR_H
#define LICTOR_DEFINITION_SIDECAR_H

/** Sidecars: the proxies that a service's Connect.SidecarService asks to have registered with it.
 */

#include "control/local/services/definition/definition.h"

#define SIDECAR_SUFFIX "-sidecar-proxy"

#define GATEWAY_WARNING "the gateway is registered, but Lictor does not configure Envoy (xDS)"

/** Bring Proxy and Connect to the API's spelling. returns  false if they stay as they were given.
 */
bool mesh_respell(json_t *definition, char error[SCHEMA_ERROR_MAX]);

struct sidecar_context {
        const struct local_state *local; /* whose services' ports are taken; may be NULL */
        const json_t *others;            /* a list of further definitions with ports; may be NULL */
        const struct config *config;
        enum definition_source source;
};

/**
 * Take the sidecar out of a definition, and complete it with the parent's values, a free port and
 * default checks. definition_check_sidecar() is still to be asked.
 * @out     a new reference; NULL if no sidecar is asked for.
 * returns  0, or -EINVAL with @refusal.
 */
int sidecar_split(json_t *parent, const struct sidecar_context *context, json_t **out,
                  struct local_result *refusal);

/** As local_register_service(), for both or neither. @sidecar  may be NULL. */
void local_register_with_sidecar(struct local_state *local, const json_t *definition,
                                 const json_t *sidecar, bool replace_checks, local_done_fn done,
                                 void *arg);

#endif
