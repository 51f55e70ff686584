#ifndef LICTOR_DNS_AUTH_INTERNAL_H
#define LICTOR_DNS_AUTH_INTERNAL_H

#include "dataplane/dns/auth/auth.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/table/svc_lookup.h"

/* Names whose records one answer's additional section may hold. */
#define AUTH_TARGETS_MAX 64u

const struct svc_entry *auth_entry(const struct auth *auth, const uint8_t *key, size_t length);

struct auth_search {
        const struct auth *auth;
        const struct auth_zone *zone;
        uint16_t type;
        bool static_only;
        bool for_glue; /* look below delegations */
};

struct auth_match {
        const struct svc_entry *node; /* of the name, its wildcard or its delegation; or NULL */
        const uint8_t *cut;           /* the delegated suffix of the name, or NULL */
};

void auth_name_split(struct auth_name *name, const uint8_t *wire);

/** Whether a name is at or below @apex. */
static inline bool auth_name_is_in(const struct auth_name *name, const struct dns_name *apex)
{
        unsigned up = 0;

        if (name->length < apex->length ||
            !svc_bytes_equal(name->wire + name->length - apex->length, apex->wire, apex->length))
                return false;
        while (name->length - name->at[up] > apex->length)
                up++;
        return name->length - name->at[up] == apex->length;
}

/** @name  at or below the zone's apex. */
struct auth_match auth_find(const struct auth_search *search, const struct auth_name *name);

/** Begin a search in a zone, which may be NULL, for the client of @env. */
struct auth_search auth_search_in(const struct dns_env *env, const struct auth_zone *zone,
                                  uint16_t type);

/** The zone of a name for the client of @env, or NULL. @near  as above. */
const struct auth_zone *auth_zone_for(const struct dns_env *env, const struct auth_name *name,
                                      const struct auth_zone *near);

/** Begin a search for a name in record data, which may be in a domain of the catalog inside a zone.
 */
struct auth_search auth_search_target(const struct dns_env *env, const struct auth_name *name,
                                      uint16_t type, const struct auth_zone *near);

/** The entry of a name in the catalog's domains, if the catalog may be answered from; or NULL. */
const struct svc_entry *auth_catalog_entry(const struct dns_env *env, const uint8_t *name);

struct auth_owner {
        const uint8_t *name;
        uint32_t at; /* where the message has it already; 0: nowhere */
};

/* A name in record data, and the type that a client would ask for next; A stands for AAAA too. */
struct auth_target {
        struct auth_owner owner;
        uint16_t length;
        uint16_t type;
};

struct auth_reply {
        struct dns_reply reply;
        const struct auth_zone *zone; /* of the question's name */
        unsigned target_count;
        struct auth_target targets[AUTH_TARGETS_MAX];
};

/** Write a whole RRset and note its targets. returns  false, with nothing written, without room. */
bool auth_write_rrset(struct auth_reply *r, enum dns_section section, struct auth_owner owner,
                      const struct auth_rrset *rrset, uint32_t ttl_s);

/** Write the A or AAAA records of a name in the catalog's domains, as many as fit. */
void auth_write_catalog(struct auth_reply *r, enum dns_section section, struct auth_owner owner,
                        uint16_t type);

/** Write the records of the targets, and of theirs. returns  whether all had room. */
bool auth_write_additional(struct auth_reply *r, bool for_glue);

#endif
