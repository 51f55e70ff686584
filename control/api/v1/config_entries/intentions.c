#include "control/state/mesh/intentions/intentions.h"
#include "control/api/v1/config_entries/endpoints.h"
#include "control/api/v1/config_entries/exchange.h"
#include "control/base/bytes/ascii.h"

static json_t *show_list(const json_t *reply, const json_t *names)
{
        json_t *list = json_array(), *item;

        (void)names;
        for (size_t i = 0; (item = mesh_at(reply, "Intentions", i)) != NULL; i++)
                json_array_append_new(list, schema_show(intention_schema, item));
        return list;
}

static json_t *show_one(struct http_request *request, const json_t *reply)
{
        (void)request;
        return schema_show(intention_schema, mesh_at(reply, "Intentions", 0));
}

static json_t *show_change(struct http_request *request, const json_t *reply)
{
        if (http_request_method(request) == HTTP_DELETE || !mesh_has(reply, "Value"))
                return json_true();
        return json_pack("{ss}", "ID", json_text(reply, "Value"));
}

static json_t *show_matches(const json_t *reply, const json_t *names)
{
        json_t *matches = json_object();
        const char *name;

        for (size_t i = 0; (name = json_string_value(json_array_get(names, i))) != NULL; i++) {
                const json_t *match = mesh_at(reply, "Matches", i);

                json_object_set_new_nocheck(matches, name,
                                            mesh_has(match, "Intentions") ? show_list(match, NULL)
                                                                          : json_null());
        }
        return matches;
}

static json_t *show_decision(struct http_request *request, const json_t *reply)
{
        (void)request;
        return schema_show(mesh_intention_check.reply.schema, reply);
}

// The functions that read a request return false or NULL when they have refused it.
static const char *required(struct http_request *request, const char *param)
{
        const char *value = http_request_param(request, param);

        if (value != NULL && http_request_param_at(request, param, 1) == NULL &&
            (*value != '\0' || http_request_method(request) == HTTP_GET))
                return value;
        http_reply_text(request, 500, "required query parameter '%s' not set", param);
        return NULL;
}

static bool read_name(struct http_request *request, const char *param, const char *text,
                      enum intention_side side, json_t *out)
{
        const char *fault = intention_parse_name(text, side, out);

        if (fault != NULL)
                http_reply_text(request, 500, "%s \"%.200s\" is invalid: %s", param, text, fault);
        return fault == NULL;
}

static json_t *read_pair(struct http_request *request, enum intention_side source_side)
{
        const char *source = required(request, "source");
        const char *destination = source != NULL ? required(request, "destination") : NULL;
        json_t *pair = json_object();

        if (destination != NULL && read_name(request, "source", source, source_side, pair) &&
            read_name(request, "destination", destination, INTENTION_DESTINATION, pair))
                return pair;
        json_decref(pair);
        return NULL;
}

static json_t *read_body(struct http_request *request)
{
        static const char *const sides[][3] = {
            {"destination", "DestinationPartition", "DestinationNS"},
            {"source", "SourcePartition", "SourceNS"}};
        bool creates = http_request_method(request) == HTTP_POST;
        struct error error = {0};
        json_t *body = api_mesh_body(request, intention_schema, SCHEMA_FROM_BODY, &error);

        if (body == NULL) {
                http_reply_text(request, creates ? 500 : 400, "%s: %s",
                                creates ? "Failed to decode request body" : "Request decode failed",
                                error.text);
                return NULL;
        }
        for (size_t i = 0; i < 2; i++) {
                if (mesh_has(body, sides[i][1]) && !mesh_is(body, sides[i][1], "default"))
                        mesh_fail(&error, "Cannot specify a %s partition with this endpoint",
                                  sides[i][0]);
                else if (creates &&
                         !text_equal_fold(mesh_text_or(body, sides[i][2], "default"), "default"))
                        mesh_fail(&error,
                                  "Invalid %s(%s): Namespaces is a Consul Enterprise feature",
                                  sides[i][2], json_text(body, sides[i][2]));
        }
        if (error.text[0] == '\0')
                return body;
        http_reply_text(request, 400, "%s", error.text);
        json_decref(body);
        return NULL;
}

// @names  replace those in the body.
static void change(struct api *api, struct http_request *request, const char *op, json_t *names)
{
        bool deletes = http_request_method(request) == HTTP_DELETE;
        json_t *intention = deletes ? json_object() : read_body(request);

        if (intention == NULL)
                return;
        if (names != NULL) {
                json_object_del(intention, "ID");
                json_object_update(intention, names);
        }
        api_mesh_ask(api, request, &mesh_intention_apply,
                     json_pack("{ssso}", "Op", deletes ? "delete" : op, "Intention", intention),
                     show_change);
}

void api_intention_list(struct http_request *request, void *app)
{
        static const struct api_mesh_list intentions = {show_list};

        api_mesh_ask_list(app, request, &mesh_intention_list, json_object(), &intentions);
}

void api_intention_create(struct http_request *request, void *app)
{
        change(app, request, "create", NULL);
}

void api_intention_match(struct http_request *request, void *app)
{
        static const struct api_mesh_list matches = {show_matches};
        const char *by = required(request, "by"), *name;
        json_t *entries;
        bool ok = true;

        if (by == NULL)
                return;
        if (!mesh_is_among(by, "source destination")) {
                http_reply_text(request, 500,
                                "'by' parameter must be one of 'source' or 'destination'");
                return;
        }
        if (http_request_param(request, "name") == NULL && required(request, "name") == NULL)
                return;
        entries = json_array();
        for (size_t i = 0; ok && (name = http_request_param_at(request, "name", i)) != NULL; i++) {
                json_array_append_new(entries, json_object());
                ok =
                    read_name(request, "name", name, INTENTION_MATCHED, json_array_get(entries, i));
        }
        if (ok)
                api_mesh_ask_list(app, request, &mesh_intention_match,
                                  json_pack("{s{sssO}}", "Match", "Type", by, "Entries", entries),
                                  &matches);
        json_decref(entries);
}

void api_intention_check(struct http_request *request, void *app)
{
        const char *type = http_request_param(request, "source-type");
        json_t *pair = read_pair(request, INTENTION_SOURCE);

        if (pair == NULL)
                return;
        mesh_put_text(pair, "SourceType", type != NULL ? type : "consul");
        api_mesh_ask(app, request, &mesh_intention_check, json_pack("{so}", "Check", pair),
                     show_decision);
}

void api_intention_exact(struct http_request *request, void *app)
{
        bool reads = http_request_method(request) == HTTP_GET;
        json_t *pair = read_pair(request, reads ? INTENTION_PEERED_SOURCE : INTENTION_SOURCE);

        if (pair != NULL && reads)
                api_mesh_ask(app, request, &mesh_intention_get, json_pack("{sO}", "Exact", pair),
                             show_one);
        else if (pair != NULL)
                change(app, request, "upsert", pair);
        json_decref(pair);
}

void api_intention_by_id(struct http_request *request, void *app)
{
        bool reads = http_request_method(request) == HTTP_GET;
        json_t *named = json_object();

        mesh_put_text(named, reads ? "IntentionID" : "ID", http_request_rest(request));
        if (reads)
                api_mesh_ask(app, request, &mesh_intention_get, json_incref(named), show_one);
        else
                change(app, request, "update", named);
        json_decref(named);
}
