// UDP pings and the S-BFD reflector. In both, an answer is never a valid probe, so that two
// reflectors, or one and an echo service, cannot be made to answer each other for ever.

#include "dataplane/bfd/bfd_packet.h"
#include "dataplane/reflect/reflect_internal.h"

enum { DATAGRAM_LENGTH = 4, DATAGRAM_CHECKSUM = 6, DATAGRAM_PAYLOAD = 8 };

// The shortest interval that initiators may use; an idle lcore sleeps for up to 2 ms.
#define SBFD_MIN_INTERVAL_US 3300u

static void finish(struct reflect_packet *p, size_t payload_length)
{
        const uint16_t length = (uint16_t)(DATAGRAM_PAYLOAD + payload_length);

        store_be16(p->l4 + DATAGRAM_LENGTH, length);
        reflect_finish(p, length, DATAGRAM_CHECKSUM);
}

// RFC 7880: the detect multiplier and the desired transmit interval go back as they came.
static enum reflect_verdict answer_sbfd(struct reflect_packet *p, uint8_t *payload, size_t length)
{
        const bool is_up = p->health.state == REFLECT_UP;
        struct bfd_packet bfd;

        if (!bfd_packet_read(payload, length, &bfd))
                return REFLECT_DROP_MALFORMED;
        if ((bfd.flags & BFD_AUTHENTICATED) != 0)
                return REFLECT_DROP_UNSUPPORTED;
        // Only reflectors clear the Demand bit or send from the well-known port.
        if ((bfd.flags & BFD_DEMAND) == 0 || load_be16(p->l4 + L4_SOURCE_PORT) == REFLECT_SBFD_PORT)
                return REFLECT_DROP_NOT_A_PROBE;
        if (bfd.your_discriminator != p->binding->sbfd_discriminator)
                return REFLECT_DROP_BAD_DISCRIMINATOR;
        bfd.state = is_up ? BFD_UP : BFD_ADMIN_DOWN;
        bfd.diagnostic = is_up ? BFD_NO_DIAGNOSTIC : BFD_ADMINISTRATIVELY_DOWN;
        bfd.flags = (bfd.flags & BFD_POLL) != 0 ? BFD_FINAL : 0;
        bfd.your_discriminator = bfd.my_discriminator;
        bfd.my_discriminator = p->binding->sbfd_discriminator;
        bfd.required_rx_us = SBFD_MIN_INTERVAL_US;
        finish(p, bfd_packet_write(&bfd, NULL, payload));
        return REFLECT_ANSWER_SBFD;
}

static enum reflect_verdict answer_ping(struct reflect_packet *p, uint8_t *payload, size_t length)
{
        static const uint8_t ping[] = {'p', 'i', 'n', 'g'}, pong[] = {'p', 'o', 'n', 'g'};

        if (length < sizeof(ping) || memcmp(payload, ping, sizeof(ping)) != 0)
                return REFLECT_DROP_NOT_A_PROBE;
        if (p->health.state != REFLECT_UP)
                return REFLECT_DROP_NOT_UP;
        memcpy(payload, pong, sizeof(pong));
        finish(p, length);
        return REFLECT_ANSWER_UDP;
}

enum reflect_verdict reflect_udp(struct reflect_packet *p)
{
        uint8_t *udp = p->l4;
        uint16_t length, port;

        if (p->l4_length < DATAGRAM_PAYLOAD)
                return REFLECT_DROP_MALFORMED;
        length = load_be16(udp + DATAGRAM_LENGTH);
        port = load_be16(udp + L4_DESTINATION_PORT);
        if (length < DATAGRAM_PAYLOAD || length > p->l4_length || port == 0)
                return REFLECT_DROP_MALFORMED;
        p->l4_length = length;
        // The checksum is optional over IPv4 only.
        if (load_be16(udp + DATAGRAM_CHECKSUM) == 0 ? p->ip_version == 6
                                                    : !reflect_checksum_good(p))
                return REFLECT_DROP_BAD_CHECKSUM;
        if (load_be16(udp + L4_SOURCE_PORT) == 0)
                return REFLECT_DROP_BAD_SOURCE;
        if (port == REFLECT_SBFD_PORT && p->binding->sbfd_discriminator != 0)
                return answer_sbfd(p, udp + DATAGRAM_PAYLOAD, (size_t)length - DATAGRAM_PAYLOAD);
        if (port == p->binding->udp_port)
                return answer_ping(p, udp + DATAGRAM_PAYLOAD, (size_t)length - DATAGRAM_PAYLOAD);
        return REFLECT_DROP_CLOSED_PORT;
}
