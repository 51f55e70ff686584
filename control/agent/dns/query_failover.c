#include "control/agent/dns/query_failover.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/acl/caller.h"
#include "control/agent/acl/local_tokens.h"
#include "control/agent/agent.h"
#include "control/agent/copies.h"
#include "control/agent/rpc_client.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/base/text/uri.h"
#include "control/dns/resolver.h"
#include "control/gossip/member/members.h"
#include "control/state/query/query.h"
#include "control/wire/http/http.h"
#include "control/wire/relay/relay.h"

#define DATACENTERS_MAX 64u
#define QUERY_NAME_MAX  255u

struct query_failover {
        struct agent *agent;
        struct relay_call *call; /* to Lictor's servers, or */
        struct consul_client_call *consul_call;
        const char *method; /* of Consul's */
        json_t *args;
        char *secret;
        json_t *(*shape)(void *arg, struct pack_slice body);
        struct byte_buffer message;         /* the request, the same for each datacenter */
        char *datacenters[DATACENTERS_MAX]; /* NULL: a peer, which only counts as asked */
        unsigned count, next, asked;
        json_t *last;       /* the latest answer */
        bool tells_refusal; /* by DNS_FAILOVER_REFUSED */
        query_failover_done_fn done;
        void *arg;
};

static void release(struct query_failover *take_query)
{
        for (unsigned i = 0; i < take_query->count; i++)
                free(take_query->datacenters[i]);
        byte_buffer_fini(&take_query->message);
        json_decref(take_query->last);
        json_decref(take_query->args);
        free(take_query->secret);
        free(take_query);
}

void query_failover_cancel(struct query_failover *take_query)
{
        if (take_query == NULL)
                return;
        if (take_query->consul_call != NULL)
                consul_client_cancel(take_query->consul_call);
        else
                relay_cancel(take_query->call);
        release(take_query);
}

static void add(struct query_failover *query, const char *datacenter)
{
        for (unsigned i = 0; i < query->count; i++) {
                if (query->datacenters[i] != NULL &&
                    strcasecmp(query->datacenters[i], datacenter) == 0)
                        return;
        }
        if (query->count == DATACENTERS_MAX ||
            strcasecmp(datacenter, query->agent->config->datacenter) == 0 ||
            !agent_knows_datacenter(query->agent, datacenter))
                return;
        query->datacenters[query->count] = strdup(datacenter);
        query->count += query->datacenters[query->count] != NULL;
}

static const json_t *wishes_of(const json_t *definition)
{
        return json_object_get(json_object_get(definition, "Service"), "Failover");
}

// List the datacenters to be asked: the nearest ones, then those that the query names.
static void choose(struct query_failover *query, const json_t *wishes)
{
        json_int_t nearest = json_schema_int(wishes, "NearestN");
        struct member_datacenter *known = calloc(DATACENTERS_MAX, sizeof(*known));
        const json_t *name, *target;
        size_t known_count = 0, i;

        if (known != NULL && nearest > 0)
                known_count = members_datacenters(query->agent->members, known, DATACENTERS_MAX);
        for (i = 0; i < known_count && i < DATACENTERS_MAX && query->count < nearest; i++)
                add(query, known[i].name);
        free(known);
        json_array_foreach(json_object_get(wishes, "Datacenters"), i, name)
        {
                if (json_is_string(name))
                        add(query, json_string_value(name));
        }
        json_array_foreach(json_object_get(wishes, "Targets"), i, target)
        {
                if (json_text(target, "Peer")[0] == '\0')
                        add(query, json_text(target, "Datacenter"));
                else if (query->count < DATACENTERS_MAX)
                        query->datacenters[query->count++] = NULL;
        }
}

static void finish(struct query_failover *take_query)
{
        json_t *last = take_query->last;
        query_failover_done_fn done = take_query->done;
        unsigned asked = take_query->asked;
        void *arg = take_query->arg;

        take_query->last = NULL;
        release(take_query);
        done(arg, last, asked);
}

static bool ask_next(struct query_failover *query);

static void judge_answer(struct query_failover *query, json_t *take_body)
{
        bool has_instances = json_array_size(json_object_get(take_body, "Nodes")) > 0;

        if (json_is_object(take_body)) {
                json_decref(query->last);
                query->last = take_body;
        } else {
                json_decref(take_body);
        }
        if (has_instances || !ask_next(query))
                finish(query);
}

