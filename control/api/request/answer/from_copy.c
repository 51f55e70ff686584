#include "control/api/request/answer/from_copy.h"

#include <stdlib.h>

#include "control/agent/acl/caller.h"
#include "control/agent/copies.h"
#include "control/api/request/acl/check_token.h"
#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/base/turns/turn_queue.h"
#include "control/config/query_time.h"
#include "lictor/units.h"

/* A copy whose server has been silent for longer than a beat and a half may lack changes. */
#define SILENT_MS 1500u
/* For a name, for an answer, and once more if the server changes in between. */
#define WAITS_MAX 3u

struct api_copy_read {
        struct api *api;
        struct http_request *request;
        const char *service; // NULL: the read is of more than one
        uint64_t began_ms;

        struct copy *copy; // NULL until the caller's rights are known
        struct copy_reader reader;
        struct part_name *name; // of the service, if the copy is a part
        uint64_t question;      // whose answer shows the copy up to date; 0: not chosen
        uint64_t index;         // of the read when it last passed
        struct api_copy_facts facts;
        bool has_passed, must_leave;

        struct acl_lookup lookup;
        struct feed_wait wait;
        unsigned wait_count;
        bool has_waited_in_vain;

        struct blocking_query *blocking;           // while it sleeps
        struct turn_item review;                   // of whether it may go on sleeping
        void (*done)(void *arg, bool is_admitted); // once it has woken
        void *arg;
};

enum verdict { PASS, WAIT, LEAVE };

static struct api_copy_read *read_of(const struct http_request *request)
{
        return api_copy_slot_of(request)->read;
}

static void stop_waiting(void *arg)
{
        struct api_copy_read *read = arg;

        acl_lookup_cancel(&read->lookup);
        feed_wait_cancel(&read->wait);
        turn_item_cancel(&read->review);
        read->blocking = NULL;
}

static void leave_copy(struct api_copy_read *read)
{
        if (read->copy == NULL)
                return;
        if (read->copy->feed_client != NULL)
                feed_client_release(read->copy->feed_client, read->name);
        copy_remove_reader(read->copy, &read->reader);
        read->copy = NULL;
        read->name = NULL;
        read->question = 0;
}

static void end_read(struct api_copy_read *take_read)
{
        stop_waiting(take_read);
        leave_copy(take_read);
        free(take_read);
}

// --- Whether the copy will do.

static bool is_cut_off(const struct feed_client_state *state)
{
        return !state->following || state->age_ms > state->contact_ms + SILENT_MS;
}

// Where Consul keeps no cache, ?cached is a default read for as long as there is a leader to ask.
static bool may_be_cached(const struct api_copy_read *read, const struct feed_client_state *state)
{
        return api_options(read->request)->cached && read->api->agent->config->http_use_cache &&
               ((api_route_of(read->request)->rules & RENEWED) || !state->known_leader ||
                is_cut_off(state));
}

static bool may_be_stale(const struct api_copy_read *read, const struct feed_client_state *state)
{
        const struct query_options *options = api_options(read->request);

        return (options->stale || may_be_cached(read, state)) &&
               (options->max_stale_ns <= 0 ||
                state->age_ms <= (uint64_t)options->max_stale_ns / NS_PER_MS);
}

static uint64_t index_of(struct api_copy_read *read)
{
        struct api_read trial;
        struct read_scope scope;

        api_read_init(&trial, read->api, read->request, NULL,
                      api_read_kind_of(read->api, read->request), http_request_rest(read->request));
        scope = read_scope_of(&trial.base);
        return read_scope_index(&scope);
}

// A read that has passed keeps its copy, as its handler has the store.
static bool choose_copy(struct api_copy_read *read, const struct acl_identity *identity)
{
        struct agent *agent = read->api->agent;
        const char *secret = api_secret(read->api, read->request);
        const enum acl_standing standing = acl_resolver_standing(agent->acl_resolver, identity);
        const bool is_down = standing == ACL_BY_DOWN_POLICY;
        struct feed_client_state state;

        if (standing == ACL_ONLY_HERE || !copies_may_serve(agent->copies, read->service))
                return false;
        if (read->copy == NULL || !(is_down || copy_serves(read->copy, identity, read->service))) {
                if (read->has_passed)
                        return false;
                leave_copy(read);
                read->copy = is_down ? copies_find_any(agent->copies, read->service)
                                     : copies_find(agent->copies, identity, secret, read->service);
                if (read->copy == NULL)
                        return false;
                copy_add_reader(read->copy, &read->reader);
        }
        if (!is_down) {
                copy_offer_token(read->copy, secret);
                return true;
        }
        // While a server can be asked, the down policy is for it to apply.
        feed_client_state(read->copy->feed_client, &state);
        return !state.known_leader;
}

