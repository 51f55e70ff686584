// What the answer about a part of the catalog means for it and for the others.

#include "control/cluster/consul_mirror/mirror_internal.h"

/* Pauses between two calls for a part. They grow with what Consul has to do for an answer. */
#define REST_MIN_MS        2u
#define REST_MAX_MS        10000u
#define REST_INSTANCE_US   100u   /* for each instance of a service */
#define REST_ROW_US        300u   /* for each row of a list */
#define REST_SCANNED_US    20u    /* for each instance that Consul visits to list the names */
#define REST_CHECKS_MS     1000u  /* of failing checks, while all services are watched */
#define REST_CHECK_MS      40u    /* and for each of those checks */
#define REST_NAMES_MS      60000u /* of the names, while a stream reports new ones */
#define REST_UNBLOCKED_MS  1000u  /* after a watch that did not wait */
#define REST_OLDER_MS      100u   /* after a watch with an answer older than the copy */
#define HOLD_ON_FAILURE_MS 20u

// Whether other calls report all that DNS needs of a list.
static bool is_redundant(const struct part *part)
{
        const struct mirror *mirror = part->mirror;

        if (part->kind == MIRROR_CRITICAL || part->kind == MIRROR_WARNING)
                return mirror_unwatched_count(mirror) <= *mirror->options.watches_left;
        return part->kind == MIRROR_NAMES && mirror->names_are_streamed;
}

static uint64_t rest_ms_of(const struct part *part, const struct mirror_answer *answer)
{
        const struct mirror *mirror = part->mirror;
        uint64_t rest_us = answer->count * REST_ROW_US, rest_ms = REST_MIN_MS;

        if (part->kind == MIRROR_NAMES && mirror->names_are_streamed)
                return REST_NAMES_MS;
        if (part->kind == MIRROR_NAMES)
                rest_us = store_count(mirror->options.store, STORE_SERVICES) * REST_SCANNED_US;
        else if (part->kind == MIRROR_SERVICE)
                rest_us = answer->count * REST_INSTANCE_US;
        else if (part->kind == MIRROR_QUERIES)
                rest_us = json_array_size(answer->queries) * REST_ROW_US;
        else if (is_redundant(part) && mirror->lists[MIRROR_NAMES]->index != 0)
                rest_ms = REST_CHECKS_MS + answer->count * REST_CHECK_MS;
        rest_ms += rest_us / 1000;
        return rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS;
}

void part_set_missing(struct part *part, bool is_missing)
{
        part->mirror->missing_count -= part->is_missing;
        part->mirror->missing_count += is_missing;
        part->is_missing = is_missing;
}

void part_fail(struct part *part, const char *error)
{
        struct mirror *mirror = part->mirror;

        mirror_complain(mirror, part, error);
        part_set_missing(part, true);
        part_demand(part, NEED_READ);
        part_rest(part, mirror_retry_ms(part->failures++));
        mirror->readers_hold_ms = mirror_now_ms(mirror) + HOLD_ON_FAILURE_MS;
        if (part->is_owed)
                part->behind_since_ms = earlier(part->behind_since_ms, mirror->sweep.scope_ms);
        mirror->sweep.has_failed |= part->is_owed;
        sweep_release(part);
}

// --- Applying.

static void set_names(struct mirror *mirror, const struct mirror_answer *answer)
{
        struct btree_cursor cursor;
        struct store_iter it;
        struct part *part;
        const char *name;

        // The store may have services from before the mirror.
        store_service_names(mirror->options.store, &it);
        while ((name = store_next_service_name(&it)) != NULL)
                part_ensure(mirror, name);
        parts_begin(mirror, &cursor);
        while ((part = parts_next(&cursor)) != NULL)
                part->is_listed = part->listed_index > answer->index;
        for (size_t i = 0; i < answer->count; i++)
                part_ensure(mirror, answer->names[i])->is_listed = true;
        parts_begin(mirror, &cursor);
        while ((part = parts_next(&cursor)) != NULL) {
                if (!part->is_listed)
                        part_demand(part, part->has_slot ? NEED_NOTHING : NEED_READ);
        }
}

