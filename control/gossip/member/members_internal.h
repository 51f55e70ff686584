#ifndef CONTROL_GOSSIP_MEMBER_MEMBERS_INTERNAL_H
#define CONTROL_GOSSIP_MEMBER_MEMBERS_INTERNAL_H

#include <limits.h>

#include "control/gossip/member/admission.h"
#include "control/gossip/member/member_event.h"
#include "control/gossip/member/member_ids.h"
#include "control/gossip/member/members.h"

#define KEY_QUERY_MAX 8u

/* A question about keys under way. */
struct key_query {
        struct key_answer answer;
        uint32_t id;
        bool open;
        bool finished; /* done is called at the loop's next turn */
        members_keys_fn done;
        void *arg;
};

/* A ring on its way to the disk. */
struct keyring_write {
        uv_work_t work;
        struct keyring ring;
        int result;
};

/* A pool, and the agent's data about it. */
struct member_group {
        struct members *members;
        enum member_pool which;
        const struct config_pool *config;
        struct pool *pool; /* NULL: there is none */
        char module[32];   /* of its log lines */
        char node_name[GOSSIP_NAME_MAX + 1];
        struct keyring keyring;
        char keyring_path[PATH_MAX]; /* "": kept in memory */
        struct keyring_write keyring_write;
        char snapshot_path[PATH_MAX];
        bool snapshot_due, left;
        struct writing *snapshot_writing; /* under way; NULL: none is */
        char *snapshot_next;              /* to be written after it, or NULL */
        bool changed;                     /* options.changed is to be called */
        unsigned retry_attempts;
        bool retrying;
        uv_timer_t retry_timer;
        struct log_limit refusals, conflicts;
        struct member_ids ids;          /* of the LAN pool's members */
        char fault[ADMISSION_TEXT_MAX]; /* why a group must not be joined */
        struct pool_network *allowed;   /* the networks that may gossip; NULL: all */
        uint64_t quiet_from_ms;         /* when the present interval for lines about members ends */
        unsigned lines;                 /* written in it */
        unsigned lines_held;
};

struct members {
        struct members_options options;
        struct member_group groups[MEMBER_POOL_COUNT];
        uv_timer_t wake_timer, snapshot_timer, flood_timer, leave_timer;
        struct key_query key_queries[KEY_QUERY_MAX];
        unsigned references; /* handles, pools and joins under way */
        bool closing;
        bool flooding;
        bool leaving;
        uint64_t leave_until_ms;
        void (*left)(void *arg);
        void *left_arg;
};

void members_hold(struct members *members);
/** The last release frees @members. */
void members_release(struct members *members);
/** Handle changes and answers at the loop's next turn. */
void members_wake(struct members *members);

/** Fill in a pool's options from the configuration; @meta holds the tags. */
int member_group_settings(struct member_group *group, struct pool_options *options,
                          struct byte_buffer *meta, char *error, size_t error_size);
/** Read a pool's keys from the disk or the configuration. */
int member_group_keys(struct member_group *group, char *error, size_t error_size);
/** returns  whether the pool has taken a predecessor's ring. */
bool member_group_inherit_keys(struct member_group *group);
/** The pool's hook keys_changed (serf.h): writes in another thread. @arg is the group. */
int member_group_store_keys(void *arg, const struct keyring *ring);

/** Restore the clocks from the snapshot and rejoin its members. */
void member_group_recall(struct member_group *group);
/** Write the snapshot, in another thread. */
void member_group_remember(struct member_group *group);
/** Replace the snapshot's file in another thread. @take_text  freed with free(). */
void member_group_write_snapshot(struct member_group *group, char *take_text);

/** The pool's hooks (serf.h) that say who may be a member; @arg is the group. */
bool member_group_is_same(void *arg, struct pack_slice meta, struct pack_slice other);
bool member_group_admits(void *arg, const struct gossip_alive *alive);
const char *member_group_fault(void *arg, const struct gossip_node_state rows[], uint32_t count);
void member_group_conflict(void *arg, const struct swim_node *node,
                           const struct swim_address *other);
/** Remember a member's node ID, after it came or changed. */
void member_group_note_id(struct member_group *group, const struct serf_member *member);

/** As members_join. @first_only  stop after the first address reached. */
int member_group_join(struct member_group *group, const char *const addresses[], size_t count,
                      bool first_only, members_joined_fn done, void *arg);
/** Join the addresses in the configuration. */
void member_group_join_configured(struct member_group *group);
/** Join this datacenter's servers to the WAN pool. */
void members_flood(struct members *members);

/** Take an answer to a question about keys. returns  whether all answers are there. */
bool member_keys_answer(struct member_group *group, uint32_t id, enum serf_answer kind,
                        struct pack_slice from, struct pack_slice payload);
void member_keys_tell(struct members *members);

#endif
