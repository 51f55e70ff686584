#include "control/cluster/feed/feed_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/feed/feed_codec.h"
#include "control/cluster/feed/snapshot_load.h"

#define RETRY_MS     20u
#define RETRY_MAX_MS 2000u
/* The longest wait for the copy to catch up. */
#define WAIT_MS 2000u
/* Changes held while a snapshot is taken in: some seconds of them at a server's highest rate. */
#define HELD_BYTES_MAX (256u << 20)

/* A reader that waits for the copy to catch up. */
struct waiter {
        struct feed_client *feed_client;
        struct waiter *next, **prev;
        struct relay_call *call; /* asks for the index; NULL: answered */
        uint64_t index;          /* to wait for, once answered */
        uint64_t deadline_ms;
        feed_client_ready_fn done;
        void *arg;
};

/* An item that came while a snapshot was being taken in. */
struct held_item {
        struct held_item *next;
        size_t len;
        uint8_t bytes[];
};

struct feed_client {
        struct feed_client_options options;
        struct snapshot_load *snapshot_load;
        struct feed_item snapshot; /* the one being taken in, but for its bytes */
        struct held_item *held, **held_end;
        size_t held_len;         /* in bytes */
        struct relay_call *call; /* NULL: it is to be tried again */
        uint64_t cluster_id, index;
        uint64_t heard_ms, contact_ms;
        bool current; /* in this call the copy has caught up with its server */
        bool known_leader, ever;
        bool based; /* the store holds the state at index, from a snapshot on */
        unsigned failures;
        uint64_t snapshots, deltas;
        struct waiter *waiters;
        uv_timer_t retry, wait;
        unsigned handles_open;
};

static void follow(struct feed_client *feed_client);

// --- Waiting.

static void finish_waiter(struct waiter *take_waiter, const char *error)
{
        feed_client_ready_fn done = take_waiter->done;
        void *arg = take_waiter->arg;

        *take_waiter->prev = take_waiter->next;
        if (take_waiter->next != NULL)
                take_waiter->next->prev = take_waiter->prev;
        if (take_waiter->call != NULL)
                relay_cancel(take_waiter->call);
        free(take_waiter);
        done(arg, error);
}

static void tell_waiters(struct feed_client *feed_client)
{
        uint64_t now_ms = uv_now(feed_client->options.loop);
        struct waiter *next;

        for (struct waiter *waiter = feed_client->waiters; waiter != NULL; waiter = next) {
                next = waiter->next;
                if (waiter->call == NULL && feed_client->current &&
                    feed_client->index >= waiter->index)
                        finish_waiter(waiter, NULL);
                else if (now_ms >= waiter->deadline_ms)
                        finish_waiter(waiter, "the copy of the catalog is out of date");
        }
        if (feed_client->waiters == NULL)
                uv_timer_stop(&feed_client->wait);
}

static void on_wait(uv_timer_t *timer)
{
        tell_waiters(timer->data);
}

static void on_index(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct waiter *waiter = arg;
        struct feed_client *feed_client = waiter->feed_client;
        struct relay_index index;

        waiter->call = NULL;
        if (error != RELAY_OK) {
                finish_waiter(waiter, relay_error_of(error, true)->text);
        } else if (relay_index_decode(bytes, len, &index) < 0 || index.error[0] != '\0') {
                finish_waiter(waiter, "the server cannot be read");
        } else {
                waiter->index = index.catalog_index;
                tell_waiters(feed_client);
        }
}

void feed_client_wait(struct feed_client *feed_client, feed_client_ready_fn done, void *arg)
{
        const struct relay_question question = {
            .kind = RELAY_INDEX, .datacenter = "", .repeatable = true, .unlimited = true};
        struct waiter *waiter = calloc(1, sizeof(*waiter));

        if (waiter == NULL) {
                done(arg, "out of memory");
                return;
        }
        *waiter = (struct waiter){.feed_client = feed_client,
                                  .next = feed_client->waiters,
                                  .prev = &feed_client->waiters,
                                  .deadline_ms = uv_now(feed_client->options.loop) + WAIT_MS,
                                  .done = done,
                                  .arg = arg};
        if (waiter->next != NULL)
                waiter->next->prev = &waiter->next;
        feed_client->waiters = waiter;
        waiter->call = relay_start(feed_client->options.relay, &question,
                                   &(struct relay_events){.arg = waiter, .done = on_index});
        if (waiter->call == NULL)
                finish_waiter(waiter, "out of memory");
        else if (!uv_is_active((uv_handle_t *)&feed_client->wait))
                uv_timer_start(&feed_client->wait, on_wait, WAIT_MS / 4, WAIT_MS / 4);
}

// --- Following.

static void on_retry(uv_timer_t *timer)
{
        follow(timer->data);
}