static void write_rows(struct part *part, const struct mirror_answer *answer)
{
        struct mirror *mirror = part->mirror;
        uint64_t refused = mirror->rows.refused;

        switch (part->kind) {
        case MIRROR_NAMES:
                set_names(mirror, answer);
                break;
        case MIRROR_NODES:
                mirror_rows_set_nodes(&mirror->rows, answer);
                break;
        case MIRROR_CRITICAL:
        case MIRROR_WARNING:
                mirror_rows_set_failing(&mirror->rows, part->kind, answer);
                break;
        case MIRROR_QUERIES:
                mirror_rows_set_queries(mirror->options.store, answer->queries);
                break;
        case MIRROR_SERVICE:
                mirror_rows_set_service(&mirror->rows, part->name, answer);
                break;
        }
        if (mirror->rows.refused != refused)
                mirror_complain(mirror, part, "some of its rows cannot be taken over");
}

// With index 0 a call would not wait for a change.
static uint64_t index_of(const struct mirror_answer *answer)
{
        return answer->index > 0 ? answer->index : 1;
}

static void apply(struct part *part, const struct mirror_answer *answer)
{
        struct mirror *mirror = part->mirror;
        uint64_t index = index_of(answer);

        // A snapshot was restored, or another cluster may answer after the failure.
        if (index < part->index || (part->kind == MIRROR_NAMES && part->failures > 0)) {
                mirror_rows_rewind(&mirror->rows);
                mirror->index = 0;
                if (part->kind != MIRROR_SERVICE)
                        sweep_want(mirror, SWEEP_DEEP);
        } else if (part->kind != MIRROR_SERVICE && part->failures > 0) {
                sweep_want(mirror, SWEEP_ALL);
        }
        write_rows(part, answer);
        // The index of a list says that some service may have changed, but not which.
        if (part->kind < MIRROR_QUERIES && mirror_unwatched_count(mirror) > 0 &&
            (index != part->index ||
             mirror_now_ms(mirror) - part->read_ms > mirror->options.wait_ms / 2)) {
                sweep_want(mirror, SWEEP_UNWATCHED);
                mirror->sweep.wanted_ms = earlier(mirror->sweep.wanted_ms, part->unwatched_ms);
        }
        part->index = index;
        part->read_ms = mirror_now_ms(mirror);
        part->unwatched_ms = is_redundant(part) ? 0 : part->read_ms;
        part->failures = 0;
        part->behind_since_ms = part->need == NEED_READ ? part->read_ms : 0;
        part_set_missing(part, false);
        if (index > mirror->index)
                mirror->index = index;
        mirror->deltas += answer->is_delta;
        mirror->snapshots += !answer->is_delta;
        part_rest(part, answer->continues ? 0 : rest_ms_of(part, answer));
}

// --- Reads.

static void take_probe(struct part *part, const struct mirror_answer *answer)
{
        const struct mirror *mirror = part->mirror;
        uint64_t index = index_of(answer);

        // A stream ends by itself when indexes go back.
        if (index > part->index || (index < part->index && !part->is_streamed)) {
                part_demand(part, NEED_READ);
                return;
        }
        if (mirror_unwatched_count(mirror) <= *mirror->options.watches_left)
                part_set_slot(part, true);
        if (part->read_is_owed)
                sweep_release(part);
        part_demand(part, NEED_NOTHING);
}

// Every change of an instance moves the nodes' index, but wakes no call that waits already. In a
// busy catalog a watch from the copy's index would fetch the list without end. So it begins at the
// newest index, and one read covers the time before.
static void take_nodes_probe(struct part *part, const struct mirror_answer *answer)
{
        bool has_moved = answer->index > part->index;

        part_demand(part, has_moved ? NEED_READ : NEED_NOTHING);
        part_watch(part, has_moved ? answer->index : part->index);
}

// The lists of checks rest long while every service is watched.
static void wake_check_lists(struct mirror *mirror)
{
        for (int kind = MIRROR_CRITICAL; kind <= MIRROR_WARNING; kind++) {
                struct part *list = mirror->lists[kind];

                if (list->watch != NULL || list->unwatched_ms != 0)
                        continue;
                list->unwatched_ms = list->read_ms;
                part_demand(list, NEED_NOTHING);
        }
}

