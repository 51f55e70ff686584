#include "control/agent/connect/cache.h"

#include <gnutls/crypto.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/connect/connect_internal.h"
#include "control/state/acl/identity.h"

#define MIRRORS_MAX 4096
#define UNUSED_MS   (UINT64_C(72) * 3600 * 1000)
// A server that answers without waiting is not asked in a tight loop.
#define UNCHANGED_PAUSE_MS 100

struct mirror {
        struct connect *connect;
        const struct mirror_kind *kind;
        uint8_t digest[32]; // of the key, whose token must not decide how long a search takes
        json_t *key, *value;
        struct task *keeper;
        uint64_t used_ms;
        TAILQ_HEAD(reader_queue, task) readers;
        TAILQ_ENTRY(mirror) entry;
};

static int compare(const void *left, const void *right)
{
        const struct mirror *a = left, *b = right;

        return a->kind != b->kind ? strcmp(a->kind->name, b->kind->name)
                                  : memcmp(a->digest, b->digest, sizeof(a->digest));
}

static void free_mirror(void *take_mirror)
{
        struct mirror *mirror = take_mirror;

        json_decref(mirror->key);
        json_decref(mirror->value);
        free(mirror);
}

void mirrors_destroy(struct connect *connect)
{
        tdestroy(connect->mirrors_by_key, free_mirror);
}

static void stop_reading(struct task *reader)
{
        struct mirror *mirror = reader->awaited;

        TAILQ_REMOVE(&mirror->readers, reader, waiting);
}

static void wake_readers(struct mirror *mirror, const char *error)
{
        struct task *reader;

        while ((reader = TAILQ_FIRST(&mirror->readers)) != NULL) {
                TAILQ_REMOVE(&mirror->readers, reader, waiting);
                task_resume(reader, error, error == NULL ? json_incref(mirror->value) : NULL);
        }
}

static void drop(struct mirror *take_mirror)
{
        struct connect *connect = take_mirror->connect;

        task_cancel(take_mirror->keeper);
        tdelete(take_mirror, &connect->mirrors_by_key, compare);
        TAILQ_REMOVE(&connect->mirrors, take_mirror, entry);
        connect->mirror_count--;
        free_mirror(take_mirror);
}

// --- The keeper: the task that fetches a mirror's value again and again.

static void fetch(struct task *keeper);

static void on_fetched(struct task *keeper)
{
        struct mirror *mirror = keeper->data;
        bool has_changed = mirror->value == NULL || json_schema_int(mirror->value, "Index") !=
                                                        json_schema_int(keeper->result, "Index");

        json_decref(mirror->value);
        mirror->value = json_incref(keeper->result);
        json_object_del(keeper->vars, "Failures");
        if (has_changed)
                wake_readers(mirror, NULL);
        task_sleep(keeper, has_changed ? 0 : UNCHANGED_PAUSE_MS, 0, fetch);
}

static void on_failed(struct task *keeper)
{
        struct mirror *mirror = keeper->data;

        if (mirror->value == NULL || acl_is_refusal(keeper->error.text)) {
                wake_readers(mirror, keeper->error.text);
                drop(mirror);
                return;
        }
        if (task_var(keeper, "Failures") == NULL)
                log_warn(keeper->agent->log, "agent.cache",
                         "cannot refresh, serving the last value: type=%s error=\"%s\"",
                         mirror->kind->name, keeper->error.text);
        task_back_off(keeper, fetch);
}

static void fetch(struct task *keeper)
{
        struct mirror *mirror = keeper->data;
        json_t *vars;

        if (TAILQ_EMPTY(&mirror->readers) &&
            uv_now(&keeper->agent->loop) - mirror->used_ms > UNUSED_MS) {
                drop(mirror);
                return;
        }
        vars = json_copy(mirror->key);
        if (mirror->kind->fetch != NULL) {
                json_object_set(vars, "Previous", mirror->value);
                task_run(keeper, mirror->kind->fetch, vars, on_fetched);
                return;
        }
        // After a failure the servers may have another history, with smaller indexes.
        if (task_var(keeper, "Failures") == NULL)
                json_object_set(vars, "MinQueryIndex", json_object_get(mirror->value, "Index"));
        task_call(keeper, mirror->kind->name, vars, on_fetched);
}

