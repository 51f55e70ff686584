#ifndef LICTOR_PACKET_MLD_H
#define LICTOR_PACKET_MLD_H

/**
 * The listener's side of Multicast Listener Discovery (RFC 3810, and RFC 2710 for older queriers).
 * A switch that snoops it passes neighbour solicitations only to ports that report their groups.
 *
 * Pure: time and randomness are arguments.
 */

#include "dataplane/packet/frame.h"

struct mld_query {
        uint8_t group[16]; /* all zero: a general query */
        uint32_t max_delay_ms;
        bool is_version_1;
};

/** Read a frame, which may be malformed. returns  whether it is a valid query. */
bool mld_parse_query(const uint8_t *frame, uint16_t length, struct mld_query *out);

/** Whether a query concerns the solicited-node group of an address. */
bool mld_asks_for(const struct mld_query *query, const uint8_t address[16]);

enum mld_report { MLD_NO_REPORT, MLD_CURRENT_STATE, MLD_JOIN, MLD_VERSION_1 };

/** Write a host's report for the solicited-node group of an address. */
void mld_write_report(const struct frame_host *host, const uint8_t address[16],
                      enum mld_report kind, struct frame_announcement *out);

/* When the groups of one VLAN are reported. All zero at first. */
struct mld_timer {
        uint64_t due_ms, rest_until_ms, version_1_until_ms;
        unsigned joins_left;
        bool is_asked;
};

/** Report unasked: the link has come up, or the groups have changed. */
void mld_timer_join(struct mld_timer *timer);

/** Plan the answer to a query that concerns one of the groups. */
void mld_timer_ask(struct mld_timer *timer, const struct mld_query *query, uint64_t now_ms,
                   uint32_t random);

/** The report that is to be sent now for all groups. Call it about ten times a second. */
enum mld_report mld_timer_step(struct mld_timer *timer, uint64_t now_ms);

#endif
