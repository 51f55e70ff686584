#ifndef CONTROL_WIRE_RELAY_ROTATION_H
#define CONTROL_WIRE_RELAY_ROTATION_H

/**
 * The order in which servers are asked: shuffled, and those that failed lately last. Pure: time and
 * randomness are arguments.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/base/bytes/rate_limit.h"

#define ROTATION_MAX         64u
#define ROTATION_ADDRESS_MAX 64u
#define ROTATION_BACKOFF_MS  100u
#define ROTATION_REST_MAX_MS 5000u

struct rotation_server {
        char address[ROTATION_ADDRESS_MAX]; /* "ip:port" */
        unsigned failures;                  /* consecutive */
        uint64_t rest_until_ms;
};

struct rotation {
        struct rotation_server servers[ROTATION_MAX]; /* in the order in which they are asked */
        size_t count;
        uint64_t random;
};

/** @seed  of the shuffling. */
void rotation_init(struct rotation *rotation, uint64_t seed);

/**
 * Replace the list. Servers that stay keep their place, new ones get a random one.
 * @addresses  those beyond ROTATION_MAX are ignored.
 */
void rotation_set(struct rotation *rotation, const char *const addresses[], size_t count);

/** Shuffle the servers, so that new ones get their share of the load. */
void rotation_shuffle(struct rotation *rotation);

/**
 * Choose the server to ask: the first that does not rest after a failure, else the one whose rest
 * ends first.
 * returns  its position, or -1 without servers.
 */
int rotation_pick(const struct rotation *rotation, uint64_t now_ms);

/** returns  a server's position, or -1. */
int rotation_find(const struct rotation *rotation, const char *address);

/** A server did not answer: move it to the end and let it rest, twice as long each time. */
void rotation_fail(struct rotation *rotation, const char *address, uint64_t now_ms);

/** A server answered: its failures are forgotten. */
void rotation_succeed(struct rotation *rotation, const char *address);

#endif
