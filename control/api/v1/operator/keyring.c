#include "control/api/v1/operator/keyring.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/agent.h"
#include "control/agent/rpc_client.h"
#include "control/api/routes.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/json_text.h"
#include "control/base/text/strconv.h"
#include "control/gossip/member/members.h"
#include "control/state/acl/identity.h"
#include "control/wire/http/http.h"
#include "control/wire/relay/relay.h"

#define RELAY_FACTOR_MAX 5

struct asking {
        const struct agent *agent;
        keyring_done_fn *done;
        void *arg;
        bool is_list;
        unsigned waiting_for;
        struct key_answer answers[MEMBER_POOL_COUNT];
        unsigned answer_count;
        json_t *elsewhere; // array: answers of other datacenters
};

// A call to another datacenter.
struct elsewhere {
        struct asking *asking;
        char datacenter[MEMBER_TEXT_MAX];
};

const char *keyring_check(const struct keyring_wish *wish)
{
        if (wish->relay_factor < 0 || wish->relay_factor > RELAY_FACTOR_MAX)
                return "Invalid relay-factor: Relay factor must be in range: [0, 5]";
        if (wish->local_only && wish->action != KEY_LIST)
                return "Invalid use of local-only: local-only can only be set for "
                       "list requests";
        return NULL;
}

const char *keyring_operation(enum key_action action)
{
        static const char *const operations[] = {[KEY_LIST] = "list",
                                                 [KEY_INSTALL] = "install",
                                                 [KEY_USE] = "use",
                                                 [KEY_REMOVE] = "remove"};

        return operations[action];
}

// --- The answer.

static json_t *holders_of(const struct key_answer *answer, bool primary)
{
        json_t *holders = json_object();

        for (unsigned i = 0; i < answer->key_count; i++) {
                const struct key_holders *key = &answer->keys[i];
                unsigned count = primary ? key->primary_count : key->count;

                if (count > 0)
                        json_object_set_new(holders, key->key, json_integer(count));
        }
        return holders;
}

static json_t *pool_of(const struct asking *asking, const struct key_answer *answer)
{
        return json_pack("{s:b, s:s, s:s, s:o, s:o, s:i}", "WAN", answer->pool == MEMBER_WAN,
                         "Datacenter", asking->agent->config->datacenter, "Segment", "", "Keys",
                         holders_of(answer, false), "PrimaryKeys", holders_of(answer, true),
                         "NumNodes", (int)answer->member_count);
}

// Adds a line if not all members of a pool agreed, and one for the first that refused.
static void add_failures(const struct asking *asking, const struct key_answer *answer,
                         json_t *lines)
{
        bool is_wan = answer->pool == MEMBER_WAN, refused = answer->refused_count > 0;
        char text[600];

        if (!refused && answer->answered_count >= answer->member_count)
                return;
        snprintf(text, sizeof(text), "%.100s%s error: %u/%u nodes %s",
                 is_wan ? "WAN" : asking->agent->config->datacenter, is_wan ? "" : " (LAN)",
                 refused ? answer->refused_count : answer->member_count - answer->answered_count,
                 answer->member_count, refused ? "reported failure" : "did not answer");
        json_array_append_new(lines, json_string(text));
        if (!refused)
                return;
        snprintf(text, sizeof(text), "%.200s: %.200s", answer->node, answer->message);
        json_array_append_new(lines, json_string(text));
}

// Joins errors into one text, in the format of Consul. returns  to be freed; NULL without errors.
static char *error_text_of(const json_t *lines)
{
        size_t count = json_array_size(lines), size = 64, used, i;
        const json_t *line;
        char *text;

        json_array_foreach(lines, i, line) size += json_string_length(line) + 8;
        text = count > 0 ? malloc(size) : NULL;
        if (text == NULL)
                return NULL;
        used = (size_t)snprintf(text, size, "%zu error%s occurred:", count, count == 1 ? "" : "s");
        json_array_foreach(lines, i, line) used +=
            (size_t)snprintf(text + used, size - used, "\n\t* %s", json_string_value(line));
        snprintf(text + used, size - used, "\n\n");
        return text;
}

// Consul lists the servers' pool first.
static int compare_answers(const void *a, const void *b)
{
        const struct key_answer *x = a, *y = b;

        return (int)y->pool - (int)x->pool;
}

static void finish_one(struct asking *asking)
{
        json_t *pools, *failures;
        const json_t *answer;
        char *error;
        size_t i;

        if (--asking->waiting_for > 0)
                return;
        pools = json_array();
        failures = json_array();
        qsort(asking->answers, asking->answer_count, sizeof(asking->answers[0]), compare_answers);
        for (i = 0; i < asking->answer_count; i++) {
                json_array_append_new(pools, pool_of(asking, &asking->answers[i]));
                add_failures(asking, &asking->answers[i], failures);
        }
        json_array_foreach(asking->elsewhere, i, answer)
        {
                json_array_extend(pools, json_object_get(answer, "Pools"));
                json_array_extend(failures, json_object_get(answer, "Failures"));
        }
        error = error_text_of(failures);
        asking->done(asking->arg,
                     &(struct keyring_outcome){asking->is_list, error, false, pools, failures});
        free(error);
        json_decref(pools);
        json_decref(failures);
        json_decref(asking->elsewhere);
        free(asking);
}

