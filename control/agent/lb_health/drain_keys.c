// A server reads the keys from its store. A client's copy of the catalog has no keys, so it keeps
// a blocking query open at its own API, which works with any kind of server.

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/agent/lb_health/internal.h"
#include "control/base/bytes/memory.h"
#include "control/base/dlopen/dlopen.h"
#include "control/base/json/json_read.h"
#include "dataplane/dns/dns_zone_fields.h"
#include "dataplane/plane/plane.h"

#define PREFIX        "lictor/drain/"
#define PREFIX_LENGTH (sizeof(PREFIX) - 1)

#define PAUSE_MS         50u
#define RETRY_MS         1000u
#define QUERY_WAIT       "60s"
#define QUERY_TIMEOUT_MS 90000u
#define QUERY_BODY_MAX   (16u << 20)

struct name_list {
        const char **items;
        size_t count, capacity;
};

static void refresh(uv_timer_t *timer);

static void add_key(struct name_list *names, const char *key)
{
        if (key == NULL || strncmp(key, PREFIX, PREFIX_LENGTH) != 0)
                return;
        ARRAY_RESERVE(names->items, names->count, names->capacity);
        names->items[names->count++] = key + PREFIX_LENGTH;
}

static void publish(struct drain_keys *keys, struct name_list *take_names)
{
        health_source_set_drained(keys->source, take_names->items, take_names->count);
        if (!keys->source->is_ready) {
                keys->source->is_ready = true;
                health_source_touch(keys->source);
        }
        free(take_names->items);
}

void drain_keys_set(struct drain_keys *keys, const json_t *list)
{
        struct name_list names = {0};

        for (size_t i = 0; i < json_array_size(list); i++)
                add_key(&names, json_string_value(json_array_get(list, i)));
        publish(keys, &names);
}

json_t *drain_keys_list(const struct drain_keys *keys)
{
        json_t *list = json_array();

        for (size_t i = 0; i < keys->source->drained_count; i++)
                json_array_append_new(list, json_sprintf(PREFIX "%s", keys->source->drained[i]));
        return list;
}

static void on_key_changed(struct watch *watch)
{
        struct drain_keys *keys = watch->arg;

        uv_timer_start(&keys->timer, refresh, 0, 0);
}

static void read_store(struct drain_keys *keys)
{
        const struct store *store = keys->agent->store;
        const struct kv_record *record;
        struct name_list names = {0};
        struct store_iter it;

        store_kv(store, PREFIX, &it);
        while ((record = store_next_kv(&it)) != NULL)
                add_key(&names, kv_record_entry(record).key);
        publish(keys, &names);
        watch_add(store_watches(store), &keys->watch, STORE_WATCH_KEY, WATCH_PREFIX, PREFIX,
                  PREFIX_LENGTH);
}

// Probes are answered with the keys last known; before the first read, health is unknown.
static void note_failure(struct drain_keys *keys, long status, const char *reason)
{
        if (!keys->is_failing)
                log_warn(keys->agent->log, "agent.health",
                         "cannot read the keys below " PREFIX ": status=%ld error=\"%.200s\"",
                         status, reason);
        keys->is_failing = true;
        keys->index = 0;
        uv_timer_start(&keys->timer, refresh, RETRY_MS, 0);
}

static void on_answer(void *arg, const struct http_call_response *answer)
{
        json_t *list =
            answer->status == 200 ? json_read(answer->body, answer->length, 0, NULL) : NULL;
        struct drain_keys *keys = arg;

        keys->ask = NULL;
        if (list == NULL && answer->status != 404) {
                note_failure(keys, answer->status,
                             answer->status == 0 ? answer->error : answer->body);
                return;
        }
        drain_keys_set(keys, list);
        json_decref(list);
        keys->is_failing = false;
        keys->index = answer->index;
        uv_timer_start(&keys->timer, refresh, PAUSE_MS, 0);
}

static void ask_servers(struct drain_keys *keys)
{
        // A follower's keys are better than none, but may be older than those already read.
        const bool allows_stale = keys->is_failing && !keys->source->is_ready;
        char path[128];
        const struct http_call_spec spec = {.own = &keys->agent->own_api,
                                            .path = path,
                                            .method = "GET",
                                            .token = acl_own_secret(keys->agent, OWN_TOKEN_AGENT),
                                            .timeout_ms = QUERY_TIMEOUT_MS,
                                            .body_max = QUERY_BODY_MAX,
                                            .done = on_answer,
                                            .arg = keys};

        snprintf(path, sizeof(path),
                 "/v1/kv/" PREFIX "?keys&wait=" QUERY_WAIT "&index=%" PRIu64 "%s", keys->index,
                 allows_stale ? "&stale" : "");
        if (http_call_begin(keys->agent->http_client, &spec, &keys->ask) < 0)
                note_failure(keys, 0, dlopen_curl_error());
}

static void refresh(uv_timer_t *timer)
{
        struct drain_keys *keys = timer->data;

        // As for DNS: until the store has caught up, a missing service or key proves nothing.
        if (plane_zone(keys->agent->dataplane)->unready)
                uv_timer_start(timer, refresh, PAUSE_MS, 0);
        else if (keys->agent->server != NULL || keys->agent->follow != NULL)
                read_store(keys);
        else
                ask_servers(keys);
}

void drain_keys_start(struct drain_keys *keys, struct agent *agent, struct health_source *source)
{
        keys->agent = agent;
        keys->source = source;
        keys->watch = (struct watch){.fire = on_key_changed, .arg = keys};
        uv_timer_init(&agent->loop, &keys->timer);
        keys->timer.data = keys;
        refresh(&keys->timer);
}

void drain_keys_freeze(struct drain_keys *keys)
{
        http_call_cancel(keys->ask);
        watch_remove(store_watches(keys->agent->store), &keys->watch);
        keys->ask = NULL;
        uv_timer_stop(&keys->timer);
}

void drain_keys_stop(struct drain_keys *keys)
{
        drain_keys_freeze(keys);
        uv_close((uv_handle_t *)&keys->timer, NULL);
        health_source_set_drained(keys->source, NULL, 0);
}
