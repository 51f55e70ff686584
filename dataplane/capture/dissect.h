#ifndef LICTOR_CAPTURE_DISSECT_H
#define LICTOR_CAPTURE_DISSECT_H

/**
 * Reads captured packets as far as they make sense, also those that the classifier and the
 * responder refuse. Pure; takes any bytes.
 */

#include "dataplane/capture/record.h"
#include "dataplane/dns/dns_burst.h"
#include "dataplane/dns/dns_wire.h"
#include "dataplane/packet/frame.h"

#define DISSECT_NAME_SIZE 1024u

/** Find a frame's UDP payload, if any. @flow  gets the frame's source as the client. */
void dissect_frame(struct capture_packet *frame, struct capture_flow *flow);

static inline const uint8_t *dissect_message(const struct capture_packet *packet)
{
        return packet->bytes + packet->message_offset;
}

/**
 * Write the name at an offset of the message in lower case, without the last dot. All but letters,
 * digits and "-_*" is written as \DDD (RFC 1035 5.1), so that the text is safe to print.
 * returns  false, with "", when the name is broken.
 */
bool dissect_name(const struct capture_packet *packet, unsigned at, char out[DISSECT_NAME_SIZE]);

/** The first question's name. returns  its type; -1, with "", when there is none. */
int dissect_question(const struct capture_packet *packet, char name[DISSECT_NAME_SIZE]);

struct dissect_rr {
        unsigned data, end; /* offsets in the message */
        uint16_t type;
        uint32_t ttl_s;
};

/** Step to the next resource record of any section. @rr  zeroed at first. returns  false at the
 * end. */
bool dissect_next_rr(const struct capture_packet *packet, struct dissect_rr *rr);

/** The response code with its EDNS bits, and the size of the answer section; -1 without a header.
 */
int dissect_rcode(const struct capture_packet *answer);
int dissect_answer_count(const struct capture_packet *answer);
bool dissect_is_truncated(const struct capture_packet *answer);

/* Why a packet was dropped: an enum dns_verdict, or one of these. */
enum {
        DROP_SLOW_FULL = DNS_VERDICT_COUNT,
        DROP_SLOW_LATE,
        DROP_CONNECTION_CLOSED,
        DROP_FRAME, /* plus an enum frame_verdict */
        DROP_REASON_COUNT = DROP_FRAME + FRAME_VERDICT_COUNT
};

/** A reason as metrics and filters name it: "not_a_query". returns  NULL for any other number. */
const char *dissect_drop_name(unsigned reason);

#endif
