// The question is asked as a worker would answer it, then by the resolver over plain UDP, and last
// over TCP for all records. It bypasses the guard, so it uses up nobody's rate.

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/api/request/read.h"
#include "control/api/v1/lictor/why/records.h"
#include "control/api/v1/lictor/why/why.h"
#include "control/base/bytes/ascii.h"
#include "control/state/records/address.h"
#include "dataplane/dns/auth/auth.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/plane/plane.h"

// Instances of a service that are searched for a spelling that may be read.
#define SPELLINGS_MAX 1024u

struct dns_env why_worker_env(const struct why *why, struct dns_random *random)
{
        const struct lictor_dataplane *dataplane = why->api->agent->dataplane;
        struct dns_env env = {.zone = plane_zone(dataplane),
                              .table = plane_table(dataplane),
                              .random = random,
                              .now_s = (uint32_t)time(NULL),
                              .transport = DNS_UDP,
                              .mesh_names = true};

        plane_fill_env(dataplane, &env);
        if (why->has_client)
                env.client = dns_policy_client(env.policy, why->client, &why->job.query);
        return env;
}

bool why_reads_agent(const struct why *why)
{
        return acl_allows(why->identity, ACL_AGENT, ACL_READ, why->api->agent->config->node_name);
}

bool why_reads_catalog(const struct why *why)
{
        return acl_allows_all(why->identity, ACL_NODE, ACL_READ, "") &&
               acl_allows_all(why->identity, ACL_SERVICE, ACL_READ, "");
}

static void free_why(struct why *take_why)
{
        acl_identity_release(take_why->identity);
        free(take_why);
}

static void pose(struct why *why, enum dns_transport transport)
{
        uint8_t *end = why->buffer + DNS_HEADER_LENGTH + why->wire_name.length;

        memset(why->buffer, 0, DNS_HEADER_LENGTH);
        store_be16(why->buffer + 2, DNS_FLAG_RD);
        store_be16(why->buffer + 4, 1);
        memcpy(why->buffer + DNS_HEADER_LENGTH, why->wire_name.wire, why->wire_name.length);
        store_be16(end, why->type);
        store_be16(end + 2, DNS_CLASS_IN);
        why->job = (struct dns_job){.message = {.data = why->buffer,
                                                .length = (uint16_t)(end + 4 - why->buffer),
                                                .capacity = sizeof(why->buffer)},
                                    .transport = transport,
                                    .has_source = why->has_client,
                                    .source = why->client};
        dns_resolver_parse(why->api->agent->dns_resolver, &why->job);
}

static void resolve(struct why *why, enum dns_transport transport,
                    void (*done)(struct dns_job *job))
{
        pose(why, transport);
        why->job.done = done;
        if (dns_resolver_answer(&why->job))
                done(&why->job);
        else
                dns_resolver_take(&why->job);
}

static void end_explaining(void *take_why)
{
        struct why *why = take_why;

        turn_item_cancel(&why->turn);
        why_explain_fini(&why->report);
        json_writer_fini(&why->w);
        free_why(why);
}

static void explain_more(void *arg)
{
        struct why *why = arg;

        if (!why_explain_more(&why->report)) {
                turn_queue_add(why->api->agent->turns, &why->turn);
                return;
        }
        http_request_on_cancel(why->request, NULL, NULL);
        if (why->report.is_filtered)
                api_mark_filtered(why->request);
        http_reply_json(why->request, 200, &why->w);
        why_explain_fini(&why->report);
        free_why(why);
}

static void on_answered(struct dns_job *job)
{
        struct why *why = (struct why *)job;
        struct http_request *request = why->request;

        if (request != NULL && job->message.verdict == DNS_ANSWERED) {
                why->turn = (struct turn_item){
                    .run = explain_more, .arg = why, .caller = api_caller_hash(request)};
                http_request_on_cancel(request, end_explaining, why);
                json_writer_init(&why->w, http_request_pretty(request));
                why_explain_begin(why);
                explain_more(why);
                return;
        }
        if (request != NULL) {
                http_request_on_cancel(request, NULL, NULL);
                http_reply_text(request, 500, "The question was dropped");
        }
        free_why(why);
}

static void on_answered_by_udp(struct dns_job *job)
{
        struct why *why = (struct why *)job;

        why->udp_count = load_be16(why->buffer + 6);
        why->udp_is_truncated = load_be16(why->buffer + 2) & DNS_FLAG_TC;
        if (why->request != NULL && job->message.verdict == DNS_ANSWERED &&
            (why->udp_is_truncated || (why->udp_count > 0 && !why_is_foreign(why))))
                resolve(why, DNS_TCP, on_answered);
        else
                on_answered(job);
}

static void ask_as_worker(struct why *why)
{
        struct dns_random random = {uv_hrtime()};
        const struct dns_env env = why_worker_env(why, &random);

        why->is_in_zone = auth_covers(&env, &why->job.message, &why->job.query);
        dns_respond(&env, &why->job.message, &why->job.query);
        why->is_punted = why->job.message.verdict == DNS_PUNT;
}

