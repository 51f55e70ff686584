// Each instance behind the name: whether the answer has it, and if not, why.

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/v1/lictor/why/why.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_text.h"
#include "control/dns/publisher/publisher_exclusions.h"
#include "control/state/acl/visible.h"
#include "control/state/query/query.h"

#define LISTED_MAX 500u // of the answered instances, and of the others
// Beyond these, even an answer over TCP may have been cut.
#define WHOLE_RECORDS_MAX 500u
#define WHOLE_BYTES_MAX   49152u
#define KEY_MAX           1100u
// Instances that are judged in one turn. Only the loop may ask the publisher about them.
#define STEP_COUNT 256u

struct why_selection {
        struct why_report *report;
        const struct catalog_query *query; // or NULL
        bool is_mesh;
        bool is_claim_answered;      // in a further zone
        const char *tag;             // in the name; "" without one
        const struct dns_view *view; // NULL unless it narrows the answer
        char view_tag[64];           // "": it is strict, and no instance has any of its tags
        json_t *answered; // keys of the records; NULL if they are a sample, or name no instances

        // The walk: once for each tag of the view until one is served, then to judge.
        struct store_snapshot *snapshot;
        const struct store *frozen;
        struct store_iter it;
        bool seeks_tag;
        unsigned next_tag;
        struct dns_view kept_view;
        struct query_plan plan; // of the query
};

// A record is known by its address or host name; an SRV record by its port and the node or address
// in its target.
static void add_key(json_t *keys, const json_t *record)
{
        const char *data = json_text(record, "Data"), *end;
        int skipped = 0;

        (void)sscanf(data, "%*[0-9]%*[ ]%*[0-9]%*[ ]%n", &skipped);
        data += skipped;
        json_object_set_new(keys, data, json_true());
        for (end = data; skipped > 0 && (end = strchr(end, '.')) != NULL; end++) {
                if (strncmp(end, ".node.", 6) == 0 || strncmp(end, ".addr.", 6) == 0)
                        json_object_setn_new(keys, data, (size_t)(end + 1 - data), json_true());
        }
}

static json_t *keys_of_answer(const struct why_report *report)
{
        const size_t count = json_array_size(report->answers),
                     limit = report->agent->config->dns.a_record_limit;
        const uint16_t type = report->why->type;
        json_t *keys;

        if (count > 0 && type != DNS_TYPE_A && type != DNS_TYPE_AAAA && type != DNS_TYPE_SRV)
                return NULL;
        if (count > WHOLE_RECORDS_MAX || report->why->job.message.length > WHOLE_BYTES_MAX ||
            (limit > 0 && count >= limit && count != report->env.client.subset))
                return NULL;
        keys = json_object();
        for (size_t i = 0; i < count; i++)
                add_key(keys, json_array_get(report->answers, i));
        return keys;
}

static const char *address_for(const struct lictor_instance *instance, uint16_t type,
                               char out[INET6_ADDRSTRLEN])
{
        const struct lictor_address *address = &instance->any;

        if (type == DNS_TYPE_A || type == DNS_TYPE_AAAA)
                address = type == DNS_TYPE_A ? &instance->ipv4 : &instance->ipv6;
        if (address->family == 0)
                return "";
        return inet_ntop(address->family == 4 ? AF_INET : AF_INET6, address->bytes, out,
                         INET6_ADDRSTRLEN);
}

// @target  is written as why_records() writes names.
static bool has_target(const json_t *keys, uint16_t port, const char *target)
{
        char key[KEY_MAX];
        size_t len = (size_t)snprintf(key, sizeof(key), "%u ", port);

        for (; *target != '\0' && len + sizeof("\\255.") < sizeof(key); target++) {
                if (text_is_letter(*target) || text_is_digit(*target) ||
                    strchr("-_*.", *target) != NULL)
                        key[len++] = (char)text_lower_byte((uint8_t)*target);
                else
                        len += (size_t)snprintf(key + len, sizeof(key) - len, "\\%03u",
                                                (uint8_t)*target);
        }
        if (key[len - 1] != '.')
                key[len++] = '.';
        return json_object_getn(keys, key, len) != NULL;
}

static bool is_answered(const struct why_selection *s, const struct lictor_instance *instance)
{
        const uint16_t type = s->report->why->type;
        char text[INET6_ADDRSTRLEN];

        if (type != DNS_TYPE_SRV) {
                // Host names take turns, one in each answer.
                if (instance->cname != NULL &&
                    strcmp(json_text(json_array_get(s->report->answers, 0), "Type"), "CNAME") == 0)
                        return true;
                return json_object_get(s->answered, address_for(instance, type, text)) != NULL &&
                       (instance->cname == NULL ||
                        strncasecmp(instance->cname, s->report->why->name,
                                    strlen(s->report->why->name)) == 0);
        }
        if (instance->cname != NULL && has_target(s->answered, instance->port, instance->cname))
                return true;
        for (size_t i = 0; i < (instance->any.family == 4 ? 4u : 16u); i++)
                snprintf(text + 2 * i, 3, "%02x", instance->any.bytes[i]);
        return has_target(s->answered, instance->port,
                          instance->target_by_address ? text : instance->node);
}

