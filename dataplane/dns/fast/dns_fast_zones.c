// Questions for the zones of auth/: of any type, with a header and EDNS as plain ones have them.

#include "dataplane/dns/auth/auth.h"
#include "dataplane/dns/fast/dns_fast_internal.h"

#define NAME_VECTORS ((DNS_NAME_MAX + DNS_VECTOR_BYTES - 1) / DNS_VECTOR_BYTES)

static_assert(DNS_HEADER_LENGTH + (NAME_VECTORS + 1) * DNS_VECTOR_BYTES <= DNS_PLAIN_CAPACITY,
              "whole vectors are readable");

struct zone_question {
        alignas(DNS_VECTOR_BYTES) uint8_t wire[NAME_VECTORS * DNS_VECTOR_BYTES];
        uint8_t key[(NAME_VECTORS + 1) * DNS_VECTOR_BYTES]; // padded to a short key
        struct auth_name name;
        const struct auth_zone *zone;
        uint16_t type, key_length;
};

static inline void copy_lower(uint8_t *to, const uint8_t *from, size_t length)
{
        for (size_t at = 0; at < length; at += DNS_VECTOR_BYTES)
                dns_vector_store(to + at, dns_vector_lower(dns_vector_load(from + at)));
}

// returns  false when the question is left to the general path.
static inline bool parse(const struct dns_message *message, struct dns_plain *plain,
                         struct zone_question *z)
{
        const uint8_t *name = message->data + DNS_HEADER_LENGTH;
        size_t at = 0, depth = 0, label;

        if (message->capacity < DNS_PLAIN_CAPACITY)
                return false;
        for (; (label = name[at]) != 0; depth++) {
                z->name.at[depth] = (uint8_t)at;
                at += label + 1;
                if (label > DNS_LABEL_MAX || at >= DNS_NAME_MAX)
                        return false;
        }
        z->name.at[depth] = (uint8_t)at++;
        z->name.depth = (uint8_t)depth;
        z->name.length = (uint8_t)at;
        z->name.wire = z->wire;
        z->type = load_be16(name + at);
        copy_lower(z->wire, name, at);
        plain->end = (uint16_t)(DNS_HEADER_LENGTH + at + 4);
        plain->udp_size = 0;
        plain->edns_length = 0;
        if (plain->end > message->length || z->type >= DNS_TYPE_IXFR ||
            load_be16(name + at + 2) != DNS_CLASS_IN)
                return false;
        if (plain->end == message->length)
                return dns_plain_has_header(message->data, 0);
        return dns_plain_has_header(message->data, 1) && dns_plain_parse_edns(message, plain);
}

// As auth_key(), from the message's labels.
static inline void put_key(struct zone_question *z, const uint8_t *name)
{
        const size_t length = AUTH_LAYER_BYTES + (size_t)z->name.length - z->zone->apex.length;

        if (length < SVC_SHORT_KEY) {
                dns_plain_copy_lower(z->key, name - AUTH_LAYER_BYTES, length);
        } else {
                copy_lower(z->key, name - AUTH_LAYER_BYTES, length);
                z->key[length] = 0;
        }
        store_be16(z->key, z->zone->layers[0]);
        z->key_length = (uint16_t)(length + 1);
}

// returns  the questions that are for a zone.
DNS_STAGE static uint32_t find_zones(struct fast_burst *restrict b, uint32_t set,
                                     struct zone_question *restrict questions)
{
        const struct auth_zone *last = NULL;
        uint32_t parsed = 0, taken = 0;

        DNS_FOR_EACH(i, set)
                if (parse(&b->messages[i], &b->questions[i].plain, &questions[i]))
                        parsed |= 1u << i;
        DNS_FOR_EACH(i, parsed) {
                struct zone_question *z = &questions[i];

                if (auth_is_of_catalog(b->env->zone, &z->name))
                        continue;
                z->zone = auth_zone_around(b->env->auth, &z->name, "", last);
                if (z->zone == NULL)
                        continue;
                last = z->zone;
                put_key(z, b->messages[i].data + DNS_HEADER_LENGTH);
                taken |= 1u << i;
        }
        return taken;
}

