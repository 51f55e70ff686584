// The grammar of names below the domain: SUBJECT.KIND[.DATACENTER[.dc]].

#include "dataplane/dns/parse/dns_parse_internal.h"
#include "lictor/hex.h"

enum word {
        WORD_NONE,
        WORD_SERVICE,
        WORD_QUERY,
        WORD_NODE,
        WORD_ADDR,
        WORD_CONNECT,
        WORD_VIRTUAL,
        WORD_INGRESS // there are no gateways
};

static inline enum word kind_word(const uint8_t *label)
{
        uint64_t word = load_u64(label);

        if (word == word_of("\7service", 8))
                return WORD_SERVICE;
        if (first_bytes(word, 5) == word_of("\4node", 5))
                return WORD_NODE;
        if (first_bytes(word, 6) == word_of("\5query", 6))
                return WORD_QUERY;
        if (first_bytes(word, 5) == word_of("\4addr", 5))
                return WORD_ADDR;
        if (word == word_of("\7connect", 8))
                return WORD_CONNECT;
        if (word == word_of("\7virtual", 8))
                return WORD_VIRTUAL;
        if (word == word_of("\7ingress", 8))
                return WORD_INGRESS;
        return WORD_NONE;
}

bool dns_label_has_meaning(const uint8_t *label)
{
        return kind_word(label) != WORD_NONE || label[1] == '_' || memcmp(label, "\4arpa", 5) == 0;
}

// RFC 2782: _name._tag, where the tag "tcp", or none, means every instance.
static void look_up_underscored(struct dns_query *query, const struct labels *labels)
{
        uint8_t *name = query->text + DNS_QUERY_NAME;
        const uint8_t *tag = name + labels->at[1];
        uint8_t key[2 * (DNS_LABEL_MAX + 1)];
        unsigned name_length = name[0] - 1u, tag_length = tag[0] - 1u, length = 0;

        if (name_length == 0) {
                query->action = DNS_SAY_NXDOMAIN;
                return;
        }
        if (tag_length > 0 && !(tag_length == 3 && memcmp(tag + 2, "tcp", 3) == 0)) {
                key[0] = (uint8_t)tag_length;
                memcpy(key + 1, tag + 2, tag_length);
                length = 1 + tag_length;
        }
        key[length] = (uint8_t)name_length;
        memcpy(key + length + 1, name + 2, name_length);
        length += 1 + name_length;
        memcpy(name, key, length);
        look_up(query, DNS_KIND_SERVICE, length);
}

static void parse_addr_name(struct dns_query *query, const uint8_t *label)
{
        unsigned length = label[0];

        query->action = DNS_SAY_NXDOMAIN;
        // As in Consul, names of other lengths exist without records; an odd digit does not count.
        if (length / 2 != 4 && length / 2 != 16)
                query->action = DNS_SAY_NOTHING;
        if (length != 8 && length != 32)
                return;
        for (unsigned i = 0; i < length; i++) {
                const int digit = hex_digit_value(label[1 + i]);

                if (digit < 0)
                        return;
                if (i % 2 == 0)
                        query->address[i / 2] = (uint8_t)(digit << 4);
                else
                        query->address[i / 2] |= (uint8_t)digit;
        }
        query->address_length = (uint8_t)(length / 2);
        query->action = DNS_SAY_ADDRESS;
}

static bool node_has_type(uint16_t type)
{
        return type == DNS_TYPE_A || type == DNS_TYPE_AAAA || type == DNS_TYPE_ANY ||
               type == DNS_TYPE_TXT;
}

// _NAME._ANYTHING names a prepared query as RFC 2782 does a service.
static void look_up_underscored_query(struct dns_query *query, unsigned length)
{
        uint8_t *name = query->text + DNS_QUERY_NAME;

        name[0]--;
        memmove(name + 1, name + 2, length - 2);
        look_up(query, DNS_KIND_QUERY, length - 1);
}