static void drop_held(struct feed_client *feed_client)
{
        struct held_item *item;

        while ((item = feed_client->held) != NULL) {
                feed_client->held = item->next;
                free(item);
        }
        feed_client->held_end = &feed_client->held;
        feed_client->held_len = 0;
}

static void try_again(struct feed_client *feed_client)
{
        uint64_t delay_ms = RETRY_MAX_MS;

        feed_client->call = NULL;
        feed_client->current = false;
        drop_held(feed_client);
        if (feed_client->failures < 16 && (uint64_t)RETRY_MS << feed_client->failures < delay_ms)
                delay_ms = (uint64_t)RETRY_MS << feed_client->failures;
        feed_client->failures++;
        // Spread at random, so that a lost server's agents do not all come to the next one at once.
        uv_timer_start(&feed_client->retry, on_retry,
                       delay_ms / 2 + uv_hrtime() / 1000 % (delay_ms / 2 + 1), 0);
}

static void begin_anew(struct feed_client *feed_client, const char *what)
{
        log_warn(feed_client->options.log, "client", "following the catalog anew: reason=\"%s\"",
                 what);
        relay_cancel(feed_client->call);
        feed_client->index = 0;
        feed_client->based = false;
        try_again(feed_client);
}

static void become_current(struct feed_client *feed_client)
{
        feed_client->failures = 0;
        feed_client->ever = true;
        if (feed_client->current)
                return;
        feed_client->current = true;
        log_info(feed_client->options.log, "client", "following the catalog: index=%llu",
                 (unsigned long long)feed_client->index);
        if (feed_client->options.synced != NULL)
                feed_client->options.synced(feed_client->options.arg);
}

static void take_snapshot(struct feed_client *feed_client, const struct feed_item *item)
{
        if (snapshot_load_begin(feed_client->snapshot_load, item->bytes, item->len) < 0) {
                begin_anew(feed_client, "no memory for a snapshot");
                return;
        }
        feed_client->snapshot = *item;
        feed_client->snapshot.bytes = NULL;
}

static void take_delta(struct feed_client *feed_client, const struct feed_item *item)
{
        // A server that is behind repeats changes that are known.
        if (item->index <= feed_client->index)
                return;
        if (item->before > feed_client->index) {
                begin_anew(feed_client, "a change is missing");
                return;
        }
        if (feed_rows_apply(feed_client->options.store, item->index, item->bytes, item->len) < 0) {
                begin_anew(feed_client, "a change that does not fit");
                return;
        }
        feed_client->deltas++;
        feed_client->index = item->index;
}

// The copy is current when it goes on from a known state and the server is not behind it.
static void take_beat(struct feed_client *feed_client, const struct feed_item *item)
{
        feed_client->contact_ms = item->contact_ms;
        feed_client->known_leader = item->known_leader;
        if (feed_client->based && item->index >= feed_client->index)
                become_current(feed_client);
}

static void take_item(struct feed_client *feed_client, const uint8_t *bytes, size_t len)
{
        struct feed_item item;

        if (feed_item_decode(bytes, len, &item) < 0)
                begin_anew(feed_client, "bytes that no server sends");
        else if (item.kind == FEED_SNAPSHOT)
                take_snapshot(feed_client, &item);
        else if (!feed_client->based && item.kind == FEED_DELTA)
                begin_anew(feed_client, "a change of an unknown state");
        else if (item.kind == FEED_DELTA)
                take_delta(feed_client, &item);
        else
                take_beat(feed_client, &item);
}

static void hold_item(struct feed_client *feed_client, const uint8_t *bytes, size_t len)
{
        struct held_item *item = NULL;

        if (feed_client->held_len + len <= HELD_BYTES_MAX)
                item = malloc(sizeof(*item) + len);
        if (item == NULL) {
                begin_anew(feed_client, "too many changes while a snapshot was taken in");
                return;
        }
        item->next = NULL;
        item->len = len;
        memcpy(item->bytes, bytes, len);
        *feed_client->held_end = item;
        feed_client->held_end = &item->next;
        feed_client->held_len += len;
}

static void take_held(struct feed_client *feed_client)
{
        struct held_item *item;

        while ((item = feed_client->held) != NULL &&
               !snapshot_load_is_busy(feed_client->snapshot_load)) {
                feed_client->held = item->next;
                if (item->next == NULL)
                        feed_client->held_end = &feed_client->held;
                feed_client->held_len -= item->len;
                take_item(feed_client, item->bytes, item->len);
                free(item);
        }
}

static void on_item(void *arg, const uint8_t *bytes, size_t len)
{
        struct feed_client *feed_client = arg;

        feed_client->heard_ms = uv_now(feed_client->options.loop);
        if (snapshot_load_is_busy(feed_client->snapshot_load))
                hold_item(feed_client, bytes, len);
        else
                take_item(feed_client, bytes, len);
        tell_waiters(feed_client);
}

