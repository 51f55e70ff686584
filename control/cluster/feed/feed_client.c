// A follower's call: making it, and making it again.

#include <stdio.h>
#include <stdlib.h>

#include "control/cluster/feed/feed_client_internal.h"
#include "control/cluster/feed/snapshot_load.h"

#define RETRY_MS     20u
#define RETRY_MAX_MS 2000u
/* Without a server for this long, others may well have changed the catalog. */
#define DOUBT_MS 3000u
/* With a server that is behind or cut off; doubled while no other does better. */
#define PATIENCE_MS     2000u
#define PATIENCE_MAX_MS 32000u

static void on_retry(uv_timer_t *timer)
{
        feed_client_follow(timer->data);
}

void feed_client_doubt(struct feed_client *feed_client)
{
        if (feed_client->options.doubted != NULL)
                feed_client->options.doubted(feed_client->options.arg);
}

static void on_doubt(uv_timer_t *timer)
{
        feed_client_doubt(timer->data);
}

static void end_call(struct feed_client *feed_client)
{
        if (feed_client->current)
                uv_timer_start(&feed_client->doubt, on_doubt, DOUBT_MS, 0);
        feed_client->call = NULL;
        feed_client->current = feed_client->has_items = false;
        feed_client->unfit_since_ms = 0;
        feed_client_drop_items(feed_client);
        part_copy_interrupt(&feed_client->part, true);
}

// @error  as feed_questions_restart().
static void try_again(struct feed_client *feed_client, const char *error)
{
        uint64_t delay_ms = RETRY_MAX_MS;

        end_call(feed_client);
        feed_client->version = FEED_VERSION;
        if (feed_client->failures < 16 && (uint64_t)RETRY_MS << feed_client->failures < delay_ms)
                delay_ms = (uint64_t)RETRY_MS << feed_client->failures;
        feed_client->failures++;
        // Spread at random, so that a lost server's agents do not all come to the next one at once.
        uv_timer_start(&feed_client->retry, on_retry,
                       delay_ms / 2 + uv_hrtime() / 1000 % (delay_ms / 2 + 1), 0);
        feed_questions_restart(feed_client, error);
}

void feed_client_begin_anew(struct feed_client *feed_client, const char *what)
{
        log_warn(feed_client->options.log, "client", "following the catalog anew: reason=\"%s\"",
                 what);
        relay_cancel(feed_client->call);
        feed_client->index = 0;
        feed_client->based = COPY_NONE;
        try_again(feed_client, NULL);
}

void feed_client_become_current(struct feed_client *feed_client)
{
        feed_client->failures = 0;
        feed_client->ever = true;
        feed_client->is_refused = false;
        if (feed_client->current)
                return;
        feed_client->current = true;
        uv_timer_stop(&feed_client->doubt);
        if (feed_client->options.extent != FEED_PART_ONLY)
                log_info(feed_client->options.log, "client", "following the catalog: index=%llu",
                         (unsigned long long)feed_client->index);
        if (feed_client->options.synced != NULL)
                feed_client->options.synced(feed_client->options.arg);
}

void feed_client_judge_server(struct feed_client *feed_client, bool is_fit)
{
        const uint64_t now_ms = uv_now(feed_client->options.loop);

        if (is_fit) {
                feed_client->unfit_since_ms = 0;
                feed_client->patience_ms = PATIENCE_MS;
        } else if (feed_client->unfit_since_ms == 0) {
                feed_client->unfit_since_ms = now_ms;
        } else if (now_ms - feed_client->unfit_since_ms >= feed_client->patience_ms) {
                if (feed_client->patience_ms < PATIENCE_MAX_MS)
                        feed_client->patience_ms *= 2;
                relay_avoid_server(feed_client->call);
                feed_client_restart(feed_client);
        }
}

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct feed_client *feed_client = arg;
        const char *reason =
            error != RELAY_OK ? relay_error_of(error, true)->text : "it ended the stream";
        const bool was_current = feed_client->current;
        const bool is_refused = error == RELAY_OK && !feed_client->has_items;

        (void)bytes;
        if (is_refused && len == 0 && feed_client->version > 0 &&
            feed_client->options.extent != FEED_PART_ONLY) {
                feed_client->version = 0;
                feed_client_follow(feed_client);
                return;
        }
        if (was_current && feed_client->options.extent != FEED_PART_ONLY)
                log_warn(feed_client->options.log, "client", "the server followed is gone: %s",
                         reason);
        feed_client->is_refused |= is_refused;
        // After a call that has worked, the next may do so in a moment.
        try_again(feed_client, was_current ? NULL : reason);
        if (is_refused && feed_client->is_exact) {
                feed_client->is_exact = false;
                feed_client_doubt(feed_client);
        }
        if (was_current && feed_client->options.lost != NULL)
                feed_client->options.lost(feed_client->options.arg);
}