static void on_answer(void *arg, const struct key_answer *answer)
{
        struct asking *asking = arg;

        asking->answers[asking->answer_count++] = *answer;
        finish_one(asking);
}

static void on_elsewhere(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct elsewhere *elsewhere = arg;
        struct asking *asking = elsewhere->asking;
        struct relay_answer message = {.status = 0};
        json_t *body = NULL;

        if (error == RELAY_OK && relay_answer_decode(bytes, len, &message) == 0 &&
            message.status == 200)
                body = json_read(message.body.text, message.body.len, 0, NULL);
        if (json_is_object(body)) {
                json_array_append(asking->elsewhere, body);
        } else {
                char text[400];

                snprintf(text, sizeof(text), "%.100s (LAN) error: %.*s", elsewhere->datacenter,
                         message.status != 0 && message.body.len < 256 ? (int)message.body.len
                                                                       : 256,
                         message.status != 0 ? message.body.text
                         : error != RELAY_OK ? relay_error_of(error, false)->text
                                             : "its answer cannot be read");
                json_array_append_new(asking->elsewhere, json_pack("{s:[s]}", "Failures", text));
        }
        json_decref(body);
        free(elsewhere);
        finish_one(asking);
}

// --- Consul's servers.

// Takes a pool's errors, which the API shows apart from its keys, out of it.
static void move_failures(json_t *pool, json_t *lines)
{
        bool is_wan = json_is_true(json_object_get(pool, "WAN"));
        const char *error = json_text(pool, "Error"), *node;
        json_t *message;

        if (*error != '\0')
                json_array_append_new(lines,
                                      json_sprintf("%s%s error: %s",
                                                   is_wan ? "WAN" : json_text(pool, "Datacenter"),
                                                   is_wan ? "" : " (LAN)", error));
        json_object_foreach(json_object_get(pool, "Messages"), node, message)
        {
                if (*error != '\0' && json_is_string(message))
                        json_array_append_new(
                            lines, json_sprintf("%s: %s", node, json_string_value(message)));
        }
        json_object_del(pool, "Error");
        json_object_del(pool, "Messages");
        json_object_del(pool, "Partition");
}

// A client waits for its servers alone, so their verdict on the token is the whole outcome.
static void pass_refusal(struct elsewhere *take_elsewhere, const struct error *error)
{
        struct asking *asking = take_elsewhere->asking;

        asking->done(asking->arg,
                     &(struct keyring_outcome){.error = error->text, .is_denied = true});
        json_decref(asking->elsewhere);
        free(asking);
        free(take_elsewhere);
}

static void on_consul(void *arg, const struct error *error, struct pack_slice body)
{
        struct msgpack_reader r = wire_reader_of(body);
        json_t *answer = NULL, *lines, *pool;
        struct elsewhere *elsewhere = arg;
        size_t i;

        if (error != NULL && error_is_acl_refusal(error) &&
            elsewhere->asking->agent->server == NULL) {
                pass_refusal(elsewhere, error);
                return;
        }
        lines = json_array();
        if (error != NULL || wire_get_json(&r, &answer) < 0)
                json_array_append_new(
                    lines, json_sprintf("%s (LAN) error: %s", elsewhere->datacenter,
                                        error != NULL ? error->text : "its answer cannot be read"));
        json_array_foreach(json_object_get(answer, "Responses"), i, pool)
            move_failures(pool, lines);
        json_array_append_new(elsewhere->asking->elsewhere,
                              json_pack("{s:O?, s:o}", "Pools",
                                        json_object_get(answer, "Responses"), "Failures", lines));
        json_decref(answer);
        finish_one(elsewhere->asking);
        free(elsewhere);
}

// A server asks for the pool of that datacenter alone; a client leaves all pools to its servers.
static void ask_consul(struct asking *asking, const struct keyring_wish *wish,
                       const char *datacenter)
{
        struct elsewhere *elsewhere = memory_get(sizeof(*elsewhere));
        const struct consul_client_question question = {.method = "Internal.KeyringOperation",
                                                        .repeatable = asking->is_list,
                                                        .timeout_ms = CONSUL_CLIENT_ANSWER_MS,
                                                        .done = on_consul,
                                                        .arg = elsewhere};
        json_t *args =
            json_pack("{s:s, s:s, s:i, s:b, s:b}", "Operation", keyring_operation(wish->action),
                      "Key", wish->key, "RelayFactor", (int)wish->relay_factor, "LocalOnly",
                      wish->local_only, "Forwarded", asking->agent->server != NULL);

        elsewhere->asking = asking;
        snprintf(elsewhere->datacenter, sizeof(elsewhere->datacenter), "%s", datacenter);
        asking->waiting_for++;
        if (rpc_client_call_json(asking->agent, datacenter, wish->token != NULL ? wish->token : "",
                                 args, &question) == NULL)
                on_consul(elsewhere, error_of(ERROR_OTHER), (struct pack_slice){NULL, 0});
}

