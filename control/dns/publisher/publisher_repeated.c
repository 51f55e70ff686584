#include "control/dns/publisher/publisher_repeated.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/dns/publisher/publisher_internal.h"
#include "control/state/query/query.h"
#include "dataplane/plane/plane.h"

#define BUCKETS 8192u

// Names removed in one turn.
#define EXPIRED_MAX 1024u

static const struct {
        unsigned questions;
        uint64_t life_ms;
} rules[] = {[PUBLISHER_LOCAL] = {2, 60000}, [PUBLISHER_REMOTE] = {8, 500}};

struct name {
        TAILQ_ENTRY(name) by_age;
        LIST_ENTRY(name) by_hash;
        LIST_ENTRY(name) by_service; // while it is published
        uint64_t hash, service_hash, until_ms;
        uint32_t bytes; // of its entry in the table; 0: it is only counted
        unsigned questions;
        enum publisher_origin origin;
        char text[];
};

struct repeated {
        TAILQ_HEAD(name_queue, name) by_age[ARRAY_LEN(rules)];
        LIST_HEAD(name_list, name) by_hash[BUCKETS], by_service[BUCKETS];
        size_t count, bytes;
};

static uint64_t hash_folded(const char *text)
{
        uint8_t lower[SVC_KEY_MAX];
        size_t length = 0;

        for (; text[length] != '\0' && length < sizeof(lower); length++)
                lower[length] = text_lower_byte((uint8_t)text[length]);
        return svc_key_hash(lower, length);
}

static void drop(const struct publisher *p, struct name *take_name)
{
        struct repeated *r = p->repeated;

        if (take_name->bytes != 0) {
                lictor_service_remove(p->dp, LICTOR_QUERY, take_name->text, "");
                LIST_REMOVE(take_name, by_service);
        }
        LIST_REMOVE(take_name, by_hash);
        TAILQ_REMOVE(&r->by_age[take_name->origin], take_name, by_age);
        r->bytes -= take_name->bytes;
        r->count--;
        free(take_name);
}

// returns  NULL when there are too many.
static struct name *find_or_add(struct publisher *p, const char *text, enum publisher_origin origin,
                                uint64_t now_ms)
{
        const uint64_t hash = hash_folded(text);
        const size_t size = strlen(text) + 1;
        struct repeated *r = p->repeated;
        struct name *name;

        if (r == NULL) {
                r = p->repeated = memory_get_zeroed(1, sizeof(*r));
                for (size_t i = 0; i < ARRAY_LEN(rules); i++)
                        TAILQ_INIT(&r->by_age[i]);
        }
        for (name = LIST_FIRST(&r->by_hash[hash % BUCKETS]); name != NULL;
             name = LIST_NEXT(name, by_hash))
                if (name->hash == hash && name->origin == origin && strcmp(name->text, text) == 0)
                        return name;
        if (r->count == PUBLISHER_REPEATED_NAMES_MAX)
                return NULL;
        name = memory_get_zeroed(1, sizeof(*name) + size);
        name->hash = hash;
        name->origin = origin;
        name->until_ms = now_ms + rules[origin].life_ms;
        memcpy(name->text, text, size);
        LIST_INSERT_HEAD(&r->by_hash[hash % BUCKETS], name, by_hash);
        TAILQ_INSERT_TAIL(&r->by_age[origin], name, by_age);
        r->count++;
        return name;
}

// returns  false when there is no such query any more, or it depends on other services than its
// own.
static bool find_service(const struct publisher *p, struct name *name)
{
        const struct query_record *query = query_find(p->store, name->text);
        char error[QUERY_ERROR_MAX];
        struct query_plan plan;
        bool is_own;

        if (query == NULL || query_plan_init(query, name->text, "", &plan, error) < 0)
                return false;
        name->service_hash = hash_folded(plan.query.service);
        is_own = !plan.connect;
        query_plan_fini(&plan);
        return is_own;
}

// While there is plenty of room, a second compilation costs more than an entry that nobody wants.
static bool is_due(const struct repeated *r, const struct name *name, size_t bytes)
{
        if (name->bytes != 0 || r->bytes + bytes > PUBLISHER_REPEATED_BYTES_MAX)
                return false;
        return name->questions >= rules[name->origin].questions ||
               (name->origin == PUBLISHER_LOCAL && r->bytes < PUBLISHER_REPEATED_BYTES_MAX / 16);
}

void publisher_offer(struct publisher *p, const char *text, struct svc_entry *take_entry,
                     enum publisher_origin origin, uint64_t now_ms)
{
        // While the state is replaced, what differs is found by comparing with the published one.
        struct name *name =
            p->held || store_is_settling(p->store) ? NULL : find_or_add(p, text, origin, now_ms);
        const uint32_t bytes = take_entry->size;
        struct repeated *r = p->repeated;

        if (name != NULL)
                name->questions++;
        if (name == NULL || !is_due(r, name, bytes) || !find_service(p, name)) {
                plane_discard(p->dp, take_entry);
                return;
        }
        if (plane_add_entry(p->dp, take_entry) < 0)
                return;
        name->bytes = bytes;
        r->bytes += bytes;
        name->until_ms = now_ms + rules[origin].life_ms;
        LIST_INSERT_HEAD(&r->by_service[name->service_hash % BUCKETS], name, by_service);
        TAILQ_REMOVE(&r->by_age[origin], name, by_age);
        TAILQ_INSERT_TAIL(&r->by_age[origin], name, by_age);
}

// returns  when the next one's time is over.
static uint64_t drop_until(const struct publisher *p, uint64_t now_ms, size_t most)
{
        uint64_t next_ms = UINT64_MAX;
        size_t count = 0;

        for (size_t i = 0; p->repeated != NULL && i < ARRAY_LEN(rules); i++) {
                struct name *name = TAILQ_FIRST(&p->repeated->by_age[i]), *next;

                for (; name != NULL && name->until_ms <= now_ms && count < most;
                     name = next, count++) {
                        next = TAILQ_NEXT(name, by_age);
                        drop(p, name);
                }
                if (name != NULL && name->until_ms < next_ms)
                        next_ms = name->until_ms;
        }
        if (count > 0)
                lictor_commit(p->dp);
        return next_ms;
}

uint64_t publisher_expire(struct publisher *p, uint64_t now_ms)
{
        return drop_until(p, now_ms, EXPIRED_MAX);
}

void repeated_withdraw_all(const struct publisher *p)
{
        drop_until(p, UINT64_MAX, SIZE_MAX);
}

void repeated_withdraw_dirty(const struct publisher *p)
{
        const struct dirty_tag *tags = p->dirty.tags.items;

        if (p->dirty.queries.count > 0)
                repeated_withdraw_all(p);
        for (size_t i = 0; p->repeated != NULL && p->repeated->bytes > 0 && i < p->dirty.tags.count;
             i++) {
                const uint64_t hash = hash_folded(tags[i].service);

                for (struct name *name = LIST_FIRST(&p->repeated->by_service[hash % BUCKETS]),
                                 *next;
                     name != NULL; name = next) {
                        next = LIST_NEXT(name, by_service);
                        if (name->service_hash == hash)
                                drop(p, name);
                }
        }
}
