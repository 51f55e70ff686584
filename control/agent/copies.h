#ifndef LICTOR_AGENT_COPIES_H
#define LICTOR_AGENT_COPIES_H

/**
 * A client's copies of the catalog. The main one is agent->store, which DNS answers from. With ACLs
 * it has only what the DNS token may read; callers whose rights it cannot serve share a copy of the
 * services they ask for, one for each set of rights. With catalog_copy = "on_demand" the main copy
 * is such a part too, and one more holds the nodes that the local state looks at.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/cluster/feed/feed_client.h"

struct acl_identity;
struct copies;

/* One who reads a copy, or waits for a change of it. */
struct copy_reader {
        void (*doubted)(void *arg); /* see feed_client_options; it must not end a reader */
        void *arg;
        LIST_ENTRY(copy_reader) entry;
};

struct copy {
        struct store *store; /* lasts as long as the agent */
        struct feed_client *feed_client;

        struct copies *copies;
        struct acl_identity *identity; /* whose rights it has; NULL for the agent's own */
        char *secret;                  /* of one caller with those */
        uint64_t used_ms;
        LIST_HEAD(copy_readers, copy_reader) readers;
};

/**
 * Make agent->copies and agent->feed_client.
 * @synced  as in feed_client_options, for the main copy; it gets the agent.
 * returns  0 or -ENOMEM.
 */
int copies_start(struct agent *agent, void (*synced)(void *agent));
/** Stop following, before the relay ends. NULL is allowed, as below. */
void copies_stop(struct copies *copies);
/** After the loop has ended. */
void copies_free(struct copies *take_copies);
/** Servers have become known. */
void copies_wake(struct copies *copies);
/** OWN_TOKEN_DNS or OWN_TOKEN_AGENT has changed. */
void copies_restart(struct copies *copies, enum own_token which);

/** Whether any caller could be answered from a copy. @service  NULL: of more than one service. */
bool copies_may_serve(const struct copies *copies, const char *service);
/** Whether a copy can show a caller all that a server would. @identity  NULL with ACLs off. */
bool copy_serves(const struct copy *copy, const struct acl_identity *identity, const char *service);
/** Find such a copy, or begin one with the caller's token. Or NULL. */
struct copy *copies_find(struct copies *copies, const struct acl_identity *identity,
                         const char *secret, const char *service);
/** Any copy that has a service, for a caller whom the down policy judges. Or NULL. */
struct copy *copies_find_any(struct copies *copies, const char *service);
/** Go on with a caller's token if the servers refuse the copy's own. */
void copy_offer_token(struct copy *copy, const char *secret);

/** A copy keeps following while it has readers. */
void copy_add_reader(struct copy *copy, struct copy_reader *reader);
void copy_remove_reader(struct copy *copy, struct copy_reader *reader);

/** Whether agent->store lacks what nobody has asked for, at present. */
bool copies_are_partial(const struct agent *agent);
/** With catalog_copy = "on_demand": the store of the nodes below. Otherwise agent->store. */
struct store *copies_node_store(const struct agent *agent);
/** Have that store follow a node. NULL is allowed. */
void copies_want_node(struct copies *copies, const char *node);

#endif
