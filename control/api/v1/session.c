#include <string.h>

#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/base/json/schema_fields.h"
#include "control/base/text/duration.h"
#include "control/cluster/leader/leader.h"
#include "control/cluster/server/server.h"
#include "control/state/records/record_json.h"
#include "control/state/requests/decode.h"
#include "control/state/requests/session_rules.h"
#include "lictor/units.h"

#define LOCK_DELAY_NS  (INT64_C(15) * NS_PER_S)
#define LOCK_DELAY_MIN 1000 // smaller numbers are seconds, not nanoseconds
#define SERF_HEALTH    "serfHealth"

static SCHEMA(service_check_schema, TEXT("ID"), TEXT("Namespace"));

static const struct schema_field create_schema[] = {
    TEXT("Name"),
    TEXT("Node"),
    ANY("LockDelay"),
    TEXT("Behavior"),
    TEXT("TTL"),
    TEXTS("Checks"),
    TEXTS("NodeChecks"),
    OBJECTS("ServiceChecks", service_check_schema),
    END,
};

// --- Reading.

static void write_service_checks(struct json_writer *w, const struct catalog_session *session)
{
        json_writer_key(w, "ServiceChecks");
        if (!session->service_checks_given) {
                json_writer_null(w);
                return;
        }
        json_writer_begin_array(w);
        for (uint32_t i = 0; i < session->service_checks.count; i++) {
                json_writer_begin_object(w);
                json_writer_put_string(w, "ID", session->service_checks.items[i]);
                json_writer_put_string(w, "Namespace", session->service_check_namespaces.items[i]);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

void api_write_session(const struct api_view *view, struct json_writer *w, const void *item)
{
        const struct session_record *record = item;
        const struct catalog_session *session = &record->session;

        (void)view;
        json_writer_begin_object(w);
        json_writer_put_string(w, "ID", session->id);
        json_writer_put_string(w, "Name", session->name);
        json_writer_put_string(w, "Node", session->node);
        json_writer_put_int(w, "LockDelay", session->lock_delay_ns);
        json_writer_put_string(w, "Behavior", session->behavior);
        json_writer_put_string(w, "TTL", session->ttl);
        if (session->node_checks_null)
                json_writer_put_null(w, "NodeChecks");
        else
                api_put_list(w, "NodeChecks", &session->node_checks);
        write_service_checks(w, session);
        if (session->checks.count > 0)
                api_put_list(w, "Checks", &session->checks);
        api_put_indexes(w, &record->head);
        json_writer_end_object(w);
}

// returns  false when the path has no valid ID, and the request has been refused.
static bool check_id(struct http_request *request, const char *prefix)
{
        const char *id = http_request_rest(request);
        struct error error;

        if (*id == '\0') {
                http_reply_text(request, 400, "Missing session");
                return false;
        }
        if (store_session_check_id(id, &error) < 0) {
                http_reply_text(request, 500, "%s%s", prefix, error.text);
                return false;
        }
        return true;
}

void api_session_info(struct http_request *request, void *app)
{
        if (check_id(request, ""))
                api_serve_read(request, app);
}

static void reply_renewed(const struct api *api, struct http_request *request)
{
        const struct session_record *session =
            store_session_get(api->agent->store, http_request_rest(request));
        struct json_writer w;

        if (session == NULL) {
                http_reply_text(request, 404, "Session id '%.60s' not found",
                                http_request_rest(request));
                return;
        }
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_array(&w);
        api_write_session(&api->view, &w, session);
        json_writer_end_array(&w);
        http_reply_json(request, 200, &w);
}

static void on_readable(void *arg, const char *error)
{
        struct api *api;
        struct http_request *request = api_pending_end(arg, &api);

        if (request != NULL && error != NULL)
                http_reply_text(request, 500, "%s", error);
        else if (request != NULL)
                reply_renewed(api, request);
}

static void on_renewed(void *arg, const struct operator_answer *answer)
{
        struct api *api;
        struct http_request *request = api_pending_end(arg, &api);
        struct api_pending *pending;

        if (request == NULL)
                return;
        if (answer->status != 200) {
                http_reply_text(request, answer->status, "%.*s", (int)answer->body_len,
                                answer->body);
                return;
        }
        pending = api_pending_create(api, request);
        if (pending != NULL)
                server_read(api->agent->server, SERVER_READ_DEFAULT, on_readable, pending);
}

static bool may_renew(const struct api *api, struct http_request *request, const char *id)
{
        const struct session_record *session = store_session_get(api->agent->store, id);

        return session == NULL ||
               api_require(request, ACL_SESSION, ACL_WRITE, session->session.node);
}

void api_session_renew(struct http_request *request, void *app)
{
        struct operator_request wanted = {.action = OPERATOR_RENEW_SESSION};
        const char *id = http_request_rest(request);
        struct api *api = app;
        struct api_pending *pending;

        if (!api_check_consistency(request) || !api_check_wait(request) || !check_id(request, "") ||
            !api_check_datacenter(api, request) || !may_renew(api, request, id))
                return;
        if (api->agent->server == NULL || server_leads(api->agent->server) ||
            strlen(id) >= sizeof(wanted.argument)) {
                leader_renew_session(api->agent->leader, id);
                reply_renewed(api, request);
                return;
        }
        pending = api_pending_create(api, request);
        if (pending == NULL)
                return;
        memcpy(wanted.argument, id, strlen(id) + 1);
        server_operate(api->agent->server, &wanted, on_renewed, pending);
}

// --- Creating and destroying.

static bool parse_lock_delay(struct http_request *request, const json_t *value, int64_t *out_ns)
{
        *out_ns = LOCK_DELAY_NS;
        if (value == NULL)
                return true;
        if (json_is_string(value)) {
                const char *text = json_string_value(value);

                if (duration_parse(text, out_ns) < 0) {
                        http_reply_text(request, 400,
                                        "Request decode failed: time: invalid duration \"%.60s\"",
                                        text);
                        return false;
                }
        } else if (json_is_number(value)) {
                double number = json_number_value(value);

                if (!(number > -9.0e18 && number < 9.0e18)) {
                        http_reply_text(request, 400,
                                        "Request decode failed: LockDelay is too "
                                        "large");
                        return false;
                }
                *out_ns = (int64_t)number;
        }
        if (*out_ns<LOCK_DELAY_MIN && * out_ns> - LOCK_DELAY_MIN)
                *out_ns *= NS_PER_S;
        return true;
}

static struct text_list read_checks(const json_t *given, struct arena *arena, bool *out_null)
{
        static const char *const serf_health[] = {SERF_HEALTH};

        *out_null = json_is_null(given);
        if (given != NULL)
                return record_list(given, arena);
        return (struct text_list){serf_health, 1};
}

// Checks is the list of old clients, NodeChecks its successor; both default to serfHealth. When one
// of them is empty both are, and when Checks has only its default, NodeChecks replaces it.
static void fill_node_checks(const json_t *body, struct arena *arena, struct catalog_session *out)
{
        bool checks_null;

        out->checks = read_checks(json_object_get(body, "Checks"), arena, &checks_null);
        out->node_checks =
            read_checks(json_object_get(body, "NodeChecks"), arena, &out->node_checks_null);
        if (out->checks.count == 0) {
                out->node_checks = (struct text_list){NULL, 0};
                out->node_checks_null = false;
        } else if (out->node_checks.count == 0 ||
                   (out->checks.count == 1 && strcmp(out->checks.items[0], SERF_HEALTH) == 0)) {
                out->checks = (struct text_list){NULL, 0};
        }
}

static bool fill_session(const struct api *api, struct http_request *request, const json_t *body,
                         struct arena *arena, struct catalog_session *out)
{
        const json_t *services = json_object_get(body, "ServiceChecks");
        const json_t *node = json_object_get(body, "Node");

        *out = (struct catalog_session)CATALOG_SESSION_INIT;
        if (!parse_lock_delay(request, json_object_get(body, "LockDelay"), &out->lock_delay_ns))
                return false;
        out->name = json_text(body, "Name");
        out->node = json_is_string(node) ? json_string_value(node) : api_asking_node(api, request);
        out->behavior = json_text(body, "Behavior");
        out->ttl = json_text(body, "TTL");
        out->service_checks_given = json_is_array(services);
        api_decode_service_checks(services, arena, out);
        fill_node_checks(body, arena, out);
        return true;
}

static bool check_rules(const struct api *api, struct http_request *request,
                        const struct catalog_session *session)
{
        char error[SESSION_ERROR_MAX];

        if (session_rules_check(session, api->agent->config->session_ttl_min_ns, error) == 0)
                return true;
        http_reply_text(request, 500, "%s", error);
        return false;
}

static bool make_id(const struct api *api, struct http_request *request, char id[37])
{
        do {
                if (!api_make_uuid(id)) {
                        http_reply_text(request, 500, "no random numbers");
                        return false;
                }
        } while (store_session_get(api->agent->store, id) != NULL);
        return true;
}

void api_session_create(struct http_request *request, void *app)
{
        struct command command = {.type = COMMAND_SESSION_CREATE};
        struct arena arena = ARENA_INIT;
        struct api *api = app;
        json_t *body = NULL;
        char id[37];
        size_t len;

        http_request_body(request, &len);
        if (len > 0 && !api_parse_body(request, create_schema,
                                       SCHEMA_IGNORE_UNKNOWN | SCHEMA_KEEP_NULLS, false, &body))
                goto free_arena;
        if (!fill_session(api, request, body, &arena, &command.session_create) ||
            !api_check_datacenter(api, request) ||
            !check_rules(api, request, &command.session_create) || !make_id(api, request, id))
                goto free_arena;
        command.session_create.id = id;
        api_propose_with_id(api, request, &command, id);
free_arena:
        json_decref(body);
        arena_fini(&arena);
}

void api_session_destroy(struct http_request *request, void *app)
{
        struct command command = {.type = COMMAND_SESSION_DESTROY};
        struct api *api = app;

        if (!check_id(request, "apply failed: ") || !api_check_datacenter(api, request))
                return;
        command.session_destroy = http_request_rest(request);
        api_propose(api, request, &command, api_answer_true);
}
