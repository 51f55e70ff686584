#ifndef LICTOR_FROM_CATALOG_RULE_INTERNAL_H
#define LICTOR_FROM_CATALOG_RULE_INTERNAL_H

/* Functions return 0, or -EINVAL with the job's error set. */

#include "control/base/bytes/ascii.h"
#include "control/dns/zones/from_catalog/rule.h"

#define RULE_TEXT_MAX 2048u
/* Room for a name as text. One that is cut to this is still refused as too long. */
#define RULE_NAME_MAX 320u

enum rule_key {
        RULE_NAME, /* up to RULE_NUMBER: lists of the NAPTR record's owners */
        RULE_APN,
        RULE_TAC,
        RULE_MME,
        RULE_NUMBER,
        RULE_SERVICE,
        RULE_FLAG,
        RULE_ORDER,
        RULE_PREFERENCE,
        RULE_REGEXP,
        RULE_SRV, /* up to RULE_PORT: of the SRV record */
        RULE_PRIORITY,
        RULE_PORT,
        RULE_NODE, /* up to RULE_ADDRESS: of the host */
        RULE_INTERFACE,
        RULE_TOPOLOGY,
        RULE_HOST,
        RULE_ADDRESS,
        RULE_ZONE,
        RULE_KEY_COUNT
};

struct rule {
        struct rule_job *job;
        const char *values[RULE_KEY_COUNT]; /* in `text`; NULL: not given */
        char text[RULE_TEXT_MAX + 1];
        char flag; /* 'a', 's' or 'u'; 0 for a host alone */
        bool is_3gpp;
        uint16_t order, preference, priority, port;

        const struct zone *zone; /* whose records are being made */
        struct dns_name host;    /* in that zone */
};

#define rule_fail(rule, ...) error_set((rule)->job->error, RULE_ERROR_MAX, __VA_ARGS__)

/** Split a text into values, check them against each other, and fill in the defaults. */
int rule_parse(struct rule *rule, const char *text);

/** Read a decimal or 0x number up to 65535. returns  what follows it; NULL without one. */
const char *rule_number(const char *text, uint16_t *out);

/** Copy the next item of a list with commas. returns  false at its end, or for NULL. */
bool rule_next_item(const char **list, char out[RULE_NAME_MAX]);

/** Call @add with the name of each owner of the NAPTR record, until it fails. */
int rule_each_owner(struct rule *rule, int (*add)(struct rule *rule, const char *owner));

/** The names of the host, and of an owner's SRV records. */
void rule_host_name(const struct rule *rule, char out[RULE_NAME_MAX]);
void rule_srv_name(const struct rule *rule, const char *owner, char out[RULE_NAME_MAX]);

#endif
