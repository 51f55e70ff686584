#ifndef LICTOR_FEED_PART_SOURCE_INTERNAL_H
#define LICTOR_FEED_PART_SOURCE_INTERNAL_H

#include <sys/queue.h>

#include "control/cluster/feed/part_codec.h"
#include "control/cluster/feed/part_source.h"

// A change of a subject. Without instances and a node, only its index may have moved.
struct event {
        struct event *next;
        uint32_t ref_count; // its predecessor, members that have come this far, the topic
        bool is_of_node;    // the node or its checks; with a service, that of the instance `after`
        const struct service_record *before, *after;
};

// A subject that somebody wants.
struct topic {
        struct event *last;
        size_t member_count;
        uint64_t version; // of the source at its last event
        enum feed_subject subject;
        uint32_t key_len;
        uint8_t key[]; // ends with the name in lower case and a NUL
};

// A reader's place in a topic.
struct member {
        TAILQ_ENTRY(member) entry;
        struct topic *topic;
        struct event *seen;
        enum { MEMBER_NEW, MEMBER_LISTING, MEMBER_LIVE } phase;
        bool has_other_checks;
        const struct service_record *listed; // the last one so far
        size_t hidden_count;                 // among those that have been listed
};

struct part_source {
        const struct store *store;
        struct btree *topics;
        uint64_t version; // counts events
        size_t member_count;
};

struct part_reader {
        struct part_source *source;
        const struct acl_identity *identity;
        struct btree *by_key;
        TAILQ_HEAD(part_members, member) members;
        uint64_t version; // of the source when no member was behind
        uint64_t vanished_index;
        bool has_work; // apart from events
};

static inline const char *name_of(const struct topic *topic)
{
        return (const char *)topic->key + 2;
}

static inline const struct service_record *hold(const struct service_record *row)
{
        record_take((const struct record *)row);
        return row;
}

// Move a member on to its next event, which must exist.
void part_member_advance(struct member *member);

#endif
