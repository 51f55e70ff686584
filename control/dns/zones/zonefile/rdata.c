// The data of records, by a table of each type's fields.

#include <arpa/inet.h>

#include "control/dns/zones/zonefile/internal.h"

// STRINGS and HEX take all tokens that are left. TEXT is a STRING without a length in front.
enum field { NONE, U8, U16, U32, PERIOD, IPV4, IPV6, NAME, STRING, STRINGS, TEXT, HEX };

// A type without fields would change how a zone is answered, and is refused.
static const struct type {
        const char *name;
        uint16_t number;
        uint8_t fields[8];
} types[] = {
    {"NAPTR", DNS_TYPE_NAPTR, {U16, U16, STRING, STRING, STRING, NAME}},
    {"A", DNS_TYPE_A, {IPV4}},
    {"AAAA", DNS_TYPE_AAAA, {IPV6}},
    {"SRV", DNS_TYPE_SRV, {U16, U16, U16, NAME}},
    {"NS", DNS_TYPE_NS, {NAME}},
    {"CNAME", DNS_TYPE_CNAME, {NAME}},
    {"SOA", DNS_TYPE_SOA, {NAME, NAME, U32, PERIOD, PERIOD, PERIOD, PERIOD}},
    {"PTR", DNS_TYPE_PTR, {NAME}},
    {"MX", DNS_TYPE_MX, {U16, NAME}},
    {"TXT", DNS_TYPE_TXT, {STRINGS}},
    {"DS", DNS_TYPE_DS, {U16, U8, U8, HEX}},
    {"HINFO", 13, {STRING, STRING}},
    {"RP", 17, {NAME, NAME}},
    {"SSHFP", 44, {U8, U8, HEX}},
    {"TLSA", 52, {U8, U8, U8, HEX}},
    {"SPF", 99, {STRINGS}},
    {"URI", 256, {U16, U16, TEXT}},
    {"CAA", 257, {U8, STRING, TEXT}},
    {"DNAME", 39, {NONE}},
    {"RRSIG", 46, {NONE}},
    {"NSEC", 47, {NONE}},
    {"DNSKEY", 48, {NONE}},
    {"NSEC3", 50, {NONE}},
    {"NSEC3PARAM", 51, {NONE}},
};

static bool put(struct zonefile *m, const uint8_t *bytes, size_t length)
{
        if (length > sizeof(m->data) - m->record.length)
                return zonefile_fail(m, NULL, "the record is too long for a message");
        memcpy(m->data + m->record.length, bytes, length);
        m->record.length = (uint16_t)(m->record.length + length);
        return true;
}

static bool put_number(struct zonefile *m, uint32_t value, unsigned size)
{
        uint8_t bytes[4];

        store_be32(bytes, value);
        return put(m, bytes + sizeof(bytes) - size, size);
}

static bool read_number(struct zonefile *m, struct zonefile_token token, unsigned size,
                        const char *otherwise)
{
        uint32_t value;

        if (!zonefile_number(token, UINT32_MAX >> (32 - 8 * size), &value))
                return zonefile_fail(m, &token, otherwise);
        return put_number(m, value, size);
}

static bool read_address(struct zonefile *m, struct zonefile_token token, bool is_ipv4)
{
        char text[INET6_ADDRSTRLEN] = "";
        uint8_t bytes[16];

        if (token.length < sizeof(text))
                memcpy(text, token.text, token.length);
        if (inet_pton(is_ipv4 ? AF_INET : AF_INET6, text, bytes) != 1)
                return zonefile_fail(m, &token,
                                     is_ipv4 ? "not an IPv4 address" : "not an IPv6 address");
        return put(m, bytes, is_ipv4 ? 4 : 16);
}

static bool read_text(struct zonefile *m, struct zonefile_token token)
{
        for (struct zonefile_token rest = token; rest.length > 0;) {
                const int byte = zonefile_take_byte(&rest);

                if (byte < 0)
                        return zonefile_fail(m, &token,
                                             "bad escape; a byte is \\DDD, a back-reference \\\\1");
                if (!put_number(m, (uint32_t)byte, 1))
                        return false;
        }
        return true;
}