static void on_taken_in(void *arg, int result)
{
        struct feed_client *feed_client = arg;

        if (result < 0 && feed_client->call != NULL) {
                begin_anew(feed_client, "a snapshot that cannot be read");
                return;
        }
        if (result == 0) {
                feed_client->snapshots++;
                feed_client->cluster_id = feed_client->snapshot.cluster_id;
                feed_client->index = feed_client->snapshot.index;
                feed_client->based = true;
        }
        if (feed_client->call == NULL) {
                follow(feed_client);
                return;
        }
        become_current(feed_client);
        take_held(feed_client);
        tell_waiters(feed_client);
}

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct feed_client *feed_client = arg;

        bool was_current = feed_client->current;

        (void)bytes;
        (void)len;
        if (was_current)
                log_warn(feed_client->options.log, "client", "the server followed is gone: %s",
                         error != RELAY_OK ? relay_error_of(error, true)->text
                                           : "it ended the stream");
        try_again(feed_client);
        if (was_current && feed_client->options.lost != NULL)
                feed_client->options.lost(feed_client->options.arg);
}

static void follow(struct feed_client *feed_client)
{
        struct feed_request request = {feed_client->cluster_id, feed_client->index, ""};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct relay_question question = {
            .kind = RELAY_FOLLOW, .datacenter = "", .unlimited = true};

        uv_timer_stop(&feed_client->retry);
        // The copy goes on from the snapshot that is being taken in: follow when that is done.
        if (snapshot_load_is_busy(feed_client->snapshot_load))
                return;
        if (feed_client->options.datacenter != NULL)
                question.datacenter = feed_client->options.datacenter;
        if (feed_client->options.followed != NULL)
                snprintf(request.datacenter, sizeof(request.datacenter), "%s",
                         feed_client->options.followed);
        if (feed_client->options.token != NULL)
                question.token = feed_client->options.token(feed_client->options.arg);
        feed_request_encode(&request, &bytes);
        question.bytes = bytes.bytes;
        question.len = bytes.len;
        feed_client->call = relay_start(
            feed_client->options.relay, &question,
            &(struct relay_events){.arg = feed_client, .done = on_done, .item = on_item});
        byte_buffer_fini(&bytes);
        if (feed_client->call == NULL)
                try_again(feed_client);
}

void feed_client_wake(struct feed_client *feed_client)
{
        if (feed_client->call == NULL)
                uv_timer_start(&feed_client->retry, on_retry, 0, 0);
}

void feed_client_restart(struct feed_client *feed_client)
{
        if (feed_client->call != NULL)
                relay_cancel(feed_client->call);
        feed_client->failures = 0;
        try_again(feed_client);
}

void feed_client_state(const struct feed_client *feed_client, struct feed_client_state *out)
{
        uint64_t silent_ms = uv_now(feed_client->options.loop) - feed_client->heard_ms;

        *out = (struct feed_client_state){
            .following = feed_client->current,
            .known_leader = feed_client->current && feed_client->known_leader,
            .age_ms = feed_client->ever ? feed_client->contact_ms + silent_ms : UINT64_MAX,
            .index = feed_client->index,
            .cluster_id = feed_client->cluster_id,
            .snapshots = feed_client->snapshots,
            .deltas = feed_client->deltas};
}

// --- Life.

struct feed_client *feed_client_create(const struct feed_client_options *options)
{
        struct feed_client *feed_client = calloc(1, sizeof(*feed_client));

        if (feed_client == NULL)
                return NULL;
        feed_client->options = *options;
        feed_client->held_end = &feed_client->held;
        feed_client->snapshot_load =
            snapshot_load_create(options->loop, options->store, on_taken_in, feed_client);
        if (feed_client->snapshot_load == NULL) {
                free(feed_client);
                return NULL;
        }
        uv_timer_init(options->loop, &feed_client->retry);
        uv_timer_init(options->loop, &feed_client->wait);
        feed_client->retry.data = feed_client->wait.data = feed_client;
        feed_client->handles_open = 2;
        uv_timer_start(&feed_client->retry, on_retry, 0, 0);
        return feed_client;
}

static void on_closed(uv_handle_t *handle)
{
        struct feed_client *feed_client = handle->data;

        if (--feed_client->handles_open == 0)
                free(feed_client);
}

void feed_client_destroy(struct feed_client *take_feed_client)
{
        if (take_feed_client == NULL)
                return;
        if (take_feed_client->call != NULL)
                relay_cancel(take_feed_client->call);
        while (take_feed_client->waiters != NULL)
                // NOLINTNEXTLINE(clang-analyzer-unix.Malloc)
                finish_waiter(take_feed_client->waiters, "agent is shutting down");
        drop_held(take_feed_client);
        snapshot_load_destroy(take_feed_client->snapshot_load);
        uv_close((uv_handle_t *)&take_feed_client->retry, on_closed);
        uv_close((uv_handle_t *)&take_feed_client->wait, on_closed);
}
