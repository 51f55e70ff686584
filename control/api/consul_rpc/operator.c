#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/v1/operator/keyring.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/base/text/duration.h"
#include "control/cluster/server/autopilot/autopilot_json.h"

void consul_ask_leader(struct consul_call *call, enum operator_action action, const char *argument,
                       operator_done_fn done)
{
        struct operator_request request = {.action = action};

        snprintf(request.argument, sizeof(request.argument), "%s", argument);
        consul_call_hold(call);
        server_operate(call->service->agent->server, &request, done, call);
}

bool consul_leader_agreed(struct consul_call *call, const struct operator_answer *answer)
{
        if (!consul_call_resume(call))
                return false;
        // A report of a cluster that is not healthy has status 429.
        if (answer->status == 200 || answer->status == 429)
                return true;
        consul_call_refuse(call, "%.*s", (int)answer->body_len, answer->body);
        return false;
}

// --- Raft.

static void on_removed(void *arg, const struct operator_answer *answer)
{
        if (consul_leader_agreed(arg, answer))
                consul_call_answer_json(arg, json_object());
}

// The method's text is the argument that names the server.
void consul_remove_peer(struct consul_call *call)
{
        const struct wire_field field = {call->method->what, WIRE_TEXT, 0};
        const char *name = "";

        if (wire_get_value(call->args, &field, 1, call->arena, &name) < 0) {
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
                return;
        }
        consul_call_hold(call);
        server_remove_peer(call->service->agent->server, strcmp(field.name, "Address") == 0, name,
                           on_removed, call);
}

// --- Autopilot's reports. The leader sends them in the JSON of the HTTP API. In Go's structures
// some members have other types.

static json_t *duration_of(const json_t *object, const char *name)
{
        int64_t ns = 0;

        return json_integer(duration_parse(json_text(object, name), &ns) == 0 ? ns : 0);
}

// Seconds from the year 1 to 1970.
#define UNIX_EPOCH_S INT64_C(62135596800)

static json_t *time_of(const json_t *object, const char *name)
{
        struct tm tm = {0};
        const char *rest = strptime(json_text(object, name), "%Y-%m-%dT%H:%M:%S", &tm);
        uint32_t ns = rest != NULL && *rest == '.' ? (uint32_t)(strtod(rest, NULL) * 1e9) : 0;

        return consul_binary_time(rest != NULL ? timegm(&tm) : -UNIX_EPOCH_S, ns);
}

// The number that serf.MemberStatus has for a status.
static json_t *status_of(const json_t *object, const char *name)
{
        static const char *const names[] = {"none", "alive", "leaving", "left", "failed"};
        int status = 4;

        while (status > 0 && strcmp(names[status], json_text(object, name)) != 0)
                status--;
        return json_integer(status);
}

static json_t *health_of(const json_t *answer)
{
        json_t *server;
        size_t i;

        json_array_foreach(json_object_get(answer, "Servers"), i, server)
        {
                json_object_set_new(server, "SerfStatus", status_of(server, "SerfStatus"));
                json_object_set_new(server, "LastContact", duration_of(server, "LastContact"));
                json_object_set_new(server, "StableSince", time_of(server, "StableSince"));
        }
        return json_incref((json_t *)(uintptr_t)answer);
}

static json_t *server_state_of(const json_t *server, const char *leader)
{
#define MEMBER(name) name, json_object_get(server, name)
        return json_pack(
            "{s:{s:O, s:O, s:O, s:O, s:O, s:O, s:O, s:i, s:b}, s:O, s:{s:o, s:O, s:O},"
            " s:{s:O, s:o}}",
            "Server", MEMBER("ID"), MEMBER("Name"), MEMBER("Address"), MEMBER("NodeStatus"),
            MEMBER("Version"), MEMBER("Meta"), MEMBER("NodeType"), "RaftVersion", 3, "IsLeader",
            strcmp(json_text(server, "ID"), leader) == 0, "State",
            json_object_get(server, "Status"), "Stats", "LastContact",
            duration_of(server, "LastContact"), MEMBER("LastTerm"), MEMBER("LastIndex"), "Health",
            MEMBER("Healthy"), "StableSince", time_of(server, "StableSince"));
#undef MEMBER
}

static json_t *state_of(const json_t *answer)
{
        json_t *servers = json_object_get(answer, "Servers"), *states = json_object(), *server;
        const char *id;

        json_object_foreach(servers, id, server)
            json_object_set_new(states, id, server_state_of(server, json_text(answer, "Leader")));
        return json_pack("{s:O, s:O, s:O, s:O, s:o}", "Healthy", json_object_get(answer, "Healthy"),
                         "FailureTolerance", json_object_get(answer, "FailureTolerance"), "Leader",
                         json_object_get(answer, "Leader"), "Voters",
                         json_object_get(answer, "Voters"), "Servers", states);
}

