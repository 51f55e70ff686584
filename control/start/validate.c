#include "control/start/validate.h"

#include <stdio.h>
#include <string.h>

#include "control/agent/auto_config/server.h"
#include "control/agent/mesh/mesh.h"
#include "control/base/bytes/ascii.h"
#include "control/config/config.h"
#include "control/config/settings.h"
#include "control/local/watch/handler.h"
#include "lictor/bytes.h"

static int check_encrypt(const json_t *merged, char *error, size_t error_size)
{
        const char *key = setting_string(merged, "encrypt", "");
        size_t bad_at;
        int length = config_base64_length(key, &bad_at);

        if (*key == '\0' || length == 16 || length == 24 || length == 32)
                return 0;
        return error_set(error, error_size,
                         "encrypt: Invalid key: key size must be 16, 24 or 32 bytes");
}

static int check_watch(const json_t *setting, char *error, size_t error_size)
{
        struct watch_handler handler;
        struct watch_plan *plan;
        char why[400];
        int ret = watch_setting_read(setting, &plan, &handler, why, sizeof(why));

        if (ret < 0)
                return error_set(error, error_size, "Failed to parse watch: %s", why);
        watch_plan_destroy(plan);
        watch_handler_fini(&handler);
        return 0;
}

static int check_sockets(const struct config *config, char *error, size_t error_size)
{
        struct unix_owner owner;
        const char *fault = unix_owner_resolve(config->merged, &owner);

        for (size_t i = 0; fault != NULL && i < config->http_listen.count; i++) {
                if (config->http_listen.addresses[i].ss_family == AF_UNIX)
                        return error_set(error, error_size, "%s", fault);
        }
        return 0;
}

int start_validate(const struct config *config, char *error, size_t error_size)
{
        const json_t *watches = setting_get(config->merged, "watches");
        int ret = config_acl_check(config, error, error_size);

        if (ret == 0)
                ret = check_sockets(config, error, error_size);
        if (ret == 0)
                ret = auto_config_check(config, error, error_size);
        if (ret == 0)
                ret = check_encrypt(config->merged, error, error_size);
        if (ret == 0)
                ret = mesh_check_config(config, error, error_size);
        if (ret == 0 && json_array_size(watches) > 0 &&
            config->http_listen.count + config->https_listen.count == 0)
                ret = error_set(error, error_size, "watch plans require an HTTP or HTTPS endpoint");
        for (size_t i = 0; ret == 0 && i < json_array_size(watches); i++)
                ret = check_watch(json_array_get(watches, i), error, error_size);
        return ret;
}
