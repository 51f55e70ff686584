#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "control/base/text/strconv.h"
#include "control/cli/cli.h"
#include "control/cli/common/environment.h"
#include "lictor/bytes.h"

#define DEFAULT_PORTS     "8600,8500,8501,8502,8503,8301,8302,8300"
#define CONNECT_TIMEOUT_S 5

struct options {
        const char *host, *ports;
};

static int set_option(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;

        (void)why;
        if (*value != '\0')
                *(*flag->name == 'h' ? &options->host : &options->ports) = value;
        return 0;
}

static const struct flag flags[] = {
    {"host", FLAG_STRING, "<host>", "Name or address of the host. Or CONSUL_HTTP_ADDR.", set_option,
     NULL},
    {"ports", FLAG_STRING, "<list>", "Ports, separated by commas. Default: " DEFAULT_PORTS ".",
     set_option, NULL},
};

const struct flag_set troubleshoot_ports_flag_set = {
    "Usage: lictor troubleshoot ports [options]",
    "  Tells which of an agent's TCP ports accept connections from here.\n"
    "\n"
    "      $ lictor troubleshoot ports -host=server-1 -ports=8300,8301",
    flags,
    ARRAY_LEN(flags),
};

static bool accepts(const struct addrinfo *address)
{
        const struct timeval timeout = {.tv_sec = CONNECT_TIMEOUT_S};
        int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        bool connected;

        if (fd < 0)
                return false;
        connected = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) == 0 &&
                    connect(fd, address->ai_addr, address->ai_addrlen) == 0;
        close(fd);
        return connected;
}

static bool is_open(const char *host, const char *port)
{
        const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
        struct addrinfo *found;
        bool open = false;
        uint64_t number;

        if (go_parse_uint(port, &number) != NULL || number > UINT16_MAX ||
            getaddrinfo(host, port, &hints, &found) != 0)
                return false;
        for (const struct addrinfo *at = found; at != NULL && !open; at = at->ai_next)
                open = accepts(at);
        freeaddrinfo(found);
        return open;
}

// The host of an HTTP address, which may have a scheme, a port and a path. returns  from malloc.
static char *host_of(const char *address)
{
        const char *scheme = strstr(address, "://"), *host = scheme != NULL ? scheme + 3 : address;

        if (*host == '[')
                return strndup(host + 1, strcspn(host + 1, "]"));
        return strchr(host, ':') != strrchr(host, ':') ? strdup(host)
                                                       : strndup(host, strcspn(host, ":/"));
}

int command_troubleshoot_ports(int argc, char *const argv[])
{
        struct options options = {.host = environment_get("HTTP_ADDR"), .ports = DEFAULT_PORTS};
        char *host, *ports;
        int rest = 0, status;
        enum flags_outcome outcome =
            flags_parse(&troubleshoot_ports_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (options.host == NULL) {
                fputs("-host is required. or set environment variable CONSUL_HTTP_ADDR\n", stderr);
                return 1;
        }
        host = host_of(options.host);
        ports = strdup(options.ports);
        status = host == NULL || ports == NULL;
        for (char *next = ports; status == 0 && next != NULL;) {
                const char *port = strsep(&next, ",");

                printf("TCP: Port %s on %s is %s.\n", port, host,
                       is_open(host, port) ? "open"
                                           : "closed, unreachable, or the connection timed out");
        }
        free(ports);
        free(host);
        return status;
}
