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

void duties_release(struct duties *duties)
{
        if (--duties->reference_count > 0)
                return;
        if (duties->closed != NULL)
                duties->closed(duties->closed_arg);
        free(duties);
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

void duties_judge(struct duties *duties)
{
        const struct config_cluster *cluster = &duties->server->options.config->cluster;
        struct raft_node *node = raft_log_node(duties->server->log);
        struct autopilot_sight sights[RAFT_SERVER_MAX];
        struct raft_node_peer peers[RAFT_SERVER_MAX];
        struct raft_node_options timing = {0};
        struct raft_node_status status;
        struct autopilot_config config;
        unsigned count = raft_node_peers(node, peers);

        raft_node_status(node, &status);
        raft_node_options_init(&timing, cluster->raft_multiplier);
        server_autopilot_config(duties->server, &config);
        for (unsigned i = 0; i < count; i++) {
                const struct server_member *member =
                    find_member(duties->server, peers[i].server.node_id);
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
        if (duties->autopilot.since_ms == 0)
                duties->autopilot.unix_offset_ms = now_unix_ms() - now_ms();
        autopilot_judge(&duties->autopilot, &config, sights, count, status.last_index,
                        timing.heartbeat_ms, now_ms());
}

static void on_changed(void *arg, int status)
{
        struct duties *duties = arg;

        if (status < 0)
                log_warn(duties->server->options.log, "server",
                         "a membership change did not come about: %s", strerror(-status));
        duties->change_pending = false;
        duties_wake(duties);
        duties_release(duties);
}

// Raft changes one server at a time. returns  whether a change is under way now.
static bool begin_change(struct duties *duties, int ret, const char *what, const char *name)
{
        if (ret == 0) {
                log_info(duties->server->options.log, "server", "%s: server=%s", what, name);
                duties->change_pending = true;
                duties->reference_count++;
                return true;
        }
        if (ret != -EBUSY && ret != -EPERM && ret != -EAGAIN)
                log_warn(duties->server->options.log, "server", "%s: server=%s error=\"%s\"", what,
                         name, strerror(-ret));
        return ret == -EBUSY;
}

static int carry_out(struct duties *duties, const struct membership_change *change)
{
        struct raft_node *node = raft_log_node(duties->server->log);

        if (change->kind == MEMBERSHIP_DROP || change->kind == MEMBERSHIP_REPLACE)
                return raft_node_remove(node, change->peer->id, on_changed, duties);
        return raft_node_put_server(node, change->server->node_id, change->server->address,
                                    change->peer != NULL && change->peer->voter, on_changed,
                                    duties);
}

// Bring the Raft configuration in line with the servers that discovery knows.
static bool change_membership(struct duties *duties)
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

        members = server_members(duties->server, &count);
        count = membership_plan(raft_node_configuration(raft_log_node(duties->server->log)),
                                members, count, changes);
        for (size_t i = 0; i < count; i++) {
                if (begin_change(duties, carry_out(duties, &changes[i]), words[changes[i].kind],
                                 changes[i].server->name))
                        return true;
        }
        return false;
}

static void fly(struct duties *duties)
{
        struct raft_node *node = raft_log_node(duties->server->log);
        const struct autopilot_server *server;
        struct autopilot_config config;
        const char *name;

        server_autopilot_config(duties->server, &config);
        server = autopilot_promotion(&duties->autopilot, &config, now_ms());
        if (server != NULL) {
                name = server_name_of(duties->server, server->sight.node_id);
                if (begin_change(duties,
                                 raft_node_promote(node, raft_server_id_of(server->sight.node_id),
                                                   on_changed, duties),
                                 "promoting a server to voter", name != NULL ? name : ""))
                        return;
        }
        server = autopilot_removal(&duties->autopilot, &config, now_ms());
        if (server != NULL) {
                name = server_name_of(duties->server, server->sight.node_id);
                if (begin_change(duties,
                                 raft_node_remove(node, raft_server_id_of(server->sight.node_id),
                                                  on_changed, duties),
                                 "removing a failed server", name != NULL ? name : ""))
                        duties->server->discovery->forget(duties->server->discovery,
                                                          server->sight.node_id);
        }
}

static void on_tick(uv_timer_t *timer)
{
        struct duties *duties = timer->data;
        struct server *server = duties->server;

        if (!server->leading || server->closing || server->leaving) {
                if (duties->was_leading && !server->leading)
                        autopilot_reset(&duties->autopilot);
                duties->was_leading = server->leading;
                return;
        }
        if (!duties->was_leading) {
                duties->leading_since_ms = uv_now(server->options.loop);
                duties->reconcile_due = true;
                duties->coordinate_next_ms = duties->leading_since_ms + COORDINATES_AFTER_MS;
        }
        duties->was_leading = true;
        duties_settle_autopilot(duties);
        duties_judge(duties);
        duties_reconcile(duties);
        duties_tell_coordinates(duties);
        if (!duties->change_pending && !change_membership(duties))
                fly(duties);
}

static void on_closed(uv_handle_t *handle)
{
        duties_release(handle->data);
}

struct duties *duties_create(struct server *server)
{
        struct duties *duties = calloc(1, sizeof(*duties));

        if (duties == NULL)
                return NULL;
        duties->server = server;
        duties->reference_count = 1;
        uv_timer_init(server->options.loop, &duties->timer);
        duties->timer.data = duties;
        uv_timer_start(&duties->timer, on_tick, TICK_MS, TICK_MS);
        return duties;
}

void duties_close(struct duties *take_duties, void (*closed)(void *arg), void *arg)
{
        take_duties->closing = true;
        take_duties->closed = closed;
        take_duties->closed_arg = arg;
        uv_close((uv_handle_t *)&take_duties->timer, on_closed);
}

void duties_wake(struct duties *duties)
{
        if (!duties->closing)
                uv_timer_start(&duties->timer, on_tick, 0, TICK_MS);
}
