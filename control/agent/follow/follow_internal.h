#ifndef LICTOR_FOLLOW_INTERNAL_H
#define LICTOR_FOLLOW_INTERNAL_H

/* consul_mirrors.c has this datacenter's copy, remote_settings.c reads Consul's settings and
   datacenters, datacenters.c has the copies of those, queries.c lets Consul execute prepared
   queries. */

#include <sys/queue.h>

#include "control/agent/dns/datacenter_tables.h"
#include "control/agent/follow/follow.h"
#include "control/cluster/consul_mirror/follow_http/client.h"
#include "control/dns/resolver.h"

// The copy of one datacenter's catalog.
struct follow_copy {
        struct follow *follow;
        struct http_source source;
        struct store *store;
        struct mirror *mirror; // NULL until Consul has named its datacenter
};

struct question;
struct execution;

STAILQ_HEAD(question_queue, question);

struct follow {
        struct agent *agent;
        struct consul_http *http;
        struct log_proposer proposer;
        json_t *block; // "follow" as the mirrors were last loaded with
        size_t watches, watches_left;
        bool is_multiplexed; // each of the watches' connections carries several queries
        bool has_seen_http1; // with these settings
        struct follow_copy home;
        struct datacenter_tables others;
        struct question_queue refused; // for lack of room; they fail in the next turn

        struct consul_get *survey;
        uint64_t survey_ms;  // when the next one is due
        json_t *datacenters; // that Consul knows; NULL before it has said
        json_t *learned;     // its settings; likewise
        char error[256];     // of the last survey

        TAILQ_HEAD(execution_queue, execution) executions; // that wait for their turn
        unsigned executions_running, executions_waiting;
        uv_timer_t timer;
};

/** Begin to copy a datacenter into copy->store. @synced  is called with @copy. */
void follow_copy_start(struct follow_copy *copy, const char *datacenter, void (*synced)(void *arg));
/** Describe a copy. */
void follow_copy_describe(const struct follow_copy *copy, struct follow_state *out);
/** Have the ticks below called in the loop's next turn. */
void follow_tick_soon(struct follow *follow);
/** Fit the number of watched services to the protocol that Consul has answered in. */
void follow_fit_watches(struct follow *follow, bool is_multiplexed);
/** Give the settings in agent->config to all that answers DNS. */
void follow_apply(struct follow *follow);

/** Read Consul's datacenters and settings if that is due. */
void remote_settings_tick(struct follow *follow);
/** Whether a list of texts has a name, in any letter case. */
bool remote_settings_lists(const json_t *list, const char *name);

/** How follow->others are filled. */
extern const struct datacenter_source follow_datacenters_source;
/** Open and close copies of other datacenters, and end questions that have waited too long. */
void follow_datacenters_tick(struct follow *follow);
/** Give them new settings; close them all. */
void follow_datacenters_configure(struct follow *follow);
void follow_datacenters_close(struct follow *follow);
/** The copy at a place of follow->others, or NULL. */
struct follow_copy *follow_datacenters_copy_at(const struct follow *follow, unsigned at);
/** How the resolver asks them. */
struct dns_elsewhere follow_datacenters_elsewhere(struct follow *follow);

/** Begin the executions whose turn has come. */
void follow_queries_waiting(struct follow *follow);
/** How a resolver has a query executed in a copy's datacenter. */
struct dns_failover follow_queries_failover(struct follow_copy *copy);
/** How it finds a virtual address in a copy. */
struct dns_failover virtual_ips_of(struct follow_copy *copy);

#endif
