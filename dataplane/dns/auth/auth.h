#ifndef LICTOR_DNS_AUTH_H
#define LICTOR_DNS_AUTH_H

/**
 * Authoritative zones beside the catalog's domains (RFC 1034 4.3.2, 2181, 2308, 4592, 8482).
 *
 * The zones of one configuration share a table of their own, with an entry for each name, empty
 * non-terminals included. A zone is read through layers: a view's records, the static ones, those
 * of registrations. The first layer with records for a name hides the others; at the apex, where
 * there always are some, it does so type by type.
 *
 * Names are in wire format, uncompressed and in lower case, those inside record data too.
 */

#include "dataplane/dns/dns_query.h"

#define AUTH_ZONES_MAX 4096u
/* Of the records of one name and type in a message; the rest is for question and EDNS. */
#define AUTH_RRSET_BYTES_MAX 64000u
#define AUTH_LAYER_BYTES     2u
#define AUTH_KEY_MAX         (AUTH_LAYER_BYTES + DNS_NAME_MAX)

struct auth_zone {
        uint16_t layers[3]; /* the static ones, then that of registrations; below UINT16_MAX */
        uint8_t static_count;
        bool has_registrations;
        bool longest_prefix; /* a wildcard also covers the gaps between the names below it */
        uint32_t negative_ttl_max_s;
        uint64_t cut_depths; /* auth_depth_bit() of each delegation's labels below the apex */
        struct dns_name apex;
};

/* Once readers have it, only the table changes. */
struct auth {
        struct svc_table *table;
        uint64_t apex_depths;  /* auth_depth_bit() of each apex's labels */
        uint64_t apex_lengths; /* likewise of its bytes; together they spare most lookups */
};

struct auth_record {
        const uint8_t *data; /* well-formed for its type: readers trust it */
        uint32_t ttl_s;
        uint16_t length;
        uint16_t type;
};

static inline uint64_t auth_depth_bit(unsigned label_count)
{
        return UINT64_C(1) << label_count % 64;
}

/** Bytes of a name, root included; its labels. */
unsigned auth_name_length(const uint8_t *name);
unsigned auth_name_depth(const uint8_t *name);

/** returns  the bytes of a name in front of @apex, or -1 when it is not at or below that. */
int auth_name_below(const uint8_t *name, const struct dns_name *apex);

/** Write a name's key: the layer, the labels below the apex, a zero. returns  its length. */
uint16_t auth_key(uint8_t *key, uint16_t layer, const uint8_t *labels, size_t length);

/** Turn a key into its parent's. returns  the new length; 0 for the key of an apex. */
uint16_t auth_key_parent(uint8_t *key, uint16_t length);

/**
 * Add a zone, before there are readers. One of its layers must have an SOA at the apex.
 * @view    at most 63 characters; "" for the clients whose view has no zone of this name.
 * returns  0 or -ENOMEM.
 */
int auth_add_zone(struct auth *auth, const struct auth_zone *zone, const char *view);

/**
 * Set the records of a name; without any it is an empty non-terminal. The caller sets its
 * ancestors, too. An RRset gets the least TTL of its records.
 * @records  those of a type together, and within AUTH_RRSET_BYTES_MAX.
 * returns   0 or a negative errno.
 * context   the table's writer, as for the next three.
 */
int auth_set(struct auth *auth, const uint8_t *key, uint16_t key_length,
             const struct auth_record records[], size_t count);
void auth_remove(struct auth *auth, const uint8_t *key, uint16_t key_length);
bool auth_has(const struct auth *auth, const uint8_t *key, uint16_t key_length);

/** Whether static records, a static wildcard or a delegation answer for a name of the zone. */
bool auth_is_static(const struct auth *auth, const struct auth_zone *zone, const uint8_t *name,
                    uint16_t type);

/** The closest zone around a name for the clients of a view, or NULL. */
const struct auth_zone *auth_zone_of(const struct auth *auth, const uint8_t *name,
                                     const char *view);

/* A name and where its labels begin, so that it is walked once. */
struct auth_name {
        const uint8_t *wire;
        uint8_t length, depth;
        uint8_t at[DNS_LABELS_MAX + 1]; /* of each label, then of the root */
};

/** auth_zone_of(). @near  NULL, or a zone of that view in which the name may well be. */
const struct auth_zone *auth_zone_around(const struct auth *auth, const struct auth_name *name,
                                         const char *view, const struct auth_zone *near);

/** Whether a name is in one of the catalog's domains. */
bool auth_is_of_catalog(const struct dns_zone *catalog, const struct auth_name *name);

/* An entry's payload is a row of these, each followed by its records' data and padded to 4. */
struct auth_rrset {
        uint32_t ttl_s;
        uint16_t type;
        uint16_t count;
        uint16_t at[]; /* count + 1 offsets from the RRset's start: of each record, of the end */
};

/** A name's records of a type, for ANY its first. NULL when it has none, or @node is NULL. */
const struct auth_rrset *auth_rrset_of(const struct svc_entry *node, uint16_t type);

/**
 * The same for a name's entry in its zone's first layer, where that settles the answer: nothing
 * hides static records there but a delegation above them.
 */
static inline const struct auth_rrset *auth_own_rrset(const struct auth_zone *zone,
                                                      const struct svc_entry *node, uint16_t type)
{
        return zone->cut_depths == 0 && zone->static_count > 0 ? auth_rrset_of(node, type) : NULL;
}

/** Whether an RRset is sent as it is: not rotated, not compressed, without additional records. */
bool auth_rrset_is_verbatim(const struct auth_rrset *rrset);

static inline const uint8_t *auth_rrset_data(const struct auth_rrset *rrset, unsigned i)
{
        return (const uint8_t *)rrset + rrset->at[i];
}

/* A question between the steps of auth_respond(), which a burst takes together. */
struct auth_question {
        const struct auth_zone *zone;
        struct auth_name name;
        uint8_t text[DNS_QUERY_NAME + DNS_NAME_MAX + 8];
        uint8_t key[AUTH_KEY_MAX];
};

/**
 * Find a question's zone.
 * @question  its zone is NULL, or one of the client's view that is likely to be the right one.
 * @key     gets the name's key in the zone's first layer; it points into @question.
 * returns  false when it is for none of env->auth's zones.
 */
bool auth_begin(const struct dns_env *env, const struct dns_message *message,
                const struct dns_query *query, struct auth_question *question, struct svc_key *key);

/** Answer as auth_respond() does. @node  the entry of that key, or NULL. */
void auth_finish(const struct dns_env *env, struct dns_message *message,
                 const struct dns_query *query, const struct auth_zone *zone,
                 const struct auth_name *name, const struct svc_entry *node);

/** Whether a question is for one of env->auth's zones. */
bool auth_covers(const struct dns_env *env, const struct dns_message *message,
                 const struct dns_query *query);

/**
 * Answer such a question. It is punted only if it depends on a stale catalog.
 * env->key_hashes, unless NULL, is this message's: it gets the hash of the entry that answers.
 * returns  false for any other question, with the message untouched.
 * context  registered reader.
 */
bool auth_respond(const struct dns_env *env, struct dns_message *message,
                  const struct dns_query *query);

#endif
