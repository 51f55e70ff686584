#include "dataplane/packet/mld.h"

#include <assert.h>

#include "dataplane/packet/checksum.h"
#include "dataplane/packet/frame_internal.h"
#include "dataplane/packet/trunk.h"

enum {
        HOP_BY_HOP = 0,
        OPTION_PAD = 0,
        OPTION_PAD_N = 1,
        OPTION_ROUTER_ALERT = 5,
        OPTIONS_LENGTH = 8,

        TYPE_QUERY = 130,
        TYPE_REPORT_1 = 131,
        TYPE_REPORT_2 = 143,
        MESSAGE_1_LENGTH = 24,
        MESSAGE_2_LENGTH = 28, // a query without sources, or a report of one group
        MAX_RESPONSE_CODE = 4,
        GROUP = 8,
        RECORD_COUNT = 6,
        RECORD = 8,
        RECORD_GROUP = 12,
        MODE_IS_EXCLUDE = 2,
        CHANGE_TO_EXCLUDE = 4,
};

// The defaults of RFC 3810 9.1, 9.11 and 9.12.
#define ROBUSTNESS        2u
#define JOIN_INTERVAL_MS  1000u
#define VERSION_1_TIME_MS 260000u
// A flood of queries gets no more than two answers a second.
#define REST_MS 500u

static_assert(ETHER_LENGTH + VLAN_LENGTH + IPV6_LENGTH + OPTIONS_LENGTH + MESSAGE_2_LENGTH <=
                  FRAME_ANNOUNCEMENT_SIZE,
              "a tagged report fits");

static const uint8_t solicited_prefix[13] = {0xff, 2, [11] = 1, [12] = 0xff};

static bool has_router_alert(const uint8_t *header, size_t length)
{
        for (size_t at = 2; at + 4 <= length;
             at += header[at] == OPTION_PAD ? 1u : 2u + header[at + 1])
                if (header[at] == OPTION_ROUTER_ALERT)
                        return true;
        return false;
}

// Version 2 writes long delays as floating-point numbers (RFC 3810 5.1.3).
static uint32_t delay_ms(uint32_t code, bool is_version_1)
{
        return is_version_1 || code < 0x8000 ? code
                                             : ((code & 0xfff) | 0x1000) << ((code >> 12 & 7) + 3);
}

bool mld_parse_query(const uint8_t *frame, uint16_t length, struct mld_query *out)
{
        const size_t l2_length = ETHER_LENGTH + (trunk_is_tagged(frame, length) ? VLAN_LENGTH : 0);
        const uint8_t *ip, *icmp;
        size_t payload, options;

        if (length < l2_length + IPV6_LENGTH + OPTIONS_LENGTH + MESSAGE_1_LENGTH)
                return false;
        ip = frame + l2_length;
        payload = load_be16(ip + IPV6_PAYLOAD_LENGTH);
        options = ((size_t)ip[IPV6_LENGTH + 1] + 1) * 8;
        // Only a neighbour may ask (RFC 3810 6.2).
        if (load_be16(ip - 2) != ETHERTYPE_IPV6 || ip[0] >> 4 != 6 ||
            ip[IPV6_NEXT_HEADER] != HOP_BY_HOP || ip[IPV6_HOP_LIMIT] != 1 ||
            (load_be16(ip + IPV6_SOURCE) & 0xffc0) != 0xfe80 ||
            ip[IPV6_LENGTH] != PROTOCOL_ICMPV6 || payload > length - l2_length - IPV6_LENGTH ||
            payload < options + MESSAGE_1_LENGTH || !has_router_alert(ip + IPV6_LENGTH, options))
                return false;
        icmp = ip + IPV6_LENGTH + options;
        payload -= options;
        if (icmp[0] != TYPE_QUERY || (payload != MESSAGE_1_LENGTH && payload < MESSAGE_2_LENGTH) ||
            checksum_fold(
                checksum_add(checksum_pseudo_header(ip, 6, PROTOCOL_ICMPV6, (uint16_t)payload),
                             icmp, payload)) != 0xffff)
                return false;
        memcpy(out->group, icmp + GROUP, sizeof(out->group));
        out->is_version_1 = payload == MESSAGE_1_LENGTH;
        out->max_delay_ms = delay_ms(load_be16(icmp + MAX_RESPONSE_CODE), out->is_version_1);
        return true;
}

static void write_group(uint8_t out[16], const uint8_t address[16])
{
        memcpy(out, solicited_prefix, sizeof(solicited_prefix));
        memcpy(out + sizeof(solicited_prefix), address + sizeof(solicited_prefix), 3);
}

