#ifndef CONTROL_LOCAL_SERVICES_LOCAL_PROXIES_H
#define CONTROL_LOCAL_SERVICES_LOCAL_PROXIES_H

/** Access to the agent's proxies and gateways, for whoever adds central defaults to them. */

#include <jansson.h>

#include "control/state/records/records.h"

struct local_state;

/** @record  as it was registered. Both are borrowed; the local state must not be changed meanwhile.
 */
typedef void (*local_proxy_fn)(void *arg, const struct service_record *record, json_t *definition);

/** Report those that there are, and from now on each registration of one. */
void local_report_proxies(struct local_state *local, local_proxy_fn report, void *arg);

/** Whether a service is still registered with this very definition. */
bool local_is_defined_by(struct local_state *local, const char *id, const json_t *definition);

/** Show and push other settings of a proxy. Its definition, which is what gets saved, stays. */
void local_set_proxy(struct local_state *local, const char *id, const char *proxy_json);

#endif