static bool read_string(struct zonefile *m, struct zonefile_token token)
{
        const unsigned start = m->record.length + 1u;

        if (!put_number(m, 0, 1) || !read_text(m, token))
                return false;
        if (m->record.length - start > UINT8_MAX)
                return zonefile_fail(m, &token, "a string has at most 255 bytes");
        m->data[start - 1] = (uint8_t)(m->record.length - start);
        return true;
}

static bool read_hex(struct zonefile *m, struct zonefile_token token)
{
        uint32_t value = 0, count = 0;

        do {
                for (size_t i = 0; i < token.length; i++) {
                        const int digit = text_hex_value(token.text[i]);

                        if (digit < 0)
                                return zonefile_fail(m, &token, "not hexadecimal");
                        value = (value & 15) << 4 | (uint32_t)digit;
                        if (++count % 2 == 0 && !put_number(m, value, 1))
                                return false;
                }
        } while (zonefile_token(m, &token));
        return count % 2 == 0 || zonefile_fail(m, NULL, "an odd number of hexadecimal digits");
}

static bool read_field(struct zonefile *m, enum field field, struct zonefile_token token)
{
        struct dns_name name;
        uint32_t period_s;

        switch (field) {
        case U8:
                return read_number(m, token, 1, "not a number from 0 to 255");
        case U16:
                return read_number(m, token, 2, "not a number from 0 to 65535");
        case U32:
                return read_number(m, token, 4, "not a number from 0 to 4294967295");
        case PERIOD:
                return zonefile_period(m, token, &period_s) && put_number(m, period_s, 4);
        case IPV4:
        case IPV6:
                return read_address(m, token, field == IPV4);
        case NAME:
                return zonefile_read_name(m, token, &name) && put(m, name.wire, name.length);
        case STRING:
                return read_string(m, token);
        case STRINGS:
                while (read_string(m, token))
                        if (!zonefile_token(m, &token))
                                return true;
                return false;
        case TEXT:
                return read_text(m, token);
        default:
                return read_hex(m, token);
        }
}

static bool read_known(struct zonefile *m, const struct type *type)
{
        struct zonefile_token token;
        const char *fault;

        m->record.type = type->number;
        if (type->fields[0] == NONE)
                return zonefile_fail(m, NULL, "DNAME and signed zones are not supported");
        for (const uint8_t *field = type->fields; *field != NONE; field++) {
                if (!zonefile_expect(m, &token))
                        return false;
                if (zonefile_token_is(token, "\\#"))
                        return zonefile_fail(m, &token, "write this type in its own form");
                if (!read_field(m, *field, token))
                        return false;
        }
        fault = type->number == DNS_TYPE_NAPTR ? zonefile_naptr_fault(m->data) : NULL;
        return fault == NULL || zonefile_fail(m, NULL, fault);
}

static bool read_unknown(struct zonefile *m)
{
        struct zonefile_token token;
        uint32_t length;

        if (!zonefile_token(m, &token) || !zonefile_token_is(token, "\\#") ||
            !zonefile_token(m, &token) || !zonefile_number(token, UINT16_MAX, &length) ||
            (zonefile_token(m, &token) && !read_hex(m, token)) || length != m->record.length)
                return zonefile_fail(m, NULL,
                                     "expected \\#, a length, and so many bytes in hexadecimal");
        return true;
}

bool zonefile_read_data(struct zonefile *m, struct zonefile_token type)
{
        uint32_t number = 0;

        if (type.length > 4 &&
            zonefile_token_is((struct zonefile_token){type.text, 4, false}, "TYPE"))
                zonefile_number((struct zonefile_token){type.text + 4, type.length - 4, false},
                                UINT16_MAX, &number);
        for (size_t i = 0; i < ARRAY_LEN(types); i++)
                if (number == types[i].number || zonefile_token_is(type, types[i].name))
                        return read_known(m, &types[i]);
        // From 128 to 255 types are for questions and messages (RFC 6895).
        if (number == 0 || number == DNS_TYPE_OPT || (number >= 128 && number <= DNS_TYPE_ANY))
                return zonefile_fail(
                    m, &type,
                    "not a supported type of class IN (a name must begin its line; "
                    "other types are written TYPE29 \\# LENGTH HEX)");
        m->record.type = (uint16_t)number;
        return read_unknown(m);
}
