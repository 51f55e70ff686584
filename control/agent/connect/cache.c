#include "control/agent/connect/cache.h"

#include <gnutls/crypto.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/connect/connect_internal.h"
#include "control/agent/task/remote_watch.h"

#define CACHE_ENTRIES_MAX 4096
#define UNUSED_MS         (UINT64_C(72) * 3600 * 1000)
// A server that answers without waiting is not asked in a tight loop.
#define UNCHANGED_PAUSE_MS 100

struct cache_entry {
        struct connect *connect;
        const struct connect_cache_kind *kind;
        uint8_t digest[32]; // of the key, whose token must not decide how long a search takes
        json_t *key, *value;
        struct task *watch;
        uint64_t used_ms;
        TAILQ_HEAD(reader_queue, task) readers;
        TAILQ_ENTRY(cache_entry) link;
};

static int compare(const void *left, const void *right)
{
        const struct cache_entry *a = left, *b = right;

        return a->kind != b->kind ? strcmp(a->kind->name, b->kind->name)
                                  : memcmp(a->digest, b->digest, sizeof(a->digest));
}

static void free_entry(void *take_entry)
{
        struct cache_entry *entry = take_entry;

        json_decref(entry->key);
        json_decref(entry->value);
        free(entry);
}

void connect_cache_destroy(struct connect *connect)
{
        tdestroy(connect->cache_entries_by_key, free_entry);
}

static void stop_reading(struct task *reader)
{
        struct cache_entry *entry = reader->awaited;

        TAILQ_REMOVE(&entry->readers, reader, waiting);
}

static void wake_readers(struct cache_entry *entry, const struct error *error)
{
        struct task *reader;

        while ((reader = TAILQ_FIRST(&entry->readers)) != NULL) {
                TAILQ_REMOVE(&entry->readers, reader, waiting);
                task_resume(reader, error, error == NULL ? json_incref(entry->value) : NULL);
        }
}

static void drop(struct cache_entry *take_entry)
{
        struct connect *connect = take_entry->connect;

        task_cancel(take_entry->watch);
        tdelete(take_entry, &connect->cache_entries_by_key, compare);
        TAILQ_REMOVE(&connect->cache_entries, take_entry, link);
        connect->cache_entry_count--;
        free_entry(take_entry);
}

// --- Refreshing: a watch keeps each entry's value current.

static void on_fetched(struct task *watch)
{
        struct cache_entry *entry = watch->data;
        bool has_changed = entry->value == NULL || json_schema_int(entry->value, "Index") !=
                                                       json_schema_int(watch->result, "Index");

        json_decref(entry->value);
        entry->value = json_incref(watch->result);
        if (has_changed)
                wake_readers(entry, NULL);
        remote_watch_again(watch, json_schema_int(watch->result, "Index"));
}

static void on_failed(struct task *watch)
{
        struct cache_entry *entry = watch->data;

        if (entry->value == NULL || error_is_acl_refusal(&watch->error)) {
                wake_readers(entry, &watch->error);
                drop(entry);
                return;
        }
        if (task_var(watch, "Failures") == NULL)
                log_warn(watch->agent->log, "agent.cache",
                         "cannot refresh, serving the last value: type=%s error=\"%s\"",
                         entry->kind->name, watch->error.text);
}

static void fetch(struct task *watch)
{
        struct cache_entry *entry = watch->data;
        json_t *vars;

        if (TAILQ_EMPTY(&entry->readers) &&
            uv_now(&watch->agent->loop) - entry->used_ms > UNUSED_MS) {
                drop(entry);
                return;
        }
        vars = json_copy(entry->key);
        if (entry->kind->fetch != NULL) {
                json_object_set(vars, "Previous", entry->value);
                task_run(watch, entry->kind->fetch, vars, on_fetched);
                return;
        }
        json_object_set(vars, "MinQueryIndex", task_var(watch, "Index"));
        connect_call(watch, entry->kind->name, vars, on_fetched);
}

