#include "control/agent/dns/via_consul.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/agent/dns/settings.h"
#include "control/agent/rpc_client.h"
#include "control/dns/question.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/plane/plane.h"

#define ANSWER_MS 10000u // resolvers have given up by then

struct dns_via_consul {
        struct agent *agent;
        struct dns_via_consul_question question;
        struct consul_client_call *call;
        char datacenter[64];
        struct dns_query query; // as the other datacenter would parse it
        struct publisher_name name;
        bool has_rows; // name is set
        bool stale;
        struct dns_message message;
        uint8_t data[];
};

static struct svc_entry *compile(const struct dns_via_consul *lookup, struct pack_slice body)
{
        struct msgpack_reader r = pack_reader_of(body);
        struct svc_entry *entry;
        json_t *rows;

        if (!lookup->has_rows || wire_get_json(&r, &rows) < 0)
                return NULL;
        // A query names the datacenter itself, as it may have failed over.
        if (lookup->name.kind != PUBLISHER_QUERY)
                json_object_set_new(rows, "Datacenter", json_string(lookup->datacenter));
        entry = publisher_compile_rows(lookup->agent->publisher, &lookup->name, rows,
                                       lookup->question.for_wan);
        json_decref(rows);
        return entry;
}

static void respond(struct dns_via_consul *lookup, struct svc_entry *take_entry)
{
        struct lictor_dataplane *plane = lookup->agent->dataplane;
        struct dns_random random = {uv_hrtime()};
        const struct dns_env env = {.zone = plane_zone(plane),
                                    .table = plane_table(plane),
                                    .random = &random,
                                    .now_s = (uint32_t)time(NULL),
                                    .transport = lookup->question.transport,
                                    .follow_aliases = true,
                                    .answer_all = true};

        dns_answer(&env, &lookup->message, &lookup->query, take_entry);
        if (take_entry != NULL)
                plane_discard(plane, take_entry);
}

static bool is_too_old(const struct dns_via_consul *lookup, struct pack_slice body)
{
        struct consul_meta meta;

        return lookup->stale && consul_meta_get(body, &meta) == 0 &&
               meta.last_contact_ms > lookup->agent->config->dns.max_stale_ms;
}

// Whether a server has said that there is no such query or datacenter.
static bool is_unknown(const struct error *error)
{
        return error->code == ERROR_NO_QUERY ||
               (error->code == ERROR_NO_PATH && error->is_received);
}

static bool fetch(struct dns_via_consul *lookup);

static void on_fetched(void *arg, const struct error *error, struct pack_slice body)
{
        struct dns_via_consul *lookup = arg;
        bool answered = false;

        if (error == NULL && is_too_old(lookup, body)) {
                lookup->stale = false;
                if (fetch(lookup))
                        return;
        } else if (error == NULL || is_unknown(error)) {
                respond(lookup, error == NULL ? compile(lookup, body) : NULL);
                answered = lookup->message.verdict == DNS_ANSWERED;
        }
        lookup->question.done(lookup->question.arg, answered ? lookup->data : NULL,
                              answered ? lookup->message.length : 0);
        free(lookup);
}

static bool fetch(struct dns_via_consul *lookup)
{
        const struct config *config = lookup->agent->config;
        struct consul_client_question question = {
            .repeatable = true, .timeout_ms = ANSWER_MS, .done = on_fetched, .arg = lookup};
        struct consul_query query = CONSUL_QUERY_INIT;
        const char *tag = lookup->name.tag;

        query.options.datacenter = lookup->datacenter;
        query.token = lookup->question.token;
        query.options.stale = lookup->stale;
        if (!lookup->has_rows) {
                // The name needs no rows, but its datacenter has to be there.
                question.method = "Status.Leader";
        } else if (lookup->name.kind == PUBLISHER_NODE) {
                question.method = "Catalog.NodeServices";
                query.node = lookup->name.name;
        } else if (lookup->name.kind == PUBLISHER_QUERY) {
                question.method = "PreparedQuery.Execute";
                query.query_id_or_name = lookup->name.name;
                query.agent = (struct consul_source){config->datacenter, config->node_name};
        } else {
                question.method = "Health.ServiceNodes";
                query.service_name = lookup->name.name;
                query.options.connect = lookup->name.kind == PUBLISHER_MESH;
                query.options.tag_filter = *tag != '\0';
                query.options.tags = (struct text_list){&tag, query.options.tag_filter};
        }
        lookup->call = rpc_client_read(lookup->agent, &query, &question);
        return lookup->call != NULL;
}

static bool parse(struct dns_via_consul *lookup)
{
        struct publisher_config settings;
        struct dns_zone *zone;

        agent_publisher_settings(lookup->agent->config, &settings);
        settings.zone.datacenter = lookup->datacenter;
        if (dns_zone_create(&settings.zone, &zone) < 0)
                return false;
        dns_parse(zone, &lookup->message, &lookup->query);
        dns_zone_destroy(zone);
        lookup->has_rows = dns_question_name(&lookup->query, &lookup->name);
        return true;
}

struct dns_via_consul *dns_via_consul_ask(struct agent *agent,
                                          const struct dns_via_consul_question *question)
{
        const struct dns_message *message = question->message;
        size_t token_size = strlen(question->token) + 1;
        struct dns_via_consul *lookup = calloc(1, sizeof(*lookup) + message->capacity + token_size);

        if (lookup == NULL)
                return NULL;
        lookup->agent = agent;
        lookup->question = *question;
        lookup->question.token =
            memcpy(lookup->data + message->capacity, question->token, token_size);
        lookup->stale = agent->config->dns.allow_stale;
        lookup->message = (struct dns_message){
            .data = lookup->data, .length = message->length, .capacity = message->capacity};
        memcpy(lookup->data, message->data, message->length);
        snprintf(lookup->datacenter, sizeof(lookup->datacenter), "%s", question->datacenter);
        if (parse(lookup) && fetch(lookup))
                return lookup;
        free(lookup);
        return NULL;
}

void dns_via_consul_cancel(struct dns_via_consul *take_lookup)
{
        consul_client_cancel(take_lookup->call);
        free(take_lookup);
}
