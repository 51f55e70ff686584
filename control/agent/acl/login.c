#include <stdio.h>

#include "control/agent/acl/login.h"
#include "control/agent/acl/resolver_internal.h"
#include "control/state/acl/auth_methods/auth_type.h"

#define LOGINS_MAX     512
#define REQUEST_MS     15000
#define REPLY_MAX      ((size_t)1 << 20)
#define RETRY_MS       UINT64_C(500) // doubled each time
#define RETRIES_MAX    6
#define KEY_SET_AGE_MS 300000 // how long a withdrawn key may still be accepted
#define KEY_SETS_MAX   256
// Logins that wait because no cached key fits. Anybody can make those, so they get a part only.
#define DOUBTFUL_MAX (LOGINS_MAX / 4)

struct login {
        struct acl_resolver *resolver;
        json_t *method;
        char *bearer;
        login_done_fn done; // NULL once cancelled
        void *arg;
        struct auth_attempt attempt; // the pool's while is_working
        enum auth_step step;
        uv_work_t work;
        uv_timer_t timer;
        struct http_call *ask;
        unsigned retries;
        bool is_working;

        // One login of a method fetches its keys, and the others wait for it.
        LIST_ENTRY(login) entry;
        struct login *awaited;
        bool is_fetching, keeps_discovery;
        uint64_t started_ns;
        uint64_t keys_ns;  // when the fetch of its keys began; 0 without keys
        uint64_t until_ms; // when they leave the cache
};

static void free_login(uv_handle_t *timer)
{
        struct login *login = timer->data;

        login->resolver->login_count--;
        LIST_REMOVE(login, entry);
        json_decref(login->attempt.config);
        json_decref(login->attempt.replies);
        json_decref(login->attempt.fields);
        json_decref(login->attempt.request);
        json_decref(login->method);
        free(login->bearer);
        free(login);
}

static void seek_keys(uv_timer_t *timer);
static void on_fetch_failed(uv_timer_t *timer);

// @error  NULL: the waiting logins find the keys in the cache, or one of them fetches next.
static void end_fetch(struct login *fetcher, const struct error *error)
{
        if (!fetcher->is_fetching)
                return;
        fetcher->is_fetching = false;
        for (struct login *login = LIST_FIRST(&fetcher->resolver->logins); login != NULL;
             login = LIST_NEXT(login, entry)) {
                if (login->awaited != fetcher)
                        continue;
                login->awaited = NULL;
                if (error != NULL)
                        login->attempt.error = *error;
                uv_timer_start(&login->timer, error != NULL ? on_fetch_failed : seek_keys, 0, 0);
        }
}

// A fetch outlives its caller while others wait for it, or impatient clients would restart it for
// ever.
static void drop_if_unwanted(struct login *login)
{
        if (login->done != NULL)
                return;
        for (const struct login *other = LIST_FIRST(&login->resolver->logins);
             login->is_fetching && other != NULL; other = LIST_NEXT(other, entry))
                if (other->awaited == login)
                        return;
        login->is_fetching = false;
        http_call_cancel(login->ask);
        login->ask = NULL;
        if (!login->is_working)
                uv_close((uv_handle_t *)&login->timer, free_login);
}

void login_cancel(struct login *take_login)
{
        struct login *fetcher;

        if (take_login == NULL)
                return;
        fetcher = take_login->awaited;
        take_login->done = NULL;
        take_login->awaited = NULL;
        drop_if_unwanted(take_login);
        if (fetcher != NULL)
                drop_if_unwanted(fetcher);
}

static void finish(struct login *login, const struct error *error)
{
        json_t *fields = login->bearer != NULL ? login->attempt.fields : json_true();

        if (error == NULL && fields == NULL)
                error = error_of(ERROR_OTHER);
        end_fetch(login, NULL);
        if (login->done != NULL)
                login->done(login->arg, error, error == NULL ? fields : NULL);
        login_cancel(login);
}

