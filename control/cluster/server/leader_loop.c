#include "control/cluster/server/leader_loop.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/cluster/server/autopilot/membership.h"

#define TICK_MS              250u
#define COORDINATES_AFTER_MS 5000u /* after the election, as a new leader has few measurements */

static int64_t now_ms(void)
{
        return (int64_t)(uv_hrtime() / 1000000u);
}

static int64_t now_unix_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void leader_loop_release(struct leader_loop *leader_loop)
{
        if (--leader_loop->reference_count > 0)
                return;
        if (leader_loop->closed != NULL)
                leader_loop->closed(leader_loop->closed_arg);
        record_release(leader_loop->unmet_after.record);
        free(leader_loop);
}

static const struct server_member *find_member(const struct server *server, const char *node_id)
{
        const struct server_member *members;
        size_t count;

        members = server_members(server, &count);
        for (size_t i = 0; i < count; i++) {
                if (strcmp(members[i].info.node_id, node_id) == 0)
                        return &members[i];
        }
        return NULL;
}

void leader_loop_judge(struct leader_loop *leader_loop)
{
        const struct config_cluster *cluster = &leader_loop->server->options.config->cluster;
        struct raft_node *node = raft_log_node(leader_loop->server->log);
        struct autopilot_sight sights[RAFT_SERVER_MAX];
        struct raft_node_peer peers[RAFT_SERVER_MAX];
        struct raft_node_options timing = {0};
        struct raft_node_status status;
        struct autopilot_config config;
        unsigned count = raft_node_peers(node, peers);

        raft_node_status(node, &status);
        raft_node_options_init(&timing, cluster->raft_multiplier);
        server_autopilot_config(leader_loop->server, &config);
        for (unsigned i = 0; i < count; i++) {
                const struct server_member *member =
                    find_member(leader_loop->server, peers[i].server.node_id);
                struct autopilot_sight *sight = &sights[i];

                *sight = (struct autopilot_sight){
                    .life = member != NULL ? member->life : SERVER_FAILED,
                    .known = member != NULL,
                    .voter = peers[i].server.voter,
                    .leader = peers[i].leader,
                    .caught_up = peers[i].caught_up,
                    .last_contact_ms = peers[i].leader ? 0 : peers[i].last_contact_ms,
                    .last_index = peers[i].match_index,
                };
                snprintf(sight->node_id, sizeof(sight->node_id), "%s", peers[i].server.node_id);
        }
        if (leader_loop->autopilot.since_ms == 0)
                leader_loop->autopilot.unix_offset_ms = now_unix_ms() - now_ms();
        autopilot_judge(&leader_loop->autopilot, &config, sights, count, status.last_index,
                        timing.heartbeat_ms, now_ms());
}

static void on_changed(void *arg, int status)
{
        struct leader_loop *leader_loop = arg;

        if (status < 0)
                log_warn(leader_loop->server->options.log, "server",
                         "a membership change did not come about: %s", strerror(-status));
        leader_loop->change_pending = false;
        leader_loop_wake(leader_loop);
        leader_loop_release(leader_loop);
}

// Raft changes one server at a time. returns  whether a change is under way now.
static bool begin_change(struct leader_loop *leader_loop, int ret, const char *what,
                         const char *name)
{
        if (ret == 0) {
                log_info(leader_loop->server->options.log, "server", "%s: server=%s", what, name);
                leader_loop->change_pending = true;
                leader_loop->reference_count++;
                return true;
        }
        if (ret != -EBUSY && ret != -EPERM && ret != -EAGAIN)
                log_warn(leader_loop->server->options.log, "server", "%s: server=%s error=\"%s\"",
                         what, name, strerror(-ret));
        return ret == -EBUSY;
}

static int carry_out(struct leader_loop *leader_loop, const struct membership_change *change)
{
        struct raft_node *node = raft_log_node(leader_loop->server->log);

        if (change->kind == MEMBERSHIP_DROP || change->kind == MEMBERSHIP_REPLACE)
                return raft_node_remove(node, change->peer->id, on_changed, leader_loop);
        return raft_node_put_server(node, change->server->node_id, change->server->address,
                                    change->peer != NULL && change->peer->voter, on_changed,
                                    leader_loop);
}

