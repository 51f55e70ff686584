#include "control/agent/connect/cache.h"

#include <gnutls/crypto.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/connect/connect_internal.h"
#include "control/state/acl/identity.h"

#define CACHE_ENTRIES_MAX 4096
#define UNUSED_MS         (UINT64_C(72) * 3600 * 1000)
// A server that answers without waiting is not asked in a tight loop.
#define UNCHANGED_PAUSE_MS 100

struct cache_entry {
        struct connect *connect;
        const struct connect_cache_kind *kind;
        uint8_t digest[32]; // of the key, whose token must not decide how long a search takes
        json_t *key, *value;
        struct task *keeper;
        uint64_t used_ms;
        TAILQ_HEAD(reader_queue, task) readers;
        TAILQ_ENTRY(cache_entry) entry;
};

static int compare(const void *left, const void *right)
{
        const struct cache_entry *a = left, *b = right;

        return a->kind != b->kind ? strcmp(a->kind->name, b->kind->name)
                                  : memcmp(a->digest, b->digest, sizeof(a->digest));
}

static void free_cache_entry(void *take_cache_entry)
{
        struct cache_entry *cache_entry = take_cache_entry;

        json_decref(cache_entry->key);
        json_decref(cache_entry->value);
        free(cache_entry);
}

void connect_cache_destroy(struct connect *connect)
{
        tdestroy(connect->cache_entries_by_key, free_cache_entry);
}

static void stop_reading(struct task *reader)
{
        struct cache_entry *cache_entry = reader->awaited;

        TAILQ_REMOVE(&cache_entry->readers, reader, waiting);
}

static void wake_readers(struct cache_entry *cache_entry, const char *error)
{
        struct task *reader;

        while ((reader = TAILQ_FIRST(&cache_entry->readers)) != NULL) {
                TAILQ_REMOVE(&cache_entry->readers, reader, waiting);
                task_resume(reader, error, error == NULL ? json_incref(cache_entry->value) : NULL);
        }
}

static void drop(struct cache_entry *take_cache_entry)
{
        struct connect *connect = take_cache_entry->connect;

        task_cancel(take_cache_entry->keeper);
        tdelete(take_cache_entry, &connect->cache_entries_by_key, compare);
        TAILQ_REMOVE(&connect->cache_entries, take_cache_entry, entry);
        connect->cache_entry_count--;
        free_cache_entry(take_cache_entry);
}

// --- The keeper: the task that fetches a mirror's value again and again.

static void fetch(struct task *keeper);

static void on_fetched(struct task *keeper)
{
        struct cache_entry *cache_entry = keeper->data;
        bool has_changed =
            cache_entry->value == NULL || json_schema_int(cache_entry->value, "Index") !=
                                              json_schema_int(keeper->result, "Index");

        json_decref(cache_entry->value);
        cache_entry->value = json_incref(keeper->result);
        json_object_del(keeper->vars, "Failures");
        if (has_changed)
                wake_readers(cache_entry, NULL);
        task_sleep(keeper, has_changed ? 0 : UNCHANGED_PAUSE_MS, 0, fetch);
}

static void on_failed(struct task *keeper)
{
        struct cache_entry *cache_entry = keeper->data;

        if (cache_entry->value == NULL || acl_is_refusal(keeper->error.text)) {
                wake_readers(cache_entry, keeper->error.text);
                drop(cache_entry);
                return;
        }
        if (task_var(keeper, "Failures") == NULL)
                log_warn(keeper->agent->log, "agent.cache",
                         "cannot refresh, serving the last value: type=%s error=\"%s\"",
                         cache_entry->kind->name, keeper->error.text);
        task_back_off(keeper, fetch);
}

static void fetch(struct task *keeper)
{
        struct cache_entry *cache_entry = keeper->data;
        json_t *vars;

        if (TAILQ_EMPTY(&cache_entry->readers) &&
            uv_now(&keeper->agent->loop) - cache_entry->used_ms > UNUSED_MS) {
                drop(cache_entry);
                return;
        }
        vars = json_copy(cache_entry->key);
        if (cache_entry->kind->fetch != NULL) {
                json_object_set(vars, "Previous", cache_entry->value);
                task_run(keeper, cache_entry->kind->fetch, vars, on_fetched);
                return;
        }
        // After a failure the servers may have another history, with smaller indexes.
        if (task_var(keeper, "Failures") == NULL)
                json_object_set(vars, "MinQueryIndex",
                                json_object_get(cache_entry->value, "Index"));
        task_call(keeper, cache_entry->kind->name, vars, on_fetched);
}