static void on_fetch_failed(uv_timer_t *timer)
{
        struct login *login = timer->data;

        finish(login, &login->attempt.error);
}

static void step_in_pool(uv_work_t *work)
{
        struct login *login = work->data;
        struct auth_attempt *attempt = &login->attempt;

        json_decref(attempt->config);
        json_decref(attempt->fields);
        json_decref(attempt->request);
        *attempt = (struct auth_attempt){
            .bearer = login->bearer, .now_s = time(NULL), .replies = attempt->replies};
        attempt->config = auth_config_of(login->method, &attempt->error);
        login->step = AUTH_REFUSED;
        if (login->bearer != NULL && strlen(login->bearer) > AUTH_BEARER_MAX)
                snprintf(attempt->error.text, sizeof(attempt->error.text),
                         "the bearer token exceeds %zu bytes", AUTH_BEARER_MAX);
        else if (attempt->config != NULL)
                login->step = auth_type_of(login->method)->step(attempt);
}

static void on_stepped(uv_work_t *work, int status);
static void send_request(uv_timer_t *timer);

static void take_step(struct login *login)
{
        login->is_working = true;
        uv_queue_work(&login->resolver->agent->loop, &login->work, step_in_pool, on_stepped);
}

static void on_reply(void *arg, const struct http_call_response *answer)
{
        struct login *login = arg;
        bool may_pass = answer->status == 0 || answer->status == 429 || answer->status >= 500;

        login->ask = NULL;
        if (may_pass && login->retries < RETRIES_MAX &&
            login->retries < json_schema_int(login->attempt.request, "Retries"))
                uv_timer_start(&login->timer, send_request, RETRY_MS << login->retries++, 0);
        else if (json_array_append_new(
                     login->attempt.replies,
                     json_pack("{siso}", "Status", (int)answer->status, "Body",
                               json_string_nocheck(answer->status != 0 ? answer->body
                                                                       : answer->error))) < 0)
                finish(login, error_of(ERROR_OTHER));
        else
                take_step(login);
}

static void send_request(uv_timer_t *timer)
{
        struct login *login = timer->data;
        struct acl_resolver *resolver = login->resolver;
        const json_t *request = login->attempt.request, *body = json_object_get(request, "Body");
        const struct http_call_spec spec = {.path = json_text(request, "URL"),
                                            .method = body != NULL ? "POST" : "GET",
                                            .headers = json_object_get(request, "Headers"),
                                            .body = json_string_value(body),
                                            .body_len = json_string_length(body),
                                            .timeout_ms = REQUEST_MS,
                                            .body_max = REPLY_MAX,
                                            .ca_pem = json_text(request, "CA"),
                                            .done = on_reply,
                                            .arg = login};

        if ((resolver->http_client == NULL &&
             http_client_create(&resolver->agent->loop, resolver->agent->hosts,
                                &resolver->http_client) < 0) ||
            http_call_begin(resolver->http_client, &spec, &login->ask) < 0)
                finish(login, ERROR_SAYING("the auth method's request cannot be sent"));
}

static void keep_key_set(const struct login *login)
{
        json_t *sets = login->resolver->key_sets;

        if (json_object_size(sets) >= KEY_SETS_MAX)
                json_object_clear(sets);
        json_object_set_new(sets, json_text(login->method, "Name"),
                            json_pack("{sOsOsIsI}", "Method", login->method, "Replies",
                                      login->attempt.replies, "Until", (json_int_t)login->until_ms,
                                      "Fetched", (json_int_t)login->keys_ns));
}

// returns  whether the cache has newer keys than the login had.
static bool take_cached_keys(struct login *login)
{
        const json_t *cached =
            json_object_get(login->resolver->key_sets, json_text(login->method, "Name"));
        const uint64_t until_ms = (uint64_t)json_schema_int(cached, "Until"),
                       keys_ns = (uint64_t)json_schema_int(cached, "Fetched");

        if (keys_ns <= login->keys_ns || uv_now(login->timer.loop) >= until_ms ||
            !json_equal(json_object_get(cached, "Method"), login->method))
                return false;
        json_decref(login->attempt.replies);
        login->attempt.replies = json_deep_copy(json_object_get(cached, "Replies"));
        login->keys_ns = keys_ns;
        login->until_ms = until_ms;
        return true;
}

