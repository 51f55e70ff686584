#ifndef LICTOR_WHY_H
#define LICTOR_WHY_H

/**
 * GET /v1/lictor/why/NAME. query.c puts the question to the data plane, instances.c holds the
 * answer against the catalog, and explain.c says what else decided it.
 */

#include "control/api/request/context.h"
#include "control/api/v1/lictor/lictor.h"
#include "control/base/turns/turn_queue.h"
#include "control/dns/question.h"
#include "control/dns/resolver.h"
#include "control/state/summary/summary.h"
#include "dataplane/dns/dns_name.h"

/* The explanation while it is written. */
struct why_report {
        const struct why *why;
        const struct agent *agent;
        struct json_writer *w;
        struct dns_env env; // a worker's, with the client
        json_t *answers;    // of why_records()
        json_t *notes;
        struct why_selection *selection; // while a service's instances are judged; or NULL
        bool is_filtered;                // an instance is hidden from the caller
        bool has_query;
        bool is_query_remote; // the copy lacks it, but the servers may have it
        char service[256];    // whose instances were judged; "" if none
        size_t instance_count, answered_count;
};

struct why {
        struct dns_job job;           // its message ends as the fullest answer
        struct http_request *request; // NULL once it is cancelled; then api may be gone
        struct api *api;
        struct acl_identity *identity; // the caller's
        char name[DNS_NAME_MAX + 1];
        struct dns_name wire_name;
        uint16_t type;
        bool has_client;
        struct flat_address client;
        bool has_subject; // the name is of a node, service or query of this datacenter
        struct publisher_name subject;
        char typed_name[256]; // of the subject
        bool is_in_zone;      // of dns_config.zones
        bool is_punted;       // workers hand it to the control thread
        uint16_t udp_count;
        bool udp_is_truncated;
        struct why_report report;
        struct json_writer w;
        struct turn_item turn;
        uint8_t buffer[DNS_UDP_MAX];
};

/** Whether only recursors can know the name. */
static inline bool why_is_foreign(const struct why *why)
{
        return why->job.query.action == DNS_SAY_FOREIGN && !why->is_in_zone;
}

/** The environment in which a worker answers the question. */
struct dns_env why_worker_env(const struct why *why, struct dns_random *random);

/** Whether the caller may know the agent's settings; and every node and service. */
bool why_reads_agent(const struct why *why);
bool why_reads_catalog(const struct why *why);
/** Whether a token may read the subject as it is stored, or else as it was typed. */
bool why_reads_subject(const struct why *why, const struct acl_identity *identity);

/** Begin why->report; go on for one turn, which returns whether it is complete; free it. */
void why_explain_begin(struct why *why);
bool why_explain_more(struct why_report *report);
void why_explain_fini(struct why_report *report);
void why_note(struct why_report *report, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/** Likewise for the member "Instances", whose items are counted. */
void why_instances_begin(struct why_report *report);
bool why_instances_more(struct why_report *report);
void why_instances_fini(struct why_report *report);
/** Write and count one whose rules ask for the name. */
void why_add_claimant(struct why_report *report, const struct service_record *record,
                      bool has_answer);
/** zone.c: tell where a name of a further zone comes from, and add its claimants. */
void why_search_zone(struct why_report *report);

#endif
