// The old process ends its control plane without leaving the cluster. Workers, the slow path, DNS
// over TCP and the health port go on from the table as it is.

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/acl/resolver.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/api/api.h"
#include "control/cluster/server/server.h"
#include "control/gossip/serf/serf.h"
#include "control/start/start.h"
#include "control/start/upgrade/upgrade_internal.h"
#include "control/state/acl/identity.h"
#include "dataplane/plane/plane.h"
#include "dataplane/runtime/runtime_handover.h"

#define DRAIN_MAX_MS    5000u
#define TRANSFER_MAX_MS 2000u

bool upgrade_dns_is_ready(const struct agent *agent)
{
        return !plane_zone(agent->dataplane)->unready &&
               agent_identity_of_dns(agent) != acl_nobody();
}

int upgrade_joined_pools(const struct agent *agent)
{
        int pools = 0;

        for (enum member_pool pool = 0; agent->members != NULL && pool < MEMBER_POOL_COUNT;
             pool++) {
                const struct serf *serf = members_serf(agent->members, pool);

                for (size_t i = 0; serf != NULL && i < serf_member_count(serf); i++) {
                        const struct serf_member *member = serf_member_at(serf, i);

                        if (member != serf_self(serf) && member->status == SERF_ALIVE)
                                pools |= 1 << pool;
                }
        }
        return pools;
}

// A socket that cannot be kept is bound anew by the successor.
static void keep_socket(void *arg, const char *name, const struct fd_store_item *item)
{
        struct retirement *r = arg;
        int *sockets = reallocarray(r->sockets, r->socket_count + 1, sizeof(*sockets));

        (void)name;
        if (sockets == NULL)
                return;
        r->sockets = sockets;
        sockets[r->socket_count] = fcntl(item->descriptors.fds[0], F_DUPFD_CLOEXEC, 0);
        r->socket_count += sockets[r->socket_count] >= 0;
}

static void on_transferred(void *arg, int status)
{
        struct retirement *r = arg;

        (void)status;
        r->is_transferring = false;
}

static void stop_control_plane(struct upgrade *upgrade)
{
        struct retirement *r = &upgrade->retirement;
        struct agent *agent = upgrade->agent;

        r->state = json_pack("{s:b, s:i, s:o*, s:O*, s:o*, s:o*}", "Ready",
                             upgrade_dns_is_ready(agent), "Pools", upgrade_joined_pools(agent),
                             "Checks", local_check_states(agent->local), "Tokens",
                             acl_resolver_given(agent->acl_resolver), "DrainKeys",
                             health_answers_drain_keys(agent->health_answers), "GossipKeys",
                             members_hand_over_keys(agent->members));
        fd_store_give_sockets(&(struct fd_store_sink){keep_socket, r});
        fd_store_set_shared(true);
        held_queries_start(&upgrade->held_queries, agent->dns_resolver);
        runtime_drop_handlers(agent->runtime);
        agent_retire(agent);
}

// Files are written by Raft and by requests to libuv's pool. A handle that closes may make another
// request, hence the second look.
static bool is_disk_idle(struct retirement *r, const struct agent *agent)
{
        const bool was_quiet = r->was_quiet;

        r->was_quiet = agent->server == NULL && agent->loop.active_reqs.count == 0;
        return was_quiet && r->was_quiet;
}

bool retire_step(struct upgrade *upgrade)
{
        struct retirement *r = &upgrade->retirement;
        struct agent *agent = upgrade->agent;
        const uint64_t now_ms = uv_now(&agent->loop);

        if (r->step == RETIRE_NOT) {
                r->step = RETIRE_DRAINING;
                r->deadline_ms = now_ms + DRAIN_MAX_MS;
                // Renewals wait in the listener's backlog from now on.
                local_hold_deadlines(agent->local, true);
        }
        if (r->step == RETIRE_DRAINING && (api_drain(agent->api) || now_ms >= r->deadline_ms)) {
                r->step = RETIRE_TRANSFERRING;
                r->deadline_ms = now_ms + TRANSFER_MAX_MS;
                r->is_transferring = agent->server != NULL &&
                                     raft_node_transfer(server_raft_node(agent->server),
                                                        RAFT_NO_SERVER, on_transferred, r) == 0;
        }
        if (r->step == RETIRE_TRANSFERRING && (!r->is_transferring || now_ms >= r->deadline_ms)) {
                r->step = RETIRE_CLOSING;
                stop_control_plane(upgrade);
        } else if (r->step == RETIRE_CLOSING && is_disk_idle(r, agent)) {
                r->step = RETIRE_DONE;
                if (agent->data_dir_lock >= 0)
                        close(agent->data_dir_lock);
                agent->data_dir_lock = -1;
        }
        return r->step == RETIRE_DONE;
}

void retire_fini(struct retirement *r)
{
        while (r->socket_count > 0)
                close(r->sockets[--r->socket_count]);
        free(r->sockets);
        json_decref(r->state);
}
