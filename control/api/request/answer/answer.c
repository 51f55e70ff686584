// The answer to a read by HTTP: one that is shared already, else written on the loop if that is
// quick, else by a thread (answer_job.c).

#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/api/request/answer/answer_internal.h"
#include "control/api/request/answer/from_copy.h"
#include "control/api/request/context.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/request_log.h"
#include "control/base/bytes/memory.h"
#include "lictor/bytes.h"

static void destroy_answer(struct shared_answer *take_shared)
{
        struct api_answer *answer = (struct api_answer *)take_shared;

        answer_job_destroy(answer->job);
        http_answer_release(answer->whole);
        http_body_release(answer->body);
        free(answer);
}

struct api_answer *api_answer_create(void)
{
        struct api_answer *answer = memory_get(sizeof(*answer));

        *answer = (struct api_answer){
            .shared = {.abandon = answer_job_abandon, .destroy = destroy_answer}};
        shared_init(&answer->shared);
        return answer;
}

// returns  NULL for a 404 without text, and without memory, which becomes the outcome.
static struct http_body *take_body(struct api_writing *writing)
{
        struct http_body *body = NULL;
        size_t len;
        char *data;

        if (writing->outcome.status == 404 && writing->w.len == 0) {
                json_writer_fini(&writing->w);
                return NULL;
        }
        data = json_writer_take(&writing->w, &len);
        if (data != NULL)
                body = http_body_create(data, len);
        if (body == NULL)
                writing->outcome = (struct api_outcome){.status = 500, .has_failed = true};
        return body;
}

size_t api_answer_take(struct api_answer *answer, struct api_writing *writing)
{
        const size_t len = writing->w.len;

        answer->body = take_body(writing);
        answer->outcome = writing->outcome;
        return len;
}

// --- Sending.

bool api_answer_head(const struct api_read *read, const struct api_outcome *outcome,
                     struct service_tally *tally)
{
        if (outcome->has_failed)
                return true;
        if (outcome->is_filtered)
                api_mark_filtered(read->request);
        if (read->base.kind->is_counted && read->api->agent->server != NULL)
                *tally = service_counts_add(api_query_counts(read->api)->services, &read->base,
                                            outcome->is_empty);
        if (read->query->head != NULL)
                return read->query->head(read, outcome);
        if (!read->query->is_own)
                api_reply_read_headers(read, outcome->index);
        return true;
}

static void send_body(const struct api_read *read, const struct api_outcome *outcome,
                      struct http_body *body, struct service_tally *tally)
{
        if (!api_answer_head(read, outcome, tally))
                return;
        if (body != NULL)
                http_reply_body(read->request, outcome->status, outcome->content_type, body);
        else
                http_reply_empty(read->request, outcome->status);
}

// Whether the same target always gets the same head, too.
static bool may_recall(const struct api_read *read)
{
        static const char *const known[] = {"passing", "tag",  "filter",    "dc",    "stale",
                                            "raw",     "keys", "separator", "pretty"};
        const struct http_request *request = read->request;
        size_t count = 0;

        if (!http_request_is_plain(request) || !api_reads_at_once(read->api))
                return false;
        for (size_t i = 0; i < ARRAY_LEN(known); i++) {
                for (size_t n = 0; http_request_param_at(request, known[i], n) != NULL; n++)
                        count++;
        }
        return count == http_request_param_count(request);
}

void api_answer_send(const struct api_read *read, struct api_answer *answer)
{
        const bool keeps =
            answer->shared.table != NULL && answer->whole == NULL && may_recall(read);

        answer->shared.ref_count++;
        send_body(read, &answer->outcome, answer->body, &answer->tally);
        if (keeps)
                answer->whole = http_request_keep_answer(read->request);
        shared_release(&answer->shared);
}

// Only requests without a token come here, and so the default token's rights decide.
struct http_answer *api_answer_recall(void *app, const char *target)
{
        struct api *api = app;
        struct acl_resolver *tokens = api->agent->acl_resolver;
        struct shared_key key = {.bytes = target, .len = strlen(target)};
        const struct error *error = NULL;
        const struct api_answer *answer;

        // Requests that count against a limit must come to api_dispatch().
        if (api->agent->limiter != NULL || api->own_calls.per_s > 0)
                return NULL;
        if (acl_enforced(api->agent)) {
                const char *secret = acl_agent_token(tokens, OWN_TOKEN_DEFAULT);

                key.identity = acl_resolve(tokens, secret, &error);
                key.tells_filtered = *secret != '\0';
                if (key.identity == NULL || error != NULL)
                        return NULL;
        }
        answer = (struct api_answer *)shared_find(api->shared, &key);
        if (answer == NULL || answer->whole == NULL || !api_reads_at_once(api))
                return NULL;
        service_tally_add(&answer->tally);
        return answer->whole;
}