// "web" is a service; "web.service" and "n1.node" lack only the domain.
static bool set_name(struct why *why, const char *name)
{
        const char *domain = why->api->agent->config->domain, *last = strrchr(name, '.');
        int len;

        if (last == NULL)
                len = snprintf(why->name, sizeof(why->name), "%s.service.%s", name, domain);
        else if (strcmp(last, ".service") == 0 || strcmp(last, ".node") == 0 ||
                 strcmp(last, ".query") == 0)
                len = snprintf(why->name, sizeof(why->name), "%s.%s", name, domain);
        else
                len = snprintf(why->name, sizeof(why->name), "%s", name);
        return (size_t)len < sizeof(why->name) &&
               dns_name_from_text(&why->wire_name, why->name) == 0;
}

// returns  what is wrong, or NULL.
static const char *parse_request(struct why *why, const struct http_request *request)
{
        const char *type = api_param(request, "type"), *client = api_param(request, "client");
        struct lictor_address address;

        if (!set_name(why, http_request_rest(request)))
                return "Invalid name: DNS allows labels of 1 to 63 bytes, and 253 in all";
        why->type = *type != '\0' ? why_type_parse(type) : DNS_TYPE_A;
        if (why->type == 0)
                return "Invalid type: expected one such as A, AAAA or SRV, or its number";
        why->has_client = *client != '\0';
        if (!why->has_client)
                return NULL;
        if (!address_parse(client, &address))
                return "Invalid client: expected an IP address";
        why->client = flat_address_of(address.bytes, address.family == 4);
        return NULL;
}

// The subject's name is in lower case, but rules tell letter cases apart.
static void set_typed_name(struct why *why)
{
        const char *typed = strcasestr(why->name, why->subject.name);

        snprintf(why->typed_name, sizeof(why->typed_name), "%.*s", (int)strlen(why->subject.name),
                 typed != NULL ? typed : why->subject.name);
}

static enum acl_resource resource_of(const struct why *why)
{
        if (why->subject.kind == PUBLISHER_NODE)
                return ACL_NODE;
        return why->subject.kind == PUBLISHER_QUERY ? ACL_QUERY : ACL_SERVICE;
}

bool why_reads_subject(const struct why *why, const struct acl_identity *identity)
{
        const struct store *store = why->api->agent->store;
        const enum acl_resource resource = resource_of(why);
        const char *name = why->typed_name;

        if (resource == ACL_NODE) {
                const struct node_record *record = store_node_get(store, name);

                if (record != NULL)
                        name = record->node.name;
        } else if (resource == ACL_QUERY) {
                const struct query_record *record = store_query_find(store, name);

                if (record != NULL && text_equal_fold(record->query.name, name))
                        name = record->query.name;
        } else {
                const struct service_record *record;
                struct store_iter it;

                // Instances may differ in spelling; each is filtered by its own later.
                store_instances(store, name, &it);
                for (unsigned i = 0;
                     i < SPELLINGS_MAX && (record = store_next_service(&it)) != NULL; i++) {
                        name = record->service.name;
                        if (acl_allows(identity, resource, ACL_READ, name))
                                return true;
                }
        }
        return acl_allows(identity, resource, ACL_READ, name);
}

static bool is_permitted(const struct why *why, struct http_request *request)
{
        struct error error;

        if (why->has_subject && !why_reads_subject(why, why->identity)) {
                // The right may be missing for the stored spelling alone, which is not to be shown.
                const bool reads_typed =
                    acl_allows(why->identity, resource_of(why), ACL_READ, why->typed_name);

                acl_refuse(why->identity, resource_of(why), ACL_READ, why->typed_name, &error);
                api_reply_error(request, reads_typed ? error_of(ERROR_ACL_DENIED) : &error);
                return false;
        }
        return (why->has_subject && !why->has_client) ||
               api_require(request, ACL_AGENT, ACL_READ, why->api->agent->config->node_name);
}

// returns  false when the request has been refused.
static bool prepare(struct why *why, struct http_request *request)
{
        const char *mistake = parse_request(why, request);

        if (mistake != NULL) {
                http_reply_text(request, 400, "%s", mistake);
                return false;
        }
        pose(why, DNS_UDP);
        why->has_subject = dns_question_name(&why->job.query, &why->subject);
        if (why->has_subject)
                set_typed_name(why);
        return api_check_datacenter(why->api, request) && is_permitted(why, request);
}

// The resolver keeps the job to its end, which in an upgrade may come after that of the API.
static void on_cancelled(void *arg)
{
        struct why *why = arg;

        why->request = NULL;
}

void api_lictor_why(struct http_request *request, void *app)
{
        struct why *why = calloc(1, sizeof(*why));

        if (why == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        why->api = app;
        why->identity = acl_identity_hold(api_identity(request));
        if (!prepare(why, request)) {
                free_why(why);
                return;
        }
        why->request = request;
        http_request_on_cancel(request, on_cancelled, why);
        ask_as_worker(why);
        resolve(why, DNS_UDP, on_answered_by_udp);
}
