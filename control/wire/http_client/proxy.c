#include "control/wire/http_client/proxy.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

// This host is never asked through a proxy.
#define OWN_HOST "localhost,127.0.0.0/8,::1"

static const char *first_set(const char *const names[])
{
        const char *value = NULL;

        for (; value == NULL && *names != NULL; names++)
                value = getenv(*names);
        return value != NULL ? value : "";
}

// A SOCKS proxy is left to look names up itself, which libcurl would do for version 4 and 5.
static int copy_proxy(const char *url, char **out)
{
        bool is_socks = strncmp(url, "socks4://", 9) == 0 || strncmp(url, "socks5://", 9) == 0;

        if (*url == '\0')
                return 0;
        if (asprintf(out, "%.*s%s%s", is_socks ? 6 : 0, url,
                     !is_socks       ? ""
                     : url[5] == '4' ? "a"
                                     : "h",
                     is_socks ? url + 6 : url) >= 0)
                return 0;
        *out = NULL;
        return -ENOMEM;
}

int proxy_settings_init(struct proxy_settings *out)
{
        // HTTP_PROXY is not read: the client of a CGI program can set it.
        static const char *const http[] = {"http_proxy", "all_proxy", "ALL_PROXY", NULL};
        static const char *const https[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY",
                                            NULL};
        static const char *const exceptions[] = {"no_proxy", "NO_PROXY", NULL};

        *out = (struct proxy_settings){0};
        if (copy_proxy(first_set(http), &out->http) < 0 ||
            copy_proxy(first_set(https), &out->https) < 0)
                return -ENOMEM;
        if (asprintf(&out->exceptions, "%s,%s", OWN_HOST, first_set(exceptions)) >= 0)
                return 0;
        out->exceptions = NULL;
        return -ENOMEM;
}

void proxy_settings_fini(struct proxy_settings *proxies)
{
        free(proxies->http);
        free(proxies->https);
        free(proxies->exceptions);
}

// An address as IPv6 has it. returns  the bits before its own: 96 for IPv4; -1 for no address.
static int read_address(const char *text, uint8_t out[16])
{
        static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

        memcpy(out, mapped, sizeof(mapped));
        if (inet_pton(AF_INET, text, out + sizeof(mapped)) == 1)
                return 96;
        return inet_pton(AF_INET6, text, out) == 1 ? 0 : -1;
}

static bool covers_address(char *network, const uint8_t address[16])
{
        char *slash = strchr(network, '/');
        uint8_t bytes[16];
        unsigned long bits = 128;
        int before;

        if (slash != NULL)
                *slash = '\0';
        before = read_address(network, bytes);
        if (slash != NULL)
                bits = (unsigned long)before + strtoul(slash + 1, NULL, 10);
        if (before < 0 || bits > 128 || memcmp(bytes, address, bits / 8) != 0)
                return false;
        return bits % 8 == 0 || (bytes[bits / 8] ^ address[bits / 8]) >> (8 - bits % 8) == 0;
}

// "example.com", ".example.com" and "*.example.com" mean the domain and all names below it.
static bool covers_name(const char *domain, const char *host)
{
        size_t domain_len, host_len = strlen(host);

        domain += *domain == '*';
        domain += *domain == '.';
        domain_len = strlen(domain);
        return domain_len <= host_len && strcasecmp(host + host_len - domain_len, domain) == 0 &&
               (domain_len == host_len || host[host_len - domain_len - 1] == '.');
}

static bool is_excepted(const char *exceptions, const struct proxy_route *route)
{
        static const char between[] = ", \t";
        uint8_t address[16];
        char item[PROXY_ROUTE_HOST_MAX];

        read_address(route->host, address);
        for (; *exceptions != '\0'; exceptions += strcspn(exceptions, between)) {
                exceptions += strspn(exceptions, between);
                snprintf(item, sizeof(item), "%.*s", (int)strcspn(exceptions, between), exceptions);
                if (strcmp(item, "*") == 0 ||
                    (*item != '\0' && (route->is_address ? covers_address(item, address)
                                                         : covers_name(item, route->host))))
                        return true;
        }
        return false;
}

// The host goes without an IPv6 address's brackets.
static bool read_server(const char *url, bool is_proxy, struct proxy_route *out)
{
        CURLU *parts = curl_url();
        char *scheme = NULL, *host = NULL, *port = NULL;
        bool is_read = parts != NULL &&
                       curl_url_set(parts, CURLUPART_URL, url,
                                    CURLU_GUESS_SCHEME | CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK &&
                       curl_url_get(parts, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
                       curl_url_get(parts, CURLUPART_HOST, &host, CURLU_PUNYCODE) == CURLUE_OK;
        uint8_t address[16];

        if (is_read) {
                out->is_https = strcasecmp(scheme, "https") == 0;
                (void)curl_url_get(parts, CURLUPART_PORT, &port, is_proxy ? 0 : CURLU_DEFAULT_PORT);
                snprintf(out->host, sizeof(out->host), "%.*s",
                         (int)strcspn(host + (*host == '['), "]"), host + (*host == '['));
                // libcurl's own port of proxies
                snprintf(out->port, sizeof(out->port), "%s",
                         port != NULL    ? port
                         : out->is_https ? "443"
                                         : "1080");
                out->is_address = *host == '[' || read_address(out->host, address) >= 0;
        }
        curl_free(scheme);
        curl_free(host);
        curl_free(port);
        curl_url_cleanup(parts);
        return is_read;
}

int proxy_route_find(const struct proxy_settings *proxies, const char *url, bool is_tunnel,
                     struct proxy_route *out)
{
        const char *proxy;
        bool is_https;

        *out = (struct proxy_route){0};
        if (!read_server(url, false, out))
                return -EINVAL;
        is_https = out->is_https;
        proxy = is_https || is_tunnel ? proxies->https : proxies->http;
        if (proxy == NULL || is_excepted(proxies->exceptions, out))
                return 0;
        out->proxy = proxy;
        if (!read_server(proxy, true, out))
                return -EINVAL;
        out->is_https = is_https;
        return 0;
}
