#ifndef CONTROL_CLUSTER_SERVER_DISCOVERY_H
#define CONTROL_CLUSTER_SERVER_DISCOVERY_H

/**
 * The servers of this datacenter and whether they are alive, for Raft's membership and operators.
 * Gossip finds them (control/gossip/member), and they introduce themselves to each other
 * (hello.h).
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SERVER_NAME_MAX    256u
#define SERVER_ADDRESS_MAX 64u /* "ip:port" */
#define SERVER_KNOWN_MAX   64u

enum server_life {
        SERVER_ALIVE,
        SERVER_LEFT,   /* on purpose */
        SERVER_FAILED, /* it stopped answering */
};

/* A server's announcement. Texts are NUL-terminated. */
struct server_info {
        char name[SERVER_NAME_MAX];       /* of its node */
        char node_id[37];                 /* a UUID's text */
        char address[SERVER_ADDRESS_MAX]; /* of its server port */
        char datacenter[SERVER_NAME_MAX];
        char version[32];
        uint32_t expect;     /* bootstrap_expect; 0: none */
        bool bootstrap;      /* -bootstrap */
        bool empty;          /* its log holds nothing: it belongs to no cluster */
        bool leader;         /* it leads */
        uint16_t serf_port;  /* of the LAN pool */
        uint64_t cluster_id; /* 0: none */
        uint64_t candidates; /* bootstrap_digest of those it would bootstrap with; 0: too few */
};

struct server_member {
        struct server_info info;
        enum server_life life;
        uint64_t since_ms; /* when life got its value */
};

/* A server appeared, changed, left, failed or came back. */
typedef void (*server_event_fn)(void *arg, const struct server_member *member);

/* An implementation of discovery. */
struct discovery {
        /** The servers known, this one first; borrowed until the loop turns. */
        const struct server_member *(*members)(struct discovery *self, size_t *count);
        /** Announce what has changed of this server. */
        void (*announce)(struct discovery *self, const struct server_info *own);
        /** Tell the others that this server leaves; done is called when they know. */
        void (*leave)(struct discovery *self, void (*done)(void *arg), void *arg);
        /** Forget a server that failed or left. @node_id  a UUID's text. */
        void (*forget)(struct discovery *self, const char *node_id);
};

#endif
