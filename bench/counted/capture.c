#include "bench/counted/capture.h"

#include <err.h>
#include <linux/if_ether.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lictor/bytes.h"

#define PCAP_MAGIC         0xa1b2c3d4u
#define PCAP_HEADER_LENGTH 24u
#define PCAP_RECORD_LENGTH 16u
#define FRAME_LENGTH_MIN   (ETH_HLEN + 20u + UDP_HEADER_LENGTH)

bool datagram_parse(uint8_t *frame, size_t length, struct datagram *out)
{
        unsigned ip, type, udp;

        if (length < FRAME_LENGTH_MIN || length > UINT16_MAX)
                return false;
        ip = load_be16(frame + 12) == ETH_P_8021Q ? ETH_HLEN + 4 : ETH_HLEN;
        type = load_be16(frame + ip - 2);
        udp = ip + (type == ETH_P_IPV6 ? 40 : 4u * (frame[ip] & 15u));
        if (udp + UDP_HEADER_LENGTH > length || load_be16(frame + udp + 4) < UDP_HEADER_LENGTH ||
            udp + load_be16(frame + udp + 4) > length)
                return false;
        *out = (struct datagram){.frame = frame,
                                 .length = (uint16_t)(udp + load_be16(frame + udp + 4)),
                                 .ip_offset = (uint8_t)ip,
                                 .payload_offset = (uint8_t)(udp + UDP_HEADER_LENGTH),
                                 .is_ipv6 = type == ETH_P_IPV6};
        return out->is_ipv6 ? frame[ip + 6] == IPPROTO_UDP
                            : type == ETH_P_IP && frame[ip + 9] == IPPROTO_UDP;
}

static uint32_t load_native32(const uint8_t *at)
{
        uint32_t value;

        memcpy(&value, at, sizeof(value));
        return value;
}

struct capture capture_read(const char *path, size_t count_min)
{
        FILE *file = fopen(path, "rbe");
        struct capture capture = {0};
        struct stat status;
        uint8_t *bytes;
        size_t size;

        if (file == NULL || fstat(fileno(file), &status) < 0)
                err(1, "%s", path);
        size = (size_t)status.st_size;
        bytes = malloc(size + 1);
        capture.datagrams = calloc(size / FRAME_LENGTH_MIN + 1, sizeof(*capture.datagrams));
        if (bytes == NULL || capture.datagrams == NULL || fread(bytes, 1, size, file) != size)
                err(1, "cannot read %s", path);
        fclose(file);
        if (size <= PCAP_HEADER_LENGTH + PCAP_RECORD_LENGTH || load_native32(bytes) != PCAP_MAGIC)
                errx(1, "%s is no pcap with frames", path);
        for (size_t at = PCAP_HEADER_LENGTH; at + PCAP_RECORD_LENGTH <= size; capture.count++) {
                const size_t length = load_native32(bytes + at + 8);

                at += PCAP_RECORD_LENGTH;
                if (length > size - at ||
                    !datagram_parse(bytes + at, length, &capture.datagrams[capture.count]))
                        errx(1, "%s: frame %zu is no UDP datagram", path, capture.count + 1);
                at += length;
        }
        // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the datagrams point into the bytes
        if (capture.count < count_min)
                errx(1, "%s has fewer than %zu frames", path, count_min);
        return capture;
}

const struct datagram *capture_first(const struct capture *capture, bool is_ipv6)
{
        for (size_t i = 0; i < capture->count; i++)
                if (capture->datagrams[i].is_ipv6 == is_ipv6)
                        return &capture->datagrams[i];
        return NULL;
}
