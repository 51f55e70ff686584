#ifndef CONTROL_CLUSTER_SERVER_RECONCILE_H
#define CONTROL_CLUSTER_SERVER_RECONCILE_H

struct server;
struct summary;

/** How long the leader's walks over gossip's members took. Borrowed; NULL while it closes. */
const struct summary *server_reconcile_times(const struct server *server);

#endif
