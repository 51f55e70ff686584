#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/queries.h"
#include "control/base/bytes/uuid.h"
#include "control/base/text/duration.h"
#include "control/state/acl/command_check.h"
#include "control/state/query/query.h"
#include "control/state/records/record_json.h"
#include "control/state/requests/decode.h"
#include "control/state/requests/query_change.h"

void api_write_query(struct json_writer *w, json_t *definition, const struct query_record *record)
{
        char *text;

        query_add_indexes(definition, record);
        text = json_dumps(definition, JSON_COMPACT);
        if (text != NULL)
                json_writer_raw(w, text, strlen(text));
        else
                w->failed = true;
        free(text);
}

static void get_query(struct api *api, struct http_request *request, const char *id)
{
        struct error error;

        if (!api_check_read(api, request))
                return;
        if (query_id_check(id, &error) < 0)
                http_reply_text(request, 500, "%s", error.text);
        else if (store_query_get(api->agent->store, id) == NULL)
                http_reply_text(request, 404, "Query not found");
        else
                api_serve_read(request, api);
}

// An endpoint below a query's name.
struct verb {
        const char *ending; // of its path
        void (*answer)(struct api *api, struct http_request *request, const char *name);
};

// The endpoint that a path ends in, whatever is before; NULL for the query itself.
static const struct verb *find_verb(const char *rest)
{
        static const struct verb verbs[] = {{"/execute", api_query_execute},
                                            {"/explain", api_query_explain}};
        size_t len = strlen(rest);

        for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
                size_t ending_len = strlen(verbs[i].ending);

                // "/v1/query/execute" executes the query named "execute".
                if (strcmp(rest, verbs[i].ending + 1) == 0 ||
                    (len >= ending_len && strcmp(rest + len - ending_len, verbs[i].ending) == 0))
                        return &verbs[i];
        }
        return NULL;
}

static void run_verb(struct api *api, struct http_request *request, const struct verb *verb)
{
        const char *rest = http_request_rest(request);
        size_t len = strlen(rest), ending_len = strlen(verb->ending);
        char *name;

        if (http_request_method(request) != HTTP_GET) {
                http_reply_header(request, "Allow", "GET");
                http_reply_text(request, 405, "method %s not allowed",
                                http_method_name(http_request_method(request)));
                return;
        }
        name = strndup(rest, len >= ending_len ? len - ending_len : len);
        if (name == NULL)
                http_reply_text(request, 500, "out of memory");
        else
                verb->answer(api, request, name);
        free(name);
}

void api_query_get(struct http_request *request, void *app)
{
        const struct verb *verb = find_verb(http_request_rest(request));

        if (verb != NULL)
                run_verb(app, request, verb);
        else
                get_query(app, request, http_request_rest(request));
}

bool api_make_uuid(char out[37])
{
        uint8_t random[16];

        if (getrandom(random, sizeof(random), 0) != sizeof(random))
                return false;
        uuid_make(random, out);
        return true;
}

static void answer_updated(const struct api *api, struct http_request *request,
                           const struct fsm_result *result)
{
        (void)api;
        (void)result;
        http_reply_empty(request, 200);
}

static void set_query(struct api *api, struct http_request *request, const char *id,
                      enum query_op op)
{
        struct query_change change = {.definition = NULL};
        struct error refusal;
        struct error error;
        json_t *body;
        size_t len;

        http_request_body(request, &len);
        // Without a body an update fails for the members that every query must have.
        if (len == 0 && op != QUERY_CREATE)
                body = json_object();
        else if (!api_parse_body(request, api_query_schema, 0, false, &body))
                return;
        if (!api_asks_consul(api, request) &&
            !acl_check_template(api_identity(request), body, &refusal))
                api_reply_error(request, &refusal);
        else if (query_change_set(&change, op, api->agent->store, body, id, &error) < 0)
                http_reply_text(request, 500, "%s", error.text);
        else if (op == QUERY_CREATE)
                api_propose_with_id(api, request, &change.command, id);
        else
                api_propose(api, request, &change.command, answer_updated);
        query_change_fini(&change);
        json_decref(body);
}

void api_query_create(struct http_request *request, void *app)
{
        struct api *api = app;
        char id[37];

        if (!api_make_uuid(id))
                http_reply_text(request, 500, "no random numbers");
        else if (api_check_datacenter(api, request))
                set_query(api, request, id, QUERY_CREATE);
}

void api_query_update(struct http_request *request, void *app)
{
        const struct verb *verb = find_verb(http_request_rest(request));
        struct api *api = app;

        if (verb != NULL)
                run_verb(api, request, verb);
        else if (api_check_datacenter(api, request))
                set_query(api, request, http_request_rest(request),
                          api->agent->server != NULL && !api_asks_consul(api, request)
                              ? QUERY_REPLACE
                              : QUERY_REPLACE_UNSEEN);
}

void api_query_delete(struct http_request *request, void *app)
{
        const struct verb *verb = find_verb(http_request_rest(request));
        struct api *api = app;
        struct query_change change;
        struct error error;

        if (verb != NULL)
                run_verb(api, request, verb);
        else if (!api_check_datacenter(api, request))
                return;
        else if (query_change_delete(&change, http_request_rest(request), &error) < 0)
                http_reply_text(request, 500, "%s", error.text);
        else
                api_propose(api, request, &change.command, answer_updated);
}
