// Answers without records: the SOA alone (RFC 2308).

#include "dataplane/dns/fast/dns_fast_internal.h"

static_assert(DNS_PLAIN_END_MAX + DNS_PLAIN_SUFFIX_MAX + DNS_SOA_LENGTH + DNS_OPT_LENGTH <=
                  DNS_PLAIN_CAPACITY,
              "the SOA always fits");

__attribute__((always_inline)) static inline void write_denials(struct fast_burst *restrict b,
                                                                uint32_t set, enum dns_rcode rcode)
{
        const struct dns_plain_suffix *domain = &b->env->zone->exact_domain;
        const struct fast_header header = {b->answer_flags, (uint8_t)rcode, .authority = 1};
        const uint8_t *soa = b->env->zone->soa_record;
        const uint32_t serial = b->env->now_s;

        DNS_FOR_EACH(i, set) {
                const struct dns_plain *plain = &b->questions[i].plain;
                uint8_t *data = b->messages[i].data, *to = data + plain->end;
                size_t domain_at = plain->end - 4u - domain->length;

                // The domain keeps its own spelling, whatever the question's is.
                if (__builtin_expect(dns_plain_has_suffix(domain, data + domain_at), 1)) {
                        store_be16(to, (uint16_t)(DNS_POINTER | domain_at));
                        to += 2;
                } else {
                        fast_copy(to, domain->bytes, domain->length);
                        domain_at = plain->end;
                        to += domain->length;
                }
                memcpy(to, soa, DNS_SOA_LENGTH);
                store_be16(to + DNS_SOA_MNAME, (uint16_t)(DNS_POINTER | domain_at));
                store_be16(to + DNS_SOA_RNAME, (uint16_t)(DNS_POINTER | domain_at));
                store_be32(to + DNS_SOA_SERIAL, serial);
                fast_close(&b->messages[i], plain, to + DNS_SOA_LENGTH, header);
                b->hashes[i] = 0;
        }
}

DNS_STAGE void fast_write_no_data(struct fast_burst *b)
{
        write_denials(b, b->sets[DNS_SHAPE_NO_DATA], DNS_NOERROR);
}

DNS_STAGE void fast_write_no_name(struct fast_burst *b)
{
        const struct dns_env *env = b->env;
        const uint32_t set = b->sets[DNS_SHAPE_NO_NAME];
        const uint8_t open_kind = env->zone->query_templates ? DNS_KIND_QUERY : 0;
        uint32_t others = dns_tells_errors(env) ? set & b->with_edns : 0;

        if (env->zone->unready || env->zone->partial || env->unreached)
                others = set;
        // A template may have the name, and below a label of RFC 2782 there may be others.
        DNS_FOR_EACH(i, set)
                others |= (uint32_t)((b->questions[i].plain.key[0] == open_kind) |
                                     (b->messages[i].data[DNS_HEADER_LENGTH + 1] == '_'))
                          << i;
        b->sets[DNS_SHAPE_GENERAL] |= others;
        write_denials(b, set ^ others, DNS_NXDOMAIN);
}
