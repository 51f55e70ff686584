#include "control/base/text/service_rules.h"

#include <string.h>

const char *meta_fault(const char *kind, const char *key, const char *value)
{
        static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                      "0123456789-_";

        if (*key == '\0')
                return "Key cannot be blank";
        if (key[strspn(key, allowed)] != '\0')
                return "Key contains invalid characters";
        if (strlen(key) > 128)
                return "Key is too long (limit: 128 characters)";
        if (strncmp(key, "consul-", 7) == 0 &&
            (strcmp(kind, "mesh-gateway") != 0 || strcmp(key, "consul-wan-federation") != 0))
                return "Key prefix 'consul-' is reserved for internal use";
        return strlen(value) > 512 ? "Value is too long (limit: 512 characters)" : NULL;
}

const char *weights_fault(int64_t passing, int64_t warning)
{
        if (passing < 1)
                return "Passing must be greater than 0";
        if (warning < 0)
                return "Warning must be greater or equal than 0";
        return passing > UINT16_MAX || warning > UINT16_MAX
                   ? "DNS Weight must be between 0 and 65535"
                   : NULL;
}

bool acl_is_identity_name(const char *name)
{
        const size_t length = strlen(name);

        return length > 0 && length <= 256 &&
               strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_") == length &&
               strchr("-_", name[0]) == NULL && strchr("-_", name[length - 1]) == NULL;
}
