#ifndef LICTOR_DNS_ZONE_FIELDS_H
#define LICTOR_DNS_ZONE_FIELDS_H

/* The inside of struct dns_zone, for the responder's own files. */

#include "dataplane/dns/dns_name.h"
#include "dataplane/dns/dns_zone.h"

#define DNS_UDP_ANSWERS_MAX 8u /* Consul's ceiling on udp_answer_limit */
#define DNS_NS_MAX          3u /* name servers in one answer */

/* A domain answered for; wire is lower-cased. */
struct dns_domain {
        uint64_t head; /* wire's first eight bytes under head_mask */
        uint64_t head_mask;
        uint8_t length; /* on the wire, root included */
        uint8_t label_count;
        bool main;
        struct dns_name name;
};

#define DNS_PLAIN_SUFFIX_MAX 128u

/* The labels behind the key in a plain question (dns_plain.h). */
struct dns_plain_suffix {
        uint8_t bytes[DNS_PLAIN_SUFFIX_MAX];
        uint8_t mask[DNS_PLAIN_SUFFIX_MAX]; /* the bits that count: not a letter's case */
        uint16_t length; /* UINT16_MAX, which no message holds, where no question is plain */
};

/* The SOA record behind its owner, with pointers for the domain: where they and the serial go. */
enum { DNS_SOA_MNAME = 13, DNS_SOA_RNAME = 26, DNS_SOA_SERIAL = 28, DNS_SOA_LENGTH = 48 };

struct dns_zone {
        struct dns_domain domains[2]; /* longest first: it decides when one ends in the other */
        uint8_t domain_count;
        uint8_t main_domain; /* index in domains */
        bool enable_truncate;
        bool disable_compression;
        bool node_meta_txt;
        bool recursion;
        bool query_templates;
        bool datacenters;
        bool unready;
        bool stale;
        bool partial;              /* see plane_set_partial() */
        bool has_fast_path;        /* the settings allow the answers that it writes */
        uint16_t answer_flags;     /* QR, and RA with recursion */
        uint32_t udp_answer_limit; /* at most DNS_UDP_ANSWERS_MAX */
        uint32_t a_record_limit;   /* UINT32_MAX when there is none */
        uint32_t node_ttl_s;
        struct lictor_soa soa;
        struct dns_plain_suffix plain_suffix;      /* service.DOMAIN */
        struct dns_plain_suffix datacenter_suffix; /* service.DC.DOMAIN */
        struct dns_plain_suffix query_suffix;      /* query.DOMAIN */
        struct dns_plain_suffix exact_domain;      /* DOMAIN, in lower case only */
        uint8_t soa_record[DNS_SOA_LENGTH];
        struct dns_name datacenter; /* one lower-cased label, without root */
};

static inline const struct dns_domain *dns_zone_main(const struct dns_zone *zone)
{
        return &zone->domains[zone->main_domain];
}

#endif
