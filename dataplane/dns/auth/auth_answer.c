// A question's answer: first it is worked out, then written, since a punted query must stay whole.

#include "dataplane/dns/auth/auth_internal.h"

#define ALIASES_MAX 8u
#define CLASS_ANY   255u

// Where a question leads.
struct outcome {
        const struct auth_rrset *aliases[ALIASES_MAX];
        unsigned alias_count;
        const struct auth_name *name; // the last of the chain
        struct auth_name target;      // that name, if there are aliases
        struct auth_search search;    // for that name; without a zone the chain is all there is
        struct auth_match match;
        const struct auth_rrset *rrset; // of the type asked for
};

bool auth_begin(const struct dns_env *env, const struct dns_message *message,
                const struct dns_query *query, struct auth_question *question, struct svc_key *key)
{
        uint8_t *wire = question->text + DNS_QUERY_NAME;

        if (env->auth == NULL || !dns_is_outside_catalog(query))
                return false;
        // The labels are read in the message, where no load waits for the copy.
        auth_name_split(&question->name, message->data + DNS_HEADER_LENGTH);
        dns_lower_copy(wire, question->name.wire, query->name_length);
        question->name.wire = wire;
        question->zone = auth_zone_for(env, &question->name, question->zone);
        if (question->zone == NULL)
                return false;
        key->bytes = question->key;
        key->length = auth_key(question->key, question->zone->layers[0], wire,
                               (size_t)query->name_length - question->zone->apex.length);
        key->hash = svc_key_hash(key->bytes, key->length);
        return true;
}

bool auth_covers(const struct dns_env *env, const struct dns_message *message,
                 const struct dns_query *query)
{
        struct auth_question question;
        struct svc_key key;

        question.zone = NULL;
        return auth_begin(env, message, query, &question, &key);
}

static bool ends_chain(const struct outcome *o, const struct auth_rrset *alias)
{
        for (unsigned i = 0; i < o->alias_count; i++)
                if (o->aliases[i] == alias)
                        return true;
        return o->alias_count == ALIASES_MAX;
}

// @node  of the question's name in its zone's first layer, or NULL.
static void resolve(const struct dns_env *env, struct outcome *o, const struct svc_entry *node)
{
        o->rrset = auth_own_rrset(o->search.zone, node, o->search.type);
        if (o->rrset != NULL) {
                o->match = (struct auth_match){.node = node};
                if (env->key_hashes != NULL)
                        *env->key_hashes = node->hash;
                return;
        }
        while (o->search.zone != NULL) {
                const struct auth_rrset *alias;

                o->match = auth_find(&o->search, o->name);
                // For the response rate, all names under a wildcard are one.
                if (env->key_hashes != NULL && o->alias_count == 0 && o->match.node != NULL)
                        *env->key_hashes = o->match.node->hash;
                o->rrset = auth_rrset_of(o->match.node, o->search.type);
                alias = auth_rrset_of(o->match.node, DNS_TYPE_CNAME);
                if (o->rrset != NULL || alias == NULL)
                        return;
                if (ends_chain(o, alias)) {
                        o->search.zone = NULL;
                        return;
                }
                o->aliases[o->alias_count++] = alias;
                auth_name_split(&o->target, auth_rrset_data(alias, 0));
                o->name = &o->target;
                o->search = auth_search_target(env, o->name, o->search.type, o->search.zone);
        }
}

static bool is_by_catalog(const struct dns_env *env, const struct outcome *o)
{
        const struct auth_search *search = &o->search;

        if (search->zone == NULL)
                return auth_is_of_catalog(env->zone, o->name);
        return search->zone->has_registrations &&
               !auth_is_static(search->auth, search->zone, o->name->wire, search->type);
}

// Whether a catalog that is not known here might change the answer.
static bool needs_catalog(const struct dns_env *env, const struct outcome *o)
{
        if (o->rrset != NULL || !(o->search.static_only || env->zone->unready) ||
            !is_by_catalog(env, o))
                return false;
        return o->search.zone != NULL || auth_catalog_entry(env, o->name->wire) == NULL;
}

// RFC 2308 section 3: the TTL of a negative answer is the less of the SOA's and its last field.
static bool write_denial(struct auth_reply *r, struct auth_search search)
{
        const struct auth_zone *zone = search.zone;
        const struct auth_rrset *soa;
        struct auth_name apex;
        uint32_t ttl_s;

        search.type = DNS_TYPE_SOA;
        auth_name_split(&apex, zone->apex.wire);
        soa = auth_rrset_of(auth_find(&search, &apex).node, DNS_TYPE_SOA);
        ttl_s = load_be32(auth_rrset_data(soa, 1) - 4);
        if (ttl_s > soa->ttl_s)
                ttl_s = soa->ttl_s;
        if (ttl_s > zone->negative_ttl_max_s)
                ttl_s = zone->negative_ttl_max_s;
        return auth_write_rrset(r, DNS_AUTHORITY, (struct auth_owner){zone->apex.wire, 0}, soa,
                                ttl_s);
}

