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

struct introductions {
        struct discovery discovery;
        struct introductions_options options;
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

void introductions_release(struct introductions *introductions);

/** Append this server's introduction. */
void introductions_encode(struct introductions *introductions, struct byte_buffer *out);

/**
 * Take another server's introduction. @reason  why it is refused. returns  whether it is accepted.
 */
bool introductions_learn(struct introductions *introductions, const struct introduction *said,
                         char *reason, size_t reason_size);

/** Log an error, the same one at most once a minute. */
void introductions_complain(struct introductions *introductions, const char *text);

/** Introduce this server to the targets that are due. */
void introductions_ask_targets(struct introductions *introductions);

/** Update the list of targets, after sightings changed. */
void introductions_set_targets(struct introductions *introductions);

#endif
