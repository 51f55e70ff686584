#ifndef LICTOR_HTTP_CLIENT_PROXY_H
#define LICTOR_HTTP_CLIENT_PROXY_H

// The server to connect to for a URL: its own, or a proxy that the environment names.

#include <stdbool.h>

#define PROXY_ROUTE_HOST_MAX 256

// The environment's proxies; NULL for none.
struct proxy_settings {
        char *http, *https;
        char *exceptions; // hosts, domains and networks that are asked directly
};

struct proxy_route {
        char host[PROXY_ROUTE_HOST_MAX];
        char port[6];
        const char *proxy; // borrowed from the proxies; NULL for a direct connection
        bool is_address;   // the host is an IP address
        bool is_https;     // the URL's scheme
};

/** Read http_proxy and its like. returns 0 or -ENOMEM; proxy_settings_fini() in any case. */
int proxy_settings_init(struct proxy_settings *out);
void proxy_settings_fini(struct proxy_settings *proxies);

/**
 * @is_tunnel  a proxy has to pass bytes on, as for HTTPS, whatever the URL's scheme.
 * returns     0, or -EINVAL for a URL, or a proxy's URL, that cannot be read.
 */
int proxy_route_find(const struct proxy_settings *proxies, const char *url, bool is_tunnel,
                     struct proxy_route *out);

#endif
