#ifndef CONTROL_GOSSIP_MEMBER_MEMBERS_H
#define CONTROL_GOSSIP_MEMBER_MEMBERS_H

/**
 * The agent's gossip pools: LAN with the agents of its datacenter, and on servers WAN with the
 * servers of all datacenters. Joining, leaving, keys, snapshots on disk, user events.
 *
 * context  the control thread. Callbacks come from the loop, never from within a call made here,
 * unless stated.
 */

#include <uv.h>

#include "control/config/config.h"
#include "control/gossip/member/member_tags.h"
#include "control/gossip/pool/pool.h"
#include "control/local/event/events.h"

enum member_pool { MEMBER_LAN, MEMBER_WAN, MEMBER_POOL_COUNT };

struct members;
struct hosts;

struct members_options {
        uv_loop_t *loop; /* borrowed for the whole life, as all below */
        struct hosts *hosts;
        const struct log *log;
        const struct config *config;
        const char *node_id;
        const json_t *inherited_keys; /* members_hand_over_keys() or NULL; only read at the start */
        void *arg;
        /* Members of a pool came, changed or went. */
        void (*changed)(void *arg, enum member_pool pool);
        /* Members at some addresses were joined; or NULL. */
        void (*joined)(void *arg, enum member_pool pool);
        /* A user event was fired, perhaps here; borrowed until return. May be called from
           members_fire. */
        void (*event)(void *arg, const struct event *event);
        /* The process must end, as retry_join gave up. @text  for the operator. */
        void (*failed)(void *arg, const char *text);
};

/**
 * Bind, begin to gossip, and join the members that the configuration or the snapshot names.
 * @error   on failure one line for the operator.
 * returns  0 or a negative errno.
 */
int members_create(struct members **out, const struct members_options *options, char *error,
                   size_t error_size);

/** Stop without leaving. The memory is freed in the loop's next turns. */
void members_destroy(struct members *take_members);

/** A pool's state machine, to be read; NULL without such a pool. */
const struct serf *members_serf(const struct members *members, enum member_pool pool);

/** The counters of a pool's sockets; the pool must exist. */
void members_counters(const struct members *members, enum member_pool pool,
                      struct pool_counters *out);

/** Whether a pool's messages are encrypted. */
bool members_encrypted(const struct members *members, enum member_pool pool);

/** The key that the LAN pool encrypts with now; NULL without encryption. */
const struct keyring_key *members_primary_key(const struct members *members);

/** The rings, for a successor. returns  a new reference; NULL for NULL. */
json_t *members_hand_over_keys(const struct members *members);

#define MEMBER_DATACENTERS_MAX 256u

struct member_datacenter {
        char name[MEMBER_TEXT_MAX];
        double distance_s; /* the median over its servers; infinite when no coordinate is known */
};

/**
 * List the datacenters with a known server, this agent's own included, the nearest first.
 * @out     room for @max of them; NULL: only count them.
 * returns  how many there are.
 */
size_t members_datacenters(const struct members *members, struct member_datacenter out[],
                           size_t max);

/* A server's place in the network. */
struct member_place {
        char name[256]; /* of its node */
        const struct coordinate *coordinate;
};

/**
 * Walk over the servers of a datacenter that have a coordinate.
 * @at      position of the walk, 0 at the beginning.
 * returns  false after the last.
 */
bool members_next_place(const struct members *members, const char *datacenter, size_t *at,
                        struct member_place *out);

/** Write an address as "ip:port" or "[ip]:port". */
void member_address_text(const struct swim_address *address, char out[64]);

/** Split "host", "host:port", "[v6]:port" or a bare IPv6 address. returns  0 or -EINVAL. */
int member_address_split(const char *address, char *host, size_t size, uint16_t *port);

/** Read a member's tags. */
void members_info(const struct serf_member *member, struct member_info *out);

/**
 * How joining ended.
 * @joined  how many addresses were reached.
 * @error   the errors of the others, in Consul's words, or "". Borrowed until return.
 */
typedef void (*members_joined_fn)(void *arg, unsigned joined, const char *error);

/**
 * Join the members at some addresses: "host" or "host:port", with names or IP addresses.
 * @addresses  copied.
 * returns     0, and @done will be called exactly once; -ENOENT without such a pool.
 */
int members_join(struct members *members, enum member_pool pool, const char *const addresses[],
                 size_t count, members_joined_fn done, void *arg);

/** Leave both pools, bounded in time. @done  called once. A second call does nothing. */
void members_leave(struct members *members, void (*done)(void *arg), void *arg);

/**
 * Declare a failed member to have left.
 * @name      of its node.
 * @wan_only  only in the WAN pool; otherwise a server leaves both.
 * returns    0 or -ENOENT.
 */
int members_force_leave(struct members *members, const char *name, bool prune, bool wan_only);

/** Fire a user event at all agents of the datacenter, this one included. returns  0 or -E2BIG. */
int members_fire(struct members *members, const struct event *event);

enum key_action { KEY_LIST, KEY_INSTALL, KEY_USE, KEY_REMOVE };

#define KEY_ANSWER_KEYS_MAX 32u

/* A key, and how many members have it, or have it as their primary key. */
struct key_holders {
        char key[48]; /* base64 */
        unsigned count, primary_count;
};

/* The answers of a pool's members, added up. */
struct key_answer {
        enum member_pool pool;
        unsigned member_count, answered_count, refused_count;
        struct key_holders keys[KEY_ANSWER_KEYS_MAX];
        unsigned key_count;
        char node[GOSSIP_NAME_MAX + 1]; /* the first that refused, and its reason */
        char message[256];
};

typedef void (*members_keys_fn)(void *arg, const struct key_answer *answer);

/**
 * List the gossip keys of all members of a pool, or change them.
 * @key     base64; ignored by KEY_LIST.
 * returns  0, and @done will be called exactly once; -ENOENT without such a pool; -EOPNOTSUPP
 *          without encryption; -EBUSY.
 */
int members_keys(struct members *members, enum member_pool pool, enum key_action action,
                 const char *key, unsigned relay_factor, members_keys_fn done, void *arg);

#endif
