// The verdict, where the answer is made, its age and the limits.

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/dns/datacenters.h"
#include "control/agent/rpc_client.h"
#include "control/api/v1/lictor/why/records.h"
#include "control/api/v1/lictor/why/why.h"
#include "control/base/json/json_text.h"
#include "control/cluster/feed/feed_client.h"
#include "control/cluster/server/server.h"
#include "dataplane/dns/dns_types.h"
#include "dataplane/guard/guard.h"
#include "dataplane/plane/plane.h"

void why_note(struct why_report *report, const char *format, ...)
{
        va_list arguments;

        va_start(arguments, format);
        json_array_append_new(report->notes, json_vsprintf(format, arguments));
        va_end(arguments);
}

static bool is_of_known_datacenter(const struct why_report *report)
{
        char name[64];

        return dns_question_datacenter(&report->why->job.query, name) &&
               (report->agent->server == NULL || agent_remembers_datacenter(report->agent, name));
}

static const char *made_by(const struct why_report *report)
{
        const struct why *why = report->why;
        const uint8_t action = why->job.query.action;

        if (!why->is_punted)
                return action == DNS_SAY_ELSEWHERE && why->udp_count > 0
                           ? "a worker, from its copy of that datacenter"
                           : "a worker, from its table";
        if (action == DNS_SAY_ELSEWHERE)
                return is_of_known_datacenter(report)
                           ? "the control thread, which asks the servers for that datacenter"
                           : "the control thread";
        if (action == DNS_SAY_VIRTUAL)
                return "the servers, through the control thread";
        if (action == DNS_SAY_CONNECT)
                return "the control thread, which looks up the service's proxies";
        if ((action == DNS_LOOK_UP || why->is_in_zone) && report->env.zone->stale)
                return "the control thread, which first asks the servers (allow_stale, max_stale)";
        if (why->has_subject && why->subject.kind == PUBLISHER_QUERY)
                return "the control thread, which executes the query";
        if (why->job.query.main_domain || why->job.query.alt_domain)
                return "the control thread, which follows host names in the answer";
        return "a recursor, through the control thread";
}

static uint64_t age_of_peer_ms(const struct agent *agent, const char *datacenter)
{
        struct datacenter_state states[PLANE_PEERS_MAX];
        const size_t count = datacenters_states(agent->datacenters, states, PLANE_PEERS_MAX);

        for (size_t i = 0; i < count && i < PLANE_PEERS_MAX; i++) {
                if (states[i].answered && strcmp(states[i].name, datacenter) == 0)
                        return states[i].age_ms;
        }
        return UINT64_MAX;
}

static void put_age(struct why_report *report)
{
        const struct agent *agent = report->agent;
        struct feed_client_state copy = {.following = true,
                                         .index = store_applied_index(agent->store)};
        struct server_contact contact;
        char datacenter[64];

        if (agent->server != NULL) {
                server_contact(agent->server, &contact);
                copy.known_leader = contact.known_leader;
                copy.age_ms = contact.last_contact_ms;
        } else {
                rpc_client_copy_state(agent, &copy);
        }
        if (dns_question_datacenter(&report->why->job.query, datacenter)) {
                copy.age_ms = age_of_peer_ms(agent, datacenter);
                if (agent->follow == NULL && !agent_asks_consul(agent, datacenter) &&
                    is_of_known_datacenter(report) && report->why->job.query.datacenter_at > 0)
                        why_note(report, "For its instances, ask with -datacenter=%s.", datacenter);
        } else if (why_is_foreign(report->why)) {
                return;
        } else {
                json_writer_put_uint(report->w, "Index", copy.index);
        }
        if (copy.age_ms != UINT64_MAX)
                json_writer_put_uint(report->w, "AgeMilliseconds", copy.age_ms);
        if (agent_identity_is_copy_refused(agent))
                why_note(report, "The servers send no changes until the token of DNS is valid.");
        else if (!copy.following || !copy.known_leader)
                why_note(report, "This agent has no %s, so its answers do not follow changes.",
                         copy.following ? "leader" : "server");
        if (copy.is_part)
                why_note(report,
                         "This agent copies a name only once DNS or a read has asked for it.");
        if (report->env.zone->unready)
                why_note(report, "The catalog is still being loaded: unknown names get SERVFAIL.");
}

// returns  whether the client is denied.
static bool note_guard(struct why_report *report)
{
        const struct guard *guard =
            report->agent->runtime != NULL ? runtime_guard(report->agent->runtime) : NULL;
        const struct guard_settings *limits;

        if (guard == NULL || !why_reads_agent(report->why))
                return false;
        limits = &guard->rules->settings;
        if (limits->client_rate > 0)
                why_note(report, "Questions beyond %u a second from one network are dropped.",
                         limits->client_rate);
        if (limits->response_rate > 0)
                why_note(report,
                         "Like answers beyond %u a second to one network are dropped or truncated.",
                         limits->response_rate);
        if (limits->amplification > 0)
                why_note(report,
                         "Without a cookie, UDP answers above %u times the question's size are "
                         "truncated.",
                         limits->amplification);
        if (!report->why->has_client && report->agent->config->dataplane.guard.prefix_count > 0)
                why_note(report, "Not every source may ask: name one with -client.");
        return report->why->has_client && !guard_rules_allow(guard->rules, report->why->client);
}

