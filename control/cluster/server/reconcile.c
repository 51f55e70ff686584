#include "control/cluster/server/reconcile.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/cluster/server/leader_loop.h"
#include "control/cluster/server/member_row.h"

#define WRITES_MAX  256u   /* at a time */
#define INTERVAL_MS 60000u /* between walks without a change */
#define NODES_STEP  2048u  /* of the catalog, looked at in one tick */
#define RETRY_MS    2000u  /* after a write that failed */
/* How long after the election of a leader a node without a member is registered as failed, and then
 * deregistered: after all agents have restarted, the first leader has yet to hear of the others. */
#define UNMET_AFTER_MS 15000u
#define GONE_AFTER_MS  60000u

static void on_written(void *arg, const struct fsm_result *result)
{
        struct leader_loop *leader_loop = arg;

        leader_loop->writes_pending--;
        if (!fsm_result_ok(result)) {
                // In a transaction the node was most likely registered by its agent meanwhile.
                if (result->txn_error_count == 0)
                        log_warn(leader_loop->server->options.log, "server",
                                 "failed to reconcile a member with the catalog: %s",
                                 result->error.text);
                leader_loop->reconcile_after_ms =
                    uv_now(leader_loop->server->options.loop) + RETRY_MS;
        }
        leader_loop_release(leader_loop);
}

static void write_catalog(struct leader_loop *leader_loop, struct command *command)
{
        leader_loop->writes_pending++;
        leader_loop->reference_count++;
        propose_command(server_proposer(leader_loop->server), command, on_written, leader_loop);
}

static bool show(const struct server *server, const struct serf_member *member,
                 const struct member_info *info, struct member_row *out)
{
        const struct pack_slice name = member->name;
        struct sockaddr_storage address;

        if (info->role == MEMBER_STRANGER || name.length == 0 || name.length >= sizeof(out->name) ||
            memchr(name.bytes, '\0', name.length) != NULL ||
            strcmp(info->datacenter, server->own.datacenter) != 0)
                return false;
        *out = (struct member_row){.member = member,
                                   .info = info,
                                   .life = member->status == SERF_LEFT     ? SERVER_LEFT
                                           : member->status == SERF_FAILED ? SERVER_FAILED
                                                                           : SERVER_ALIVE};
        memcpy(out->name, name.bytes, name.length);
        pool_address_to(&member->address, &address);
        return uv_ip_name((const struct sockaddr *)&address, out->address, sizeof(out->address)) ==
               0;
}

static bool sight(const struct server *server, const struct member_row *row,
                  struct server_sighting *out)
{
        const struct member_info *info = row->info;
        struct swim_address address = row->member->address;

        if (info->role != MEMBER_SERVER || info->port == 0 || info->node_id[0] == '\0' ||
            strcmp(info->node_id, server->own.node_id) == 0)
                return false;
        out->life = row->life;
        out->command_version = info->command_version;
        memcpy(out->name, row->name, sizeof(out->name));
        memcpy(out->node_id, info->node_id, sizeof(out->node_id));
        address.port = info->port;
        member_address_text(&address, out->address);
        return true;
}

static void deregister(struct leader_loop *leader_loop, const char *name, const char *why)
{
        struct command command = {.type = COMMAND_DEREGISTER};

        log_info(leader_loop->server->options.log, "server",
                 "deregistering member: member=%s reason=%s", name, why);
        command.dereg = (struct command_deregister){name, "", ""};
        write_catalog(leader_loop, &command);
}

static void write_row(struct leader_loop *leader_loop, const struct member_row *row)
{
        struct arena arena = ARENA_INIT;
        struct command command;

        // Only this server may be known to have none, when its port is switched off.
        if (row->info->role == MEMBER_SERVER && row->info->port == 0 &&
            strcmp(row->name, leader_loop->server->own.name) != 0)
                return;
        log_info(leader_loop->server->options.log, "server",
                 row->life == SERVER_ALIVE ? "member joined, marking health alive: member=%s"
                                           : "member failed, marking health critical: member=%s",
                 row->name);
        member_row_write(leader_loop->server->options.store, row, &arena, &command);
        write_catalog(leader_loop, &command);
        arena_fini(&arena);
}

static void reconcile_member(struct leader_loop *leader_loop, const struct member_row *row)
{
        const struct server *server = leader_loop->server;
        const struct store *store = server->options.store;
        bool exists = member_row_exists(store, row);

        if (row->life == SERVER_LEFT) {
                // This server's own node is for the next leader to deregister.
                if (exists && strcmp(row->name, server->own.name) != 0)
                        deregister(leader_loop, row->name, "left");
        } else if ((exists || row->life == SERVER_ALIVE) && !member_row_is_current(store, row)) {
                write_row(leader_loop, row);
        }
}

static void set_unmet_after(struct leader_loop *leader_loop, const struct node_record *node)
{
        record_take(node != NULL ? &node->head : NULL);
        record_release(leader_loop->unmet_after.record);
        leader_loop->unmet_after.node = node;
}

