#include <arpa/inet.h>
#include <err.h>
#include <linux/if_ether.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "bench/counted/transport.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/port_ethdev.h"
#include "dataplane/port/port_loss.h"

#define FIRST_CLIENT_PORT 10000u
#define ARP_LENGTH        28u
#define ARP_TRIES         100u // a NIC's link may take seconds to come up
#define ARP_WAIT_US       100000u

struct device {
        struct transport base;
        struct ethdev_port *port;
        struct port_queue *queue;
        struct frame_host host;
        uint8_t macs[2 * ETH_ALEN]; // as each frame begins: the destination's, then ours
        unsigned lent_count;
        struct port_packet lent[TRANSPORT_BURST];
};

// Change a word of a datagram, and its checksum with it (RFC 1624).
static uint32_t replace_word(uint8_t *word, uint16_t value, uint32_t sum)
{
        sum += (uint16_t)~load_be16(word) + (uint32_t)value;
        store_be16(word, value);
        return sum;
}

static void stamp(const struct datagram *d, struct ledger_tag tag)
{
        uint8_t *udp = datagram_udp(d);
        uint32_t sum = (uint16_t)~load_be16(udp + 6);

        sum = replace_word(udp, (uint16_t)(FIRST_CLIENT_PORT + tag.client), sum);
        sum = replace_word(udp + UDP_HEADER_LENGTH, tag.id, sum);
        sum = (sum & 0xffff) + (sum >> 16);
        sum = (uint16_t) ~(sum + (sum >> 16));
        store_be16(udp + 6, sum == 0 ? 0xffff : (uint16_t)sum);
}

static unsigned send_parcels(struct transport *t, const struct parcel parcels[], unsigned n)
{
        struct device *device = (struct device *)t;
        struct port_packet frames[TRANSPORT_BURST];

        for (unsigned i = 0; i < n; i++) {
                const struct datagram *d = parcels[i].datagram;

                memcpy(d->frame, device->macs, sizeof(device->macs));
                if (parcels[i].is_question)
                        stamp(d, parcels[i].tag);
                frames[i] = (struct port_packet){.data = d->frame, .length = d->length};
        }
        return port_operations(device->queue)->send_copies(device->queue, frames, n);
}

static unsigned receive_frames(struct device *device)
{
        const struct port_operations *operations = port_operations(device->queue);

        operations->drop(device->queue, device->lent, device->lent_count);
        device->lent_count = operations->receive(device->queue, device->lent, TRANSPORT_BURST);
        return device->lent_count;
}

static void answer_neighbour(const struct device *device, const struct port_packet *p)
{
        struct frame_info info;

        if (frame_classify(&device->host, p->data, p->length, p->capacity, p->checksums, &info) ==
            FRAME_REPLY)
                (void)port_operations(device->queue)
                    ->send_copies(
                        device->queue,
                        &(struct port_packet){.data = p->data, .length = info.frame_length}, 1);
}

static unsigned receive(struct transport *t, struct reply replies[TRANSPORT_BURST])
{
        struct device *device = (struct device *)t;
        const unsigned received = receive_frames(device);
        unsigned count = 0;

        for (const struct port_packet *p = device->lent; p < device->lent + received; p++) {
                struct datagram d;

                if (datagram_parse(p->data, p->length, &d))
                        replies[count++] = (struct reply){
                            .bytes = d.frame,
                            .length = d.length,
                            .payload_offset = d.payload_offset,
                            .client = load_be16(datagram_udp(&d) + 2) - FIRST_CLIENT_PORT};
                else
                        answer_neighbour(device, p);
        }
        return count;
}