static void put_client(struct why_report *report)
{
        const struct dns_policy *policy = report->env.policy;
        const struct dns_client *client = &report->env.client;

        if (policy == NULL || !policy->by_client)
                return;
        if (!report->why->has_client) {
                why_note(report,
                         "Views or subsets make answers differ by client: name one with -client.");
        } else if (client->view == 0) {
                why_note(report, "The client is in no view.");
        } else {
                json_writer_put_string(report->w, "View", policy->views[client->view].name);
                why_note(report, "The client is in the view \"%s\".",
                         policy->views[client->view].name);
        }
        if (client->subset > 0) {
                json_writer_put_uint(report->w, "Subset", client->subset);
                why_note(report, "It gets a subset of %u, chosen by its address.", client->subset);
        }
}

static void note_limits(struct why_report *report)
{
        const size_t count = json_array_size(report->answers),
                     limit = report->agent->config->dns.a_record_limit;
        const struct why *why = report->why;

        if (limit > 0 && count == limit && report->answered_count > limit)
                why_note(report,
                         "Each answer has %zu of them, at random (dns_config.a_record_limit).",
                         limit);
        if (why->udp_count < count)
                why_note(report,
                         "UDP without EDNS gets %u of the %zu records "
                         "(dns_config.udp_answer_limit, 512 bytes), %s.",
                         why->udp_count, count,
                         why->udp_is_truncated ? "and is told to use TCP"
                                               : "with no sign that there are more");
}

static const char *verdict_without_records(const struct why_report *report)
{
        const struct why *why = report->why;
        const uint8_t rcode = why->job.message.rcode;
        // "web.consul" is read as the name of a datacenter.
        const bool is_elsewhere = why->job.query.action == DNS_SAY_ELSEWHERE;
        const bool is_formless = why->job.query.action == DNS_SAY_NXDOMAIN ||
                                 (is_elsewhere && why->job.query.datacenter_at == 0);

        if (rcode == DNS_NOERROR && why->is_in_zone && !(load_be16(why->buffer + 2) & DNS_FLAG_AA))
                return "The name is delegated to other name servers.";
        if (rcode == DNS_NOERROR)
                return "The name exists, but has no record of this type.";
        if (why_is_foreign(why) && !report->env.zone->recursion)
                return "The name is outside the agent's domains, and there are no recursors.";
        if (why_is_foreign(why))
                return rcode == DNS_NXDOMAIN ? "The recursors do not know the name."
                                             : "No recursor gave an answer.";
        if (is_elsewhere && !is_formless && !is_of_known_datacenter(report))
                return "No datacenter of this name is known.";
        if (is_elsewhere && !is_formless)
                return rcode == DNS_NXDOMAIN
                           ? "No datacenter of that name has anything healthy by this one."
                           : "That datacenter does not answer.";
        if (rcode != DNS_NXDOMAIN)
                return "The agent cannot answer this question.";
        if (is_formless)
                return "The name has no known form, such as [TAG.]NAME.service, NAME.node or "
                       "NAME.query.";
        if (!why->has_subject)
                return "Nothing has this name.";
        if (why->subject.kind == PUBLISHER_NODE)
                return "DNS knows no node of this name.";
        if (report->is_query_remote)
                return "No prepared query has this name, or it selects nothing.";
        if (why->subject.kind == PUBLISHER_QUERY && !report->has_query)
                return "No prepared query has this name.";
        return why->identity == NULL
                   ? "No instance of the service is registered."
                   : "No instance is registered that both your token and that of DNS may read.";
}

static void put_verdict(struct why_report *report, bool is_denied)
{
        const size_t all = report->instance_count, answered = report->answered_count;
        const bool has_records = json_array_size(report->answers) > 0;
        char counted[96];
        const char *verdict = counted;

        if (is_denied)
                verdict = "The source lists deny this client: its questions are dropped. Others "
                          "get what follows.";
        else if (has_records && answered == 0 && report->has_query && !report->is_filtered)
                verdict = "Nothing is selected here: the query fails over.";
        else if (all > 0)
                snprintf(counted, sizeof(counted), "%zu of %zu instance%s %s answered.", answered,
                         all, all == 1 ? "" : "s", answered == 1 || all == 1 ? "is" : "are");
        else
                verdict = has_records ? "The name is answered." : verdict_without_records(report);
        json_writer_put_string(report->w, "Verdict", verdict);
        json_writer_put_bool(report->w, "Resolves", has_records && !is_denied);
        json_writer_put_string(report->w, "Service", report->service);
        json_writer_put_uint(report->w, "InstanceCount", all);
        json_writer_put_uint(report->w, "AnsweredCount", answered);
}

