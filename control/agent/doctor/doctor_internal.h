#ifndef CONTROL_AGENT_DOCTOR_DOCTOR_INTERNAL_H
#define CONTROL_AGENT_DOCTOR_DOCTOR_INTERNAL_H

#include <stdio.h>
#include <string.h>

#include "control/agent/doctor/doctor.h"

/* Copy a text into an array, cut to fit. */
#define DOCTOR_COPY(array, text)                                                                   \
        snprintf(array, sizeof(array), "%.*s", (int)sizeof(array) - 1, text)

/** The beginning of a file; "" if it cannot be read. returns  @out. */
char *doctor_read_file(const char *path, char *out, size_t size);
void doctor_gather_facts_cards(struct doctor_facts *facts);
void doctor_gather_facts_network(struct doctor_facts *facts);
/** List the files that the settings name; and try to read them. */
void doctor_list_files(struct doctor_facts *facts, const struct config *config,
                       const struct config_input *input);
void doctor_gather_facts_files(struct doctor_facts *facts);

/** A socket address without its port. returns  the port. */
unsigned doctor_split_address(const struct sockaddr_storage *address, char host[INET6_ADDRSTRLEN]);
/** Whether a socket that is bound to @own gets what this host sends to @host. */
bool doctor_listens_on(const char *own, const char *host);

enum doctor_level { DOCTOR_OK, DOCTOR_NOTE, DOCTOR_WARNING, DOCTOR_FAILURE };

struct doctor_report {
        const struct doctor_facts *facts;
        json_t *findings;
        const char *topic; /* of the findings that follow */
        const char *io_mode;
        uint64_t rate; /* answers a second */
};

/** Add a finding; and give the latest one the command that fixes it. */
void doctor_find(struct doctor_report *report, enum doctor_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void doctor_fix(struct doctor_report *report, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/** The fix is a piece of HCL. @name  for its file. */
void doctor_fix_setting(struct doctor_report *report, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/** The fix starts the agent with capabilities, written as setpriv(1) takes them. */
void doctor_fix_ambient(struct doctor_report *report, const char *capabilities);
/** The fix gives the agent the capabilities for AF_XDP and DPDK, and locked memory. */
void doctor_fix_capabilities(struct doctor_report *report);

static inline bool doctor_is_capable(const struct doctor_facts *facts, unsigned capability)
{
        return facts->capabilities >> capability & 1;
}

void doctor_rules_cluster(struct doctor_report *report);
/** For a card that is not open yet. returns  whether it lacks nothing of its own. */
bool doctor_judge_card(struct doctor_report *report, const struct doctor_device *device);

void doctor_rules_dataplane(struct doctor_report *report);
void doctor_rules_host(struct doctor_report *report);
void doctor_rules_network(struct doctor_report *report);

#endif
