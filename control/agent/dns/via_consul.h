#ifndef LICTOR_AGENT_DNS_VIA_CONSUL_H
#define LICTOR_AGENT_DNS_VIA_CONSUL_H

/**
 * Names of a datacenter that is reached by Consul's RPC, which has no call for DNS: the rows of a
 * name are fetched, and the answer is made here with this agent's settings.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"
#include "control/dns/resolver.h"

struct dns_via_consul;

struct dns_via_consul_question {
        const char *datacenter;
        const char *token;
        const struct dns_message *message; /* copied */
        enum dns_transport transport;
        bool for_wan; /* answer with the addresses tagged for the WAN */
        /* Called once unless cancelled, after return. @answer  NULL: the servers gave none. */
        void (*done)(void *arg, const uint8_t *answer, size_t len);
        void *arg;
};

/** Resolve a name. returns  NULL without memory, or when the datacenter's name is no DNS label. */
struct dns_via_consul *dns_via_consul_ask(struct agent *agent,
                                          const struct dns_via_consul_question *question);

/** Cancel a question; done is not called. */
void dns_via_consul_cancel(struct dns_via_consul *take_lookup);

#endif