static uint64_t overruns(struct transport *t)
{
        struct device *device = (struct device *)t;
        const uint64_t *lost = device->queue->lost;
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        (void)ethdev_port_keep(device->port,
                               (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u);
        return lost != NULL ? lost[PORT_LOSS_RING_FULL] : 0;
}

// The request is tagged as the questions are.
static void resolve(struct device *device, const struct datagram *question, const char *next_hop)
{
        uint8_t request[ETH_ZLEN] = {0}, *arp = request + question->ip_offset;
        const struct port_packet packet = {.data = request, .length = sizeof(request)};

        memcpy(request, question->frame, question->ip_offset);
        memset(request, 0xff, ETH_ALEN);
        memcpy(request + ETH_ALEN, device->host.mac, ETH_ALEN);
        memcpy(arp - 2, (const uint8_t[]){8, 6, 0, 1, 8, 0, ETH_ALEN, 4, 0, 1}, 10);
        memcpy(arp + 8, device->host.mac, ETH_ALEN);
        memcpy(arp + 14, datagram_source(question), 4);
        if (inet_pton(AF_INET, next_hop, arp + 24) != 1)
                errx(2, "%s is no IPv4 address", next_hop);
        for (unsigned try = 0; try < ARP_TRIES; try++) {
                (void)port_operations(device->queue)->send_copies(device->queue, &packet, 1);
                usleep(ARP_WAIT_US);
                for (unsigned i = receive_frames(device); i-- > 0;) {
                        const uint8_t *reply = device->lent[i].data + question->ip_offset;

                        if (device->lent[i].length >= question->ip_offset + ARP_LENGTH &&
                            memcmp(reply - 2, arp - 2, 8) == 0 &&
                            memcmp(reply + 14, arp + 24, 4) == 0) {
                                memcpy(device->macs, reply + 8, ETH_ALEN);
                                return;
                        }
                }
        }
        errx(1, "%s does not answer ARP; see to the link, the addresses and the VLAN", next_hop);
}

// A card that is shared with the kernel delivers only what is asked for.
static void ask_for_answers(struct device *device, const struct datagram *question,
                            const struct port_error *error)
{
        const struct frame_host *host = &device->host;
        const uint16_t vlan =
            question->ip_offset > ETH_HLEN ? load_be16(question->frame + ETH_HLEN) & 0xfff : 0;
        struct ethdev_destination wanted[] = {{.is_ipv4 = true, .vlan = vlan}, {.vlan = vlan}};

        memcpy(wanted[0].address, host->ipv4[0], sizeof(host->ipv4[0]));
        memcpy(wanted[1].address, host->ipv6[0], sizeof(host->ipv6[0]));
        if (ethdev_port_set_filters(device->port, &wanted[1 - host->ipv4_count],
                                    (size_t)host->ipv4_count + host->ipv6_count, error) < 0)
                warnx("%s", error->text);
}

struct transport *device_open(const struct capture *questions, const struct device_options *options)
{
        static struct device device;
        const struct ethdev_config config = {
            .device = options->device, .queue_count = 1, .queue_max = 1};
        const struct datagram *ipv4 = capture_first(questions, false);
        const struct datagram *ipv6 = capture_first(questions, true);
        char text[1024];
        const struct port_error error = {text, sizeof(text)};

        if (eal_start(options->eal, options->eal_count, &error) < 0 ||
            ethdev_port_open(&config, &device.port, &error) < 0)
                errx(1, "%s", text);
        device.base =
            (struct transport){.send = send_parcels, .receive = receive, .overruns = overruns};
        device.queue = ethdev_port_queue(device.port, 0);
        device.host.mtu = ethdev_port_mtu(device.port);
        memcpy(device.host.mac, ethdev_port_mac(device.port), ETH_ALEN);
        memcpy(device.macs, questions->datagrams[0].frame, ETH_ALEN);
        memcpy(device.macs + ETH_ALEN, device.host.mac, ETH_ALEN);
        if (ipv4 != NULL)
                memcpy(device.host.ipv4[device.host.ipv4_count++], datagram_source(ipv4), 4);
        if (ipv6 != NULL)
                memcpy(device.host.ipv6[device.host.ipv6_count++], datagram_source(ipv6), 16);
        ask_for_answers(&device, questions->datagrams, &error);
        if (ipv4 != NULL && options->next_hop != NULL)
                resolve(&device, ipv4, options->next_hop);
        return &device.base;
}
