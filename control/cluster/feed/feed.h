#ifndef LICTOR_FEED_H
#define LICTOR_FEED_H

/**
 * A server's side of following (feed_codec.h). It keeps the latest changes of the catalog once, and
 * each follower has a place in them. A few followers are sent each change at once; many are served
 * in rounds, some in each turn of the loop. Those without a place get a snapshot first.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/cluster/feed/feed_codec.h"
#include "control/wire/relay/relay_server.h"

struct acl_identity;
struct feed;
struct subscriber;

/* This server's contact with its cluster. */
struct feed_contact {
        uint64_t cluster_id;
        uint64_t contact_ms; /* since the leader was heard; 0 on the leader */
        bool known_leader;
        bool is_catching_up; /* the store may be far behind, after a start */
        uint64_t acl_index;  /* as in feed_status */
};

struct feed_options {
        uv_loop_t *loop;     /* borrowed, as all below */
        struct store *store; /* earlier listeners hear of changes first: create the feed late */
        void *arg;
        void (*contact)(void *arg, struct feed_contact *out);
        /* Wait until the store shows all that has been acknowledged. NULL: that cannot be known.
           @done  called once, perhaps before return. */
        void (*read)(void *arg, void (*done)(void *done_arg, const char *error), void *done_arg);
        bool filters; /* followers come with a feed_reader */
};

/** returns  0 or a negative errno. */
int feed_create(struct feed **out, const struct feed_options *options);

/**
 * Stop. Followers' calls must have ended. The loop's next turns free a snapshot that is being
 * encoded; the store must last until then. NULL is allowed and does nothing.
 */
void feed_destroy(struct feed *take_feed);

/* A client that is sent only what it may read. */
struct feed_reader {
        struct acl_identity *identity;
        void (*ended)(void *arg); /* called once, when the feed no longer uses the reader */
        void *arg;
        struct subscriber *subscriber; /* the feed's */
};

/** Serve a FOLLOW call from now on. @reader  NULL: with the whole catalog. */
void feed_serve(struct feed *feed, struct relay_incoming *take_incoming, const uint8_t *bytes,
                size_t len, struct feed_reader *reader);

/** End a FOLLOW call whose token is refused. */
void feed_refuse(struct relay_incoming *take_incoming);

/** Send its gathered changes to the follower on a call's connection, who waits for them. */
void feed_hurry(struct feed *feed, const struct relay_incoming *incoming);

/** End the call of one client. */
void feed_drop_reader(const struct feed_reader *reader);

/** End the calls of all followers, as this server's state does not stay fresh any more. */
void feed_drop_all(struct feed *feed);

struct feed_stats {
        unsigned followers;
        uint64_t snapshots; /* sent, since the start */
        uint64_t encodings; /* of snapshots, likewise */
        uint64_t deltas;    /* sent, likewise */
        uint64_t questions; /* whether a copy is up to date, likewise */
        uint64_t dropped;   /* followers that did not keep up */
};

/** Counters since the start. */
void feed_stats(const struct feed *feed, struct feed_stats *out);

#endif