// Nodes with the check of a member that gossip does not know. After a write the step is repeated.
static void reconcile_unmet(struct leader_loop *leader_loop, uint64_t leading_ms)
{
        const struct store *store = leader_loop->server->options.store;
        const struct serf *serf = members_serf(leader_loop->server->options.members, MEMBER_LAN);
        const struct node_record *node = NULL;
        char name[SERVER_NAME_MAX];
        struct store_iter it;

        store_nodes(store, &it);
        if (leader_loop->unmet_after.node != NULL)
                store_iter_resume(store, &it, leader_loop->unmet_after);
        for (unsigned i = 0; i < NODES_STEP && (node = store_next_node(&it)) != NULL; i++) {
                const struct check_record *check =
                    store_check_get(store, node->node.name, MEMBER_ALIVE_CHECK);
                struct command command = {.type = COMMAND_REGISTER};
                struct catalog_check critical;

                if (check == NULL || serf_member_find(serf, pack_slice_of(node->node.name)))
                        continue;
                snprintf(name, sizeof(name), "%s", node->node.name);
                // A write may be applied at once and end the walk: one at a time.
                if (leading_ms > GONE_AFTER_MS) {
                        deregister(leader_loop, name, "reaped");
                        return;
                }
                if (strcmp(check->check.status, "passing") != 0)
                        continue;
                command.reg.node = node->node;
                command.reg.skip_node_update = true;
                command.reg.checks = &critical;
                command.reg.check_count = 1;
                member_row_check(false, &critical);
                write_catalog(leader_loop, &command);
                return;
        }
        set_unmet_after(leader_loop, node);
}

static bool may_write(const struct leader_loop *leader_loop)
{
        const struct server *server = leader_loop->server;

        return leader_loop->was_leading && server->leading && !server->leaving &&
               leader_loop->writes_pending == 0 &&
               uv_now(server->options.loop) >= leader_loop->reconcile_after_ms;
}

static void finish_walk(struct leader_loop *leader_loop)
{
        uint64_t now_ms = uv_now(leader_loop->server->options.loop);
        uint64_t leading_ms = now_ms - leader_loop->leading_since_ms;

        leader_loop->reconcile_next_ms = now_ms + INTERVAL_MS;
        if (leading_ms > UNMET_AFTER_MS && leader_loop->writes_pending == 0)
                reconcile_unmet(leader_loop, leading_ms);
        else if (leading_ms <= UNMET_AFTER_MS)
                leader_loop->reconcile_next_ms = now_ms + UNMET_AFTER_MS;
        // Until a walk finds nothing to write.
        leader_loop->reconcile_due =
            leader_loop->writes_pending > 0 || leader_loop->reconcile_after_ms > now_ms;
}

// One walk for all that depends on the members. returns  how many are alive.
static size_t walk_members(struct leader_loop *leader_loop)
{
        struct server *server = leader_loop->server;
        const struct serf *serf = members_serf(server->options.members, MEMBER_LAN);
        struct server_sighting *sightings = memory_get_zeroed(SERVER_KNOWN_MAX, sizeof(*sightings));
        const uint64_t began_ns = uv_hrtime();
        bool writes = may_write(leader_loop);
        size_t sighting_count = 0, alive_count = 0;

        for (size_t i = 0; i < serf_member_count(serf); i++) {
                const struct serf_member *member = serf_member_at(serf, i);
                struct member_info info;
                struct member_row row;

                alive_count += member->status == SERF_ALIVE;
                members_info(member, &info);
                if ((!writes && info.role != MEMBER_SERVER) || !show(server, member, &info, &row))
                        continue;
                if (sighting_count < SERVER_KNOWN_MAX)
                        sighting_count += sight(server, &row, &sightings[sighting_count]);
                if (writes && leader_loop->writes_pending < WRITES_MAX)
                        reconcile_member(leader_loop, &row);
        }
        hello_exchange_sight(server->hello_exchange, sightings, sighting_count);
        free(sightings);
        if (writes) {
                finish_walk(leader_loop);
                summary_add(&leader_loop->reconcile_times, (double)(uv_hrtime() - began_ns) / 1e6,
                            time(NULL));
        }
        return alive_count;
}

void leader_loop_reconcile(struct leader_loop *leader_loop)
{
        uint64_t now_ms = uv_now(leader_loop->server->options.loop);
        const uint64_t leading_ms = now_ms - leader_loop->leading_since_ms;

        if (!may_write(leader_loop))
                return;
        if (leader_loop->reconcile_due || now_ms >= leader_loop->reconcile_next_ms)
                walk_members(leader_loop);
        else if (leader_loop->unmet_after.node != NULL && leading_ms > UNMET_AFTER_MS)
                reconcile_unmet(leader_loop, leading_ms);
}

const struct summary *server_reconcile_times(const struct server *server)
{
        return server->closing ? NULL : &server->leader_loop->reconcile_times;
}

size_t server_members_changed(struct server *server)
{
        size_t alive_count;

        if (server->closing)
                return 0;
        server->leader_loop->reconcile_due = true;
        alive_count = walk_members(server->leader_loop);
        leader_loop_wake(server->leader_loop);
        return alive_count;
}
