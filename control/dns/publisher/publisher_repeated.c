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

// Of either limit, the part that names get with their first question.
#define EAGER_SHARE 16u

static const struct {
        unsigned questions;
        uint64_t life_ms;
} rules[] = {[PUBLISHER_LOCAL] = {2, 60000}, [PUBLISHER_REMOTE] = {8, 500}};

struct name {
        TAILQ_ENTRY(name) by_age;
        LIST_ENTRY(name) by_hash;
        LIST_ENTRY(name) by_service; // once it is FIT
        uint64_t hash, service_hash, since_ms;
        uint32_t bytes; // of its entry in the table; 0: it is only counted
        unsigned questions;
        enum { UNEXAMINED, FIT, UNFIT } fitness;
        enum publisher_origin origin;
        char text[];
};

// Names with the same time to live, the oldest first.
struct queue {
        TAILQ_HEAD(name_queue, name) names;
        size_t count;
};

struct repeated {
        struct queue counted[ARRAY_LEN(rules)], published[ARRAY_LEN(rules)];
        LIST_HEAD(name_list, name) by_hash[BUCKETS], by_service[BUCKETS];
        size_t bytes;
};

static uint64_t hash_folded(const char *text)
{
        uint8_t lower[SVC_KEY_MAX];
        size_t length = 0;

        for (; text[length] != '\0' && length < sizeof(lower); length++)
                lower[length] = text_lower_byte((uint8_t)text[length]);
        return svc_key_hash(lower, length);
}

static struct queue *queue_of(struct repeated *r, const struct name *name)
{
        return name->bytes != 0 ? &r->published[name->origin] : &r->counted[name->origin];
}

static void enqueue(struct repeated *r, struct name *name, uint64_t now_ms)
{
        name->since_ms = now_ms;
        TAILQ_INSERT_TAIL(&queue_of(r, name)->names, name, by_age);
        queue_of(r, name)->count++;
        r->bytes += name->bytes;
}

static void dequeue(struct repeated *r, struct name *name)
{
        TAILQ_REMOVE(&queue_of(r, name)->names, name, by_age);
        queue_of(r, name)->count--;
        r->bytes -= name->bytes;
}

static void drop(const struct publisher *p, struct name *take_name)
{
        if (take_name->bytes != 0)
                lictor_service_remove(p->dp, LICTOR_QUERY, take_name->text, "");
        if (take_name->fitness == FIT)
                LIST_REMOVE(take_name, by_service);
        LIST_REMOVE(take_name, by_hash);
        dequeue(p->repeated, take_name);
        free(take_name);
}

static struct name *find_or_add(struct publisher *p, const struct publisher_question *question)
{
        const uint64_t hash = hash_folded(question->name);
        const size_t size = strlen(question->name) + 1;
        struct repeated *r = p->repeated;
        struct name *name;

        if (r == NULL) {
                r = p->repeated = memory_get_zeroed(1, sizeof(*r));
                for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
                        TAILQ_INIT(&r->counted[i].names);
                        TAILQ_INIT(&r->published[i].names);
                }
        }
        for (name = LIST_FIRST(&r->by_hash[hash % BUCKETS]); name != NULL;
             name = LIST_NEXT(name, by_hash))
                if (name->hash == hash && name->origin == question->origin &&
                    strcmp(name->text, question->name) == 0)
                        return name;
        // A flood of names that never repeat pushes out only its own kind.
        if (r->counted[question->origin].count == PUBLISHER_COUNTED_NAMES_MAX)
                drop(p, TAILQ_FIRST(&r->counted[question->origin].names));
        name = memory_get_zeroed(1, sizeof(*name) + size);
        name->hash = hash;
        name->origin = question->origin;
        memcpy(name->text, question->name, size);
        LIST_INSERT_HEAD(&r->by_hash[hash % BUCKETS], name, by_hash);
        enqueue(r, name, question->answered_ms);
        return name;
}

