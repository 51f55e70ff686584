// Writes the entries that a reader of a part has not seen.

#include <string.h>

#include "control/cluster/feed/part_source_internal.h"
#include "control/state/acl/visible.h"
#include "control/state/records/record_codec.h"

/* Changes and instances in one item. */
#define ITEM_ROWS 256
/* Checks of a service that are looked through for those of renamed instances. */
#define CHECKS_LOOKED_MAX 2048

struct writer {
        const struct store *store;
        const struct acl_identity *identity;
        struct byte_buffer *out;
        struct member *member;
        const struct node_record *node;        // put last for this member
        const struct service_record *instance; // likewise
        int rows_left;
};

static void put_head(struct writer *w, const struct record *row)
{
        msgpack_put_uint(w->out, row->create_index);
        msgpack_put_uint(w->out, row->modify_index);
}

static void put_checks(struct writer *w, const char *node, const char *service_id)
{
        const struct check_record *row;
        struct store_iter it;

        store_checks_of_instance(w->store, node, service_id, &it);
        while ((row = store_next_check(&it)) != NULL) {
                msgpack_put_bool(w->out, true);
                put_head(w, &row->head);
                catalog_check_encode(&row->check, w->out);
        }
        msgpack_put_bool(w->out, false);
}

static void put_node(struct writer *w, const struct node_record *row)
{
        if (row == NULL || row == w->node)
                return;
        w->node = row;
        msgpack_put_uint(w->out, PART_NODE);
        put_head(w, &row->head);
        catalog_node_encode(&row->node, w->out);
        put_checks(w, row->node.name, "");
}

static void put_subject_node(struct writer *w)
{
        const struct node_record *row = store_node_get(w->store, name_of(w->member->topic));

        if (row != NULL && acl_sees(w->identity, &row->head))
                put_node(w, row);
        else
                msgpack_put_uint(w->out, PART_NO_NODE);
}

static void put_instance(struct writer *w, enum part_entry entry, const struct service_record *row)
{
        w->instance = row;
        put_node(w, store_node_get(w->store, row->service.node));
        msgpack_put_uint(w->out, entry);
        put_head(w, &row->head);
        catalog_service_encode(&row->service, w->out);
        put_checks(w, row->service.node, row->service.id);
}

static void begin_member(struct writer *w, struct member *member)
{
        w->member = member;
        w->node = NULL;
        w->instance = NULL;
        msgpack_put_uint(w->out, PART_SUBJECT);
        msgpack_put_uint(w->out, member->topic->subject);
        msgpack_put_text(w->out, name_of(member->topic));
}

static void put_index(struct writer *w)
{
        const struct member *member = w->member;
        const char *name = name_of(member->topic);
        const bool hides = member->hidden_count > 0;

        if (member->topic->subject != FEED_SERVICE)
                return;
        msgpack_put_uint(w->out, PART_INDEX);
        msgpack_put_uint(w->out,
                         store_instance_after(w->store, STORE_BY_SERVICE, name, NULL) != NULL
                             ? store_service_index(w->store, name)
                             : 0);
        msgpack_put_uint(w->out, (hides ? PART_HIDES_INSTANCES : 0) |
                                     (hides || member->has_other_checks ? PART_OTHER_CHECKS : 0));
}

// --- Changes, for one member.

// Whether an instance is the member's, and not still to be listed.
static bool is_behind_list(const struct member *member, const struct service_record *row)
{
        const enum feed_subject subject = member->topic->subject;

        return part_covers(subject, name_of(member->topic), row) &&
               (member->phase == MEMBER_LIVE ||
                (member->listed != NULL &&
                 store_instance_compare(part_order(subject), row, member->listed) <= 0));
}

static bool is_sent(const struct writer *w, const struct service_record *row)
{
        return is_behind_list(w->member, row) && acl_sees(w->identity, &row->head);
}

static bool is_hidden(const struct writer *w, const struct service_record *row)
{
        return is_behind_list(w->member, row) && !acl_sees(w->identity, &row->head);
}

static void put_instance_event(struct writer *w, const struct event *event)
{
        const struct service_record *any = event->after != NULL ? event->after : event->before,
                                    *now;

        w->member->hidden_count += is_hidden(w, event->after);
        w->member->hidden_count -= is_hidden(w, event->before);
        // The checks of a renamed instance keep its old name.
        if (event->before != NULL && strcmp(event->before->service.name, any->service.name) != 0)
                w->member->has_other_checks = true;
        if (!is_sent(w, event->before) && !is_sent(w, event->after))
                return;
        now = store_service_get(w->store, any->service.node, any->service.id);
        if (!is_sent(w, now)) {
                msgpack_put_uint(w->out, PART_GONE);
                msgpack_put_text(w->out, any->service.node);
                msgpack_put_text(w->out, any->service.id);
                w->node = NULL;
        } else if (now != w->instance) {
                put_instance(w, PART_INSTANCE, now);
        }
}