// Bring the Raft configuration in line with the servers that discovery knows.
static bool change_membership(struct leader_loop *leader_loop)
{
        static const char *const words[] = {
            [MEMBERSHIP_ADD] = "adding a server without a vote",
            [MEMBERSHIP_MOVE] = "a server has a new address",
            [MEMBERSHIP_DROP] = "removing a server that left",
            [MEMBERSHIP_REPLACE] = "removing the server that another one replaces",
        };
        struct membership_change changes[MEMBERSHIP_CHANGE_MAX];
        const struct server_member *members;
        size_t count;

        members = server_members(leader_loop->server, &count);
        count = membership_plan(raft_node_configuration(raft_log_node(leader_loop->server->log)),
                                members, count, changes);
        for (size_t i = 0; i < count; i++) {
                if (begin_change(leader_loop, carry_out(leader_loop, &changes[i]),
                                 words[changes[i].kind], changes[i].server->name))
                        return true;
        }
        return false;
}

static void fly(struct leader_loop *leader_loop)
{
        struct raft_node *node = raft_log_node(leader_loop->server->log);
        const struct autopilot_server *server;
        struct autopilot_config config;
        const char *name;

        server_autopilot_config(leader_loop->server, &config);
        server = autopilot_promotion(&leader_loop->autopilot, &config, now_ms());
        if (server != NULL) {
                name = server_name_of(leader_loop->server, server->sight.node_id);
                if (begin_change(leader_loop,
                                 raft_node_promote(node, raft_server_id_of(server->sight.node_id),
                                                   on_changed, leader_loop),
                                 "promoting a server to voter", name != NULL ? name : ""))
                        return;
        }
        server = autopilot_removal(&leader_loop->autopilot, &config, now_ms());
        if (server != NULL) {
                name = server_name_of(leader_loop->server, server->sight.node_id);
                if (begin_change(leader_loop,
                                 raft_node_remove(node, raft_server_id_of(server->sight.node_id),
                                                  on_changed, leader_loop),
                                 "removing a failed server", name != NULL ? name : ""))
                        leader_loop->server->discovery->forget(leader_loop->server->discovery,
                                                               server->sight.node_id);
        }
}

static void on_tick(uv_timer_t *timer)
{
        struct leader_loop *leader_loop = timer->data;
        struct server *server = leader_loop->server;

        if (!server->leading || server->closing || server->leaving) {
                if (leader_loop->was_leading && !server->leading)
                        autopilot_reset(&leader_loop->autopilot);
                leader_loop->was_leading = server->leading;
                return;
        }
        if (!leader_loop->was_leading) {
                leader_loop->leading_since_ms = uv_now(server->options.loop);
                leader_loop->reconcile_due = true;
                leader_loop->coordinate_next_ms =
                    leader_loop->leading_since_ms + COORDINATES_AFTER_MS;
        }
        leader_loop->was_leading = true;
        leader_loop_settle_autopilot(leader_loop);
        leader_loop_judge(leader_loop);
        leader_loop_reconcile(leader_loop);
        leader_loop_tell_coordinates(leader_loop);
        if (!leader_loop->change_pending && !change_membership(leader_loop))
                fly(leader_loop);
}

static void on_closed(uv_handle_t *handle)
{
        leader_loop_release(handle->data);
}

struct leader_loop *leader_loop_create(struct server *server)
{
        struct leader_loop *leader_loop = calloc(1, sizeof(*leader_loop));

        if (leader_loop == NULL)
                return NULL;
        leader_loop->server = server;
        leader_loop->reference_count = 1;
        uv_timer_init(server->options.loop, &leader_loop->timer);
        leader_loop->timer.data = leader_loop;
        uv_timer_start(&leader_loop->timer, on_tick, TICK_MS, TICK_MS);
        return leader_loop;
}

void leader_loop_close(struct leader_loop *take_leader_loop, void (*closed)(void *arg), void *arg)
{
        take_leader_loop->closing = true;
        take_leader_loop->closed = closed;
        take_leader_loop->closed_arg = arg;
        uv_close((uv_handle_t *)&take_leader_loop->timer, on_closed);
}

void leader_loop_wake(struct leader_loop *leader_loop)
{
        if (!leader_loop->closing)
                uv_timer_start(&leader_loop->timer, on_tick, 0, TICK_MS);
}
