// Facts about interfaces, ports and name resolution.

#include <errno.h>
#include <glob.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <uv.h>

#include "control/agent/doctor/doctor_internal.h"
#include "dataplane/port/xdp/xdp_interface.h"

#define PORT_STEP         1000u
#define LOOKUPS_BUDGET_MS 10000u
#define FORWARDER_FILES                                                                            \
        "/etc/{systemd/resolved.conf{,.d/*},dnsmasq.{conf,d/*},unbound/unbound.conf{,.d/*}}"

static void describe_interface(const char *name, struct doctor_interface *out)
{
        const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
        struct ifreq request = {.ifr_data = (void *)&info};

        DOCTOR_COPY(out->name, name);
        DOCTOR_COPY(request.ifr_name, name);
        if (fd < 0)
                return;
        if (ioctl(fd, SIOCETHTOOL, &request) == 0)
                DOCTOR_COPY(out->driver, info.driver);
        if (ioctl(fd, SIOCGIFMTU, &request) == 0)
                out->mtu = (unsigned)request.ifr_mtu;
        close(fd);
}

static void examine_interfaces(struct doctor_facts *facts)
{
        struct xdp_listener listeners[CONFIG_LISTEN_MAX];
        struct ifaddrs *list;

        if (getifaddrs(&list) < 0)
                return;
        for (size_t i = 0; i < facts->dns.count; i++) {
                char own[INET6_ADDRSTRLEN];

                doctor_split_address(&facts->dns.addresses[i], own);
                listeners[i] = (struct xdp_listener){.address = facts->dns.addresses[i],
                                                     .dual_stack = strcmp(own, "::") == 0};
        }
        for (const struct ifaddrs *entry = list; entry != NULL; entry = entry->ifa_next) {
                struct xdp_interface interface;
                char host[NI_MAXHOST];

                if (facts->interface_count < RUNTIME_PORT_MAX &&
                    xdp_interface_describe(list, entry,
                                           (struct xdp_listeners){listeners, facts->dns.count},
                                           &interface) &&
                    interface.match.endpoint_count > 0)
                        describe_interface(interface.name,
                                           &facts->interfaces[facts->interface_count++]);
                if (entry->ifa_addr != NULL &&
                    getnameinfo(entry->ifa_addr, sizeof(struct sockaddr_in6), host, sizeof(host),
                                NULL, 0, NI_NUMERICHOST) == 0 &&
                    strcmp(host, facts->advertised) == 0)
                        describe_interface(entry->ifa_name, &facts->gossip);
        }
        freeifaddrs(list);
}

// returns  0 or an errno, as the next.
static int try_socket(const struct sockaddr_storage *address, int type)
{
        const int fd = socket(address->ss_family, type | SOCK_CLOEXEC, 0),
                  reuse = type == SOCK_STREAM;
        int error;

        if (fd < 0)
                return errno;
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
        error = bind(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 ? errno : 0;
        close(fd);
        return error;
}

static int try_port(const struct doctor_listener *listener, unsigned port)
{
        struct sockaddr_storage address = listener->address;
        int error;

        // Both families have the port in the same place.
        store_be16((uint8_t *)&address + offsetof(struct sockaddr_in, sin_port), (uint16_t)port);
        error = listener->has_tcp ? try_socket(&address, SOCK_STREAM) : 0;
        return error == 0 && listener->has_udp ? try_socket(&address, SOCK_DGRAM) : error;
}

static void examine_listener(struct doctor_listener *listener)
{
        char host[INET6_ADDRSTRLEN];
        unsigned port = doctor_split_address(&listener->address, host);

        listener->error = try_port(listener, port);
        if (listener->error != EADDRINUSE)
                return;
        for (port += PORT_STEP; port <= UINT16_MAX && listener->free_port == 0; port += PORT_STEP) {
                if (try_port(listener, port) == 0)
                        listener->free_port = port;
        }
}

// Whether a line that is no comment has the word.
static bool file_mentions(const char *path, const char *word)
{
        FILE *file = fopen(path, "re");
        bool is_found = false;
        char line[1024];

        if (file == NULL)
                return false;
        while (!is_found && fgets(line, sizeof(line), file) != NULL) {
                line[strcspn(line, "#")] = '\0';
                is_found = strstr(line, word) != NULL;
        }
        fclose(file);
        return is_found;
}

// By files alone: a trial question for the domain might leak to a public name server.
static void examine_resolver(struct doctor_facts *facts)
{
        char text[8192] = "\n";
        const char *line;
        glob_t files = {0};

        doctor_read_file("/etc/resolv.conf", text + 1, sizeof(text) - 1);
        line = strstr(text, "\nnameserver");
        if (line != NULL)
                (void)sscanf(line, " nameserver %63s", facts->name_server);
        (void)glob(FORWARDER_FILES, GLOB_BRACE, NULL, &files);
        for (size_t i = 0; i < files.gl_pathc; i++) {
                if (file_mentions(files.gl_pathv[i], facts->domain))
                        DOCTOR_COPY(facts->forwarder_file, files.gl_pathv[i]);
        }
        globfree(&files);
}

static void examine_hosts(struct doctor_facts *facts)
{
        uint64_t sum_ms = 0;
        size_t count = 0;

        while (count < facts->host_count && sum_ms < LOOKUPS_BUDGET_MS) {
                struct doctor_host *host = &facts->hosts[count++];
                const uint64_t begun_ns = uv_hrtime();
                struct addrinfo *found;

                host->error = getaddrinfo(host->name, NULL, &(struct addrinfo){0}, &found);
                if (host->error == 0)
                        freeaddrinfo(found);
                host->lookup_ms = (uv_hrtime() - begun_ns) / 1000000;
                sum_ms += host->lookup_ms;
        }
        facts->host_count = count;
}

void doctor_gather_facts_network(struct doctor_facts *facts)
{
        examine_interfaces(facts);
        for (size_t i = 0; !facts->is_running && i < facts->listener_count; i++)
                examine_listener(&facts->listeners[i]);
        examine_resolver(facts);
        examine_hosts(facts);
}
