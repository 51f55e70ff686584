#ifndef CONTROL_GOSSIP_MEMBER_MEMBER_EVENT_H
#define CONTROL_GOSSIP_MEMBER_MEMBER_EVENT_H

/** User events in the form in which Consul's agents put them in Serf's. Pure. */

#include "control/gossip/serf/serf.h"
#include "control/local/event/events.h"

#define MEMBER_EVENT_PREFIX "consul:event:"

/** Append an event's name and payload for Serf. */
void member_event_put(const struct event *event, struct byte_buffer *name,
                      struct byte_buffer *payload);

/**
 * Read one; its texts are in @scratch.
 * returns  0; -ENOENT an event that is not Consul's; -EBADMSG.
 */
int member_event_get(const struct serf_user_event *heard, struct event *out,
                     struct byte_buffer *scratch);

#endif
