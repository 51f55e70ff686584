#include "dataplane/capture/dissect.h"

#include <netinet/in.h>

#include "dataplane/dns/dns_name.h"
#include "lictor/bytes.h"

enum { TYPE_IPV4 = 0x0800, TYPE_VLAN = 0x8100, TYPE_IPV6 = 0x86dd, TYPE_QINQ = 0x88a8 };
enum { UDP_HEADER = 8, IPV4_HEADER = 20, IPV6_HEADER = 40, RR_FIELDS = 10, QUESTION_FIELDS = 4 };

// returns  the length of the IP header when a UDP header follows it, else 0.
static unsigned read_ip(const uint8_t *ip, unsigned length, unsigned ether_type,
                        struct capture_flow *flow)
{
        if (ether_type == TYPE_IPV4 && length >= IPV4_HEADER) {
                const bool is_first_fragment = (load_be16(ip + 6) & 0x1fff) == 0;

                flow->ip_version = 4;
                memcpy(flow->client.address, ip + 12, 4);
                memcpy(flow->server.address, ip + 16, 4);
                return ip[9] == IPPROTO_UDP && is_first_fragment ? (ip[0] & 15u) * 4 : 0;
        }
        if (ether_type != TYPE_IPV6 || length < IPV6_HEADER)
                return 0;
        flow->ip_version = 6;
        memcpy(flow->client.address, ip + 8, 16);
        memcpy(flow->server.address, ip + 24, 16);
        return ip[6] == IPPROTO_UDP ? IPV6_HEADER : 0;
}

void dissect_frame(struct capture_packet *frame, struct capture_flow *flow)
{
        const uint8_t *bytes = frame->bytes;
        unsigned at = 10, type = TYPE_VLAN, ip_length, udp_length;

        *flow = (struct capture_flow){0};
        frame->message_offset = frame->message_length = 0;
        for (int tags = 0; tags <= 2 && (type == TYPE_VLAN || type == TYPE_QINQ); tags++) {
                at += 4;
                if (at > frame->length)
                        return;
                type = load_be16(bytes + at - 2);
        }
        ip_length = read_ip(bytes + at, frame->length - at, type, flow);
        at += ip_length;
        if (ip_length < IPV4_HEADER || at + UDP_HEADER > frame->length)
                return;
        flow->client.port = load_be16(bytes + at);
        flow->server.port = load_be16(bytes + at + 2);
        udp_length = load_be16(bytes + at + 4);
        if (udp_length < UDP_HEADER || udp_length > frame->length - at)
                udp_length = frame->length - at;
        frame->message_offset = (uint16_t)(at + UDP_HEADER);
        frame->message_length = (uint16_t)(udp_length - UDP_HEADER);
}

static char *put_label(char *to, const uint8_t *label)
{
        for (unsigned i = 1; i <= label[0]; i++) {
                const uint8_t c = label[i], lower = c | 0x20;

                if (lower >= 'a' && lower <= 'z') {
                        *to++ = (char)lower;
                } else if ((c >= '0' && c <= '9') || c == '-' || c == '_' || c == '*') {
                        *to++ = (char)c;
                } else {
                        *to++ = '\\';
                        *to++ = (char)('0' + c / 100);
                        *to++ = (char)('0' + c / 10 % 10);
                        *to++ = (char)('0' + c % 10);
                }
        }
        return to;
}

bool dissect_name(const struct capture_packet *packet, unsigned at, char out[DISSECT_NAME_SIZE])
{
        uint8_t name[DNS_NAME_MAX];
        size_t from = at;
        const size_t length =
            dns_name_read(dissect_message(packet), packet->message_length, &from, name);
        char *to = out;

        for (size_t i = 0; i + 1 < length; i += 1u + name[i]) {
                if (i > 0)
                        *to++ = '.';
                to = put_label(to, name + i);
        }
        if (length == 1)
                *to++ = '.';
        *to = '\0';
        return length > 0;
}

// returns  the offset behind a name and the fields that follow it; 0 when they are not all there.
static unsigned skip(const struct capture_packet *packet, unsigned at, unsigned fields_length)
{
        at = dns_name_skip(dissect_message(packet), packet->message_length, at);
        return at != 0 && at + fields_length <= packet->message_length ? at + fields_length : 0;
}

static int header_field(const struct capture_packet *packet, unsigned at)
{
        return packet->message_length >= DNS_HEADER_LENGTH ? load_be16(dissect_message(packet) + at)
                                                           : -1;
}

static unsigned question_end(const struct capture_packet *packet)
{
        return header_field(packet, 4) > 0 ? skip(packet, DNS_HEADER_LENGTH, QUESTION_FIELDS) : 0;
}

int dissect_question(const struct capture_packet *packet, char name[DISSECT_NAME_SIZE])
{
        const unsigned end = question_end(packet);

        *name = '\0';
        if (end == 0 || !dissect_name(packet, DNS_HEADER_LENGTH, name))
                return -1;
        return load_be16(dissect_message(packet) + end - QUESTION_FIELDS);
}

bool dissect_next_rr(const struct capture_packet *packet, struct dissect_rr *rr)
{
        const unsigned at = rr->end != 0 ? rr->end : question_end(packet);
        const uint8_t *fields;

        rr->data = at != 0 ? skip(packet, at, RR_FIELDS) : 0;
        if (rr->data == 0)
                return false;
        fields = dissect_message(packet) + rr->data - RR_FIELDS;
        rr->type = load_be16(fields);
        rr->ttl_s = load_be32(fields + 4);
        rr->end = rr->data + load_be16(fields + 8);
        return rr->end <= packet->message_length;
}

int dissect_answer_count(const struct capture_packet *answer)
{
        return header_field(answer, 6);
}

int dissect_rcode(const struct capture_packet *answer)
{
        const int flags = header_field(answer, 2);
        struct dissect_rr first = {0};

        if (flags < 0)
                return -1;
        // BADVERS and BADCOOKIE come with no record but the OPT, so no other is looked at.
        if (dissect_next_rr(answer, &first) && first.type == DNS_TYPE_OPT)
                return (int)(first.ttl_s >> 24 << 4) | (flags & 15);
        return flags & 15;
}

bool dissect_is_truncated(const struct capture_packet *answer)
{
        const int flags = header_field(answer, 2);

        return flags >= 0 && ((unsigned)flags & DNS_FLAG_TC) != 0;
}

const char *dissect_drop_name(unsigned reason)
{
        static const char *const names[DROP_FRAME] = {
            [DNS_PUNT] = "unresolved",
            [DNS_DROP_SHORT] = "short",
            [DNS_DROP_NOT_QUERY] = "not_a_query",
            [DNS_DROP_NO_ROOM] = "no_room",
            [DNS_DROP_DENIED] = "denied",
            [DNS_DROP_CLIENT_RATE] = "client_rate",
            [DNS_DROP_RESPONSE_RATE] = "response_rate",
            [DROP_SLOW_FULL] = "slow_path_full",
            [DROP_SLOW_LATE] = "slow_path_late",
            [DROP_CONNECTION_CLOSED] = "connection_closed",
        };

        if (reason < DROP_FRAME)
                return names[reason];
        if (reason < DROP_FRAME + FRAME_DROP_SHORT || reason >= DROP_REASON_COUNT)
                return NULL;
        return frame_verdict_name((enum frame_verdict)(reason - DROP_FRAME));
}