// Servers also execute the queries whose token cannot be resolved here. Such an answer need not
// have failed over, and this store is not told when its instances or the token's rights change.
static bool has_failed_over(const struct publisher *p, const struct query_record *query,
                            const struct query_plan *plan)
{
        const bool is_partial = p->rights.lacks_queries || p->config.zone.query_templates;

        return query_fails_over(plan->definition) && !(is_partial && *query->query.token != '\0');
}

// Whether the name's query depends on its own service alone. If so, its changes drop the name.
static bool is_fit(const struct publisher *p, struct name *name)
{
        const struct query_record *query;
        char error[QUERY_ERROR_MAX];
        struct query_plan plan;

        if (name->fitness != UNEXAMINED)
                return name->fitness == FIT;
        name->fitness = UNFIT;
        query = query_find(p->store, name->text);
        if (query == NULL || query_plan_init(query, name->text, "", &plan, error) < 0)
                return false;
        if (!plan.connect &&
            (name->origin == PUBLISHER_LOCAL || has_failed_over(p, query, &plan))) {
                name->fitness = FIT;
                name->service_hash = hash_folded(plan.query.service);
                LIST_INSERT_HEAD(&p->repeated->by_service[name->service_hash % BUCKETS], name,
                                 by_service);
        }
        query_plan_fini(&plan);
        return name->fitness == FIT;
}

static bool is_due(const struct publisher *p, struct name *name, uint64_t asked_ms, size_t bytes)
{
        const struct repeated *r = p->repeated;
        const size_t count = r->published[name->origin].count;
        const bool repeats = ++name->questions >= rules[name->origin].questions;

        if (name->bytes != 0 || count == PUBLISHER_REPEATED_NAMES_MAX ||
            r->bytes + bytes > PUBLISHER_REPEATED_BYTES_MAX)
                return false;
        // Changes drop the name, so none has overtaken an answer that was asked for in its time.
        if (name->origin == PUBLISHER_REMOTE)
                return is_fit(p, name) && repeats && asked_ms > name->since_ms;
        // With plenty of room, a second compilation costs more than an entry that nobody wants.
        return (repeats || (count < PUBLISHER_REPEATED_NAMES_MAX / EAGER_SHARE &&
                            r->bytes < PUBLISHER_REPEATED_BYTES_MAX / EAGER_SHARE)) &&
               is_fit(p, name);
}

void publisher_offer(struct publisher *p, const struct publisher_question *question,
                     struct svc_entry *take_entry)
{
        const uint32_t bytes = take_entry->size;
        struct name *name = NULL;

        // While the state is replaced, what differs is found by comparing with the published one.
        if (!p->held && !store_is_settling(p->store) &&
            (question->origin == PUBLISHER_LOCAL || p->config.keeps_failover))
                name = find_or_add(p, question);
        if (name == NULL || !is_due(p, name, question->asked_ms, bytes)) {
                plane_discard(p->dp, take_entry);
                return;
        }
        if (plane_add_entry(p->dp, take_entry) < 0)
                return;
        dequeue(p->repeated, name);
        name->bytes = bytes;
        enqueue(p->repeated, name, question->answered_ms);
}

// returns  when the next one's time is over.
static uint64_t drop_until(const struct publisher *p, uint64_t now_ms, size_t most)
{
        uint64_t next_ms = UINT64_MAX;
        size_t count = 0;

        // Answers of other datacenters go first, as their time is a promise.
        for (size_t i = 2 * ARRAY_LEN(rules); p->repeated != NULL && i-- > 0;) {
                const struct queue *queues =
                    i % 2 != 0 ? p->repeated->published : p->repeated->counted;
                const uint64_t life_ms = rules[i / 2].life_ms;
                struct name *name = TAILQ_FIRST(&queues[i / 2].names), *next;

                for (; name != NULL && name->since_ms + life_ms <= now_ms && count < most;
                     name = next, count++) {
                        next = TAILQ_NEXT(name, by_age);
                        drop(p, name);
                }
                if (name != NULL && name->since_ms + life_ms < next_ms)
                        next_ms = name->since_ms + life_ms;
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
        for (size_t i = 0; p->repeated != NULL && i < p->dirty.tags.count; i++) {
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
