#ifndef CONTROL_LOCAL_EVENT_EVENTS_H
#define CONTROL_LOCAL_EVENT_EVENTS_H

/**
 * User events: small messages that gossip sends to every agent of a datacenter. An agent keeps the
 * newest EVENTS_MAX of those whose filters match it.
 *
 * context  control thread.
 */

#include <stddef.h>
#include <stdint.h>

#define EVENTS_MAX 256
/* Bytes of name and payload, as encoded by gossip. */
#define EVENT_SIZE_MAX  512
#define EVENT_ERROR_MAX 256

struct event {
        const char *id; /* UUID */
        const char *name;
        const uint8_t *payload;
        size_t payload_len;
        const char *node_filter; /* regular expressions, "" for all */
        const char *service_filter;
        const char *tag_filter; /* of the service that matches */
        uint64_t lamport_time;
};

struct events;
struct local_state;
struct log;
struct watch_hub;

/**
 * @node_name  of this agent; borrowed for the events' life, as is @local.
 * returns     never NULL.
 */
struct events *events_create(const char *node_name, const struct local_state *local);
/** Where to warn of an event that is dropped because its filters could not be evaluated. */
void events_set_log(struct events *events, const struct log *log);
/** Free them; NULL is allowed. */
void events_destroy(struct events *take_events);

/**
 * Set the function that sends events to all agents.
 * @send  called with each event fired here, borrowed until return. It also has to call
 * events_receive() with it, as with events of others. NULL: events stay on this agent.
 */
void events_set_carrier(struct events *events, void (*send)(void *arg, const struct event *event),
                        void *arg);

/**
 * Set a function that gets the events of one name instead of the list: the exec command's, which
 * are orders for agents.
 * @name  borrowed for the events' life.
 */
void events_set_orders(struct events *events, const char *name,
                       void (*order)(void *arg, const struct event *event), void *arg);

/**
 * Check an event, send it and deliver it here.
 * @event   gets the next Lamport time, whatever it has.
 * returns  0, or -EINVAL with @error in Consul's words.
 */
int events_fire(struct events *events, const struct event *event, char error[EVENT_ERROR_MAX]);

/** Only check an event. returns  as events_fire(). */
int events_check(const struct event *event, char error[EVENT_ERROR_MAX]);

/** Deliver an event, which is copied if its filters match this agent. */
void events_receive(struct events *events, const struct event *event);

/** Events kept, and the i-th of them, the oldest first; borrowed until the next event. */
size_t events_count(const struct events *events);
const struct event *events_at(const struct events *events, size_t i);

/** Watches of kind 0 with an empty key fire with each event kept. */
struct watch_hub *events_watches(const struct events *events);

#endif
