// When a part of the catalog is asked for.

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/dlopen/dlopen.h"
#include "control/cluster/consul_mirror/mirror_internal.h"

#define READERS_MAX 4u /* services being read at a time */
#define PROBERS_MAX 2u /* probes leave readers to the services that are known to have changed */
/* Consul lengthens a wait by up to this fraction. */
#define WAIT_JITTER 16u

struct part *part_create(struct mirror *mirror, enum mirror_kind kind, const char *name)
{
        size_t len = strlen(name);
        struct part *part = memory_get_zeroed(1, sizeof(*part) + len + 1);

        part->mirror = mirror;
        part->kind = kind;
        part->rest.owner = part;
        part->is_missing = true;
        mirror->missing_count++;
        text_put_lower((uint8_t *)part->name, name);
        if (kind == MIRROR_SERVICE)
                btree_set(mirror->services, (const uint8_t *)part->name, len, part);
        part_demand(part, NEED_READ);
        return part;
}

static void set_queue(struct part *part, struct part_queue *queue)
{
        if (part->queue == queue)
                return;
        if (part->queue != NULL)
                TAILQ_REMOVE(part->queue, part, entry);
        if (queue != NULL)
                TAILQ_INSERT_TAIL(queue, part, entry);
        part->queue = queue;
}

void part_destroy(struct part *take_part)
{
        struct mirror *mirror = take_part->mirror;

        if (take_part->read != NULL) {
                mirror->options.source.cancel(take_part->read);
                mirror->reader_count -= take_part->kind == MIRROR_SERVICE;
        }
        part_unwatch(take_part);
        part_set_slot(take_part, false);
        set_queue(take_part, NULL);
        sweep_release(take_part);
        timer_heap_clear(&mirror->rests, &take_part->rest);
        mirror->missing_count -= take_part->is_missing;
        if (take_part->kind == MIRROR_SERVICE)
                btree_remove(mirror->services, (const uint8_t *)take_part->name,
                             strlen(take_part->name));
        free(take_part);
}

struct part *part_find(const struct mirror *mirror, const char *name)
{
        size_t len = strlen(name);
        uint8_t *key = memory_get(len);
        struct part *part;

        text_put_lower(key, name);
        part = btree_get(mirror->services, key, len);
        free(key);
        return part;
}

struct part *part_ensure(struct mirror *mirror, const char *name)
{
        struct part *part = part_find(mirror, name);

        return part != NULL ? part : part_create(mirror, MIRROR_SERVICE, name);
}

void parts_begin(const struct mirror *mirror, struct btree_cursor *cursor)
{
        btree_seek_prefix(mirror->services, (const uint8_t *)"", 0, cursor);
}

struct part *parts_next(struct btree_cursor *cursor)
{
        return btree_cursor_next(cursor, NULL, NULL);
}

void part_rest(struct part *part, uint64_t delay_ms)
{
        timer_heap_set(&part->mirror->rests, &part->rest, mirror_now_ms(part->mirror) + delay_ms);
}

void part_demand(struct part *part, enum part_need need)
{
        if (need > part->need)
                part->need = need;
        if (need == NEED_READ && part->behind_since_ms == 0)
                part->behind_since_ms = mirror_now_ms(part->mirror);
        // A service keeps its rest, which is short; so does whatever has failed.
        if (part->rest.slot == 0 || (part->kind != MIRROR_SERVICE && part->failures == 0))
                part_rest(part, 0);
}

void part_unwatch(struct part *part)
{
        if (part->watch != NULL)
                part->mirror->options.source.cancel(part->watch);
        part->watch = NULL;
        part->is_streamed = false;
}

void part_set_slot(struct part *part, bool wanted)
{
        struct mirror *mirror = part->mirror;
        size_t *left = mirror->options.watches_left;

        if (wanted && !part->has_slot && *left > 0) {
                --*left;
                mirror->slot_count++;
                part->has_slot = true;
        } else if (!wanted && part->has_slot) {
                ++*left;
                mirror->slot_count--;
                part->has_slot = false;
        }
}

// --- Calls.