// Why a healthy instance is left out; NULL if it is not.
static const char *reason_of_served(const struct why_selection *s,
                                    const struct catalog_service *service,
                                    const struct lictor_instance *instance)
{
        const struct why *why = s->report->why;
        const bool wants_address = why->type == DNS_TYPE_A || why->type == DNS_TYPE_AAAA;
        char text[INET6_ADDRSTRLEN];

        if (why->is_in_zone)
                return s->is_claim_answered
                           ? NULL
                           : "its record is hidden by a closer name, or does not fit";
        if (s->view != NULL &&
            (*s->view_tag == '\0' || !text_list_has(&service->tags, s->view_tag)))
                return "it lacks the tag that the client's view selects";
        if (wants_address && instance->cname == NULL &&
            *address_for(instance, why->type, text) == '\0')
                return why->type == DNS_TYPE_A ? "it has no IPv4 address"
                                               : "it has no IPv6 address";
        if (s->answered == NULL || is_answered(s, instance))
                return NULL;
        if (json_array_size(s->report->answers) == 0)
                return why->job.message.rcode == DNS_NOERROR
                           ? "it has no record of this type"
                           : "it is healthy, but the question fails";
        if (wants_address && instance->cname != NULL)
                return "its address is a host name, which is answered only when no instance has an "
                       "IP address";
        return s->report->env.client.subset > 0 ? "it is not in this client's subset"
                                                : "it is healthy, but the answer lacks it";
}

static void write_failing_checks(const struct why_selection *s, const char *node,
                                 const char *service_id)
{
        const struct check_record *record;
        struct store_iter it;

        store_checks_of_instance(s->report->agent->store, node, service_id, &it);
        while ((record = store_next_check(&it)) != NULL) {
                if (store_health_of(record->check.status) != STORE_PASSING &&
                    (s->query == NULL ||
                     !text_list_has(&s->query->ignore_check_ids, record->check.id)))
                        summary_write_brief_check(s->report->w, record);
        }
}

static void write_instance(const struct why_selection *s, const struct catalog_service *service,
                           const struct lictor_instance *instance, const char *reason)
{
        struct json_writer *w = s->report->w;
        char text[INET6_ADDRSTRLEN];
        const char *address = address_for(instance, s->report->why->type, text);

        if (*address == '\0')
                address = address_for(instance, DNS_TYPE_ANY, text);
        json_writer_begin_object(w);
        json_writer_put_string(w, "Node", service->node);
        json_writer_put_string(w, "ID", service->id);
        json_writer_put_string(w, "Address", instance->cname != NULL ? instance->cname : address);
        json_writer_put_uint(w, "Port", instance->port);
        json_writer_put_uint(w, "Weight", instance->weight);
        json_writer_put_bool(w, "InDNS", reason == NULL);
        if (reason != NULL)
                json_writer_put_string(w, "Reason", reason);
        json_writer_key(w, "Checks");
        json_writer_begin_array(w);
        write_failing_checks(s, service->node, service->id);
        write_failing_checks(s, service->node, "");
        json_writer_end_array(w);
        json_writer_end_object(w);
}

static void judge(const struct why_selection *s, const struct service_record *record)
{
        static const char *const reasons[] = {
            [PUBLISHER_UNREADABLE] = "the token of DNS or of the query may not read it or its node",
            [PUBLISHER_CRITICAL] = "a check is critical",
            [PUBLISHER_NOT_PASSING] = "a check warns, and only passing instances are answered",
            [PUBLISHER_UNSELECTED] = "the query's tags or metadata do not select it"};
        struct why_report *report = s->report;
        struct lictor_instance instance;
        const char *reason =
            reasons[publisher_exclusion(report->agent->publisher, s->query, record, &instance)];

        if (*s->tag != '\0' && !text_list_has(&record->service.tags, s->tag))
                reason = "it lacks the tag in the name";
        else if (reason == NULL)
                reason = reason_of_served(s, &record->service, &instance);
        report->instance_count++;
        report->answered_count += reason == NULL;
        if ((reason == NULL ? report->answered_count
                            : report->instance_count - report->answered_count) <= LISTED_MAX)
                write_instance(s, &record->service, &instance, reason);
}

void why_add_claimant(struct why_report *report, const struct service_record *record,
                      bool has_answer)
{
        judge(&(struct why_selection){.report = report, .tag = "", .is_claim_answered = has_answer},
              record);
}

static void begin_judging(struct why_selection *s)
{
        struct why_report *report = s->report;

        s->seeks_tag = false;
        s->answered = keys_of_answer(report);
        if (s->answered == NULL && report->env.client.subset > 0)
                why_note(report, "The answer does not show the whole subset, so every instance "
                                 "that may be in it counts as answered.");
        (s->is_mesh ? store_mesh_instances : store_instances)(s->frozen, report->service, &s->it);
}

