// pcapng in this machine's byte order, with one Ethernet interface. Bare messages get headers made
// from their flow, with MAC addresses of zeros.

#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <xxhash.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/cli/capture/format.h"
#include "dataplane/packet/checksum.h"

enum { BLOCK_INTERFACE = 1, BLOCK_STATISTICS = 5, BLOCK_PACKET = 6, BLOCK_SECTION = 0x0a0d0d0a };
enum {
        OPT_END = 0,
        OPT_COMMENT = 1,
        IF_NAME = 2,
        EPB_FLAGS = 2,
        SHB_USERAPPL = 4,
        ISB_IFDROP = 5,
        IF_TSRESOL = 9
};
enum { BYTE_ORDER_MAGIC = 0x1a2b3c4d, LINKTYPE_ETHERNET = 1, INBOUND = 1, OUTBOUND = 2 };

#define HEADERS_MAX (ETHER_HDR_LEN + sizeof(struct ip6_hdr) + sizeof(struct tcphdr))
#define SEGMENT_MAX 32768u // the longest DNS message does not fit one IP packet

// The query or the answer of a record.
struct side {
        struct capture_output *out;
        const struct capture_record *record;
        bool is_answer;
        const struct capture_packet *packet;
        const struct capture_endpoint *from, *to;
};

static void put_word(struct byte_buffer *b, uint32_t word)
{
        byte_buffer_append(b, &word, sizeof(word));
}

static void put_halves(struct byte_buffer *b, uint16_t first, uint16_t second)
{
        byte_buffer_append(b, (uint16_t[]){first, second}, sizeof(uint32_t));
}

static void put_padded(struct byte_buffer *b, const void *bytes, size_t length)
{
        byte_buffer_append(b, bytes, length);
        byte_buffer_append(b, "\0\0\0", -length % 4);
}

static void put_option(struct byte_buffer *b, uint16_t code, const void *value, size_t length)
{
        put_halves(b, code, (uint16_t)length);
        put_padded(b, value, length);
}

static void put_text(struct byte_buffer *b, uint16_t code, const char *text)
{
        put_option(b, code, text, strlen(text));
}

static void put_interface_and_time(struct byte_buffer *b, uint64_t time_ns)
{
        put_word(b, 0);
        put_word(b, (uint32_t)(time_ns >> 32));
        put_word(b, (uint32_t)time_ns);
}

static void write_block(FILE *file, uint32_t type, struct byte_buffer *take_body)
{
        const uint32_t head[] = {type, (uint32_t)(take_body->len + 4 * sizeof(uint32_t))};

        put_halves(take_body, OPT_END, 0);
        put_word(take_body, head[1]);
        fwrite(head, sizeof(head), 1, file);
        fwrite(take_body->bytes, 1, take_body->len, file);
        byte_buffer_fini(take_body);
}

static void write_section(struct capture_output *out)
{
        const int64_t unknown_length = -1;
        const uint8_t decimals = 9;
        struct byte_buffer b = BYTE_BUFFER_INIT;

        put_word(&b, BYTE_ORDER_MAGIC);
        put_halves(&b, 1, 0); // version
        byte_buffer_append(&b, &unknown_length, sizeof(unknown_length));
        put_text(&b, SHB_USERAPPL, "lictor capture");
        write_block(out->file, BLOCK_SECTION, &b);
        put_halves(&b, LINKTYPE_ETHERNET, 0);
        put_word(&b, 0); // no snap length
        put_text(&b, IF_NAME, out->node);
        put_option(&b, IF_TSRESOL, &decimals, sizeof(decimals));
        write_block(out->file, BLOCK_INTERFACE, &b);
}

static void write_statistics(struct capture_output *out)
{
        struct byte_buffer b = BYTE_BUFFER_INIT;

        put_interface_and_time(&b, out->last_ns);
        put_option(&b, ISB_IFDROP, &out->lost, sizeof(out->lost));
        write_block(out->file, BLOCK_STATISTICS, &b);
}

static void write_frame(const struct side *side, const uint8_t *frame, size_t length)
{
        const uint32_t direction = side->is_answer ? OUTBOUND : INBOUND;
        struct byte_buffer b = BYTE_BUFFER_INIT;
        char note[FORMAT_NOTE_SIZE];

        put_interface_and_time(&b,
                               side->is_answer ? side->record->ended_ns : side->record->asked_ns);
        put_word(&b, (uint32_t)length);
        put_word(&b, (uint32_t)length + side->packet->cut_length);
        put_padded(&b, frame, length);
        put_option(&b, EPB_FLAGS, &direction, sizeof(direction));
        if (!side->is_answer)
                put_text(&b, OPT_COMMENT, format_note(side->out, side->record, note));
        write_block(side->out->file, BLOCK_PACKET, &b);
}

