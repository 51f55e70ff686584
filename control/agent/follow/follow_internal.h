#ifndef LICTOR_FOLLOW_INTERNAL_H
#define LICTOR_FOLLOW_INTERNAL_H

/* front.c has this datacenter's copy, survey.c reads Consul's settings and datacenters, others.c
   has the copies of those, execute.c lets Consul execute prepared queries. */

#include <sys/queue.h>

#include "control/agent/follow/follow.h"
#include "control/cluster/consul_mirror/http/client.h"
#include "control/dns/resolver.h"

// The copy of one datacenter's catalog.
struct front_copy {
        struct front *front;
        struct http_source source;
        struct store *store;
        struct mirror *mirror; // NULL until Consul has named its datacenter
};

struct other;
struct question;
struct execution;

STAILQ_HEAD(question_queue, question);

struct front {
        struct agent *agent;
        struct consul_http *http;
        struct log_proposer proposer;
        json_t *block; // "follow" as the mirrors were last loaded with
        size_t watches, watches_left;
        bool is_multiplexed; // each of the watches' connections carries several queries
        bool has_seen_http1; // with these settings
        struct front_copy home;
        struct other *others[CONFIG_FOLLOW_DATACENTERS_MAX];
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
void front_copy_start(struct front_copy *copy, const char *datacenter, void (*synced)(void *arg));
/** Describe a copy. */
void front_copy_describe(const struct front_copy *copy, struct front_state *out);
/** Have the ticks below called in the loop's next turn. */
void front_tick_soon(struct front *front);
/** Fit the number of watched services to the protocol that Consul has answered in. */
void front_fit_watches(struct front *front, bool is_multiplexed);
/** Give the settings in agent->config to all that answers DNS. */
void front_apply(struct front *front);

/** Read Consul's datacenters and settings if that is due. */
void survey_tick(struct front *front);
/** Whether a list of texts has a name, in any letter case. */
bool survey_lists(const json_t *list, const char *name);

/** Open and close copies of other datacenters, and end questions that have waited too long. */
void others_tick(struct front *front);
/** Give them new settings; close them all. */
void others_configure(struct front *front);
void others_close(struct front *front);
/** The copy at a place of front->others, or NULL. */
struct front_copy *others_copy_at(const struct front *front, unsigned at);
/** How the resolver asks them. */
struct dns_elsewhere others_elsewhere(struct front *front);

/** Begin the executions whose turn has come. */
void execute_waiting(struct front *front);
/** How a resolver has a query executed in a copy's datacenter. */
struct dns_failover execute_failover(struct front_copy *copy);
/** How it finds a virtual address in a copy. */
struct dns_failover virtual_ips_of(struct front_copy *copy);

#endif
