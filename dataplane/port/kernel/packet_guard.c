#include "dataplane/port/kernel/packet_guard.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/port/kernel/kernel_interface.h"
#include "dataplane/port/kernel/nftables.h"

struct packet_guard {
        struct nft_ctx *context; // holds the socket that owns the table
        struct nftables nft;
};

struct commands {
        char text[8192]; // sixteen addresses take some 5000
        size_t length;
};

static void add(struct commands *c, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void add(struct commands *c, const char *format, ...)
{
        va_list arguments;

        va_start(arguments, format);
        c->length +=
            (size_t)vsnprintf(c->text + c->length, sizeof(c->text) - c->length, format, arguments);
        va_end(arguments);
}

static void write_address(const struct net_address *address, char text[INET6_ADDRSTRLEN])
{
        inet_ntop(address->family == 4 ? AF_INET : AF_INET6, address->bytes, text,
                  INET6_ADDRSTRLEN);
}

// All that comes for an address, and questions who has it.
static void add_address(struct commands *c, const char *chain, const struct net_address *address)
{
        char text[INET6_ADDRSTRLEN];

        write_address(address, text);
        if (address->family == 4) {
                add(c, "add rule %s ip daddr %s drop\n", chain, text);
                add(c, "add rule %s arp daddr ip %s drop\n", chain, text);
                return;
        }
        add(c, "add rule %s ip6 daddr %s drop\n", chain, text);
        // The target of a solicitation.
        add(c, "add rule %s icmpv6 type nd-neighbor-solicit @th,64,128 0x", chain);
        for (size_t i = 0; i < 16; i++)
                add(c, "%02x", address->bytes[i]);
        add(c, " drop\n");
}

// What the port answers itself.
static void add_services(struct commands *c, const char *chain, const struct net_address *address,
                         const struct frame_host *host)
{
        const uint8_t *mac = host->mac;
        const char *ip = address->family == 4 ? "ip" : "ip6";
        const char *icmp = address->family == 4 ? "icmp" : "icmpv6";
        char text[INET6_ADDRSTRLEN], match[128];

        write_address(address, text);
        snprintf(match, sizeof(match), "ether daddr %02x:%02x:%02x:%02x:%02x:%02x %s daddr %s",
                 mac[0], mac[1], mac[2], mac[3], mac[4], mac[5], ip, text);
        add(c, "add rule %s %s udp dport %u drop\n", chain, match, host->dns_port);
        add(c, "add rule %s %s %s type echo-request drop\n", chain, match, icmp);
}

static int load(struct packet_guard *g, const char **missing)
{
        const char *library = nftables_find(&g->nft);

        if (library != NULL) {
                *missing = library;
                return -ENOENT;
        }
        g->context = g->nft.create(0);
        return g->context == NULL || g->nft.keep_errors(g->context) != 0 ? -ENOMEM : 0;
}

int packet_guard_open(const char *interface, const struct frame_host *host,
                      const struct net_address addresses[], size_t count, struct packet_guard **out,
                      const struct port_error *error)
{
        struct packet_guard *g = calloc(1, sizeof(*g));
        struct commands c = {.length = 0};
        char chain[64];
        const char *missing = "more memory";
        int ret = g == NULL ? -ENOMEM : load(g, &missing);

        if (ret < 0) {
                ret =
                    port_fail(error, ret,
                              "dataplane: %s: the kernel would answer what this port answers, and "
                              "cannot be kept from it without %s",
                              interface, missing);
                goto fail;
        }
        snprintf(chain, sizeof(chain), "netdev lictor_%d_%u", getpid(), if_nametoindex(interface));
        add(&c, "add table %s { flags owner; }\n", chain);
        snprintf(chain + strlen(chain), sizeof(chain) - strlen(chain), " in");
        add(&c, "add chain %s { type filter hook ingress device \"%s\" priority -500; }\n", chain,
            interface);
        for (size_t i = 0; i < count; i++)
                if (host->has_exception && !kernel_interface_has_address(interface, &addresses[i]))
                        add_address(&c, chain, &addresses[i]);
                else
                        add_services(&c, chain, &addresses[i], host);
        if (g->nft.run(g->context, c.text) != 0) {
                const char *reason = g->nft.errors(g->context);

                ret =
                    port_fail(error, -EPERM,
                              "dataplane: %s: the kernel would answer what this port answers, and "
                              "cannot be kept from it: %.*s; it needs CAP_NET_ADMIN and the "
                              "module nf_tables",
                              interface, (int)strcspn(reason, "\n"), reason);
                goto fail;
        }
        *out = g;
        return 0;
fail:
        packet_guard_close(g);
        return ret;
}

void packet_guard_close(struct packet_guard *take_guard)
{
        if (take_guard == NULL)
                return;
        if (take_guard->context != NULL)
                take_guard->nft.destroy(take_guard->context);
        free(take_guard);
}
