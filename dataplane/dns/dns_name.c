#include "dataplane/dns/dns_name.h"

#include <errno.h>
#include <string.h>

int dns_name_append(struct dns_name *name, const char *text)
{
        while (*text != '\0') {
                size_t length = strcspn(text, ".");

                if (length == 0 || length > DNS_LABEL_MAX ||
                    name->length + length + 2 > DNS_NAME_MAX)
                        return -EINVAL;
                name->wire[name->length] = (uint8_t)length;
                memcpy(name->wire + name->length + 1, text, length);
                name->length = (uint16_t)(name->length + length + 1);
                text += length;
                if (*text == '.')
                        text++;
        }
        return 0;
}

int dns_name_append_wire(struct dns_name *name, const uint8_t *wire, size_t length)
{
        if (name->length + length > DNS_NAME_MAX)
                return -EINVAL;
        memcpy(name->wire + name->length, wire, length);
        name->length = (uint16_t)(name->length + length);
        return 0;
}

int dns_name_from_text(struct dns_name *name, const char *text)
{
        name->length = 0;
        if (dns_name_append(name, text) < 0 || name->length == 0)
                return -EINVAL;
        name->wire[name->length++] = 0;
        return 0;
}

void dns_name_lower(struct dns_name *name)
{
        for (unsigned i = 0; i < name->length; i++)
                if (name->wire[i] >= 'A' && name->wire[i] <= 'Z')
                        name->wire[i] = (uint8_t)(name->wire[i] + ('a' - 'A'));
}

size_t dns_name_read(const uint8_t *message, size_t len, size_t *at, uint8_t out[DNS_NAME_MAX])
{
        size_t from = *at, bound = from, used = 0;
        bool jumped = false;

        while (from < len) {
                uint8_t label = message[from];

                if (label >= DNS_POINTER >> 8) {
                        size_t target;

                        if (from + 1 >= len)
                                return 0;
                        target = load_be16(message + from) & ~DNS_POINTER;
                        if (target >= bound)
                                return 0;
                        if (!jumped)
                                *at = from + 2;
                        jumped = true;
                        from = bound = target;
                        continue;
                }
                if (label > DNS_LABEL_MAX || used + label + 1u > DNS_NAME_MAX ||
                    from + label + 1u > len)
                        return 0;
                memcpy(out + used, message + from, label + 1u);
                used += label + 1u;
                from += label + 1u;
                if (label == 0) {
                        if (!jumped)
                                *at = from;
                        return used;
                }
        }
        return 0;
}