// A read that is going to block needs its proof only when it wakes; most have it by then.
static bool is_fresh_enough(struct api_copy_read *read, const struct feed_client_state *state)
{
        struct feed_client *feed_client = read->copy->feed_client;

        if (may_be_stale(read, state) || feed_client_has_answer(feed_client, read->question))
                return true;
        if (read->has_passed || !state->known_leader ||
            index_of(read) > api_options(read->request)->min_index)
                return false;
        feed_client_ask_soon(feed_client, read->question);
        return true;
}

static enum verdict judge(struct api_copy_read *read)
{
        struct feed_client *feed_client = read->copy->feed_client;
        struct feed_client_state state;
        bool can_wait, has_rows;

        feed_client_state(feed_client, &state);
        if (state.is_part && read->name == NULL)
                read->name = feed_client_want(feed_client, FEED_SERVICE, read->service);
        if (state.is_refused || (state.is_part && read->name == NULL))
                return LEAVE;
        // After a snapshot only a new answer shows the copy exact.
        if (read->question == 0 || !state.is_exact)
                read->question = feed_client_next_question(feed_client);
        // Taking in a whole catalog may last longer than asking a server.
        can_wait = state.is_asked && !read->has_waited_in_vain && read->wait_count < WAITS_MAX &&
                   (state.following || state.is_part || read->has_passed);
        has_rows = state.is_exact && (!state.is_part || read->name->is_complete ||
                                      (read->name->has_rows && may_be_stale(read, &state) &&
                                       !(can_wait && state.following)));
        if (has_rows && state.is_part && (read->name->flags & PART_OTHER_CHECKS) &&
            api_read_kind_of(read->api, read->request)->rows == ROWS_CHECKS)
                return LEAVE;
        if (has_rows && is_fresh_enough(read, &state))
                return PASS;
        read->wait.question = state.is_exact && may_be_stale(read, &state) ? 0 : read->question;
        read->wait.name = state.is_part ? read->name : NULL;
        return can_wait ? WAIT : LEAVE;
}

// --- Going on.

static void note_facts(struct api_copy_read *read)
{
        struct feed_client_state state;

        feed_client_state(read->copy->feed_client, &state);
        read->facts = (struct api_copy_facts){
            .known_leader = true,
            .hides_rows = state.is_part && (read->name->flags & PART_HIDES_INSTANCES)};
        if (may_be_stale(read, &state)) {
                read->facts.known_leader = state.known_leader;
                read->facts.is_cut_off = is_cut_off(&state);
                read->facts.age_ms = is_cut_off(&state) ? state.age_ms : state.contact_ms;
        }
}

static void pass(struct api_copy_read *read)
{
        const uint64_t index = api_options(read->request)->min_index > 0 ? index_of(read) : 0;

        read->wait_count = 0;
        read->has_waited_in_vain = false;
        if (read->blocking != NULL) {
                // After a restore: the caller would wait for an index that may never come.
                if (index < read->index)
                        blocking_query_wake(read->blocking);
                return;
        }
        read->index = index;
        read->has_passed = true;
        note_facts(read);
        if (read->done != NULL) {
                api_readmit(read->request, read->done, read->arg);
                return;
        }
        http_request_on_cancel(read->request, NULL, NULL);
        api_admit(read->api, read->request);
}

static void leave(struct api_copy_read *read)
{
        struct http_request *request = read->request;
        struct api *api = read->api;
        const uint64_t wait_ms =
            query_time_ms(api->agent->config, api_options(request)->max_wait_ns);
        const uint64_t waited_ms = uv_now(&api->agent->loop) - read->began_ms;
        const bool has_blocked = read->done != NULL;
        // One that its copy or its time has woken is due, whatever index the server has.
        const uint64_t left_ms = read->must_leave && wait_ms > waited_ms ? wait_ms - waited_ms : 1;

        if (read->blocking != NULL) {
                read->must_leave = true;
                blocking_query_wake(read->blocking);
                return;
        }
        http_request_on_cancel(request, NULL, NULL);
        if (has_blocked)
                read->done(read->arg, false);
        api_copy_slot_of(request)->read = NULL;
        end_read(read);
        api_forward_read(api, request, has_blocked ? left_ms : 0);
}