static json_t *refusal_for(const struct query_failover *query)
{
        return query->tells_refusal ? json_pack("{sb}", DNS_FAILOVER_REFUSED, true) : NULL;
}

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct relay_answer message;
        json_t *body = NULL;

        if (error != RELAY_OK || relay_answer_decode(bytes, len, &message) < 0)
                message.status = 0;
        if (message.status == 200)
                body = json_read(message.body.text, message.body.len, 0, NULL);
        else if (message.status == 403)
                body = refusal_for(arg);
        judge_answer(arg, body);
}

static bool ask_lictor(struct query_failover *query, const char *datacenter)
{
        const struct relay_question question = {.kind = RELAY_REQUEST,
                                                .datacenter = datacenter,
                                                .repeatable = true,
                                                .bytes = query->message.bytes,
                                                .len = query->message.len};

        query->call = relay_start(query->agent->relay, &question,
                                  &(struct relay_events){.arg = query, .done = on_done});
        return query->call != NULL;
}

static void on_consul_done(void *arg, const struct error *error, struct pack_slice body)
{
        struct msgpack_reader r = wire_reader_of(body);
        struct query_failover *query = arg;
        json_t *answer;

        query->consul_call = NULL;
        if (error == NULL && query->shape != NULL)
                answer = query->shape(query->arg, body);
        else if (error != NULL && error_is_acl_refusal(error))
                answer = refusal_for(query);
        else if (error != NULL || wire_get_json(&r, &answer) < 0)
                answer = NULL;
        judge_answer(query, answer);
}

static bool ask_consul(struct query_failover *query, const char *datacenter)
{
        const struct consul_client_question question = {.method = query->method,
                                                        .repeatable = true,
                                                        .timeout_ms = CONSUL_CLIENT_ANSWER_MS,
                                                        .done = on_consul_done,
                                                        .arg = query};

        query->consul_call = rpc_client_call_json(
            query->agent, *datacenter != '\0' ? datacenter : query->agent->config->datacenter,
            query->secret, json_incref(query->args), &question);
        return query->consul_call != NULL;
}

static bool ask_next(struct query_failover *query)
{
        while (query->next < query->count) {
                const char *datacenter = query->datacenters[query->next++];

                query->asked++;
                if (datacenter == NULL)
                        continue;
                if (agent_asks_consul(query->agent, datacenter) ? ask_consul(query, datacenter)
                                                                : ask_lictor(query, datacenter))
                        return true;
        }
        return false;
}

static struct query_failover *make(struct agent *agent, const char *secret,
                                   query_failover_done_fn done, void *arg)
{
        struct query_failover *query = malloc(sizeof(*query));

        if (query == NULL)
                return NULL;
        *query = (struct query_failover){
            .agent = agent, .secret = strdup(secret), .done = done, .arg = arg};
        if (query->secret != NULL)
                return query;
        free(query);
        return NULL;
}

static void encode_request(struct query_failover *query, struct relay_request *message)
{
        relay_request_add_token(message,
                                acl_remote_secret(query->agent->acl_resolver, query->secret));
        relay_request_encode(message, &query->message);
}

// returns  NULL, and the query is freed, when no datacenter can be asked.
static struct query_failover *start(struct query_failover *take_query)
{
        if (ask_next(take_query))
                return take_query;
        release(take_query);
        return NULL;
}

static bool make_message(struct query_failover *query, const struct query_failover_options *wish)
{
        char *body = json_dumps(wish->definition, JSON_COMPACT);
        struct relay_request message = {.method = HTTP_GET, .hops = 1};
        char target[128];

        if (body == NULL)
                return false;
        snprintf(target, sizeof(target), QUERY_FAILOVER_PATH "?stale&limit=%zu%s",
                 wish->limit < INT32_MAX ? wish->limit : 0, wish->connect ? "&connect=true" : "");
        message.target = (struct relay_text){target, strlen(target)};
        message.origin = (struct relay_text){wish->origin, strlen(wish->origin)};
        message.body = (struct relay_text){body, strlen(body)};
        encode_request(query, &message);
        query->method = "PreparedQuery.ExecuteRemote";
        query->shape = wish->shape;
        query->args = json_pack("{s:O, s:i, s:b, s:b}", "Query", wish->definition, "Limit",
                                wish->limit < INT32_MAX ? (int)wish->limit : 0, "Connect",
                                wish->connect, "AllowStale", true);
        free(body);
        return true;
}

struct query_failover *query_failover_start(struct agent *agent,
                                            const struct query_failover_options *wish,
                                            query_failover_done_fn done, void *arg)
{
        struct query_failover *query;

        if (agent->relay == NULL)
                return NULL;
        query = make(agent, wish->token, done, arg);
        if (query == NULL)
                return NULL;
        choose(query, wishes_of(wish->definition));
        if (query->count > 0 && !make_message(query, wish)) {
                release(query);
                return NULL;
        }
        return start(query);
}

