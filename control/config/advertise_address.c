#include "control/config/advertise_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

enum reach { REACH_HOST, REACH_LINK, REACH_PRIVATE, REACH_PUBLIC };

struct block {
        uint8_t bytes[16];
        unsigned length, bits;
        enum reach reach;
};

// Blocks that are not routed in the public internet (RFC 6890), as far as Consul knows them.
static const struct block blocks[] = {
    {{10}, 4, 8, REACH_PRIVATE},
    {{100, 64}, 4, 10, REACH_PRIVATE},
    {{127}, 4, 8, REACH_PRIVATE},
    {{169, 254}, 4, 16, REACH_PRIVATE},
    {{172, 16}, 4, 12, REACH_PRIVATE},
    {{192, 0, 0}, 4, 24, REACH_PRIVATE},
    {{192, 0, 2}, 4, 24, REACH_PRIVATE},
    {{192, 168}, 4, 16, REACH_PRIVATE},
    {{[15] = 1}, 16, 128, REACH_HOST},
    {{0xfe, 0x80}, 16, 10, REACH_LINK},
    {{0xfc}, 16, 7, REACH_PRIVATE},
    {{0xfe, 0xc0}, 16, 10, REACH_PRIVATE},
    {{0x20, 0x01, 0x0d, 0xb8}, 16, 32, REACH_PRIVATE},
};

static bool is_in(const struct sockaddr_entry *entry, const struct block *block)
{
        unsigned whole = block->bits / 8, rest = block->bits % 8;

        return entry->length == block->length && memcmp(entry->bytes, block->bytes, whole) == 0 &&
               (rest == 0 || ((entry->bytes[whole] ^ block->bytes[whole]) >> (8 - rest)) == 0);
}

static enum reach reach_of(const struct sockaddr_entry *entry)
{
        for (size_t i = 0; i < sizeof(blocks) / sizeof(blocks[0]); i++) {
                if (is_in(entry, &blocks[i]))
                        return blocks[i].reach;
        }
        return REACH_PUBLIC;
}

// Loopback addresses count only on a host that has no others.
static bool is_alone(const struct sockaddr_entry entries[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                if ((entries[i].flags & SOCKADDR_UP) && !(entries[i].flags & SOCKADDR_LOOPBACK))
                        return false;
        }
        return true;
}

struct search {
        const struct sockaddr_entry *entries;
        size_t count;
        unsigned length; /* of the addresses wanted */
        bool loopback;
};

// Find the next address after @at whose reach is one of two. returns  count for none.
static size_t next(const struct search *search, size_t at, enum reach least, enum reach most)
{
        for (; at < search->count; at++) {
                const struct sockaddr_entry *entry = &search->entries[at];

                if (entry->length == search->length && (entry->flags & SOCKADDR_UP) &&
                    (search->loopback || !(entry->flags & SOCKADDR_LOOPBACK)) &&
                    reach_of(entry) >= least && reach_of(entry) <= most)
                        break;
        }
        return at;
}

static const char *text_of(const struct sockaddr_entry *entry, char out[static INET6_ADDRSTRLEN])
{
        return inet_ntop(entry->length == 4 ? AF_INET : AF_INET6, entry->bytes, out,
                         INET6_ADDRSTRLEN);
}

// List the flags to choose from.
static void explain(const struct search *search, const char *problem,
                    char error[static ADVERTISE_ADDRESS_ERROR_MAX])
{
        const char *separator = ": ";
        size_t len =
            (size_t)snprintf(error, ADVERTISE_ADDRESS_ERROR_MAX,
                             "%s. Please configure one with 'bind' and/or 'advertise'", problem);

        for (size_t i = next(search, 0, REACH_PRIVATE, REACH_PUBLIC);
             i < search->count && len < ADVERTISE_ADDRESS_ERROR_MAX - 100;
             i = next(search, i + 1, REACH_PRIVATE, REACH_PUBLIC)) {
                char text[INET6_ADDRSTRLEN];

                len += (size_t)snprintf(
                    error + len, ADVERTISE_ADDRESS_ERROR_MAX - len, "%s-bind=%s (%s)", separator,
                    text_of(&search->entries[i], text), search->entries[i].name);
                separator = ", ";
        }
}

int advertise_address_find(const struct sockaddr_entry entries[], size_t count, bool v6,
                           char out[static INET6_ADDRSTRLEN],
                           char error[static ADVERTISE_ADDRESS_ERROR_MAX])
{
        const struct search search = {entries, count, v6 ? 16 : 4, !v6 && is_alone(entries, count)};
        enum reach reach = v6 ? REACH_PUBLIC : REACH_PRIVATE;
        size_t first = next(&search, 0, reach, reach);

        if (v6 && first == count) {
                reach = REACH_PRIVATE;
                first = next(&search, 0, reach, reach);
        }
        if (first == count) {
                explain(&search,
                        v6 ? "No public IPv6 address found" : "No private IPv4 address found",
                        error);
                return -ENOENT;
        }
        if (next(&search, first + 1, reach, reach) < count) {
                explain(&search,
                        !v6                     ? "Multiple private IPv4 addresses found"
                        : reach == REACH_PUBLIC ? "Multiple public IPv6 addresses found"
                                                : "Multiple private IPv6 addresses found",
                        error);
                return -ENOENT;
        }
        text_of(&entries[first], out);
        return 0;
}
