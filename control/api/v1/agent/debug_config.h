#ifndef CONTROL_API_V1_AGENT_DEBUG_CONFIG_H
#define CONTROL_API_V1_AGENT_DEBUG_CONFIG_H

/** DebugConfig of /v1/agent/self: the settings in effect under Consul's names, without secrets. */

struct config;
struct json_writer;

/** Write it as an object. Services, checks and watches are left out: they may hold secrets. */
void api_write_debug_config(const struct config *config, const char *node_id,
                            struct json_writer *w);

/** Write those of its members that tell where the agent listens, and with what TLS. */
void api_put_listener_settings(const struct config *config, struct json_writer *w);

#endif
