#ifndef LICTOR_BOOTSTRAP_HELLO_INTERNAL_H
#define LICTOR_BOOTSTRAP_HELLO_INTERNAL_H

#include "control/cluster/server/bootstrap/bootstrap.h"
#include "control/cluster/server/bootstrap/hello.h"

#define REFUSAL_MAX 16u

/* A living server, to which this one introduces itself regularly. */
struct target {
        struct server_sighting sighting;
        uint64_t next_ms;
        unsigned attempts; /* in vain */
        bool asking;
};

/* A line of the log that is not to be repeated soon. */
struct refusal {
        uint64_t digest;
        uint64_t until_ms;
};

struct hello_exchange {
        struct discovery discovery;
        struct hello_exchange_options options;
        struct server_member members[SERVER_KNOWN_MAX]; /* this server first */
        size_t member_count;
        struct server_sighting sightings[SERVER_KNOWN_MAX];
        size_t sighting_count;
        struct target targets[SERVER_KNOWN_MAX];
        size_t target_count;
        struct refusal refusals[REFUSAL_MAX];
        uv_timer_t timer;
        unsigned reference_count;
        bool closing;
        void (*closed)(void *arg);
        void *closed_arg;
};

void hello_exchange_release(struct hello_exchange *hello_exchange);

/** Append this server's hello. */
void hello_exchange_encode(struct hello_exchange *hello_exchange, struct byte_buffer *out);

/**
 * Take another server's hello. @reason  why it is refused. returns  whether it is accepted.
 */
bool hello_exchange_learn(struct hello_exchange *hello_exchange, const struct hello *said,
                          char *reason, size_t reason_size);

/** Log an error, the same one at most once a minute. */
void hello_exchange_complain(struct hello_exchange *hello_exchange, const char *text);

/** Introduce this server to the targets that are due. */
void hello_exchange_ask_targets(struct hello_exchange *hello_exchange);

/** Update the list of targets, after sightings changed. */
void hello_exchange_set_targets(struct hello_exchange *hello_exchange);

#endif
