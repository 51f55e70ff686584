#include "dataplane/dns/dns_reply.h"

#include <string.h>

void dns_reply_error(struct dns_message *message, enum dns_rcode rcode)
{
        uint8_t *data = message->data;
        uint16_t flags = load_be16(data + 2) & (DNS_FLAG_OPCODE | DNS_FLAG_RD | DNS_FLAG_CD);

        store_be16(data + 2, (uint16_t)(DNS_FLAG_QR | flags | (unsigned)rcode));
        memset(data + 4, 0, DNS_HEADER_LENGTH - 4);
        message->length = DNS_HEADER_LENGTH;
        message->rcode = (uint8_t)rcode;
        message->verdict = DNS_ANSWERED;
}

static const struct dns_domain *asked_domain(const struct dns_reply *reply)
{
        const struct dns_zone *zone = reply->env->zone;

        return &zone->domains[zone->main_domain ^ reply->query->alt_domain];
}

uint32_t dns_reply_name(const struct dns_reply *reply, uint8_t *to, const uint8_t *name,
                        uint32_t length)
{
        const uint32_t prefix = length - dns_zone_main(reply->env->zone)->length;
        const uint32_t domain = asked_domain(reply)->length;

        if (!reply->query->alt_domain || prefix + domain > DNS_NAME_MAX) {
                memcpy(to, name, length);
                return length;
        }
        memcpy(to, name, prefix);
        memcpy(to + prefix, reply->data + DNS_HEADER_LENGTH + reply->query->domain_offset, domain);
        return prefix + domain;
}

// Where names may point for a domain, or 0. The main one keeps its own spelling.
static uint32_t find_domain(const struct dns_reply *reply, const struct dns_domain *domain)
{
        const struct dns_query *query = reply->query;

        if (reply->full_owners)
                return 0;
        if (!domain->main ||
            (query->main_domain && memcmp(reply->data + DNS_HEADER_LENGTH + query->domain_offset,
                                          domain->name.wire, domain->length) == 0))
                return DNS_HEADER_LENGTH + query->domain_offset;
        return reply->domain_at;
}

static uint32_t domain_size(const struct dns_reply *reply, const struct dns_domain *domain)
{
        return find_domain(reply, domain) != 0 ? 2 : domain->length;
}

// Write a domain, or a pointer to it if @at is not 0. returns  the byte behind.
static uint8_t *put_domain(uint8_t *to, const struct dns_domain *domain, uint32_t at)
{
        if (at != 0) {
                store_be16(to, (uint16_t)(DNS_POINTER | at));
                return to + 2;
        }
        memcpy(to, domain->name.wire, domain->length);
        return to + domain->length;
}

// @at  find_domain(); afterwards where later names may point.
static uint8_t *put_owner(struct dns_reply *reply, const struct dns_domain *domain, uint32_t *at)
{
        uint8_t *end = put_domain(reply->data + reply->at, domain, *at);

        if (*at == 0 && !reply->full_owners && reply->at < DNS_POINTER_REACH)
                *at = reply->domain_at = reply->at;
        return end;
}

uint32_t dns_reply_domain_owner(struct dns_reply *reply)
{
        uint32_t at = find_domain(reply, asked_domain(reply));

        return (uint32_t)(put_owner(reply, asked_domain(reply), &at) - reply->data) - reply->at;
}

uint32_t dns_reply_domain_owner_size(const struct dns_reply *reply)
{
        return domain_size(reply, asked_domain(reply));
}

void dns_reply_soa(struct dns_reply *reply, enum dns_section section)
{
        static const uint8_t mname[] = {2, 'n', 's'};
        static const uint8_t rname[] = {10, 'h', 'o', 's', 't', 'm', 'a', 's', 't', 'e', 'r'};
        const struct dns_zone *zone = reply->env->zone;
        // As in Consul, the alternative domain itself gets the main one's record.
        const struct dns_domain *domain =
            reply->query->alt_domain && reply->query->domain_offset > 0 ? asked_domain(reply)
                                                                        : dns_zone_main(zone);
        const uint32_t inner = reply->full_owners ? domain->length : 2u;
        const uint32_t data_length = (uint32_t)(sizeof(mname) + sizeof(rname)) + 2 * inner + 5 * 4;
        uint32_t at = find_domain(reply, domain);
        uint8_t *to;

        if (dns_reply_room(reply) < (at != 0 ? 2u : domain->length) + 10 + data_length)
                return;
        to = put_owner(reply, domain, &at);
        store_be16(to, DNS_TYPE_SOA);
        store_be16(to + 2, DNS_CLASS_IN);
        store_be32(to + 4, zone->soa.min_ttl_s);
        store_be16(to + 8, (uint16_t)data_length);
        memcpy(to + 10, mname, sizeof(mname));
        to = put_domain(to + 10 + sizeof(mname), domain, at);
        memcpy(to, rname, sizeof(rname));
        to = put_domain(to + sizeof(rname), domain, at);
        store_be32(to, reply->env->now_s);
        store_be32(to + 4, zone->soa.refresh_s);
        store_be32(to + 8, zone->soa.retry_s);
        store_be32(to + 12, zone->soa.expire_s);
        store_be32(to + 16, zone->soa.min_ttl_s);
        reply->at = (uint32_t)(to + 20 - reply->data);
        reply->counts[section]++;
}
