// The names that the copy of a part follows: how many, and for how long.

#include <string.h>

#include "control/cluster/feed/feed_client_internal.h"

/* Names whose first rows are awaited at a time. */
#define ROWLESS_MAX 256u
/* Names are kept this long after their last use; those that lead to nothing for less. A worker's
   answers do not count as use, so a name of DNS is fetched again once in that time. */
#define IDLE_MS       3600000u
#define EMPTY_IDLE_MS 60000u
#define EXPIRY_MS     1000u
#define EXPIRED_MAX   64u

bool feed_client_has_part(const struct feed_client *feed_client)
{
        const struct store *store = feed_client->options.store;

        return feed_client->left_index == store_applied_index(store) &&
               feed_client->left_restores == store_restore_count(store);
}

void feed_client_note_part(struct feed_client *feed_client)
{
        feed_client->left_index = store_applied_index(feed_client->options.store);
        feed_client->left_restores = store_restore_count(feed_client->options.store);
}

static void tell_server(struct feed_client *feed_client, const struct part_name *name, bool wants)
{
        const char *text = part_name_text(name);
        struct feed_note note = {.kind = wants ? FEED_WANT : FEED_DROP, .subject = name->subject};

        memcpy(note.name, text, strlen(text) + 1);
        if (feed_client_is_open(feed_client))
                feed_client_send_note(feed_client, &note);
}

void feed_client_want_all(struct feed_client *feed_client)
{
        const struct part_name *name;

        TAILQ_FOREACH(name, &feed_client->part.names, entry)
        tell_server(feed_client, name, true);
}

static void forget(struct feed_client *feed_client, struct part_name *take_name)
{
        const bool with_rows = feed_client->based == COPY_PART && feed_client_has_part(feed_client);

        tell_server(feed_client, take_name, false);
        part_copy_remove(&feed_client->part, take_name, with_rows);
        if (with_rows)
                feed_client_note_part(feed_client);
}

static bool is_empty(const struct part_name *name)
{
        return name->subject == FEED_SERVICE ? !name->has_instances : !name->has_node;
}

// Without a server nothing is forgotten, as it could not be fetched again.
static void on_expiry(uv_timer_t *timer)
{
        struct feed_client *feed_client = timer->data;
        struct part_name *name = TAILQ_FIRST(&feed_client->part.names), *next;
        const uint64_t now_ms = uv_now(timer->loop);
        unsigned count = 0;

        for (; feed_client->current && name != NULL && count < EXPIRED_MAX &&
               now_ms - name->used_ms > EMPTY_IDLE_MS;
             name = next) {
                next = TAILQ_NEXT(name, entry);
                if (name->user_count > 0 || (now_ms - name->used_ms <= IDLE_MS && !is_empty(name)))
                        continue;
                forget(feed_client, name);
                count++;
        }
        if (feed_client->part.count == 0)
                uv_timer_stop(timer);
}

static void note_use(struct feed_client *feed_client, struct part_name *name)
{
        name->used_ms = uv_now(feed_client->options.loop);
        TAILQ_REMOVE(&feed_client->part.names, name, entry);
        TAILQ_INSERT_TAIL(&feed_client->part.names, name, entry);
}

// Invented names push out each other, and not those that lead to something.
static bool make_room(struct feed_client *feed_client)
{
        struct part_name *name, *oldest = NULL;

        if (feed_client->part.count < PART_SUBJECTS_MAX)
                return true;
        TAILQ_FOREACH(name, &feed_client->part.names, entry)
        {
                if (name->user_count > 0)
                        continue;
                if (is_empty(name))
                        break;
                oldest = oldest != NULL ? oldest : name;
        }
        if (!feed_client->current || (name == NULL && oldest == NULL))
                return false;
        forget(feed_client, name != NULL ? name : oldest);
        return true;
}

struct part_name *feed_client_want(struct feed_client *feed_client, enum feed_subject subject,
                                   const char *text)
{
        struct part_name *name = part_copy_find(&feed_client->part, subject, text);

        if (name == NULL) {
                if (strlen(text) > FEED_NAME_MAX || feed_client->questions.is_stopped ||
                    feed_client->part.rowless_count >= ROWLESS_MAX || !make_room(feed_client))
                        return NULL;
                name = part_copy_add(&feed_client->part, subject, text);
                tell_server(feed_client, name, true);
                if (!uv_is_active((uv_handle_t *)&feed_client->expiry))
                        uv_timer_start(&feed_client->expiry, on_expiry, EXPIRY_MS, EXPIRY_MS);
        }
        name->user_count++;
        note_use(feed_client, name);
        return name;
}

bool feed_client_has_service(const struct feed_client *feed_client, const char *name)
{
        const struct part_name *found = part_copy_find(&feed_client->part, FEED_SERVICE, name);

        return found != NULL && found->has_rows;
}

void feed_client_release(struct feed_client *feed_client, struct part_name *take_name)
{
        if (take_name == NULL)
                return;
        note_use(feed_client, take_name);
        if (--take_name->user_count == 0 && !take_name->has_rows &&
            !feed_client_is_open(feed_client) && !feed_client->questions.is_stopped)
                forget(feed_client, take_name);
}