// --- The question.

static void ask_elsewhere(struct asking *asking, const struct byte_buffer *message,
                          const char *datacenter)
{
        const struct relay_question question = {.kind = RELAY_REQUEST,
                                                .datacenter = datacenter,
                                                .repeatable = asking->is_list,
                                                .bytes = message->bytes,
                                                .len = message->len};
        struct elsewhere *elsewhere = malloc(sizeof(*elsewhere));

        if (elsewhere == NULL)
                return;
        elsewhere->asking = asking;
        snprintf(elsewhere->datacenter, sizeof(elsewhere->datacenter), "%s", datacenter);
        if (relay_start(asking->agent->relay, &question,
                        &(struct relay_events){.arg = elsewhere, .done = on_elsewhere}) != NULL)
                asking->waiting_for++;
        else
                free(elsewhere);
        // cppcheck-suppress memleak ; it comes back with the answer
}

static void ask_others(struct asking *asking, const struct keyring_wish *wish)
{
        static const char target[] = API_KEYRING_REMOTE_PATH;
        const struct agent *agent = asking->agent;
        struct member_datacenter *known = calloc(MEMBER_DATACENTERS_MAX, sizeof(*known));
        json_t *wanted = json_pack("{s:i,s:s,s:i}", "Action", (int)wish->action, "Key", wish->key,
                                   "RelayFactor", (int)wish->relay_factor);
        char *body = json_dumps(wanted, JSON_COMPACT);
        const char *origin = agent->config->node_name;
        struct relay_request message = {.method = HTTP_PUT,
                                        .hops = 1,
                                        .target = {target, sizeof(target) - 1},
                                        .origin = {origin, strlen(origin)}};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        size_t count = 0;

        if (known != NULL && body != NULL) {
                count = members_datacenters(agent->members, known, MEMBER_DATACENTERS_MAX);
                message.body = (struct relay_text){body, strlen(body)};
                relay_request_add_token(&message, wish->token);
                relay_request_encode(&message, &bytes);
        }
        for (size_t i = 0; i < count && i < MEMBER_DATACENTERS_MAX; i++) {
                if (agent_asks_consul(agent, known[i].name))
                        ask_consul(asking, wish, known[i].name);
                else if (strcasecmp(known[i].name, agent->config->datacenter) != 0)
                        ask_elsewhere(asking, &bytes, known[i].name);
        }
        byte_buffer_fini(&bytes);
        free(body);
        json_decref(wanted);
        free(known);
}

static void refuse(int error, bool is_list, keyring_done_fn *done, void *arg)
{
        struct keyring_outcome outcome = {.error = strerror(-error)};

        if (error == -EOPNOTSUPP)
                outcome.error = is_list ? "Keyring is empty (encryption not enabled)"
                                        : "No keyring to modify (encryption not enabled)";
        else if (error == -EBUSY)
                outcome.error = "too many questions about keys are under way";
        done(arg, &outcome);
}

void keyring_ask(const struct agent *agent, const struct keyring_wish *wish, keyring_done_fn *done,
                 void *arg)
{
        struct asking *asking = calloc(1, sizeof(*asking));
        unsigned relay_factor = (unsigned)wish->relay_factor;
        bool is_list = wish->action == KEY_LIST;
        bool is_delegated = agent_asks_consul(agent, "");
        int ret = asking != NULL ? 0 : -ENOMEM;

        if (ret == 0 && !is_delegated)
                ret = members_keys(agent->members, MEMBER_LAN, wish->action, wish->key,
                                   relay_factor, on_answer, asking);
        if (ret < 0) {
                free(asking);
                refuse(ret, is_list, done, arg);
                return;
        }
        *asking = (struct asking){.agent = agent,
                                  .done = done,
                                  .arg = arg,
                                  .is_list = is_list,
                                  .waiting_for = !is_delegated,
                                  .elsewhere = json_array()};
        if (is_delegated) {
                ask_consul(asking, wish, agent->config->datacenter);
                return;
        }
        if (wish->local_only || members_serf(agent->members, MEMBER_WAN) == NULL)
                return;
        if (members_keys(agent->members, MEMBER_WAN, wish->action, wish->key, relay_factor,
                         on_answer, asking) == 0)
                asking->waiting_for++;
        ask_others(asking, wish);
}
