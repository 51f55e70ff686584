// The subjects that readers want, and their changes.

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/cluster/feed/part_source_internal.h"

/* Subjects of all readers, at some 200 bytes each. */
#define MEMBERS_MAX (2u << 20)

static void *find(const struct btree *table, enum feed_subject subject, const char *name)
{
        struct record_key key;
        void *found;

        part_key_make(&key, subject, name);
        found = btree_get(table, key.bytes, key.len);
        record_key_fini(&key);
        return found;
}

static void release_event(struct event *take_event)
{
        while (take_event != NULL && --take_event->ref_count == 0) {
                struct event *next = take_event->next;

                record_release((const struct record *)take_event->before);
                record_release((const struct record *)take_event->after);
                free(take_event);
                take_event = next;
        }
}

void part_member_advance(struct member *member)
{
        struct event *seen = member->seen;

        member->seen = seen->next;
        member->seen->ref_count++;
        release_event(seen);
}

// --- Noting changes.

static void add_event(struct part_source *source, struct topic *topic, const struct event *event)
{
        struct event *last = topic->last, *added = memory_get(sizeof(*added));

        *added =
            (struct event){NULL, 2, event->is_of_node, hold(event->before), hold(event->after)};
        topic->last = last->next = added;
        topic->version = ++source->version;
        release_event(last);
}

static void note(struct part_source *source, enum feed_subject subject, const char *name,
                 const struct event *event)
{
        struct topic *topic = find(source->topics, subject, name);

        if (topic != NULL)
                add_event(source, topic, event);
}

static void note_node(struct part_source *source, const char *node)
{
        const uint64_t version = source->version;
        const struct service_record *row;
        struct store_iter it;

        note(source, FEED_NODE, node, &(struct event){.is_of_node = true});
        note(source, FEED_HOST, node, &(struct event){.is_of_node = true});
        store_services_of_node(source->store, node, &it);
        while ((row = store_next_service(&it)) != NULL) {
                struct topic *topic = find(source->topics, FEED_SERVICE, row->service.name);

                // One event serves all instances that the same rules apply to.
                if (topic == NULL ||
                    (topic->version > version &&
                     strcmp(topic->last->after->service.name, row->service.name) == 0 &&
                     strcmp(topic->last->after->service.node, row->service.node) == 0))
                        continue;
                add_event(source, topic, &(struct event){.is_of_node = true, .after = row});
        }
}

static void note_instance(struct part_source *source, const struct service_record *before,
                          const struct service_record *after)
{
        const struct catalog_service *any = &(after != NULL ? after : before)->service;
        const struct event event = {.before = before, .after = after};

        note(source, FEED_NODE, any->node, &event);
        note(source, FEED_SERVICE, any->name, &event);
        if (before != NULL && !text_equal_fold(before->service.name, any->name))
                note(source, FEED_SERVICE, before->service.name, &event);
}

static void note_check(struct part_source *source, const struct catalog_check *check)
{
        const struct service_record *owner;

        if (*check->service_id == '\0') {
                note_node(source, check->node);
                return;
        }
        owner = store_service_get(source->store, check->node, check->service_id);
        // As a change of the instance that leaves its rights as they are.
        if (owner != NULL)
                note_instance(source, owner, owner);
        if (!part_covers(FEED_SERVICE, check->service_name, owner))
                note(source, FEED_SERVICE, check->service_name, &(struct event){0});
}

static bool has_same_owner(const struct check_record *a, const struct check_record *b)
{
        return b != NULL && strcmp(a->check.service_id, b->check.service_id) == 0 &&
               strcmp(a->check.service_name, b->check.service_name) == 0;
}

void part_source_note(struct part_source *source, const struct store_change changes[], size_t count)
{
        for (size_t i = 0; source->member_count > 0 && i < count; i++) {
                const union store_row before = changes[i].before, after = changes[i].after;

                if (changes[i].table == STORE_NODES)
                        note_node(source, changes[i].node);
                else if (changes[i].table == STORE_SERVICES)
                        note_instance(source, before.service, after.service);
                if (changes[i].table != STORE_CHECKS)
                        continue;
                if (before.check != NULL && !has_same_owner(before.check, after.check))
                        note_check(source, &before.check->check);
                if (after.check != NULL)
                        note_check(source, &after.check->check);
        }
}

// --- Life.

static struct topic *find_or_add_topic(struct part_source *source, enum feed_subject subject,
                                       const char *name)
{
        struct topic *topic = find(source->topics, subject, name);
        struct record_key key;

        if (topic != NULL)
                return topic;
        part_key_make(&key, subject, name);
        topic = memory_get_zeroed(1, sizeof(*topic) + key.len + 1);
        topic->last = memory_get_zeroed(1, sizeof(*topic->last));
        topic->last->ref_count = 1;
        topic->subject = subject;
        topic->key_len = (uint32_t)key.len;
        btree_set(source->topics, memcpy(topic->key, key.bytes, key.len), key.len, topic);
        record_key_fini(&key);
        return topic;
}

static void remove_member(struct part_reader *reader, struct member *take_member)
{
        struct topic *topic = take_member->topic;

        TAILQ_REMOVE(&reader->members, take_member, entry);
        btree_remove(reader->by_key, topic->key, topic->key_len);
        release_event(take_member->seen);
        record_release((const struct record *)take_member->listed);
        free(take_member);
        reader->source->member_count--;
        if (--topic->member_count > 0)
                return;
        btree_remove(reader->source->topics, topic->key, topic->key_len);
        release_event(topic->last);
        free(topic);
}

void part_reader_drop(struct part_reader *reader, enum feed_subject subject, const char *name)
{
        struct member *member = find(reader->by_key, subject, name);

        if (member != NULL)
                remove_member(reader, member);
}

bool part_reader_want(struct part_reader *reader, enum feed_subject subject, const char *name)
{
        struct member *member;
        struct topic *topic;

        part_reader_drop(reader, subject, name);
        if (btree_count(reader->by_key) == PART_SUBJECTS_MAX ||
            reader->source->member_count == MEMBERS_MAX)
                return false;
        topic = find_or_add_topic(reader->source, subject, name);
        member = memory_get(sizeof(*member));
        *member = (struct member){.topic = topic, .seen = topic->last};
        topic->last->ref_count++;
        topic->member_count++;
        reader->source->member_count++;
        reader->has_work = true;
        TAILQ_INSERT_TAIL(&reader->members, member, entry);
        btree_set(reader->by_key, topic->key, topic->key_len, member);
        return true;
}

struct part_reader *part_reader_create(struct part_source *source,
                                       const struct acl_identity *identity)
{
        struct part_reader *reader = memory_get(sizeof(*reader));

        *reader =
            (struct part_reader){source, identity, btree_create(), .version = source->version};
        TAILQ_INIT(&reader->members);
        return reader;
}

void part_reader_destroy(struct part_reader *take_reader)
{
        if (take_reader == NULL)
                return;
        for (struct member *member = TAILQ_FIRST(&take_reader->members), *next; member != NULL;
             member = next) {
                next = TAILQ_NEXT(member, entry);
                remove_member(take_reader, member);
        }
        btree_destroy(take_reader->by_key);
        free(take_reader);
}

struct part_source *part_source_create(const struct store *store)
{
        struct part_source *source = memory_get(sizeof(*source));

        *source = (struct part_source){.store = store, .topics = btree_create()};
        return source;
}

void part_source_destroy(struct part_source *take_source)
{
        btree_destroy(take_source->topics);
        free(take_source);
}
