#ifndef CONTROL_WIRE_RELAY_RELAY_H
#define CONTROL_WIRE_RELAY_RELAY_H

/**
 * Calls to servers, over one connection to each, which is made when needed and kept; any number of
 * calls may wait on it. A server that fails is avoided for a while. A call that only reads is
 * repeated elsewhere, but only once, as it may be what ended its server. One that may have changed
 * something never is.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/base/log/log.h"
#include "control/state/fsm/propose.h"
#include "control/wire/relay/relay_codec.h"
#include "control/wire/relay/relay_stream.h"
#include "control/wire/relay/rotation.h"

#define RELAY_NO_SERVERS_TEXT "No known Consul servers"
#define RELAY_SHUT_OUT_TEXT                                                                        \
        "EOF after the TLS handshake: the server may have refused this agent's certificate; see "  \
        "its log"
/* Bytes of the calls that wait for the servers of one datacenter; more calls are refused. */
#define RELAY_KEPT_MAX ((size_t)128 << 20)

/* In place of a datacenter, on a server: the leader of its own. */
#define RELAY_LEADER "@leader"

struct relay;
struct relay_call;
struct tls_context;
struct relay_question;

/** Reports a server. @address  "ip:port" of its server port. */
typedef void (*relay_server_fn)(void *arg, const char *address);

/* A protocol for calls. The functions are those of relay_stream.h, except that create also sends
   the first byte, cancel also tells the server, and send returns a negative errno for kinds that
   the protocol does not have. Any bytes from the server are reported at least as a PONG. */
struct relay_transport {
        void *(*create)(struct connection *take_connection,
                        const struct relay_stream_events *events);
        int (*send)(void *stream, enum relay_kind kind, uint64_t id, const void *bytes, size_t len);
        void (*cancel)(void *stream, uint64_t id);
        void (*close)(void *take_stream);
};

struct relay_options {
        uv_loop_t *loop;                         /* borrowed, as all below */
        const struct relay_transport *transport; /* NULL: relay_codec.h's */
        const struct log *log;                   /* NULL: failures are not logged */
        uint64_t hold_ms;                        /* how long a call is repeated after a refusal */
        double rate;                             /* calls a second; 0: no limit */
        double burst;
        void *arg;
        /* List the servers of a datacenter. @datacenter  "": this agent's own. */
        void (*servers)(void *arg, const char *datacenter, relay_server_fn tell, void *tell_arg);
        /* The relay that takes a question instead, as its servers speak another protocol, or NULL.
         * May be NULL. */
        struct relay *(*divert)(void *arg, const struct relay_question *question);
        struct tls_context *tls;  /* NULL: plain text */
        bool crosses_datacenters; /* else all servers must have this datacenter's certificates */
        bool is_anonymous;        /* see connection_security */
};

/** returns  NULL without memory. */
struct relay *relay_create(const struct relay_options *options);

/** Change the limit; a new one begins with a full burst. */
void relay_set_limit(struct relay *relay, double rate, double burst);

/** Set and get the time that servers have to answer a proposal; a minute at first, 0: any. */
void relay_set_timeout(struct relay *relay, uint64_t timeout_ms);
uint64_t relay_timeout_ms(const struct relay *relay);

/** End all calls. @closed  called last, when the memory is freed; may be NULL. */
void relay_close(struct relay *take_relay, void (*closed)(void *arg), void *arg);

enum relay_error {
        RELAY_OK,
        RELAY_NO_SERVERS, /* no server could be asked: nothing was done */
        RELAY_LIMITED,    /* over the rate, or too much waits already: nothing was done */
        RELAY_LOST,       /* the connection broke: what was asked may have been done */
        RELAY_SHUT_OUT,   /* likewise, but a new TLS connection, before any answer */
        RELAY_LATE,       /* not answered in time: likewise */
        RELAY_STOPPED,    /* the relay is closed */
};

struct relay_events {
        void *arg;
        /* How the call ended; called exactly once unless it is cancelled, never before relay_start
           returns. @bytes  the answer's, borrowed until return. */
        void (*done)(void *arg, enum relay_error error, const uint8_t *bytes, size_t len);
        /* A part of the result sent before the answer, in order; borrowed until return. The call
           is not repeated after it. NULL when the kind has none. */
        void (*item)(void *arg, const uint8_t *bytes, size_t len);
        /* Whether an answer says that nothing was done and another server may do it. A call to the
           own datacenter is then repeated for hold_ms; done gets the last answer. May be NULL. */
        bool (*is_refusal)(const uint8_t *bytes, size_t len);
};

/** Whether the text of an error says to try another server. */
bool relay_says_elsewhere(const void *text, size_t len);

struct relay_question {
        enum relay_kind kind;
        const char *datacenter; /* "": this agent's own */
        bool repeatable;        /* it only reads: repeated once when its connection breaks */
        bool is_ordered; /* such calls keep their order: one server, no repeat after a refusal */
        bool unlimited;  /* the rate limit does not count it */
        uint64_t timeout_ms; /* until the answer or its first item; 0: none */
        const void *bytes;   /* copied */
        size_t len;
        const char *token; /* sent in an ENVELOPE, which older servers refuse; NULL or "": none */
};

/**
 * Start a call.
 * returns  valid until done or cancelled; NULL without memory, and done is not called.
 */
struct relay_call *relay_start(struct relay *relay, const struct relay_question *question,
                               const struct relay_events *events);

/** Allow the server to send so many more bytes of an answer in pieces. */
void relay_more(struct relay_call *call, uint32_t dealt_with);

/** Send a NOTE for a call of which an item has come. @bytes  copied. */
void relay_note(struct relay_call *call, const void *bytes, size_t len);

/** Ask other servers before that of this call, which answers but is of no use. */
void relay_avoid_server(const struct relay_call *call);

/** Cancel a call; the server is told, and done is not called. */
void relay_cancel(struct relay_call *take_call);

/** Bring forward the deadlines of all calls waiting for a server's answer. */
void relay_hurry(struct relay *relay, const char *address, uint64_t within_ms);

/** The text for users, as Consul's. */
const struct error *relay_error_of(enum relay_error error, bool own_datacenter);

/** A proposer that has a server propose the command. */
struct log_proposer *relay_proposer(struct relay *relay);

/** Likewise for a prepared command, in the name of its token. */
int relay_propose_with_token(struct relay *relay, const struct command *command,
                             propose_done_fn done, void *arg);

struct relay_stats {
        uint64_t calls;
        uint64_t limited; /* refused over the rate */
        uint64_t failed;  /* attempts that ended with a broken connection, or without one */
        uint64_t outstanding;
        unsigned connections;
};

/** Counters since the start, and what is open now. */
void relay_stats(const struct relay *relay, struct relay_stats *out);

#endif