// Unlike other additional records, glue is not optional (RFC 9471).
static bool write_referral(struct auth_reply *r, const struct auth_match *match)
{
        const struct auth_rrset *servers = auth_rrset_of(match->node, DNS_TYPE_NS);

        return auth_write_rrset(r, DNS_AUTHORITY, (struct auth_owner){match->cut, 0}, servers,
                                servers->ttl_s) &&
               auth_write_additional(r, true);
}

// returns  whether all that is required had room.
static bool write_records(struct auth_reply *r, const uint8_t *asked, const struct outcome *o)
{
        struct auth_owner owner = {asked, DNS_HEADER_LENGTH};
        const uint16_t type = o->search.type;

        for (unsigned i = 0; i < o->alias_count; i++) {
                if (!auth_write_rrset(r, DNS_ANSWER, owner, o->aliases[i], o->aliases[i]->ttl_s))
                        return false;
                owner = (struct auth_owner){auth_rrset_data(o->aliases[i], 0), 0};
        }
        if (o->search.zone == NULL) {
                if (type == DNS_TYPE_A || type == DNS_TYPE_AAAA)
                        auth_write_catalog(r, DNS_ANSWER, owner, type);
                return true;
        }
        if (o->match.cut != NULL)
                return write_referral(r, &o->match);
        if (o->rrset == NULL)
                return write_denial(r, o->search);
        if (!auth_write_rrset(r, DNS_ANSWER, owner, o->rrset, o->rrset->ttl_s))
                return false;
        auth_write_additional(r, type == DNS_TYPE_NS);
        return true;
}

static void answer_error(const struct dns_env *env, struct dns_message *message,
                         const struct dns_query *query, enum dns_rcode rcode)
{
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        dns_reply_zone_edns(&reply, rcode, false);
        dns_reply_close(&reply, message, rcode);
        // The failure is not one of recursors, as the flags would have it.
        store_be16(message->data + 2, (uint16_t)(dns_echoed_flags(message->data) |
                                                 env->zone->answer_flags | (unsigned)rcode));
}

static enum dns_rcode objection(const struct dns_message *message, const struct dns_query *query)
{
        const uint16_t class = load_be16(message->data + query->end - 2);

        if (class != DNS_CLASS_IN && class != CLASS_ANY)
                return DNS_REFUSED;
        if ((load_be16(message->data + 2) & DNS_FLAG_OPCODE) != 0 ||
            (query->type >= DNS_TYPE_IXFR && query->type < DNS_TYPE_ANY))
                return DNS_NOTIMP;
        return DNS_NOERROR;
}

void auth_finish(const struct dns_env *env, struct dns_message *message,
                 const struct dns_query *query, const struct auth_zone *zone,
                 const struct auth_name *name, const struct svc_entry *node)
{
        struct outcome o;
        struct auth_reply r;
        enum dns_rcode rcode;
        bool is_whole;

        o.search = auth_search_in(env, zone, query->type);
        o.name = name;
        o.alias_count = 0;
        r.zone = zone;
        r.target_count = 0;
        resolve(env, &o, node);
        rcode = objection(message, query);
        if (rcode == DNS_NOERROR && needs_catalog(env, &o)) {
                if (env->zone->stale && env->when_stale == DNS_STALE_PUNT && !env->answer_all) {
                        message->verdict = DNS_PUNT;
                        return;
                }
                rcode = DNS_SERVFAIL;
        }
        if (rcode != DNS_NOERROR) {
                answer_error(env, message, query, rcode);
                return;
        }
        dns_reply_open(&r.reply, env, message, query);
        is_whole = write_records(&r, name->wire, &o);
        rcode = o.match.node == NULL ? DNS_NXDOMAIN : DNS_NOERROR;
        if (dns_tells_errors(env) && (rcode == DNS_NXDOMAIN || env->origin.age_s > DNS_STALE_AGE_S))
                dns_reply_zone_edns(&r.reply, rcode, is_by_catalog(env, &o));
        dns_reply_close(&r.reply, message, rcode);
        if (!is_whole)
                message->data[2] |= DNS_FLAG_TC >> 8;
        if (o.match.cut != NULL && o.alias_count == 0)
                message->data[2] &= (uint8_t) ~(DNS_FLAG_AA >> 8);
}

// Not inlined, so that its stack and registers are no cost to the catalog's names.
__attribute__((noinline)) bool auth_respond(const struct dns_env *env, struct dns_message *message,
                                            const struct dns_query *query)
{
        struct auth_question question;
        struct svc_key key;

        question.zone = NULL;
        if (!auth_begin(env, message, query, &question, &key))
                return false;
        auth_finish(env, message, query, question.zone, &question.name,
                    svc_lookup_probe(svc_lookup_begin(env->auth->table), &key));
        return true;
}
