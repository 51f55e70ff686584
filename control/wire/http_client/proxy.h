#ifndef LICTOR_HTTP_CLIENT_PROXY_H
#define LICTOR_HTTP_CLIENT_PROXY_H

// The server to connect to for a URL: its own, or a proxy that the environment names.

#include <stdbool.h>

#define ROUTE_HOST_MAX 256

// The environment's proxies; NULL for none.
struct route_proxies {
        char *http, *https;
        char *exceptions; // hosts, domains and networks that are asked directly
};

struct route {
        char host[ROUTE_HOST_MAX];
        char port[6];
        const char *proxy; // borrowed from the proxies; NULL for a direct connection
        bool is_address;   // the host is an IP address
        bool is_https;     // the URL's scheme
};

/** Read http_proxy and its like. returns 0 or -ENOMEM; route_proxies_fini() in any case. */
int route_proxies_init(struct route_proxies *out);
void route_proxies_fini(struct route_proxies *proxies);

/**
 * @is_tunnel  a proxy has to pass bytes on, as for HTTPS, whatever the URL's scheme.
 * returns     0, or -EINVAL for a URL, or a proxy's URL, that cannot be read.
 */
int route_find(const struct route_proxies *proxies, const char *url, bool is_tunnel,
               struct route *out);

#endif
