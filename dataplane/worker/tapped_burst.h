#ifndef LICTOR_TAPPED_BURST_H
#define LICTOR_TAPPED_BURST_H

/** A burst while somebody captures. Answers overwrite their queries, so these are copied first. */

#include "dataplane/capture/tap.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/worker.h"

#define TAPPED_QUERY_MAX 1536u /* bytes kept of a received packet */
#define WORKER_TAP_MAX   8u

struct tapped_burst {
        /* The list as it was at the start: a tap that came later has picked nothing. */
        struct capture_tap *taps[WORKER_TAP_MAX];
        unsigned tap_count;
        uint32_t open; /* picked packets whose record is not finished */
        struct capture_record records[PORT_BURST_MAX];
        uint8_t queries[PORT_BURST_MAX][TAPPED_QUERY_MAX];
};

/** Before answering: keep the queries that a list of taps picks. */
void tapped_burst_keep(struct tapped_burst *t, struct capture_tap *taps,
                       const struct worker_unit *u, struct burst *b);

/**
 * Record those that have been answered or dropped. Called before sending, and again afterwards for
 * those that the slow path had no room for. The control thread records those that it took.
 */
void tapped_burst_record(struct tapped_burst *t, const struct burst *b);

/** The addresses of a socket's peer or its own. returns  the IP version; 4 for a mapped one. */
uint8_t capture_endpoint_of(const struct sockaddr_storage *address, struct capture_endpoint *out);

/** The flow of a datagram that its port has retained. */
struct capture_flow capture_datagram_flow(const struct capture_tap *tap,
                                          const struct port_retained *datagram);

/** Unix time. */
uint64_t capture_now_ns(void);

#endif
