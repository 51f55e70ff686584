#ifndef LICTOR_DIAGNOSE_PORT_TEST_H
#define LICTOR_DIAGNOSE_PORT_TEST_H

/**
 * `lictor doctor -port`: this host sends questions to a DPDK port, and the agent's counters before
 * and after tell what became of them.
 */

#include <jansson.h>
#include <netinet/in.h>
#include <stdbool.h>

#include "control/cli/common/client_flags.h"

/* What was sent to a port in one IP family. */
struct port_traffic {
        char address[INET6_ADDRSTRLEN]; /* "": the port has none that this host has a route to */
        unsigned asked, answered;       /* each question from another UDP port */
        unsigned large_size;            /* the IP packet of a padded question; 0: none was sent */
        bool is_large_answered;
        unsigned multicast_sent; /* to its solicited-node group; 0 unless it is on this link */
};

/**
 * Send a port its questions, and wait for the answers.
 * @port  as /v1/lictor/workers has it. @family  AF_INET or AF_INET6.
 */
void port_traffic_send(const json_t *port, const char *domain, int family,
                       struct port_traffic *out);

/** Add the findings for a port, from what the agent told of it before and after. Does no I/O. */
void port_test_judge(const json_t *before, const json_t *after,
                     const struct port_traffic traffic[2], json_t *findings);

/**
 * Test the port with this name, or all for "".
 * returns  a report like the doctor's, with the ports' facts; NULL after reporting a failure.
 */
json_t *port_test_run(const struct client_options *client, const char *name);

/** Print those facts, if the report has any. */
void port_test_print_facts(const json_t *report);

#endif
