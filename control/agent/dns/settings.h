#ifndef LICTOR_AGENT_DNS_SETTINGS_H
#define LICTOR_AGENT_DNS_SETTINGS_H

/** Settings of DNS from the configuration. */

#include "control/config/config.h"
#include "control/dns/publisher/publisher.h"
#include "control/dns/recursor.h"

/** The name servers for foreign names; borrows the configuration. */
void agent_recursor_settings(const struct config *config, struct recursor_config *out);

/** The settings that decide DNS answers; borrows the configuration. */
void agent_publisher_settings(const struct config *config, struct publisher_config *out);

#endif
