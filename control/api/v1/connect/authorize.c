#include <stdio.h>
#include <string.h>

#include "control/agent/connect/cache.h"
#include "control/api/v1/connect/connect_internal.h"
#include "control/base/json/schema_fields.h"
#include "control/wire/pki/spiffe.h"

static const struct connect_cache_kind intentions = {.name = "Intention.Match"};

static json_t *verdict(bool is_authorized, json_t *take_reason)
{
        return json_pack("{sb so}", "Authorized", is_authorized, "Reason", take_reason);
}

static bool covers(const json_t *intention, const char *member, const char *name)
{
        const char *pattern = json_text(intention, member);

        return strcmp(pattern, "*") == 0 || strcmp(pattern, name) == 0;
}

// An intention with permissions judges HTTP requests. A connection as a whole cannot satisfy it.
static json_t *verdict_of(const json_t *intention)
{
        size_t permissions = json_array_size(json_object_get(intention, "Permissions"));
        bool allows = permissions == 0 && strcmp(json_text(intention, "Action"), "allow") == 0;
        const char *id = json_text(intention, "ID");
        char effect[40];

        if (permissions > 0)
                snprintf(effect, sizeof(effect), "Permissions: %zu", permissions);
        else
                snprintf(effect, sizeof(effect), "Action: %s", allows ? "ALLOW" : "DENY");
        return verdict(
            allows,
            json_sprintf("Matched L%d intention: %s/%s => %s/%s (%s%s%sPrecedence: %d, %s)",
                         permissions > 0 ? 7 : 4, json_text(intention, "SourceNS"),
                         json_text(intention, "SourceName"), json_text(intention, "DestinationNS"),
                         json_text(intention, "DestinationName"), *id != '\0' ? "ID: " : "", id,
                         *id != '\0' ? ", " : "", (int)json_schema_int(intention, "Precedence"),
                         effect));
}

// The matches come in the order of precedence.
static void on_matches(struct task *task)
{
        const json_t *matches = json_object_get(task->result, "Matches"), *intention;
        size_t i;

        if (json_array_size(matches) != 1) {
                task_fail(task, "Internal error loading matches");
                return;
        }
        connect_reply_cache(task);
        json_array_foreach(json_array_get(matches, 0), i, intention)
        {
                if (*json_text(intention, "SourcePeer") == '\0' &&
                    covers(intention, "SourceNS", task_text(task, "SourceNS")) &&
                    covers(intention, "SourceName", task_text(task, "Source"))) {
                        task_finish(task, verdict_of(intention));
                        return;
                }
        }
        task_finish(task, verdict(json_schema_bool(task->vars, "Default"),
                                  json_string("Default behavior configured by ACLs")));
}

static void match(struct task *task)
{
        json_t *key =
            json_pack("{ss ss s{ss s[{ssss}]}}", "Datacenter", task->agent->config->datacenter,
                      "Token", task_text(task, "Token"), "Match", "Type", "destination", "Entries",
                      "Namespace", "default", "Name", task_text(task, "Target"));

        connect_cache_read(
            task, &(struct connect_cache_query){.kind = &intentions, .take_key = key}, on_matches);
}

static void authorize(struct api *api, struct http_request *request, const char *target,
                      const struct spiffe_id *client)
{
        if (!api_require(request, ACL_SERVICE, ACL_WRITE, target))
                return;
        if (strcmp(client->partition, "default") != 0)
                api_reply_value(
                    request, json_pack("{sb so?}", "Authorized", false, "Reason",
                                       json_sprintf("Mismatched partitions: \"%s\" != \"default\"",
                                                    client->partition)));
        else
                connect_answer_by(api, request, match,
                                  json_pack("{ss ss ss sb}", "Target", target, "Source",
                                            client->name, "SourceNS", client->name_space, "Default",
                                            acl_allows_by_default(api_identity(request))));
}

void api_agent_authorize(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("Target"), TEXT("ClientCertURI"), TEXT("ClientCertSerial"));
        struct spiffe_id client;
        const char *target;
        json_t *body;

        if (!api_parse_body(request, schema, 0, false, &body))
                return;
        target = json_text(body, "Target");
        if (*target == '\0')
                http_reply_text(request, 400, "Target service must be specified");
        else if (strlen(target) >= SPIFFE_PART_SIZE)
                http_reply_text(request, 400, "Target service is too long a name");
        else if (!spiffe_parse(json_text(body, "ClientCertURI"), &client))
                http_reply_text(request, 400, "ClientCertURI not a valid Connect identifier");
        else if (client.kind != SPIFFE_SERVICE)
                http_reply_text(request, 400, "ClientCertURI not a valid Service identifier");
        else
                authorize(app, request, target, &client);
        json_decref(body);
}