// The replies are the discovery document, if the method has one, and then the keys.
static void begin_fetch(struct login *login, bool keeps_discovery)
{
        login->is_fetching = true;
        login->keeps_discovery = keeps_discovery;
        login->keys_ns = uv_hrtime();
        if (keeps_discovery) {
                json_array_remove(login->attempt.replies, 1);
        } else {
                json_array_clear(login->attempt.replies);
                login->until_ms = uv_now(login->timer.loop) + KEY_SET_AGE_MS;
        }
        take_step(login);
}

static void seek_keys(uv_timer_t *timer)
{
        struct login *login = timer->data;
        struct login *fetcher = NULL;
        unsigned doubtful_count = 0;

        if (take_cached_keys(login)) {
                take_step(login);
                return;
        }
        for (struct login *other = LIST_FIRST(&login->resolver->logins); other != NULL;
             other = LIST_NEXT(other, entry)) {
                doubtful_count += other->awaited != NULL && other->keys_ns != 0;
                if (other->is_fetching && json_equal(other->method, login->method))
                        fetcher = other;
        }
        if (fetcher == NULL)
                begin_fetch(login, json_array_size(login->attempt.replies) > 1 &&
                                       uv_now(timer->loop) < login->until_ms);
        else if (login->keys_ns != 0 && doubtful_count >= DOUBTFUL_MAX)
                finish(login, error_of(ERROR_ACL_BUSY));
        else
                login->awaited = fetcher;
}

static bool needs_keys(const struct login *login)
{
        if (login->is_fetching || login->bearer == NULL || auth_type_of(login->method) != &auth_jwt)
                return false;
        // The provider may have rotated keys that were asked for before the login began.
        return login->step == AUTH_ASKS || (login->attempt.has_keys && login->attempt.lacks_key &&
                                            login->keys_ns < login->started_ns);
}

static void on_stepped(uv_work_t *work, int status)
{
        struct login *login = work->data;

        (void)status;
        login->is_working = false;
        if (login->done == NULL && !login->is_fetching) {
                login_cancel(login);
        } else if (needs_keys(login)) {
                seek_keys(&login->timer);
        } else if (login->step == AUTH_ASKS) {
                send_request(&login->timer);
        } else if (login->keeps_discovery && !login->attempt.has_keys) {
                // The keys may have moved to another URL.
                begin_fetch(login, false);
        } else {
                if (login->is_fetching && login->attempt.has_keys)
                        keep_key_set(login);
                end_fetch(login, login->attempt.has_keys ? NULL : &login->attempt.error);
                finish(login, login->step == AUTH_ACCEPTED ? NULL : &login->attempt.error);
        }
}

struct login *login_start(struct acl_resolver *resolver, const json_t *method, const char *bearer,
                          login_done_fn done, void *arg)
{
        struct login *login = resolver->login_count < LOGINS_MAX ? malloc(sizeof(*login)) : NULL;

        if (login == NULL)
                return NULL;
        *login = (struct login){
            .resolver = resolver, .method = json_deep_copy(method), .done = done, .arg = arg};
        resolver->login_count++;
        LIST_INSERT_HEAD(&resolver->logins, login, entry);
        login->started_ns = uv_hrtime();
        uv_timer_init(&resolver->agent->loop, &login->timer);
        login->timer.data = login->work.data = login;
        login->bearer = bearer != NULL ? strndup(bearer, AUTH_BEARER_MAX + 1) : NULL;
        if (bearer != NULL && login->bearer == NULL) {
                login_cancel(login);
                return NULL;
        }
        if (bearer == NULL || !take_cached_keys(login))
                login->attempt.replies = json_array();
        take_step(login);
        return login;
}