DNS_STAGE static void find_nodes(struct fast_burst *restrict b, uint32_t set,
                                 const struct zone_question *restrict questions)
{
        const struct svc_directory *directory = svc_lookup_begin(b->env->auth->table);

        DNS_FOR_EACH(i, set) {
                const struct zone_question *z = &questions[i];

                b->hashes[i] = z->key_length <= SVC_SHORT_KEY ? svc_short_key_hash(z->key)
                                                              : svc_key_hash(z->key, z->key_length);
                b->questions[i].bucket = svc_lookup_bucket(directory, b->hashes[i]);
        }
        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];

                q->entry = svc_lookup_candidate(directory, q->bucket, b->hashes[i]);
                if (q->entry == NULL)
                        continue;
                __builtin_prefetch(q->entry);
                __builtin_prefetch((const uint8_t *)q->entry + LICTOR_CACHE_LINE);
        }
        DNS_FOR_EACH(i, set)
                b->questions[i].entry = svc_lookup_entry(
                    directory, b->questions[i].entry,
                    &(struct svc_key){questions[i].key, questions[i].key_length, b->hashes[i]});
}

// An RRset of the name's own that is the whole answer. returns  false for any other answer.
static inline bool write_alone(const struct fast_burst *b, size_t i, const struct zone_question *z)
{
        const struct dns_plain *plain = &b->questions[i].plain;
        const struct auth_rrset *rrset = auth_own_rrset(z->zone, b->questions[i].entry, z->type);
        struct dns_message *message = &b->messages[i];
        uint8_t *to = message->data + plain->end;
        size_t size;

        if (rrset == NULL || !auth_rrset_is_verbatim(rrset))
                return false;
        size = (size_t)rrset->count * DNS_RECORD_DATA + rrset->at[rrset->count] - rrset->at[0];
        if (size > fast_room(message, plain) ||
            plain->end + size + DNS_OPT_LENGTH > message->capacity)
                return false;
        for (unsigned k = 0; k < rrset->count; k++) {
                const uint16_t length = (uint16_t)(rrset->at[k + 1] - rrset->at[k]);

                store_be32(to, (uint32_t)(DNS_POINTER | DNS_HEADER_LENGTH) << 16 | z->type);
                store_be16(to + 4, DNS_CLASS_IN);
                store_be32(to + DNS_RECORD_TTL, rrset->ttl_s);
                store_be16(to + DNS_RECORD_DATA - 2, length);
                memcpy(to + DNS_RECORD_DATA, auth_rrset_data(rrset, k), length);
                to += DNS_RECORD_DATA + length;
        }
        fast_close(message, plain, to,
                   (struct fast_header){b->answer_flags, .answers = rrset->count});
        return true;
}

// Wildcards, aliases, denials and additional records: the general path's last step.
DNS_STAGE static void finish_generally(const struct fast_burst *b, uint32_t set,
                                       const struct zone_question questions[])
{
        struct dns_query query = {.action = DNS_SAY_FOREIGN};
        struct dns_env env = *b->env;
        struct dns_random random;

        env.random = &random;
        DNS_FOR_EACH(i, set) {
                const struct dns_plain *plain = &b->questions[i].plain;

                random = dns_random_of_message(*b->env->random, i);
                env.key_hashes = &b->hashes[i];
                query.type = questions[i].type;
                query.name_length = questions[i].name.length;
                query.end = plain->end;
                query.udp_size = plain->udp_size;
                query.has_edns = plain->edns_length != 0;
                b->hashes[i] = 0;
                auth_finish(&env, &b->messages[i], &query, questions[i].zone, &questions[i].name,
                            b->questions[i].entry);
                if (!dns_has_records(&b->messages[i]))
                        b->hashes[i] = 0;
        }
}

DNS_STAGE uint32_t fast_answer_zones(struct fast_burst *b, uint32_t set)
{
        struct zone_question questions[SVC_BURST_MAX];
        const uint32_t taken = find_zones(b, set, questions);
        uint32_t others = 0;

        find_nodes(b, taken, questions);
        DNS_FOR_EACH(i, taken)
                others |= (uint32_t)!write_alone(b, i, &questions[i]) << i;
        if (others != 0)
                finish_generally(b, others, questions);
        return taken;
}