// Write the Ethernet and IP headers. returns  where they end.
static uint8_t *put_ip(const struct side *side, uint8_t *frame, uint8_t protocol,
                       uint16_t payload_length)
{
        struct ip6_hdr v6 = {.ip6_flow = htonl(6u << 28),
                             .ip6_plen = htons(payload_length),
                             .ip6_nxt = protocol,
                             .ip6_hlim = IPDEFTTL};
        struct iphdr v4 = {.version = 4,
                           .ihl = sizeof(v4) / 4,
                           .tot_len = htons((uint16_t)(sizeof(v4) + payload_length)),
                           .ttl = IPDEFTTL,
                           .protocol = protocol};
        const bool is_ipv4 = side->record->flow.ip_version == 4;

        memset(frame, 0, ETHER_HDR_LEN);
        store_be16(frame + offsetof(struct ether_header, ether_type),
                   is_ipv4 ? ETHERTYPE_IP : ETHERTYPE_IPV6);
        if (is_ipv4) {
                memcpy(&v4.saddr, side->from->address, sizeof(v4.saddr));
                memcpy(&v4.daddr, side->to->address, sizeof(v4.daddr));
                v4.check = (uint16_t)~checksum_fold(checksum_ipv4_header((const uint8_t *)&v4));
                return mempcpy(frame + ETHER_HDR_LEN, &v4, sizeof(v4));
        }
        memcpy(&v6.ip6_src, side->from->address, sizeof(v6.ip6_src));
        memcpy(&v6.ip6_dst, side->to->address, sizeof(v6.ip6_dst));
        return mempcpy(frame + ETHER_HDR_LEN, &v6, sizeof(v6));
}

// @header  a struct tcphdr or udphdr without its checksum.
static void write_wrapped(const struct side *side, const void *header, const uint8_t *payload,
                          size_t length)
{
        const bool is_tcp = side->record->path == CAPTURE_TCP;
        const uint8_t protocol = is_tcp ? IPPROTO_TCP : IPPROTO_UDP;
        const size_t header_length = is_tcp ? sizeof(struct tcphdr) : sizeof(struct udphdr);
        const uint16_t l4_length = (uint16_t)(header_length + length + side->packet->cut_length);
        uint8_t frame[HEADERS_MAX + UINT16_MAX];
        uint8_t *l4 = put_ip(side, frame, protocol, l4_length);
        const uint8_t *end = mempcpy(mempcpy(l4, header, header_length), payload, length);
        const uint64_t pseudo = checksum_pseudo_header(
            frame + ETHER_HDR_LEN, side->record->flow.ip_version, protocol, l4_length);
        const uint16_t sum =
            (uint16_t)~checksum_fold(checksum_add(pseudo, l4, header_length + length));

        if (is_tcp)
                checksum_store(l4 + offsetof(struct tcphdr, check), sum);
        else
                checksum_store(l4 + offsetof(struct udphdr, check), sum != 0 ? sum : UINT16_MAX);
        write_frame(side, frame, (size_t)(end - frame));
}

// Sequence numbers go on within a connection, or readers would see retransmissions.
static void write_segments(const struct side *side)
{
        const struct capture_endpoint *client = &side->record->flow.client;
        uint32_t *sent =
            side->out->tcp_sent[XXH3_64bits(client, sizeof(*client)) % FORMAT_CONNECTIONS];
        const size_t total = 2u + side->packet->length;
        uint8_t stream[2 + UINT16_MAX];

        store_be16(stream, side->packet->length);
        memcpy(stream + 2, side->packet->bytes, side->packet->length);
        for (size_t at = 0; at < total; at += SEGMENT_MAX) {
                const size_t length = total - at < SEGMENT_MAX ? total - at : SEGMENT_MAX;
                const struct tcphdr tcp = {.th_sport = htons(side->from->port),
                                           .th_dport = htons(side->to->port),
                                           .th_seq = htonl(1 + sent[side->is_answer]),
                                           .th_ack = htonl(1 + sent[!side->is_answer]),
                                           .th_off = sizeof(tcp) / 4,
                                           .th_flags = TH_ACK | TH_PUSH,
                                           .th_win = UINT16_MAX};

                write_wrapped(side, &tcp, stream + at, length);
                sent[side->is_answer] += (uint32_t)length;
        }
}

static void write_side(const struct side *side)
{
        const struct capture_packet *packet = side->packet;
        const struct udphdr udp = {
            .source = htons(side->from->port),
            .dest = htons(side->to->port),
            .len = htons((uint16_t)(sizeof(udp) + packet->length + packet->cut_length))};

        if (side->record->has_frames)
                write_frame(side, packet->bytes, packet->length);
        else if (side->record->path == CAPTURE_TCP)
                write_segments(side);
        else
                write_wrapped(side, &udp, packet->bytes, packet->length);
}

static void write_packets(struct capture_output *out, const struct capture_record *r)
{
        write_side(&(struct side){out, r, false, &r->query, &r->flow.client, &r->flow.server});
        if (r->answer.length > 0)
                write_side(
                    &(struct side){out, r, true, &r->answer, &r->flow.server, &r->flow.client});
}

const struct capture_format format_pcapng = {"pcapng", write_section, write_packets,
                                             write_statistics};
