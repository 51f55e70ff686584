#ifndef LICTOR_ZONEFILE_H
#define LICTOR_ZONEFILE_H

/**
 * Master files (RFC 1035 section 5, $TTL of RFC 2308, unknown types of RFC 3597), entry by entry.
 * Pure: the caller reads the files.
 */

#include "dataplane/dns/auth/auth.h"

#define ZONEFILE_ERROR_MAX 256u

/* A word, or what stands between quotes; escapes are as written. */
struct zonefile_token {
        const char *text;
        size_t length;
        bool is_quoted;
};

enum zonefile_entry { ZONEFILE_END, ZONEFILE_RECORD, ZONEFILE_INCLUDE, ZONEFILE_ERROR };

struct zonefile_line {
        size_t length;
        char text[2048];
};

/* A $GENERATE directive. */
struct zonefile_generator {
        uint32_t left; /* records */
        uint32_t next, step;
        struct dns_name owner; /* before it, and again after it; length 0: no directive is open */
        struct zonefile_line pattern;
};

struct zonefile {
        const char *at, *end;
        unsigned line;       /* of `at`; after ZONEFILE_ERROR, of the mistake */
        unsigned entry_line; /* where the last entry began */
        bool in_parentheses;
        bool has_default_ttl; /* by $TTL; otherwise ttl_s is the last that a record stated */
        uint32_t ttl_s;
        struct dns_name origin;
        struct zonefile_generator generator;

        struct dns_name owner; /* of ZONEFILE_RECORD, as the next two */
        struct auth_record record;
        uint8_t data[AUTH_RRSET_BYTES_MAX - DNS_RECORD_DATA];
        struct zonefile_token include; /* of ZONEFILE_INCLUDE, as the next */
        struct dns_name include_origin;
        char error[ZONEFILE_ERROR_MAX];
};

/** @text  borrowed. @ttl_s  of records before any TTL is stated. */
void zonefile_open(struct zonefile *m, const char *text, size_t length,
                   const struct dns_name *origin, uint32_t ttl_s);

/** Read the next entry, which is valid until the next call. */
enum zonefile_entry zonefile_next(struct zonefile *m);

/** Read a name: "@", absolute, or relative to @origin. returns  what is wrong with it, or NULL. */
const char *zonefile_name(struct zonefile_token token, const struct dns_name *origin,
                          struct dns_name *out);

/** What makes clients reject NAPTR data whose fields are complete (RFC 3402, 3403), or NULL. */
const char *zonefile_naptr_fault(const uint8_t *data);

#endif