static void seek_next_tag(struct why_selection *s)
{
        if (s->next_tag < s->view->tag_count) {
                const uint8_t *tag = s->view->tags[s->next_tag++];

                snprintf(s->view_tag, sizeof(s->view_tag), "%.*s", tag[0], (const char *)tag + 1);
                s->seeks_tag = true;
                store_instances(s->frozen, s->report->service, &s->it);
                return;
        }
        s->view_tag[0] = '\0';
        why_note(s->report, "No healthy instance has a tag of the view, which %s.",
                 s->view->strict ? "is strict" : "falls back on all");
        if (!s->view->strict)
                s->view = NULL;
        begin_judging(s);
}

static void visit(struct why_selection *s, const struct service_record *record)
{
        struct why_report *report = s->report;
        struct lictor_instance instance;

        if (!s->seeks_tag) {
                if (s->is_mesh && !query_is_mesh_of(record, report->service))
                        return;
                if (acl_sees(report->why->identity, &record->head))
                        judge(s, record);
                else
                        report->is_filtered = true;
        } else if (text_list_has(&record->service.tags, s->view_tag) &&
                   publisher_exclusion(report->agent->publisher, NULL, record, &instance) ==
                       PUBLISHER_SERVED) {
                why_note(report,
                         "The view selects the tag \"%s\", the first of its tags that a "
                         "healthy instance has.",
                         s->view_tag);
                begin_judging(s);
        }
}

// @take_plan  of a prepared query, or NULL.
static void begin_walk(struct why_report *report, const char *service, struct query_plan *take_plan)
{
        const struct publisher_name *subject = &report->why->subject;
        const struct dns_view *view =
            dns_policy_selector(report->env.policy, &report->env.client, &report->why->job.query);
        struct why_selection *s = report->selection = memory_get(sizeof(*s));

        *s = (struct why_selection){.report = report,
                                    .is_mesh = take_plan != NULL ? take_plan->connect
                                                                 : subject->kind == PUBLISHER_MESH,
                                    .tag = take_plan != NULL ? "" : subject->tag,
                                    .snapshot = store_snapshot_gather(report->agent->store)};
        s->frozen = store_view_open(s->snapshot, store_meter(report->agent->store));
        snprintf(report->service, sizeof(report->service), "%s", service);
        if (take_plan != NULL) {
                s->plan = *take_plan;
                s->query = &s->plan.query;
        }
        if (view != NULL) {
                s->kept_view = *view;
                s->view = &s->kept_view;
                seek_next_tag(s);
        } else {
                begin_judging(s);
        }
}

static void judge_query(struct why_report *report)
{
        const struct query_record *record;
        char error[QUERY_ERROR_MAX];
        struct query_plan plan;
        int ret =
            query_plan_find(report->agent->store, report->why->subject.name, &record, &plan, error);

        if (record == NULL && report->agent->server == NULL &&
            (report->why->identity != NULL || report->agent->follow != NULL)) {
                report->is_query_remote = true;
                why_note(report, "This agent has no copy of such a query and leaves it to the "
                                 "servers: ask one of them for its instances.");
                return;
        }
        if (ret < 0) {
                why_note(report, "%s.", error);
                return;
        }
        report->has_query = true;
        if (acl_governs_query(&record->query) && !acl_sees(report->why->identity, &record->head)) {
                report->is_filtered = true;
                query_plan_fini(&plan);
                return;
        }
        why_note(report, "The prepared query%s selects from the service \"%s\"%s.",
                 query_is_template(record) ? ", a template," : "", plan.query.service,
                 query_fails_over(plan.definition) ? ", and fails over to other datacenters" : "");
        begin_walk(report, plan.query.service, &plan);
}

void why_instances_begin(struct why_report *report)
{
        const struct publisher_name *subject = &report->why->subject;

        json_writer_key(report->w, "Instances");
        json_writer_begin_array(report->w);
        if (report->why->is_in_zone)
                why_search_zone(report);
        else if (report->why->has_subject && subject->kind == PUBLISHER_QUERY)
                judge_query(report);
        else if (report->why->has_subject && subject->kind != PUBLISHER_NODE)
                begin_walk(report, subject->name, NULL);
}

bool why_instances_more(struct why_report *report)
{
        struct why_selection *s = report->selection;

        for (unsigned count = 0; s != NULL; count++) {
                const struct service_record *record;

                if (count == STEP_COUNT)
                        return false;
                record = store_next_service(&s->it);
                if (record == NULL && !s->seeks_tag)
                        break;
                if (record == NULL) {
                        seek_next_tag(s);
                        continue;
                }
                // The publisher knows only the present state.
                record = store_service_get(report->agent->store, record->service.node,
                                           record->service.id);
                if (record != NULL)
                        visit(s, record);
        }
        json_writer_end_array(report->w);
        return true;
}

void why_instances_fini(struct why_report *report)
{
        struct why_selection *s = report->selection;

        if (s == NULL)
                return;
        if (s->query != NULL)
                query_plan_fini(&s->plan);
        json_decref(s->answered);
        store_view_close(s->frozen);
        store_snapshot_release(s->snapshot);
        free(s);
}
