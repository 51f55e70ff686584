#include "control/wire/http_client/request_url.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/uri.h"
#include "lictor/hex.h"

static bool is_control(char c)
{
        return (uint8_t)c < 0x20 || c == 0x7f;
}

static bool is_kept(char c, const char *others)
{
        return text_is_letter(c) || text_is_digit(c) || is_control(c) || strchr(others, c) != NULL;
}

static char *put_escaped(char *to, char c)
{
        static const char digits[] = "0123456789ABCDEF";

        *to++ = '%';
        *to++ = digits[(uint8_t)c >> 4];
        *to++ = digits[(uint8_t)c & 0xf];
        return to;
}

static bool is_valid_path(const char *path, size_t len)
{
        for (size_t i = 0; i < len; i++) {
                if (!is_kept(path[i], URI_LOCATION "!'()*[]%"))
                        return false;
        }
        return true;
}

static char *put_path(char *to, const char *path, size_t len)
{
        if (is_valid_path(path, len)) {
                memcpy(to, path, len);
                return to + len;
        }
        for (size_t i = 0; i < len; i++) {
                int high = path[i] == '%' ? hex_digit_value(path[i + 1]) : -1;
                int low = high >= 0 ? hex_digit_value(path[i + 2]) : -1;
                char c = path[i];

                if (low >= 0) {
                        c = (char)(high * 16 + low);
                        i += 2;
                }
                if (is_kept(c, URI_LOCATION) && (low < 0 || !is_control(c)))
                        *to++ = c;
                else
                        to = put_escaped(to, c);
        }
        return to;
}

char *request_url(const char *url)
{
        const char *scheme_end = strstr(url, "://"), *path, *end;
        char *encoded = malloc(3 * strlen(url) + 1), *to = encoded;

        if (encoded == NULL)
                return NULL;
        path = scheme_end != NULL ? scheme_end + 3 : url;
        path += strcspn(path, "/?#");
        end = path + strcspn(path, "?#");
        memcpy(to, url, (size_t)(path - url));
        to = put_path(to + (path - url), path, (size_t)(end - path));
        for (; *end != '\0' && *end != '#'; end++) {
                if (*end == ' ')
                        to = put_escaped(to, ' ');
                else
                        *to++ = *end;
        }
        *to = '\0';
        return encoded;
}