// A server words the refusal of a token.
static void on_identity(void *arg, const struct acl_identity *identity, const struct error *error)
{
        struct api_copy_read *read = arg;
        const enum verdict verdict =
            error == NULL && !read->must_leave && choose_copy(read, identity) ? judge(read) : LEAVE;

        if (verdict == PASS) {
                pass(read);
        } else if (verdict == LEAVE) {
                leave(read);
        } else {
                read->wait_count++;
                feed_client_await(read->copy->feed_client, &read->wait);
        }
}

// The token comes last, as the copy's answer may have told of a change of it.
static void advance(struct api_copy_read *read)
{
        feed_wait_cancel(&read->wait);
        acl_lookup_begin(&read->lookup, read->api->agent, api_secret(read->api, read->request),
                         on_identity, read);
}

static void on_waited(void *arg, const char *error)
{
        struct api_copy_read *read = arg;

        read->has_waited_in_vain = error != NULL;
        advance(read);
}

// Its proof is void: changes may have been made since that will not reach the copy.
static void on_review(void *arg)
{
        struct api_copy_read *read = arg;

        read->question = 0;
        advance(read);
}

static void on_doubted(void *arg)
{
        struct api_copy_read *read = arg;

        if (read->blocking != NULL)
                turn_queue_add(read->api->agent->turns, &read->review);
}

// --- Steps of a request.

// Coordinates and config entries are not copied.
static bool is_of_catalog(const struct read_kind *kind, const struct query_options *options)
{
        return kind != NULL && kind->rows >= ROWS_NODES && kind->rows <= ROWS_SERVICE_TAGS &&
               !options->consistent && *options->near == '\0' &&
               !(options->merge_central && kind->may_merge);
}

bool api_try_copy(struct api *api, struct http_request *request)
{
        const struct read_kind *kind = api_read_kind_of(api, request);
        const struct query_options *options = api_options(request);
        const char *service = http_request_rest(request);
        struct api_copy_read *read;

        if (!is_of_catalog(kind, options))
                return false;
        if (kind->key != &read_by_service || *service == '\0' || *options->peer != '\0')
                service = NULL;
        read = copies_may_serve(api->agent->copies, service) ? malloc(sizeof(*read)) : NULL;
        if (read == NULL)
                return false;
        *read = (struct api_copy_read){
            .api = api,
            .request = request,
            .service = service,
            .began_ms = uv_now(&api->agent->loop),
            .reader = {.doubted = on_doubted, .arg = read},
            .wait = {.done = on_waited, .arg = read},
            .review = {.run = on_review, .arg = read, .caller = api_caller_hash(request)}};
        *api_copy_slot_of(request) = (struct api_copy_slot){read, end_read};
        http_request_on_cancel(request, stop_waiting, read);
        advance(read);
        return true;
}

struct store *api_store_of(const struct api *api, const struct http_request *request)
{
        const struct api_copy_read *read = read_of(request);

        return read != NULL ? read->copy->store : api->agent->store;
}

void api_copy_note_blocking(struct http_request *request, struct blocking_query *query)
{
        if (read_of(request) != NULL)
                read_of(request)->blocking = query;
}

void api_copy_readmit(struct http_request *request, void (*done)(void *arg, bool is_admitted),
                      void *arg)
{
        struct api_copy_read *read = read_of(request);

        if (read == NULL) {
                api_readmit(request, done, arg);
                return;
        }
        stop_waiting(read);
        read->done = done;
        read->arg = arg;
        advance(read);
}

void api_copy_readmit_cancel(struct http_request *request)
{
        if (read_of(request) != NULL)
                stop_waiting(read_of(request));
        api_readmit_cancel(request);
}

const struct api_copy_facts *api_copy_facts_of(const struct http_request *request)
{
        return read_of(request) != NULL ? &read_of(request)->facts : NULL;
}