static void restart(struct cache_entry *cache_entry)
{
        json_decref(cache_entry->value);
        cache_entry->value = NULL;
        task_cancel(cache_entry->keeper);
        cache_entry->keeper =
            task_start(cache_entry->connect->agent, fetch, json_object(), NULL, NULL);
        cache_entry->keeper->data = cache_entry;
        cache_entry->keeper->on_error = on_failed;
}

// --- Readers.

static bool digest_key(struct cache_entry *cache_entry, const json_t *key)
{
        char *text = json_dumps(key, JSON_COMPACT);
        const bool is_done = text != NULL && gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text),
                                                              cache_entry->digest) == 0;

        free(text);
        return is_done;
}

static struct cache_entry *find(struct connect *connect, const struct connect_cache_kind *kind,
                                const json_t *key)
{
        struct cache_entry wanted = {.kind = kind};
        struct cache_entry **found = digest_key(&wanted, key)
                                         ? tfind(&wanted, &connect->cache_entries_by_key, compare)
                                         : NULL;

        return found != NULL ? *found : NULL;
}

static bool make_room(struct connect *connect)
{
        struct cache_entry *cache_entry = TAILQ_FIRST(&connect->cache_entries);

        if (connect->cache_entry_count < CACHE_ENTRIES_MAX)
                return true;
        while (cache_entry != NULL && !TAILQ_EMPTY(&cache_entry->readers))
                cache_entry = TAILQ_NEXT(cache_entry, entry);
        if (cache_entry == NULL)
                return false;
        drop(cache_entry);
        return true;
}

static struct cache_entry *create(struct connect *connect, const struct connect_cache_kind *kind,
                                  json_t *key)
{
        struct cache_entry *cache_entry = make_room(connect) ? malloc(sizeof(*cache_entry)) : NULL;

        if (cache_entry == NULL)
                return NULL;
        *cache_entry =
            (struct cache_entry){.connect = connect, .kind = kind, .key = json_incref(key)};
        if (!digest_key(cache_entry, key) ||
            tsearch(cache_entry, &connect->cache_entries_by_key, compare) == NULL) {
                free_cache_entry(cache_entry);
                return NULL;
        }
        TAILQ_INIT(&cache_entry->readers);
        TAILQ_INSERT_TAIL(&connect->cache_entries, cache_entry, entry);
        connect->cache_entry_count++;
        restart(cache_entry);
        return cache_entry;
}

// A reader without a value to return stays until the fetch ends, which has its own time limit.
static void on_wait_over(uv_timer_t *timer)
{
        struct task *reader = timer->data;
        struct cache_entry *cache_entry = reader->awaited;

        if (cache_entry->value == NULL)
                return;
        stop_reading(reader);
        task_resume(reader, NULL, json_incref(cache_entry->value));
}

void connect_cache_read(struct task *task, const struct connect_cache_query *query,
                        task_step_fn next)
{
        const struct connect_cache_kind *kind = query->kind;
        struct connect *connect = task->connect;
        struct cache_entry *cache_entry = find(connect, kind, query->take_key);
        bool is_hit;

        if (cache_entry == NULL)
                cache_entry = create(connect, kind, query->take_key);
        json_decref(query->take_key);
        // The reader may have been the keeper of the mirror that made room.
        if (task->has_ended)
                return;
        if (cache_entry == NULL) {
                task_resume(task, CONNECT_LIMITED_TEXT, NULL);
                return;
        }
        cache_entry->used_ms = uv_now(&task->agent->loop);
        TAILQ_REMOVE(&connect->cache_entries, cache_entry, entry);
        TAILQ_INSERT_TAIL(&connect->cache_entries, cache_entry, entry);
        if (query->min_index == 0 && cache_entry->value != NULL && kind->is_outdated != NULL &&
            kind->is_outdated(task->agent, cache_entry->key, cache_entry->value))
                restart(cache_entry);
        is_hit = cache_entry->value != NULL &&
                 (query->min_index == 0 ||
                  (uint64_t)json_schema_int(cache_entry->value, "Index") > query->min_index);
        json_object_set(task->vars, "Hit", json_boolean(is_hit));
        task->awaited = cache_entry;
        task_suspend(task, stop_reading, next);
        TAILQ_INSERT_TAIL(&cache_entry->readers, task, waiting);
        uv_timer_start(&task->timer, on_wait_over, is_hit ? 0 : query->wait_ms, 0);
}

const json_t *connect_cache_peek(struct agent *agent, const struct connect_cache_kind *kind,
                                 json_t *take_key)
{
        const struct cache_entry *cache_entry = find(agent->connect, kind, take_key);

        json_decref(take_key);
        return cache_entry != NULL ? cache_entry->value : NULL;
}