// @parts  labels before the kind.
static void parse_subject(struct dns_query *query, enum word word, const struct labels *labels,
                          unsigned parts)
{
        uint8_t *name = query->text + DNS_QUERY_NAME;
        const unsigned last = labels->at[parts - 1], end = labels->at[parts];
        const bool underscored = parts >= 2 && name[1] == '_' && name[last + 1] == '_';

        if (word == WORD_NODE) {
                look_up(query, DNS_KIND_NODE, end);
        } else if (word == WORD_QUERY && underscored && name[0] > 1) {
                look_up_underscored_query(query, last);
        } else if (word == WORD_QUERY) {
                look_up(query, DNS_KIND_QUERY, end);
        } else if (word == WORD_CONNECT || word == WORD_VIRTUAL) {
                memmove(name, name + last, end - last);
                look_up(query, DNS_KIND_SERVICE, end - last);
                query->action = word == WORD_CONNECT ? DNS_SAY_CONNECT : DNS_SAY_VIRTUAL;
        } else if (underscored && parts == 2) {
                look_up_underscored(query, labels);
        } else {
                look_up(query, DNS_KIND_SERVICE, end);
        }
}

static bool is_label(const uint8_t *label, const char *wanted)
{
        return memcmp(label, wanted, strlen(wanted)) == 0;
}

static bool may_be_datacenter(const uint8_t *label)
{
        return kind_word(label) == WORD_NONE && label[1] != '_';
}

// Whether a name exists only because others do below it (RFC 8020): a kind, a datacenter or both
// below the domain, or the protocol or tag of RFC 2782. Resolvers that minimise what they ask (RFC
// 9156) begin with these names.
static bool is_parent(const struct dns_zone *zone, struct dns_query *query, unsigned count)
{
        const uint8_t *name = query->text + DNS_QUERY_NAME, *last = dns_query_datacenter(query);

        query->action = DNS_SAY_PARENT;
        if (count == 1 && is_label(name, "\2dc"))
                return true;
        if (may_be_datacenter(last)) {
                if (!dns_zone_is_of(zone, last))
                        query->action = DNS_SAY_ELSEWHERE;
                count--;
        }
        if (count == 0)
                return true;
        if (count > 1)
                return false;
        if (name[1] == '_')
                return query->type != DNS_TYPE_SRV;
        return kind_word(name) != WORD_NONE && kind_word(name) != WORD_INGRESS;
}

// Find the kind's label from the right. An SRV question of RFC 2782 may leave it out.
// returns  the number of labels up to and with it, or 0.
static unsigned find_kind(const struct dns_query *query, const struct labels *labels,
                          unsigned count, enum word *word)
{
        for (; count > 0; count--) {
                const uint8_t *label = query->text + DNS_QUERY_NAME + labels->at[count - 1];

                *word = kind_word(label);
                if (*word != WORD_NONE || (label[1] == '_' && query->type == DNS_TYPE_SRV))
                        break;
        }
        return count;
}

void dns_parse_kind(const struct dns_zone *zone, struct dns_query *query,
                    const struct labels *labels, unsigned count)
{
        const uint8_t *name = query->text + DNS_QUERY_NAME;
        const bool says_dc = count >= 2 && is_label(name + labels->at[count - 1], "\2dc") &&
                             may_be_datacenter(name + labels->at[count - 2]);
        enum word word = WORD_NONE;
        unsigned parts, suffixes;

        count -= says_dc;
        // As in Consul, the domain itself does not exist.
        if (count > 0) {
                query->datacenter_at = labels->at[count - 1];
                if (is_parent(zone, query, count))
                        return;
        }
        query->action = DNS_SAY_NXDOMAIN;
        parts = find_kind(query, labels, count, &word);
        suffixes = count - parts;
        parts -= word != WORD_NONE;
        if (parts == 0 || word == WORD_INGRESS || (word == WORD_QUERY && says_dc))
                return;
        if (word == WORD_ADDR) {
                // As in Consul, addr names are answered for any datacenter.
                if (parts == 1)
                        parse_addr_name(query, name);
        } else if (word == WORD_VIRTUAL && suffixes > 0 && !says_dc) {
                // PEER or PEER.peer: no peer has addresses.
                if (suffixes == 1 ||
                    (suffixes == 2 && is_label(name + labels->at[count - 1], "\4peer")))
                        query->action = DNS_SAY_NOTHING;
        } else if (suffixes > 1) {
                return;
        } else if (word == WORD_NODE && !node_has_type(query->type)) {
                query->action = DNS_SAY_NOTHING;
        } else if (suffixes == 1 && word != WORD_VIRTUAL &&
                   !dns_zone_is_of(zone, dns_query_datacenter(query))) {
                query->action = DNS_SAY_ELSEWHERE;
        } else {
                parse_subject(query, word, labels, parts);
        }
}