// --- Making.

static bool begins_with(const char *text, const char *prefix)
{
        return strncmp(text, prefix, strlen(prefix)) == 0;
}

// The target without the parameters that only say who asks and when; then which of a client's
// copies it is of, and the node that ?near is.
static struct shared_key key_of(const struct api_read *read)
{
        struct byte_buffer *key = &read->api->key;
        const char *at = http_request_target(read->request), *near = read->base.options.near;
        size_t len = strcspn(at, "?");

        key->len = 0;
        byte_buffer_append(key, at, len);
        for (const size_t path_len = len; *(at += len) != '\0';) {
                len = strcspn(++at, "&");
                if (begins_with(at, "index=") || begins_with(at, "wait=") ||
                    begins_with(at, "token="))
                        continue;
                byte_buffer_append(key, key->len == path_len ? "?" : "&", 1);
                byte_buffer_append(key, at, len);
        }
        if (read->base.store != read->api->agent->store) {
                const uintptr_t copy = (uintptr_t)read->base.store;

                byte_buffer_append(key, "\0", 2);
                byte_buffer_append(key, &copy, sizeof(copy));
        }
        if (*near != '\0') {
                byte_buffer_append(key, "", 1);
                byte_buffer_append(key, near, strlen(near));
        }
        return (struct shared_key){.bytes = key->bytes,
                                   .len = key->len,
                                   .identity = read->base.identity,
                                   .tells_filtered = read->base.tells_filtered};
}

struct trial {
        struct api_writing *writing;
        const struct api_query *query;
};

static void run_trial(void *arg, const struct store *store)
{
        const struct trial *trial = arg;

        api_writing_run(trial->writing, trial->query->write, store);
}

// One search with a pattern can be long, and cannot be stopped.
static bool write_on_loop(const struct api_read *read, struct api_writing *writing)
{
        const struct api_outcome blank = writing->outcome;

        if (filter_has_patterns(read->base.filter))
                return false;
        writing->is_on_loop = true;
        if (reader_try_on(read->api->agent->reader, api_store_of(read->api, read->request),
                          run_trial, &(struct trial){writing, read->query}))
                return true;
        json_writer_fini(&writing->w);
        writing->outcome = blank;
        writing->is_on_loop = writing->is_settled = false;
        return false;
}

static void send_once(const struct api_read *read, struct api_writing *writing)
{
        struct http_body *body = take_body(writing);
        struct service_tally tally;

        send_body(read, &writing->outcome, body, &tally);
        http_body_release(body);
}

// @key  NULL: the answer is not shared.
static void make(struct api_read *read, const struct shared_key *key)
{
        const struct read_scope scope = read_scope_of(&read->base);
        struct shared_answers *table = read->api->shared;
        struct api_writing writing = {
            .view = read->api->view,
            .read = read->base,
            .given = read->given,
            .is_pretty = http_request_pretty(read->request),
            .is_raw = http_request_param(read->request, "raw") != NULL,
            .outcome.index = read_scope_index(&scope),
        };
        const bool is_wanted =
            key != NULL && shared_came_before(table, key, &read->base, writing.outcome.index);
        const bool is_written = write_on_loop(read, &writing);
        struct api_answer *answer;

        if (is_written && (!is_wanted || writing.outcome.has_failed)) {
                send_once(read, &writing);
                return;
        }
        answer = api_answer_create();
        if (key != NULL)
                shared_offer(table, &answer->shared, key, &read->base, is_wanted);
        if (is_written) {
                shared_finish(&answer->shared, api_answer_take(answer, &writing), NULL);
                api_answer_send(read, answer);
        } else {
                answer_job_start(answer, read, &writing);
        }
        shared_release(&answer->shared);
}

void api_read_answer(struct api_read *read)
{
        const struct api_query *query = read->query;
        const bool is_shared = !query->is_own && !read->is_alone;
        struct shared_key key = is_shared ? key_of(read) : (struct shared_key){0};
        struct api_answer *answer =
            is_shared ? (struct api_answer *)shared_find(read->api->shared, &key) : NULL;

        if (answer != NULL && answer->shared.is_made) {
                api_answer_send(read, answer);
        } else if (answer != NULL) {
                answer_job_join(answer, read);
        } else {
                if (query->gather != NULL)
                        read->given = query->gather(read);
                make(read, is_shared ? &key : NULL);
        }
        if (read->given != NULL)
                query->release(read->given);
        read->given = NULL;
}