// A client's copy lacks what the token of DNS may not read, so no instance can show it.
static void note_dns_token(struct why_report *report)
{
        const struct acl_identity *reader = publisher_identity(report->agent->publisher);
        const struct publisher_name *subject = &report->why->subject;
        const bool is_node = subject->kind == PUBLISHER_NODE;

        if (reader == acl_nobody())
                why_note(report, "The token of DNS is not valid. To give it "
                                 "another: " AGENT_IDENTITY_DNS_ADVICE);
        else if (report->why->has_subject && subject->kind != PUBLISHER_QUERY &&
                 !why_reads_subject(report->why, reader))
                why_note(report,
                         "The token of DNS lacks %s:read for \"%s\". To give it "
                         "another: " AGENT_IDENTITY_DNS_ADVICE,
                         is_node ? "node" : "service", report->why->typed_name);
        else if (report->agent->server == NULL && !acl_allows_all(reader, ACL_NODE, ACL_READ, ""))
                why_note(
                    report,
                    "This agent has no instances of nodes that the token of DNS may not read.");
}

static void put_answers(struct why_report *report)
{
        const struct why *why = report->why;
        const json_t *first = json_array_get(report->answers, 0);
        const int64_t ttl_s = why_ttl_s(why->buffer, why->job.message.length);
        struct json_writer *w = report->w;

        if (ttl_s >= 0)
                json_writer_put_int(w, "TTL", ttl_s);
        // The records were made with the rights of DNS, and aliases may lead anywhere.
        if (first != NULL && (report->is_filtered ||
                              ((!why->has_subject || why->is_punted) && !why_reads_catalog(why)))) {
                why_note(
                    report,
                    "The records are left out: your token may not read all that they could show.");
                report->is_filtered = true;
                json_array_clear(report->answers);
        } else if (!why_is_foreign(why) && strcmp(json_text(first, "Type"), "CNAME") == 0) {
                why_note(report, "The name is an alias. For its target: lictor why %s",
                         json_text(first, "Data"));
        }
        note_limits(report);
        json_writer_key(w, "Answers");
        json_writer_begin_array(w);
        for (size_t i = 0; i < json_array_size(report->answers); i++) {
                const json_t *record = json_array_get(report->answers, i);

                json_writer_begin_object(w);
                json_writer_put_string(w, "Name", json_text(record, "Name"));
                json_writer_put_string(w, "Type", json_text(record, "Type"));
                json_writer_put_int(w, "TTL", json_integer_value(json_object_get(record, "TTL")));
                json_writer_put_string(w, "Data", json_text(record, "Data"));
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}

static void put_question(const struct why *why, struct json_writer *w)
{
        char text[DNS_MNEMONIC_SIZE];

        json_writer_put_string(w, "Name", why->name);
        json_writer_put_string(w, "Type", dns_type_text(why->type, text));
        json_writer_put_string(w, "Rcode", dns_rcode_text(why->job.message.rcode & 15, "", text));
        json_writer_put_uint(w, "Now", api_lictor_unix_ms());
        api_lictor_put_dns_settings(why->api->agent->config, w);
}

void why_explain_begin(struct why *why)
{
        struct why_report *report = &why->report;

        *report = (struct why_report){.why = why,
                                      .agent = why->api->agent,
                                      .w = &why->w,
                                      .env = why_worker_env(why, NULL),
                                      .answers = why_records(why->buffer, why->job.message.length),
                                      .notes = json_array()};
        json_writer_begin_object(report->w);
        put_question(why, report->w);
        put_client(report);
        why_instances_begin(report);
}

bool why_explain_more(struct why_report *report)
{
        struct json_writer *w = report->w;

        // What it points to lasts for one turn.
        report->env = why_worker_env(report->why, NULL);
        if (!why_instances_more(report))
                return false;
        note_dns_token(report);
        put_verdict(report, note_guard(report));
        put_answers(report);
        json_writer_put_bool(w, "SlowPath", report->why->is_punted);
        json_writer_put_string(w, "MadeBy", made_by(report));
        put_age(report);
        json_writer_key(w, "Notes");
        json_writer_begin_array(w);
        for (size_t i = 0; i < json_array_size(report->notes); i++)
                json_writer_string(w, json_string_value(json_array_get(report->notes, i)));
        json_writer_end_array(w);
        json_writer_end_object(w);
        return true;
}

void why_explain_fini(struct why_report *report)
{
        why_instances_fini(report);
        json_decref(report->answers);
        json_decref(report->notes);
}
