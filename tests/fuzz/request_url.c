// URLs of checks and watches as they are sent, and the servers they lead to.

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/http_client/proxy.h"
#include "control/wire/http_client/request_url.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static char proxy[] = "http://proxy.test:3128", none[] = "below.test,10.0.0.0/8,fd00::/9";
        const struct proxy_settings proxies = {.http = proxy, .exceptions = none};
        char *given = malloc(size + 1), *url, *again;
        struct proxy_route route;

        if (given == NULL)
                return 0;
        memcpy(given, data, size);
        given[size] = '\0';
        url = request_url(given);
        again = request_url(url);
        // What is encoded stays as it is.
        if (strcmp(url, again) != 0)
                abort();
        (void)proxy_route_find(&proxies, url, size % 2, &route);
        free(given);
        free(url);
        free(again);
        return 0;
}