static void on_reported(void *arg, const struct operator_answer *answer)
{
        struct consul_call *call = arg;
        json_t *report;

        if (!consul_leader_agreed(call, answer))
                return;
        report = json_read(answer->body, answer->body_len, 0, NULL);
        consul_call_answer_json(
            call, json_object_get(report, "Voters") != NULL ? state_of(report) : health_of(report));
        json_decref(report);
}

void consul_server_health(struct consul_call *call)
{
        consul_ask_leader(call, OPERATOR_HEALTH, "", on_reported);
}

void consul_autopilot_state(struct consul_call *call)
{
        consul_ask_leader(call, OPERATOR_STATE, "", on_reported);
}

// --- Autopilot's settings.

static void answer_settings(struct consul_call *call)
{
        const struct agent *agent = call->service->agent;
        const struct setting_record *row = store_setting_get(agent->store, SETTING_AUTOPILOT);
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct autopilot_config config;

        server_autopilot_config(agent->server, &config);
        autopilot_config_pack(&config, row != NULL ? row->head.create_index : 0,
                              row != NULL ? row->head.modify_index : 0, &body);
        consul_call_answer(call, &body);
}

void consul_autopilot_configuration(struct consul_call *call)
{
        consul_call_when_readable(call, SERVER_READ_DEFAULT, answer_settings);
}

static void set_autopilot(struct consul_call *call, const json_t *settings, bool cas)
{
        struct command command = {.type = COMMAND_SETTING, .setting.cas = cas};
        const json_t *index = cas ? json_object_get(settings, "ModifyIndex") : NULL;
        char *given = json_dumps(settings, JSON_COMPACT), *text = NULL;
        char error[SCHEMA_ERROR_MAX] = CONSUL_MEMORY_TEXT;
        struct autopilot_config config;

        if (given != NULL && autopilot_config_parse(given, strlen(given), &config, error) == 0)
                text = autopilot_config_text(&config);
        command.setting.setting = (struct catalog_setting){SETTING_AUTOPILOT, text};
        command.setting.index = (uint64_t)json_integer_value(index);
        if (text != NULL)
                consul_propose(call, &command, consul_put_applied);
        else
                consul_call_refuse(call, "Error parsing autopilot config: %s", error);
        free(text);
        free(given);
}

void consul_autopilot_set(struct consul_call *call)
{
        struct msgpack_reader r = pack_reader_of(call->args);
        const json_t *settings;
        json_t *args = NULL;

        if (wire_get_json(&r, &args) < 0)
                args = NULL;
        settings = json_object_get(args, "Config");
        if (json_is_object(settings))
                set_autopilot(call, settings, json_is_true(json_object_get(args, "CAS")));
        else
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        json_decref(args);
}

// --- Keys of gossip.

static void on_keys(void *arg, const struct keyring_outcome *outcome)
{
        struct consul_call *call = arg;

        if (!consul_call_resume(call))
                return;
        if (outcome->error != NULL)
                consul_call_refuse(call, "%s", outcome->error);
        else
                consul_call_answer_json(call, json_pack("{s:O?}", "Responses",
                                                        outcome->is_list ? outcome->pools : NULL));
}

void consul_keyring(struct consul_call *call)
{
        struct consul_keyring_request request;
        struct keyring_wish wish = {.action = KEY_LIST};
        const char *wrong;

        if (consul_keyring_get(call->args, call->arena, &request) < 0) {
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
                return;
        }
        while (wish.action <= KEY_REMOVE &&
               strcmp(keyring_operation(wish.action), request.operation) != 0)
                wish.action++;
        if (wish.action > KEY_REMOVE) {
                consul_call_refuse(call, "Unrecognized keyring operation: %.60s",
                                   request.operation);
                return;
        }
        if (!consul_require(call, ACL_KEYRING, wish.action == KEY_LIST ? ACL_READ : ACL_WRITE, ""))
                return;
        wish.key = request.key;
        wish.relay_factor = request.relay_factor;
        wish.local_only = request.local_only;
        wrong = keyring_check(&wish);
        if (wrong != NULL) {
                consul_call_refuse(call, "%s", wrong);
                return;
        }
        wish.token = request.token;
        wish.local_only = request.local_only || request.forwarded;
        consul_call_hold(call);
        keyring_ask(call->service->agent, &wish, on_keys, call);
}