bool mld_asks_for(const struct mld_query *query, const uint8_t address[16])
{
        static const uint8_t general[16];
        uint8_t group[16];

        write_group(group, address);
        return memcmp(query->group, general, 16) == 0 || memcmp(query->group, group, 16) == 0;
}

// Routers drop reports from other addresses. This is the one that a kernel makes of the same MAC.
static void write_link_local(uint8_t out[16], const uint8_t mac[MAC_LENGTH])
{
        const uint8_t address[16] = {0xfe, 0x80, [8] = mac[0] ^ 2, mac[1], mac[2],
                                     0xff, 0xfe, mac[3],           mac[4], mac[5]};

        memcpy(out, address, sizeof(address));
}

void mld_write_report(const struct frame_host *host, const uint8_t address[16],
                      enum mld_report kind, struct frame_announcement *out)
{
        static const uint8_t options[OPTIONS_LENGTH] = {
            PROTOCOL_ICMPV6, 0, OPTION_ROUTER_ALERT, 2, 0, 0, OPTION_PAD_N, 0};
        static const uint8_t routers[16] = {0xff, 2, [15] = 0x16};
        const uint16_t length = kind == MLD_VERSION_1 ? MESSAGE_1_LENGTH : MESSAGE_2_LENGTH;
        uint8_t *ip = out->bytes + ETHER_LENGTH, *icmp = ip + IPV6_LENGTH + OPTIONS_LENGTH;
        uint8_t mac[MAC_LENGTH] = {0x33, 0x33};

        memset(out, 0, sizeof(*out));
        ip[0] = 0x60;
        store_be16(ip + IPV6_PAYLOAD_LENGTH, (uint16_t)(OPTIONS_LENGTH + length));
        ip[IPV6_HOP_LIMIT] = 1;
        write_link_local(ip + IPV6_SOURCE, host->mac);
        memcpy(ip + IPV6_LENGTH, options, sizeof(options));
        if (kind == MLD_VERSION_1) {
                write_group(ip + IPV6_DESTINATION, address);
                icmp[0] = TYPE_REPORT_1;
                write_group(icmp + GROUP, address);
        } else {
                memcpy(ip + IPV6_DESTINATION, routers, sizeof(routers));
                icmp[0] = TYPE_REPORT_2;
                store_be16(icmp + RECORD_COUNT, 1);
                icmp[RECORD] = kind == MLD_JOIN ? CHANGE_TO_EXCLUDE : MODE_IS_EXCLUDE;
                write_group(icmp + RECORD_GROUP, address);
        }
        checksum_store(icmp + ICMP_CHECKSUM,
                       (uint16_t)~checksum_fold(checksum_add(
                           checksum_pseudo_header(ip, 6, PROTOCOL_ICMPV6, length), icmp, length)));
        memcpy(mac + 2, ip + IPV6_DESTINATION + 12, 4);
        frame_send_ether(host, out->bytes, mac);
        store_be16(out->bytes + ETHER_TYPE, ETHERTYPE_IPV6);
        out->length =
            trunk_push_tag(out->bytes, (uint16_t)(icmp + length - out->bytes), host->vlan);
}

void mld_timer_join(struct mld_timer *timer)
{
        timer->joins_left = ROBUSTNESS;
        timer->due_ms = timer->rest_until_ms = 0;
}

void mld_timer_ask(struct mld_timer *timer, const struct mld_query *query, uint64_t now_ms,
                   uint32_t random)
{
        // Half of the time allowed leaves room for the caller's steps.
        const uint64_t due_ms = now_ms + random % (query->max_delay_ms / 2 + 1);

        if (query->is_version_1)
                timer->version_1_until_ms = now_ms + VERSION_1_TIME_MS;
        if ((!timer->is_asked && timer->joins_left == 0) || due_ms < timer->due_ms)
                timer->due_ms = due_ms;
        timer->is_asked = true;
}

enum mld_report mld_timer_step(struct mld_timer *timer, uint64_t now_ms)
{
        const bool joins = timer->joins_left > 0;

        if ((!joins && !timer->is_asked) || now_ms < timer->due_ms || now_ms < timer->rest_until_ms)
                return MLD_NO_REPORT;
        timer->joins_left -= joins;
        timer->is_asked = false;
        timer->due_ms = now_ms + JOIN_INTERVAL_MS;
        timer->rest_until_ms = now_ms + REST_MS;
        if (now_ms < timer->version_1_until_ms)
                return MLD_VERSION_1;
        return joins ? MLD_JOIN : MLD_CURRENT_STATE;
}
