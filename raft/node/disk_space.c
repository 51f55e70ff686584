// Room in the log on a full disk: what its last file has left, as that was reserved before.

#include <errno.h>

#include "raft/core/configuration.h"
#include "raft/node/node_internal.h"
#include "raft/wal/wal.h"

#define SEEK_MS 1000u // between two looks for room
#define TRANSFER_MS                                                                                \
        60000u // between two attempts to have another server lead: its disk may be full, too
#define LEADER_KEEP                                                                                \
        (64u << 10) // so that followers, whose files end elsewhere, rarely lack room first

int disk_space_take(struct raft_node *node, uint64_t bytes, size_t count)
{
        uint64_t wanted = bytes + count * WAL_ENTRY_OVERHEAD, kept = 0;
        uint64_t queued =
            node->asked_bytes + node->disk_jobs[0].entry_bytes + node->disk_jobs[1].entry_bytes;
        struct raft_status status;

        raft_status(node->raft, &status);
        if (status.role == RAFT_LEADER)
                kept = LEADER_KEEP;
        if (node->room == UINT64_MAX || wanted + kept + queued <= node->room) {
                node->asked_bytes += wanted;
                return 0;
        }
        if (wanted + kept <= node->room)
                return -EBUSY;
        if (!node->refusing)
                node_log(node, RAFT_LOG_ERROR,
                         "the disk is full: changes are refused until there is room");
        node->refusing = true;
        node->has_refused = true;
        return -ENOSPC;
}

// Entries that do not fit are as good as lost: the leader sends them again, at the pace of its
// election timeout, while heartbeats and votes go on.
bool disk_space_admit(struct raft_node *node, const struct raft_message *message)
{
        const struct raft_entry *last;
        struct raft_status status;
        uint64_t bytes = 0;
        int ret;

        if (node->room == UINT64_MAX)
                return true;
        raft_status(node->raft, &status);
        // A snapshot has no reserved room: it counts as too large until it is installed.
        if (message->type == RAFT_SNAPSHOT_REQUEST && message->log_index > status.last_index)
                node->shortage = (struct shortage){UINT64_MAX, status.last_index, status.last_term};
        if (message->entry_count == 0)
                return true;
        for (unsigned i = 0; i < message->entry_count; i++)
                bytes += message->entries[i].data != NULL ? message->entries[i].data->length : 0;
        ret = disk_space_take(node, bytes, message->entry_count);
        last = &message->entries[message->entry_count - 1];
        // Repeated entries and those of a deposed leader hold nothing up.
        if (ret == -ENOSPC && message->term >= status.hard_state.term &&
            (last->index > status.last_index || last->term > status.last_term))
                node->shortage =
                    (struct shortage){bytes + (uint64_t)message->entry_count * WAL_ENTRY_OVERHEAD,
                                      status.last_index, status.last_term};
        return ret == 0;
}

bool disk_space_is_short(const struct raft_node *node)
{
        struct raft_status status;

        if (node->shortage.bytes <= node->room)
                return false;
        raft_status(node->raft, &status);
        return status.last_index == node->shortage.last_index &&
               status.last_term == node->shortage.last_term;
}

// Full followers answer heartbeats, so the leader stays although those with room may be down.
static bool is_majority_full(const struct raft_node *node)
{
        struct raft_peer_status peers[RAFT_SERVER_MAX];
        unsigned count = raft_peers(node->raft, peers), voters = 0, full = 0, able = 0;
        uint64_t silent_ms = UINT64_C(2) * node->options.election_timeout_ms, now_ms;

        for (unsigned i = 0; i < count; i++)
                full += peers[i].voter && peers[i].disk_full;
        if (full == 0)
                return false;
        now_ms = node_now_ms();
        for (unsigned i = 0; i < count; i++) {
                voters += peers[i].voter;
                able += peers[i].voter && !peers[i].disk_full &&
                        now_ms <= peers[i].last_contact_ms + silent_ms;
        }
        return able <= voters / 2;
}

void disk_space_watch_followers(struct raft_node *node, const struct raft_status *status)
{
        if (is_majority_full(node) == node->majority_full)
                return;
        node->majority_full = !node->majority_full;
        if (node->majority_full) {
                node_log(node, RAFT_LOG_ERROR,
                         "the disks of too many servers are full: changes are refused until a "
                         "majority has room");
                apply_abandon(node, status->commit_index);
        } else if (status->role == RAFT_LEADER) {
                node_log(node, RAFT_LOG_INFO, "a majority of the servers has room again");
        }
}

int disk_space_hand_over(struct raft_node *node)
{
        uint64_t now_ms = node_now_ms();
        raft_server_id to;

        if (configuration_voter_count(raft_configuration(node->raft)) <= 1 ||
            now_ms < node->full_transfer_ms)
                return -ENOSPC;
        to = membership_best_successor(node);
        if (to == RAFT_NO_SERVER || raft_transfer(node->raft, to, now_ms) != 0)
                return -ENOSPC;
        node->full_transfer_ms = now_ms + TRANSFER_MS;
        node_log(node, RAFT_LOG_WARN, "the disk is full: handing leadership over");
        node_wake(node);
        return -EBUSY;
}

void disk_space_seek(struct raft_node *node)
{
        uint64_t now_ms = node_now_ms();

        // Do not probe for disk space during a snapshot: the probe reserves space that it may need.
        if (node->room == UINT64_MAX || now_ms < node->seek_space_ms || snapshots_writing(node))
                return;
        node->seek_space_ms = now_ms + SEEK_MS;
        node->disk_jobs[node->disk_filling].make_room = true;
        node->disk_jobs[node->disk_filling].seek_space = node->has_refused;
        node->has_refused = false;
}

void disk_space_update(struct raft_node *node, uint64_t room)
{
        if (room == UINT64_MAX && node->room != UINT64_MAX) {
                node_log(node, RAFT_LOG_INFO, "there is room on the disk again");
                snapshots_dare(node);
        }
        if (room != UINT64_MAX && node->room == UINT64_MAX)
                node_log(node, RAFT_LOG_WARN,
                         "the disk is nearly full: the log has room for %llu KiB",
                         (unsigned long long)room / 1024);
        if (room == UINT64_MAX)
                node->refusing = false;
        node->room = room;
}