static void take_read(struct part *part, const struct mirror_answer *answer)
{
        struct mirror *mirror = part->mirror;
        bool is_older = index_of(answer) < part->index && !answer->continues;

        if (is_older && part->read_is_stale) {
                part_fail(part, "the server that answered is behind the copy");
                return;
        }
        if (is_older && part->read_is_overtaken) {
                part_demand(part, NEED_READ);
                return;
        }
        if (part->kind == MIRROR_SERVICE) {
                part_set_slot(part, true);
                if (!part->has_slot && part->index != 0 && part->index != index_of(answer) &&
                    mirror->slots_wanted < mirror->slot_count)
                        mirror->slots_wanted++;
                if (!part->has_slot)
                        wake_check_lists(mirror);
        }
        // This watch waits for an index that the catalog may not reach again for long.
        if (is_older)
                part_unwatch(part);
        apply(part, answer);
        if (part->read_is_owed)
                sweep_release(part);
}

static void on_read(struct part *part, const char *error, const struct mirror_answer *answer)
{
        struct mirror *mirror = part->mirror;

        if (error == NULL && answer->continues) {
                part_unwatch(part);
                part->watch = part->read;
                part->is_streamed = true;
        }
        if (error == NULL && part->read_is_owed &&
            (part->read_is_probe || part->kind != MIRROR_SERVICE))
                mirror->sweep.probing_ms += mirror_now_ms(mirror) - part->read_begin_ms;
        part->read = NULL;
        mirror->reader_count -= part->kind == MIRROR_SERVICE;
        if (error != NULL)
                part_fail(part, error);
        else if (part->read_is_probe && part->kind == MIRROR_NODES)
                take_nodes_probe(part, answer);
        else if (part->read_is_probe)
                take_probe(part, answer);
        else
                take_read(part, answer);
        mirror_run(mirror);
}

void part_on_probe(void *arg, const char *error, const struct mirror_answer *answer)
{
        on_read(arg, error, answer);
}

void part_on_read(void *arg, const char *error, const struct mirror_answer *answer)
{
        struct part *part = arg;

        // The read has become the part's stream.
        if (part->read == NULL || part->read_is_probe)
                part_on_watch(part, error, answer);
        else
                on_read(part, error, answer);
}

// --- Watches.

// A service that was quiet for a whole wait leaves its slot to one that changes.
static void yield_slot(struct part *part)
{
        if (!part->has_slot || part->mirror->slots_wanted == 0)
                return;
        part->mirror->slots_wanted--;
        part_set_slot(part, false);
        part_demand(part, NEED_PROBE);
}

static void take_watch(struct part *part, const struct mirror_answer *answer)
{
        struct mirror *mirror = part->mirror;
        bool is_unchanged = index_of(answer) == part->watch_index;
        bool is_early = mirror_now_ms(mirror) - part->watch_begin_ms < mirror->options.wait_ms / 2;

        // A restore ends blocking queries with the answers of the state before it. The rest keeps a
        // source that never blocks from being asked without pause.
        if (is_unchanged && is_early) {
                if (part->kind != MIRROR_SERVICE)
                        sweep_want(mirror, SWEEP_ALL);
                else
                        part_demand(part, NEED_PROBE);
                part_rest(part, REST_UNBLOCKED_MS);
        } else if (index_of(answer) < part->index) {
                part_demand(part, NEED_READ);
                part_rest(part, REST_OLDER_MS);
        } else {
                apply(part, answer);
                if (is_unchanged)
                        yield_slot(part);
        }
}

void part_on_watch(void *arg, const char *error, const struct mirror_answer *answer)
{
        struct part *part = arg;

        part->is_streamed = error == NULL && answer->continues;
        if (!part->is_streamed)
                part->watch = NULL;
        part->read_is_overtaken = true;
        if (error != NULL)
                part_fail(part, error);
        else if (part->is_streamed)
                apply(part, answer);
        else
                take_watch(part, answer);
        mirror_run(part->mirror);
}
