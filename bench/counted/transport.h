#ifndef LICTOR_BENCH_TRANSPORT_H
#define LICTOR_BENCH_TRANSPORT_H

/** How questions travel: by the kernel's sockets or by a DPDK device. A failure ends the process.
 */

#include "bench/counted/capture.h"
#include "bench/counted/ledger.h"

#define TRANSPORT_BURST 32u

struct parcel {
        const struct datagram *datagram; /* no two of a burst are the same */
        struct ledger_tag tag;
        bool is_question; /* else its payload goes as it is */
};

struct reply {
        const uint8_t *bytes; /* the frame, or on sockets the payload alone */
        uint16_t length;
        uint16_t payload_offset;
        uint32_t client;
};

struct transport {
        /** returns  how many went, from the first on. There was no room for the others. */
        unsigned (*send)(struct transport *t, const struct parcel parcels[], unsigned n);
        /** Does not wait. The replies are valid until the next call. */
        unsigned (*receive)(struct transport *t, struct reply replies[TRANSPORT_BURST]);
        /** returns  how many packets have come so far for which this end had no room. */
        uint64_t (*overruns)(struct transport *t);
        int error; /* the errno of the last send that failed; its question counts as sent */
};

/** Each datagram goes to its frame's destination, from a socket for each client. */
struct transport *sockets_open(const struct capture *questions, uint32_t client_count);

struct device_options {
        const char *device;
        const char *next_hop; /* an IPv4 address whose MAC the frames get; NULL: they have one */
        const char *const *eal;
        size_t eal_count;
};

/** The device answers ARP, NDP and ping for the first questions' source addresses. */
struct transport *device_open(const struct capture *questions,
                              const struct device_options *options);

#endif
