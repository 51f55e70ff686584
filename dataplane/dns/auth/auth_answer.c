// A question's answer: first it is worked out, then written, since a punted query must stay whole.

#include "dataplane/dns/auth/auth_internal.h"

#define ALIASES_MAX 8u
#define CLASS_ANY   255u

// Where a question leads.
struct outcome {
        const struct auth_rrset *aliases[ALIASES_MAX];
        unsigned alias_count;
        const uint8_t *name;       // the last of the chain
        struct auth_search search; // for that name; without a zone the chain is all there is
        struct auth_match match;
        const struct auth_rrset *rrset; // of the type asked for
};

// @text  gets the name in lower case, from DNS_QUERY_NAME on.
static struct auth_search begin(const struct dns_env *env, const struct dns_message *message,
                                const struct dns_query *query, uint8_t *text)
{
        if (env->auth == NULL || !dns_is_outside_catalog(query))
                return (struct auth_search){0};
        dns_lower_copy(text + DNS_QUERY_NAME, message->data + DNS_HEADER_LENGTH,
                       query->name_length);
        return auth_search_for(env, text + DNS_QUERY_NAME, query->type);
}

bool auth_covers(const struct dns_env *env, const struct dns_message *message,
                 const struct dns_query *query)
{
        uint8_t text[sizeof(query->text)];

        return begin(env, message, query, text).zone != NULL;
}

static bool ends_chain(const struct outcome *o, const struct auth_rrset *alias)
{
        for (unsigned i = 0; i < o->alias_count; i++)
                if (o->aliases[i] == alias)
                        return true;
        return o->alias_count == ALIASES_MAX;
}

static void resolve(const struct dns_env *env, struct outcome *o)
{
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
                o->name = auth_rrset_data(alias, 0);
                o->search = auth_search_target(env, o->name, o->search.type);
        }
}

static bool is_by_catalog(const struct dns_env *env, const struct outcome *o)
{
        const struct auth_search *search = &o->search;

        if (search->zone == NULL)
                return auth_is_of_catalog(env->zone, o->name);
        return search->zone->has_registrations &&
               !auth_is_static(search->auth, search->zone, o->name, search->type);
}

// Whether a catalog that is not known here might change the answer.
static bool needs_catalog(const struct dns_env *env, const struct outcome *o)
{
        if (o->rrset != NULL || !(o->search.static_only || env->zone->unready) ||
            !is_by_catalog(env, o))
                return false;
        return o->search.zone != NULL || auth_catalog_entry(env, o->name) == NULL;
}

// RFC 2308 section 3: the TTL of a negative answer is the less of the SOA's and its last field.
static bool write_denial(struct auth_reply *r, struct auth_search search)
{
        const struct auth_zone *zone = search.zone;
        const struct auth_rrset *soa;
        uint32_t ttl_s;

        search.type = DNS_TYPE_SOA;
        soa = auth_rrset_of(auth_find(&search, zone->apex.wire).node, DNS_TYPE_SOA);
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

// Not inlined, so that its stack and registers are no cost to the catalog's names.
__attribute__((noinline)) bool auth_respond(const struct dns_env *env, struct dns_message *message,
                                            const struct dns_query *query)
{
        uint8_t text[sizeof(query->text)];
        struct outcome o;
        struct auth_reply r;
        enum dns_rcode rcode;
        bool is_whole;

        o.search = begin(env, message, query, text);
        if (o.search.zone == NULL)
                return false;
        o.name = text + DNS_QUERY_NAME;
        o.alias_count = 0;
        r.apex = &o.search.zone->apex;
        r.target_count = 0;
        resolve(env, &o);
        rcode = objection(message, query);
        if (rcode == DNS_NOERROR && needs_catalog(env, &o)) {
                if (env->zone->stale && env->when_stale == DNS_STALE_PUNT && !env->answer_all) {
                        message->verdict = DNS_PUNT;
                        return true;
                }
                rcode = DNS_SERVFAIL;
        }
        if (rcode != DNS_NOERROR) {
                answer_error(env, message, query, rcode);
                return true;
        }
        dns_reply_open(&r.reply, env, message, query);
        is_whole = write_records(&r, text + DNS_QUERY_NAME, &o);
        rcode = o.match.node == NULL ? DNS_NXDOMAIN : DNS_NOERROR;
        if (dns_tells_errors(env) && (rcode == DNS_NXDOMAIN || env->origin.age_s > DNS_STALE_AGE_S))
                dns_reply_zone_edns(&r.reply, rcode, is_by_catalog(env, &o));
        dns_reply_close(&r.reply, message, rcode);
        if (!is_whole)
                message->data[2] |= DNS_FLAG_TC >> 8;
        if (o.match.cut != NULL && o.alias_count == 0)
                message->data[2] &= (uint8_t) ~(DNS_FLAG_AA >> 8);
        return true;
}
