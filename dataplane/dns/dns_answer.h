#ifndef LICTOR_DNS_ANSWER_H
#define LICTOR_DNS_ANSWER_H

/** Make an answer from a parsed question and the table entry found for it. */

#include "dataplane/dns/dns_reply.h"
#include "dataplane/dns/dns_subset.h"

/**
 * Answer one message.
 * @entry  the entry with the question's key, or NULL.
 */
void dns_answer(const struct dns_env *env, struct dns_message *message,
                const struct dns_query *query, const struct svc_entry *entry);

/** Answer a DNS_SAY_VIRTUAL question with the service's IPv4 address. */
void dns_answer_virtual(const struct dns_env *env, struct dns_message *message,
                        const struct dns_query *query, const uint8_t address[4]);

/** Write what follows the owner of an A or AAAA record: ten bytes and the address. */
static inline void dns_address_write(uint8_t *to, const uint8_t *address, uint8_t length,
                                     uint32_t ttl_s)
{
        store_be16(to, length == 4 ? DNS_TYPE_A : DNS_TYPE_AAAA);
        store_be16(to + 2, DNS_CLASS_IN);
        store_be32(to + 4, ttl_s);
        store_be16(to + 8, length);
        memcpy(to + 10, address, length);
}

/** The entry for a question, in the client's view; NULL without one, or without a table. */
const struct svc_entry *dns_find(const struct dns_env *env, const struct dns_query *query);

/** Answer one message whose question is known, otherwise as dns_respond_burst. */
void dns_respond(const struct dns_env *env, struct dns_message *message,
                 const struct dns_query *query);

/* Address records of one or both families. */
struct dns_addresses {
        const uint8_t *a;
        const uint8_t *aaaa;
        uint32_t a_count;
        uint32_t aaaa_count;
        bool paged; /* as the payload */
};

/** The addresses that answer an ANY question. */
static inline struct dns_addresses dns_any_addresses(const struct dns_payload *payload)
{
        const struct dns_lists *lists = dns_payload_lists(payload);
        const struct dns_more_lists *more = dns_payload_more(payload);

        return (struct dns_addresses){
            .a = dns_payload_at(payload, more == NULL ? lists->a_at : more->any_a_at),
            .aaaa = dns_payload_at(payload, more == NULL ? lists->aaaa_at : more->any_aaaa_at),
            .a_count = more == NULL ? lists->a_count : more->any_a_count,
            .aaaa_count = more == NULL ? lists->aaaa_count : more->any_aaaa_count,
            .paged = (payload->flags & DNS_PAYLOAD_PAGED) != 0,
        };
}

/** The addresses that answer a question of a type. */
static inline struct dns_addresses dns_select_addresses(const struct dns_payload *payload,
                                                        uint16_t type)
{
        const struct dns_lists *lists = dns_payload_lists(payload);
        struct dns_addresses none = {.paged = (payload->flags & DNS_PAYLOAD_PAGED) != 0};

        switch (type) {
        case DNS_TYPE_A:
                none.a = dns_payload_at(payload, lists->a_at);
                none.a_count = lists->a_count;
                return none;
        case DNS_TYPE_AAAA:
                none.aaaa = dns_payload_at(payload, lists->aaaa_at);
                none.aaaa_count = lists->aaaa_count;
                return none;
        case DNS_TYPE_ANY:
        case DNS_TYPE_TXT:
                return dns_any_addresses(payload);
        default:
                return none;
        }
}

/** The i-th record, A before AAAA, and its length. */
static inline const uint8_t *dns_address_record(const struct dns_addresses *addresses, uint32_t i,
                                                uint32_t *length)
{
        if (i < addresses->a_count) {
                *length = DNS_RECORD_A_LENGTH;
                return dns_list_record(addresses->a, addresses->paged, i, DNS_RECORD_A_LENGTH);
        }
        *length = DNS_RECORD_AAAA_LENGTH;
        return dns_list_record(addresses->aaaa, addresses->paged, i - addresses->a_count,
                               DNS_RECORD_AAAA_LENGTH);
}

/** Draw @count of the addresses that the client sees, as dns_choose does. */
void dns_choose_addresses(const struct dns_env *env, const struct dns_addresses *addresses,
                          uint32_t count, uint32_t picks[]);

/** Likewise of a payload's blocks. */
void dns_choose_blocks(const struct dns_env *env, const struct dns_payload *payload, uint32_t count,
                       uint32_t picks[]);

/** Likewise one CNAME of a payload that has some. */
const struct dns_block *dns_choose_cname(const struct dns_env *env,
                                         const struct dns_payload *payload);

/** Answer SERVFAIL to a question whose answer is not known here. */
void dns_answer_failed(const struct dns_env *env, struct dns_message *message,
                       const struct dns_query *query);

/* The owner of a block's record: the question's name or the main domain. */
enum dns_block_owner { DNS_OWNER_QUESTION, DNS_OWNER_DOMAIN };

/**
 * Emit up to @max blocks in random order, and their glue into the additional section: as many as
 * fit with it. Metadata is left out before a record is, and the first record goes without glue if
 * it must.
 */
void dns_reply_blocks(struct dns_reply *reply, const struct dns_payload *payload,
                      enum dns_section section, enum dns_block_owner owner, uint32_t max);

/* A chain of names inside the zone while it is followed. */
struct dns_alias {
        const struct dns_payload *first; /* where the chain began */
        enum dns_section section;
        bool ttl_fixed; /* by the chain's first service: all records get ttl_s */
        uint32_t ttl_s;
        uint32_t records_left;
};

/** Whether a block's target is a host name outside the zone, or a name with such a CNAME. */
bool dns_alias_may_leave(const struct dns_env *env, const struct dns_block *block);

/** @ttl_s  of the record that holds the name. */
struct dns_alias dns_alias_begin(const struct dns_reply *reply, const struct dns_payload *first,
                                 enum dns_section section, uint32_t ttl_s);

/**
 * Append the records that an ANY question for a target would find, through at most three names.
 * @target_at  offset in the answer of the target, written in full.
 */
void dns_alias_follow(struct dns_reply *reply, struct dns_alias *alias, uint32_t target_at);

#endif