// The leader is preferred, as other servers apply changes later. After a failure either may be the
// one that can answer, so they take turns.
static struct mirror_request request_of(struct part *part)
{
        return (struct mirror_request){.kind = part->kind,
                                       .service = part->name,
                                       .timeout_ms = MIRROR_ANSWER_MS,
                                       .stale = !part->mirror->known_leader ||
                                                (part->failures > 0 && part->failures % 2 == 0),
                                       .arg = part};
}

static void begin_read(struct part *part)
{
        const struct mirror_source *source = &part->mirror->options.source;
        struct mirror_request request = request_of(part);

        request.is_probe = part->need == NEED_PROBE;
        request.done = request.is_probe ? part_on_probe : part_on_read;
        // A stream is read again by opening another.
        if (part->is_streamed && !request.is_probe)
                part_unwatch(part);
        set_queue(part, NULL);
        part->need = NEED_NOTHING;
        part->read_is_probe = request.is_probe;
        part->read_begin_ms = mirror_now_ms(part->mirror);
        part->read_is_stale = request.stale;
        part->read_is_owed = part->is_owed;
        part->read_is_overtaken = false;
        part->read = source->ask(source->arg, &request);
        if (part->read == NULL)
                part_fail(part, dlopen_curl_error());
        else
                part->mirror->reader_count += part->kind == MIRROR_SERVICE;
}

void part_watch(struct part *part, uint64_t index)
{
        const struct mirror_options *options = &part->mirror->options;
        struct mirror_request request = request_of(part);

        request.index = index;
        request.wait_ms = options->wait_ms;
        request.timeout_ms += request.wait_ms + request.wait_ms / WAIT_JITTER;
        request.done = part_on_watch;
        part->watch_index = index;
        part->watch_begin_ms = mirror_now_ms(part->mirror);
        part->watch = options->source.ask(options->source.arg, &request);
        if (part->watch == NULL)
                part_fail(part, dlopen_curl_error());
}

// A list alone removes no instance: the service itself has to answer that it has none.
static bool is_extinct(const struct part *part)
{
        struct store_iter it;

        if (part->kind != MIRROR_SERVICE || part->is_listed)
                return false;
        store_instances(part->mirror->options.store, part->name, &it);
        return store_next_service(&it) == NULL;
}

static void advance(struct part *part)
{
        struct mirror *mirror = part->mirror;
        bool is_list = part->kind != MIRROR_SERVICE;

        if (part->read != NULL)
                return;
        // take_nodes_probe begins their watch.
        if (part->kind == MIRROR_NODES && part->watch == NULL && part->need == NEED_NOTHING)
                part->need = NEED_PROBE;
        if (is_extinct(part) && (part->watch == NULL || part->is_streamed))
                part_destroy(part);
        else if (part->need != NEED_NOTHING && is_list)
                begin_read(part);
        else if (part->need != NEED_NOTHING)
                set_queue(part, part->need == NEED_READ ? &mirror->reads : &mirror->probes);
        else if (part->watch == NULL && (is_list || part->has_slot))
                part_watch(part, part->index);
}

static struct part *next_to_read(const struct mirror *mirror)
{
        if (mirror->reader_count < READERS_MAX && !TAILQ_EMPTY(&mirror->reads))
                return TAILQ_FIRST(&mirror->reads);
        return mirror->reader_count < PROBERS_MAX ? TAILQ_FIRST(&mirror->probes) : NULL;
}

uint64_t parts_run(struct mirror *mirror)
{
        uint64_t now_ms = mirror_now_ms(mirror), next_ms;
        struct deadline *due;
        struct part *part;

        while ((due = timer_heap_first(&mirror->rests)) != NULL && due->at_ms <= now_ms) {
                timer_heap_clear(&mirror->rests, due);
                advance(due->owner);
        }
        while (now_ms >= mirror->readers_hold_ms && (part = next_to_read(mirror)) != NULL)
                begin_read(part);
        due = timer_heap_first(&mirror->rests);
        next_ms = now_ms < mirror->readers_hold_ms ? mirror->readers_hold_ms : UINT64_MAX;
        return due != NULL && due->at_ms < next_ms ? due->at_ms : next_ms;
}