void feed_client_follow(struct feed_client *feed_client)
{
        const struct feed_client_options *options = &feed_client->options;
        struct feed_request request = {.version = feed_client->version,
                                       .is_part = options->extent != FEED_WHOLE,
                                       .rights = options->rights};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct relay_question question = {.kind = RELAY_FOLLOW,
                                          .datacenter =
                                              options->datacenter ? options->datacenter : "",
                                          .unlimited = true};

        uv_timer_stop(&feed_client->retry);
        feed_client->call = NULL;
        // The copy goes on from the snapshot that is being taken in: follow when that is done.
        if (snapshot_load_is_busy(feed_client->snapshot_load))
                return;
        if (feed_client->based == COPY_WHOLE || (request.is_part && request.version > 0)) {
                request.cluster_id = feed_client->cluster_id;
                request.index = feed_client->index;
        }
        if (options->followed != NULL)
                snprintf(request.datacenter, sizeof(request.datacenter), "%s", options->followed);
        if (options->token != NULL)
                question.token = options->token(options->arg);
        feed_request_encode(&request, &bytes);
        question.bytes = bytes.bytes;
        question.len = bytes.len;
        feed_client->call =
            relay_start(options->relay, &question,
                        &(struct relay_events){
                            .arg = feed_client, .done = on_done, .item = feed_client_on_item});
        byte_buffer_fini(&bytes);
        if (feed_client->call == NULL)
                try_again(feed_client, "out of memory");
}

void feed_client_send_note(struct feed_client *feed_client, const struct feed_note *note)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        feed_note_encode(note, &bytes);
        relay_note(feed_client->call, bytes.bytes, bytes.len);
        byte_buffer_fini(&bytes);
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
        feed_client->is_refused = false;
        try_again(feed_client, NULL);
}

void feed_client_state(const struct feed_client *feed_client, struct feed_client_state *out)
{
        uint64_t silent_ms = uv_now(feed_client->options.loop) - feed_client->heard_ms;

        *out = (struct feed_client_state){
            .following = feed_client->current,
            .known_leader = feed_client->current && (feed_client->flags & FEED_KNOWS_LEADER),
            .age_ms = feed_client->ever ? feed_client->contact_ms + silent_ms : UINT64_MAX,
            .index = feed_client->index,
            .cluster_id = feed_client->cluster_id,
            .snapshots = feed_client->snapshots,
            .deltas = feed_client->deltas,
            .is_exact = feed_client->is_exact,
            .is_asked = feed_client->version > 0 && !feed_client->is_refused &&
                        (feed_client->failures <= 1 || feed_client->has_items),
            .is_refused = feed_client->is_refused,
            .is_part =
                feed_client->options.extent != FEED_WHOLE && feed_client->based != COPY_WHOLE,
            .contact_ms = feed_client->contact_ms,
            .flags = feed_client->flags,
            .name_count = feed_client->part.count};
}

// --- Life.

struct feed_client *feed_client_create(const struct feed_client_options *options)
{
        struct feed_client *feed_client = calloc(1, sizeof(*feed_client));

        if (feed_client == NULL)
                return NULL;
        feed_client->options = *options;
        feed_client->version = FEED_VERSION;
        feed_client->patience_ms = PATIENCE_MS;
        STAILQ_INIT(&feed_client->held);
        feed_client->snapshot_load = snapshot_load_create(options->loop, options->store,
                                                          feed_client_on_taken_in, feed_client);
        if (feed_client->snapshot_load == NULL) {
                free(feed_client);
                return NULL;
        }
        part_copy_init(&feed_client->part, options->store);
        feed_questions_init(feed_client);
        uv_timer_init(options->loop, &feed_client->retry);
        uv_timer_init(options->loop, &feed_client->doubt);
        uv_timer_init(options->loop, &feed_client->expiry);
        uv_idle_init(options->loop, &feed_client->idle);
        feed_client->retry.data = feed_client->doubt.data = feed_client->expiry.data =
            feed_client->idle.data = feed_client;
        uv_timer_start(&feed_client->retry, on_retry, 0, 0);
        return feed_client;
}

static void on_closed(uv_handle_t *handle)
{
        struct feed_client *feed_client = handle->data;

        if (--feed_client->handles_open > 0)
                return;
        part_copy_fini(&feed_client->part);
        free(feed_client);
}

static void close_handle(struct feed_client *feed_client, void *handle)
{
        feed_client->handles_open++;
        uv_close(handle, on_closed);
}

void feed_client_destroy(struct feed_client *take_feed_client)
{
        if (take_feed_client == NULL)
                return;
        if (take_feed_client->call != NULL)
                relay_cancel(take_feed_client->call);
        end_call(take_feed_client);
        take_feed_client->is_refused = true;
        take_feed_client->is_exact = false;
        feed_questions_stop(take_feed_client);
        snapshot_load_destroy(take_feed_client->snapshot_load);
        close_handle(take_feed_client, &take_feed_client->retry);
        close_handle(take_feed_client, &take_feed_client->doubt);
        close_handle(take_feed_client, &take_feed_client->expiry);
        close_handle(take_feed_client, &take_feed_client->idle);
        close_handle(take_feed_client, &take_feed_client->questions.soon);
        close_handle(take_feed_client, &take_feed_client->questions.deadlines);
        close_handle(take_feed_client, &take_feed_client->questions.idle);
}
