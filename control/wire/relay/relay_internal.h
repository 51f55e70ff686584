#ifndef CONTROL_WIRE_RELAY_RELAY_INTERNAL_H
#define CONTROL_WIRE_RELAY_RELAY_INTERNAL_H

#include <sys/queue.h>

#include "control/base/bytes/id_table.h"
#include "control/base/bytes/timer_heap.h"
#include "control/wire/relay/relay.h"

#define RELAY_TICK_MS 50u
/* Calls are tried again after a random time, at first at most this part of hold_ms. */
#define RELAY_JITTER_DIVISOR 16

struct relay_link;

/* The servers of a datacenter. */
struct relay_area {
        struct relay_area *next;
        struct rotation rotation;
        uint64_t looked_ms; /* when the list of servers was last read */
        unsigned call_count, ordered_count;
        char ordered_address[ROTATION_ADDRESS_MAX]; /* where the last ordered call went, or "" */
        size_t kept;                                /* bytes of those calls */
        char datacenter[];
};

TAILQ_HEAD(relay_calls, relay_call);

struct relay_call {
        struct id_node node;
        struct relay *relay;
        struct relay_area *area;
        struct relay_link *link; /* NULL: it waits to be tried again */
        struct relay_calls *list;
        TAILQ_ENTRY(relay_call) entry;
        size_t attempts;     /* to find a server, since it was last sent */
        uint64_t refused_ms; /* when a server first refused it; 0: none has */
        uint64_t again_ms;   /* in relay->waiting: when it is tried again */
        struct deadline deadline;
        struct relay_events events;
        uint8_t kind;
        bool repeatable, is_ordered, sent;
        enum relay_error ending; /* in relay->ending */
        uint32_t len;
        uint8_t bytes[];
};

/* A connection to a server. */
struct relay_link {
        struct relay *relay;
        struct relay_link *next;
        char address[ROTATION_ADDRESS_MAX];
        void *stream;                  /* the transport's; NULL: not connected yet */
        struct connection *connecting; /* NULL: connected, or failed */
        struct relay_calls calls;      /* oldest first */
        uint64_t active_ms;            /* of the last message received, or when it was made */
        uint64_t used_ms;              /* when it last had a call */
        bool pinged;
        bool is_unproven;  /* it has TLS, and no message has come yet */
        char datacenter[]; /* that the server's certificate is checked for */
};

struct relay {
        struct log_proposer proposer;
        struct relay_options options;
        struct rate_limit limit;
        struct relay_area *areas;
        struct relay_link *links;
        struct relay_calls waiting; /* to be tried again */
        struct relay_calls ending;  /* done is called at the loop's next turn */
        struct timer_heap deadlines;
        struct id_table calls;
        uint64_t next_id, random;
        uint64_t timeout_ms; /* of proposals */
        uv_timer_t tick, ending_timer;
        uint64_t shuffle_ms; /* when the servers are shuffled next */
        struct relay_stats stats;
        unsigned open_timers;
        bool closing;
        void (*closed)(void *arg);
        void *closed_arg;
        struct log_limit complaints;
};

/** The protocol between Lictor's agents (relay_codec.h). */
extern const struct relay_transport relay_own_transport;

/**
 * Put a call on the connection to a server, which is made when there is none; it is sent as soon as
 * there is one.
 * returns  0; a negative errno when the server cannot be asked.
 */
int relay_link_put(struct relay *relay, const char *address, struct relay_call *call);

/** Close a connection; its calls are tried elsewhere or ended. @what  for the log. */
void relay_link_drop(struct relay_link *take_link, const char *what);

/** Close connections that are idle or do not answer. */
void relay_link_tick(struct relay *relay, uint64_t now_ms);

/** Take a message from a server. returns  false when it violates the protocol. */
bool relay_take_message(struct relay *relay, enum relay_kind kind, uint64_t id,
                        const uint8_t *bytes, size_t len, const char *address);

/** Try a call elsewhere or end it: its connection is closed. @error  to end it with. */
void relay_call_failed(struct relay_call *call, enum relay_error error);
/** Turn from a server that refused a call. returns  whether the call waits to be tried again. */
bool relay_call_refused(struct relay_call *call, const char *address);
/** Have a call tried at a later tick. */
void relay_call_postpone(struct relay_call *call, uint64_t again_ms);
/** Ask other servers first for a while: this one could not be reached, or its connection broke. */
void relay_server_failed(struct relay *relay, const char *address);

/** Move a call to the end of a list. @list  NULL: to none. */
void relay_call_move(struct relay_call *call, struct relay_calls *list);

#endif