static void put_event(struct writer *w, const struct event *event)
{
        if (!event->is_of_node && (event->before != NULL || event->after != NULL))
                put_instance_event(w, event);
        else if (event->is_of_node && event->after == NULL)
                put_subject_node(w);
        else if (is_sent(w, event->after))
                put_node(w, store_node_get(w->store, event->after->service.node));
}

// returns  whether the member has seen all events.
static bool put_events(struct writer *w, struct member *member)
{
        if (member->seen->next == NULL && member->phase != MEMBER_NEW)
                return true;
        begin_member(w, member);
        if (member->phase == MEMBER_NEW) {
                member->phase = MEMBER_LISTING;
                msgpack_put_uint(w->out, PART_BEGIN);
                if (member->topic->subject != FEED_SERVICE)
                        put_subject_node(w);
        }
        for (; member->seen->next != NULL && w->rows_left > 0; w->rows_left--) {
                part_member_advance(member);
                put_event(w, member->seen);
        }
        if (member->seen->next == NULL && member->phase == MEMBER_LIVE)
                put_index(w);
        return member->seen->next == NULL;
}

// --- Listing the instances of a new member.

static bool has_other_checks(struct writer *w, const char *name)
{
        const struct check_record *row;
        struct store_iter it;
        int count = 0;

        store_checks_of_service(w->store, name, &it);
        while ((row = store_next_check(&it)) != NULL && count++ < CHECKS_LOOKED_MAX) {
                const struct service_record *owner =
                    store_service_get(w->store, row->check.node, row->check.service_id);

                if (owner == NULL || strcmp(owner->service.name, row->check.service_name) != 0)
                        break;
        }
        w->rows_left -= count / 4;
        return row != NULL;
}

// returns  whether the list has ended.
static bool put_list(struct writer *w, struct member *member)
{
        const enum feed_subject subject = member->topic->subject;
        const char *name = name_of(member->topic);

        begin_member(w, member);
        while (subject != FEED_HOST) {
                const struct service_record *row =
                    store_instance_after(w->store, part_order(subject), name, member->listed);

                if (row == NULL)
                        break;
                if (w->rows_left-- <= 0)
                        return false;
                record_release((const struct record *)member->listed);
                member->listed = hold(row);
                if (acl_sees(w->identity, &row->head))
                        put_instance(w, PART_LISTED, row);
                else
                        member->hidden_count++;
        }
        record_release((const struct record *)member->listed);
        member->listed = NULL;
        member->phase = MEMBER_LIVE;
        member->has_other_checks |= subject == FEED_SERVICE && has_other_checks(w, name);
        w->rows_left--;
        msgpack_put_uint(w->out, PART_END);
        put_index(w);
        return true;
}

// Lists come behind all events, which tell from them what has been counted.
static enum part_progress put_members(struct writer *w, struct part_reader *reader)
{
        struct member *member;

        TAILQ_FOREACH(member, &reader->members, entry)
        {
                if (put_events(w, member))
                        continue;
                TAILQ_REMOVE(&reader->members, member, entry);
                TAILQ_INSERT_TAIL(&reader->members, member, entry);
                return PART_BEHIND;
        }
        reader->version = reader->source->version;
        TAILQ_FOREACH(member, &reader->members, entry)
        {
                if (member->phase == MEMBER_LISTING && (w->rows_left <= 0 || !put_list(w, member)))
                        return PART_LISTING;
        }
        return PART_DONE;
}

enum part_progress part_reader_take(struct part_reader *reader, struct byte_buffer *out)
{
        const struct store *store = reader->source->store;
        const struct feed_item head = {.kind = FEED_PART,
                                       .vanished_index = store_vanished_index(store),
                                       .index = store_applied_index(store)};
        struct writer w = {store, reader->identity, out, .rows_left = ITEM_ROWS};
        enum part_progress progress = PART_DONE;
        const size_t start = out->len;

        feed_item_encode(&head, out);
        if (reader->has_work || part_reader_lag(reader) > 0)
                progress = put_members(&w, reader);
        reader->has_work = progress != PART_DONE;
        if (w.member == NULL && reader->vanished_index == head.vanished_index)
                out->len = start;
        reader->vanished_index = head.vanished_index;
        return progress;
}

uint64_t part_reader_lag(const struct part_reader *reader)
{
        return reader->source->version - reader->version;
}
