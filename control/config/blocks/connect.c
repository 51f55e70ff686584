#include "control/config/blocks/connect.h"

#include <string.h>

#include "control/config/internal.h"

static bool is_implied(const json_t *merged)
{
        return setting_bool(merged, "auto_encrypt.allow_tls", false) ||
               setting_bool(merged, "auto_config.enabled", false);
}

bool config_connect_enabled(const struct config *config)
{
        return setting_bool(config->merged, "connect.enabled", true) || is_implied(config->merged);
}

bool config_connect_requested(const struct config *config)
{
        return setting_bool(config->merged, "connect.enabled", config->dev_mode) ||
               is_implied(config->merged);
}

// These are warnings because earlier versions started with them.
int build_connect(struct build *build)
{
        const char *provider = setting_string(build->merged, "connect.ca_provider", "");
        int ret = 0;

        if (*provider != '\0' && strcmp(provider, "consul") != 0)
                ret = lines_add(&build->warnings,
                                "connect.ca_provider: Lictor has no CA provider \"%s\", and issues "
                                "no certificates until the provider is \"consul\"",
                                provider);
        if (ret == 0 &&
            setting_bool(build->merged, "connect.enable_mesh_gateway_wan_federation", false))
                ret =
                    lines_add(&build->warnings,
                              "connect.enable_mesh_gateway_wan_federation: Lictor has no gateways; "
                              "servers of different datacenters must reach each other directly");
        return ret;
}
