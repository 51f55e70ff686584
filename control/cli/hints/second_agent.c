#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/cli/hints/hints.h"
#include "control/config/config.h"
#include "lictor/bytes.h"

// 8500 becomes 9500, which is still recognized.
#define PORT_STEP 1000

struct port_flag {
        const char *before, *after; // the number
        int port;                   // not positive: off
};

static bool bind_conflicts(int family, int type, int port)
{
        const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6,
                                        .sin6_port = htons((uint16_t)port)};
        const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = v6.sin6_port};
        const int fd = socket(family, type | SOCK_CLOEXEC, 0), reuse = type == SOCK_STREAM;
        bool conflicts;

        if (fd < 0)
                return false;
        // Connections in TIME_WAIT do not keep an agent from listening.
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
        conflicts = (family == AF_INET ? bind(fd, (const struct sockaddr *)&v4, sizeof(v4))
                                       : bind(fd, (const struct sockaddr *)&v6, sizeof(v6))) < 0 &&
                    errno == EADDRINUSE;
        close(fd);
        return conflicts;
}

static bool is_taken(int port)
{
        return bind_conflicts(AF_INET, SOCK_STREAM, port) ||
               bind_conflicts(AF_INET, SOCK_DGRAM, port) ||
               bind_conflicts(AF_INET6, SOCK_STREAM, port) ||
               bind_conflicts(AF_INET6, SOCK_DGRAM, port);
}

// The next port that neither the host nor one of the flags has. returns  0 when there is none.
static int next_free(int port, const struct port_flag flags[], size_t count)
{
        for (port += PORT_STEP; port <= UINT16_MAX; port += PORT_STEP) {
                size_t i = 0;

                while (i < count && flags[i].port != port)
                        i++;
                if (i == count && !is_taken(port))
                        return port;
        }
        return 0;
}

// returns  how many flags it printed.
static unsigned print_port_flags(const struct config_ports *ports, int *http_port, FILE *out)
{
        struct port_flag flags[] = {
            {"-http-port=", "", ports->http},
            {"-https-port=", "", ports->https},
            {"-dns-port=", "", ports->dns},
            {"-grpc-port=", "", ports->grpc},
            {"-grpc-tls-port=", "", ports->grpc_tls},
            {"-server-port=", "", ports->server},
            {"-serf-lan-port=", "", ports->serf_lan},
            {"-serf-wan-port=", "", ports->serf_wan},
            {"-hcl='ports { health = ", " }'", ports->health},
            {"-hcl='ports { beat = ", " }'", ports->beat},
        };
        unsigned printed = 0;

        for (struct port_flag *flag = flags; flag < flags + ARRAY_LEN(flags); flag++) {
                if (flag->port <= 0 || !is_taken(flag->port))
                        continue;
                flag->port = next_free(flag->port, flags, ARRAY_LEN(flags));
                if (flag->port > 0) {
                        fprintf(out, " %s%d%s", flag->before, flag->port, flag->after);
                        printed++;
                }
        }
        *http_port = flags[0].port;
        return printed;
}

char *hint_second_agent(const struct config_ports *ports, int error)
{
        const bool shares_folder = error == -ENOLCK;
        char *text = NULL;
        unsigned moved;
        int http_port;
        size_t size;
        FILE *out;

        if (!shares_folder && error != -EADDRINUSE)
                return NULL;
        out = open_memstream(&text, &size);
        if (out == NULL)
                return NULL;
        fputs("==> Is Consul or another Lictor running here? To run beside it, add:\n   ", out);
        moved = print_port_flags(ports, &http_port, out);
        fputs(shares_folder ? " -data-dir=ANOTHER_FOLDER\n" : "\n", out);
        if (http_port > 0 && http_port != ports->http)
                fprintf(out, "    Commands then need -http-addr=127.0.0.1:%d.\n", http_port);
        fputs("    Agents of one cluster also need different names (-node).\n", out);
        if (fclose(out) == 0 && (moved > 0 || shares_folder))
                return text;
        free(text);
        return NULL;
}