json_t *query_failover_answer(const struct agent *agent, json_t *take_answer, unsigned asked)
{
        json_t *answer = take_answer;

        if (answer == NULL)
                answer = json_pack("{s:[], s:s}", "Nodes", "Datacenter", agent->config->datacenter);
        json_object_set_new(answer, "Failovers", json_integer(asked));
        return answer;
}

struct query_source query_failover_source(const struct agent *agent, const json_t *definition,
                                          bool found)
{
        struct query_source source = {
            .peer = json_text(json_object_get(definition, "Service"), "Peer")};
        const json_t *target;
        size_t i;

        json_array_foreach(json_object_get(wishes_of(definition), "Targets"), i, target)
        {
                if (found || *json_text(target, "Peer") == '\0')
                        continue;
                source.peer = json_text(target, "Peer");
                source.failovers++;
        }
        source.datacenter = *source.peer == '\0' ? agent->config->datacenter : "";
        return source;
}

// --- For DNS.

struct dns_asking {
        struct query_failover *query;
        void (*done)(void *arg, const json_t *answer);
        void *arg;
};

static void on_dns_done(void *arg, json_t *take_answer, unsigned asked)
{
        struct dns_asking *asking = arg;

        (void)asked;
        asking->done(asking->arg, take_answer);
        json_decref(take_answer);
        free(asking);
}

// Have a server of this datacenter carry out the query: clients know no others.
static struct query_failover *ask_own_server(struct agent *agent, const char *name, void *arg)
{
        char target[64 + 3 * QUERY_NAME_MAX] = "/v1/query/", *end;
        const char *origin = agent->config->node_name;
        struct relay_request message = {.method = HTTP_GET, .hops = 1};
        struct query_failover *query;

        if (strlen(name) > QUERY_NAME_MAX)
                return NULL;
        end = uri_put_escaped(target + strlen(target), name, URI_WORD);
        snprintf(end, sizeof(target) - (size_t)(end - target), "/execute?stale");
        query = make(agent, acl_own_secret(agent, OWN_TOKEN_DNS), on_dns_done, arg);
        if (query == NULL)
                return NULL;
        query->tells_refusal = true;
        query->datacenters[0] = strdup("");
        query->count = query->datacenters[0] != NULL;
        message.target = (struct relay_text){target, strlen(target)};
        message.origin = (struct relay_text){origin, strlen(origin)};
        encode_request(query, &message);
        query->method = "PreparedQuery.Execute";
        query->args = json_pack("{s:s, s:b}", "QueryIDOrName", name, "AllowStale", true);
        return start(query);
}

// returns  NULL unless the query names other datacenters, and one can be asked.
static struct query_failover *fail_over(struct agent *agent, const struct query_record *record,
                                        const char *name, struct dns_asking *asking)
{
        struct query_failover *query = NULL;
        char error[QUERY_ERROR_MAX];
        struct query_plan plan;

        if (query_plan_init(record, name, "", &plan, error) < 0)
                return NULL;
        if (query_fails_over(plan.definition)) {
                const struct query_failover_options wish = {
                    .definition = plan.definition,
                    .origin = agent->config->node_name,
                    .token = acl_own_secret(agent, OWN_TOKEN_DNS),
                    .connect = plan.connect};

                query = agent->server != NULL
                            ? query_failover_start(agent, &wish, on_dns_done, asking)
                            : ask_own_server(agent, name, asking);
        }
        query_plan_fini(&plan);
        return query;
}

static void *dns_ask(void *arg, const char *name, void (*done)(void *, const json_t *),
                     void *done_arg)
{
        struct agent *agent = arg;
        const struct query_record *record = query_find(agent->store, name);
        struct dns_asking *asking = agent->relay != NULL ? malloc(sizeof(*asking)) : NULL;

        if (asking == NULL)
                return NULL;
        *asking = (struct dns_asking){.done = done, .arg = done_arg};
        // A client may lack the query, or the instances that the query's token can read.
        if (agent->server == NULL && (acl_need_tokens(agent) || copies_are_partial(agent)) &&
            (record == NULL || *record->query.token != '\0'))
                asking->query = ask_own_server(agent, name, asking);
        else if (record != NULL)
                asking->query = fail_over(agent, record, name, asking);
        if (asking->query != NULL)
                return asking;
        free(asking);
        return NULL;
}

static void dns_cancel(void *take_call)
{
        struct dns_asking *asking = take_call;

        query_failover_cancel(asking->query);
        free(asking);
}

void query_failover_dns(struct agent *agent, struct dns_failover *out)
{
        *out = (struct dns_failover){agent, dns_ask, dns_cancel};
}