static const struct remote_watch refresh = {fetch, on_failed, .idle_ms = UNCHANGED_PAUSE_MS};

static void restart(struct cache_entry *entry)
{
        json_decref(entry->value);
        entry->value = NULL;
        task_cancel(entry->watch);
        entry->watch = remote_watch_start(entry->connect->agent, &refresh, json_object(), entry);
}

// --- Readers.

static bool digest_key(struct cache_entry *entry, const json_t *key)
{
        char *text = json_dumps(key, JSON_COMPACT);
        const bool is_done = text != NULL && gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text),
                                                              entry->digest) == 0;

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
        struct cache_entry *entry = TAILQ_FIRST(&connect->cache_entries);

        if (connect->cache_entry_count < CACHE_ENTRIES_MAX)
                return true;
        while (entry != NULL && !TAILQ_EMPTY(&entry->readers))
                entry = TAILQ_NEXT(entry, link);
        if (entry == NULL)
                return false;
        drop(entry);
        return true;
}

static struct cache_entry *create(struct connect *connect, const struct connect_cache_kind *kind,
                                  json_t *key)
{
        struct cache_entry *entry = make_room(connect) ? malloc(sizeof(*entry)) : NULL;

        if (entry == NULL)
                return NULL;
        *entry = (struct cache_entry){.connect = connect, .kind = kind, .key = json_incref(key)};
        if (!digest_key(entry, key) ||
            tsearch(entry, &connect->cache_entries_by_key, compare) == NULL) {
                free_entry(entry);
                return NULL;
        }
        TAILQ_INIT(&entry->readers);
        TAILQ_INSERT_TAIL(&connect->cache_entries, entry, link);
        connect->cache_entry_count++;
        restart(entry);
        return entry;
}

// A reader without a value to return stays until the fetch ends, which has its own time limit.
static void on_wait_over(uv_timer_t *timer)
{
        struct task *reader = timer->data;
        struct cache_entry *entry = reader->awaited;

        if (entry->value == NULL)
                return;
        stop_reading(reader);
        task_resume(reader, NULL, json_incref(entry->value));
}

void connect_cache_read(struct task *task, const struct connect_cache_query *query,
                        task_step_fn next)
{
        const struct connect_cache_kind *kind = query->kind;
        struct connect *connect = task->agent->connect;
        struct cache_entry *entry = find(connect, kind, query->take_key);
        bool is_hit;

        if (entry == NULL)
                entry = create(connect, kind, query->take_key);
        json_decref(query->take_key);
        // The reader may have been the watch of the entry that was evicted.
        if (task->has_ended)
                return;
        if (entry == NULL) {
                task_resume(task, error_of(ERROR_CA_RATE), NULL);
                return;
        }
        entry->used_ms = uv_now(&task->agent->loop);
        TAILQ_REMOVE(&connect->cache_entries, entry, link);
        TAILQ_INSERT_TAIL(&connect->cache_entries, entry, link);
        if (query->min_index == 0 && entry->value != NULL && kind->is_outdated != NULL &&
            kind->is_outdated(task->agent, entry->key, entry->value))
                restart(entry);
        is_hit = entry->value != NULL &&
                 (query->min_index == 0 ||
                  (uint64_t)json_schema_int(entry->value, "Index") > query->min_index);
        json_object_set(task->vars, "Hit", json_boolean(is_hit));
        task->awaited = entry;
        task_suspend(task, stop_reading, next);
        TAILQ_INSERT_TAIL(&entry->readers, task, waiting);
        uv_timer_start(&task->timer, on_wait_over, is_hit ? 0 : query->wait_ms, 0);
}

const json_t *connect_cache_peek(struct agent *agent, const struct connect_cache_kind *kind,
                                 json_t *take_key)
{
        const struct cache_entry *entry = find(agent->connect, kind, take_key);

        json_decref(take_key);
        return entry != NULL ? entry->value : NULL;
}