static void restart(struct mirror *mirror)
{
        json_decref(mirror->value);
        mirror->value = NULL;
        task_cancel(mirror->keeper);
        mirror->keeper = task_start(mirror->connect->agent, fetch, json_object(), NULL, NULL);
        mirror->keeper->data = mirror;
        mirror->keeper->on_error = on_failed;
}

// --- Readers.

static bool digest_key(struct mirror *mirror, const json_t *key)
{
        char *text = json_dumps(key, JSON_COMPACT);
        const bool is_done = text != NULL && gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text),
                                                              mirror->digest) == 0;

        free(text);
        return is_done;
}

static struct mirror *find(struct connect *connect, const struct mirror_kind *kind,
                           const json_t *key)
{
        struct mirror wanted = {.kind = kind};
        struct mirror **found =
            digest_key(&wanted, key) ? tfind(&wanted, &connect->mirrors_by_key, compare) : NULL;

        return found != NULL ? *found : NULL;
}

static bool make_room(struct connect *connect)
{
        struct mirror *mirror = TAILQ_FIRST(&connect->mirrors);

        if (connect->mirror_count < MIRRORS_MAX)
                return true;
        while (mirror != NULL && !TAILQ_EMPTY(&mirror->readers))
                mirror = TAILQ_NEXT(mirror, entry);
        if (mirror == NULL)
                return false;
        drop(mirror);
        return true;
}

static struct mirror *create(struct connect *connect, const struct mirror_kind *kind, json_t *key)
{
        struct mirror *mirror = make_room(connect) ? malloc(sizeof(*mirror)) : NULL;

        if (mirror == NULL)
                return NULL;
        *mirror = (struct mirror){.connect = connect, .kind = kind, .key = json_incref(key)};
        if (!digest_key(mirror, key) ||
            tsearch(mirror, &connect->mirrors_by_key, compare) == NULL) {
                free_mirror(mirror);
                return NULL;
        }
        TAILQ_INIT(&mirror->readers);
        TAILQ_INSERT_TAIL(&connect->mirrors, mirror, entry);
        connect->mirror_count++;
        restart(mirror);
        return mirror;
}

// A reader without a value to return stays until the fetch ends, which has its own time limit.
static void on_wait_over(uv_timer_t *timer)
{
        struct task *reader = timer->data;
        struct mirror *mirror = reader->awaited;

        if (mirror->value == NULL)
                return;
        stop_reading(reader);
        task_resume(reader, NULL, json_incref(mirror->value));
}

void mirror_read(struct task *task, const struct mirror_query *query, task_step_fn next)
{
        const struct mirror_kind *kind = query->kind;
        struct connect *connect = task->connect;
        struct mirror *mirror = find(connect, kind, query->take_key);
        bool is_hit;

        if (mirror == NULL)
                mirror = create(connect, kind, query->take_key);
        json_decref(query->take_key);
        // The reader may have been the keeper of the mirror that made room.
        if (task->has_ended)
                return;
        if (mirror == NULL) {
                task_resume(task, CONNECT_LIMITED_TEXT, NULL);
                return;
        }
        mirror->used_ms = uv_now(&task->agent->loop);
        TAILQ_REMOVE(&connect->mirrors, mirror, entry);
        TAILQ_INSERT_TAIL(&connect->mirrors, mirror, entry);
        if (query->min_index == 0 && mirror->value != NULL && kind->is_outdated != NULL &&
            kind->is_outdated(task->agent, mirror->key, mirror->value))
                restart(mirror);
        is_hit = mirror->value != NULL &&
                 (query->min_index == 0 ||
                  (uint64_t)json_schema_int(mirror->value, "Index") > query->min_index);
        json_object_set(task->vars, "Hit", json_boolean(is_hit));
        task->awaited = mirror;
        task_suspend(task, stop_reading, next);
        TAILQ_INSERT_TAIL(&mirror->readers, task, waiting);
        uv_timer_start(&task->timer, on_wait_over, is_hit ? 0 : query->wait_ms, 0);
}

const json_t *mirror_peek(struct agent *agent, const struct mirror_kind *kind, json_t *take_key)
{
        const struct mirror *mirror = find(agent->connect, kind, take_key);

        json_decref(take_key);
        return mirror != NULL ? mirror->value : NULL;
}
