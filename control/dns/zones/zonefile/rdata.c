// The data of records, by each type's fields in dataplane/dns/dns_types.c.

#include <arpa/inet.h>

#include "control/dns/zones/zonefile/internal.h"
#include "dataplane/dns/dns_types.h"
#include "lictor/hex.h"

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
                        const int digit = hex_digit_value(token.text[i]);

                        if (digit < 0)
                                return zonefile_fail(m, &token, "not hexadecimal");
                        value = (value & 15) << 4 | (uint32_t)digit;
                        if (++count % 2 == 0 && !put_number(m, value, 1))
                                return false;
                }
        } while (zonefile_token(m, &token));
        return count % 2 == 0 || zonefile_fail(m, NULL, "an odd number of hexadecimal digits");
}

static bool read_field(struct zonefile *m, enum dns_field field, struct zonefile_token token)
{
        struct dns_name name;
        uint32_t period_s;

        switch (field) {
        case DNS_FIELD_U8:
                return read_number(m, token, 1, "not a number from 0 to 255");
        case DNS_FIELD_U16:
                return read_number(m, token, 2, "not a number from 0 to 65535");
        case DNS_FIELD_U32:
                return read_number(m, token, 4, "not a number from 0 to 4294967295");
        case DNS_FIELD_PERIOD:
                return zonefile_period(m, token, &period_s) && put_number(m, period_s, 4);
        case DNS_FIELD_IPV4:
        case DNS_FIELD_IPV6:
                return read_address(m, token, field == DNS_FIELD_IPV4);
        case DNS_FIELD_NAME:
                return zonefile_read_name(m, token, &name) && put(m, name.wire, name.length);
        case DNS_FIELD_STRING:
                return read_string(m, token);
        case DNS_FIELD_STRINGS:
                while (read_string(m, token))
                        if (!zonefile_token(m, &token))
                                return true;
                return false;
        case DNS_FIELD_TEXT:
                return read_text(m, token);
        default:
                return read_hex(m, token);
        }
}

static bool read_known(struct zonefile *m, const struct dns_record_type *type)
{
        struct zonefile_token token;
        const char *fault;

        m->record.type = type->number;
        if (type->is_refused)
                return zonefile_fail(m, NULL, "DNAME and signed zones are not supported");
        for (const uint8_t *field = type->fields; *field != DNS_FIELD_END; field++) {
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
        for (const struct dns_record_type *known = dns_record_types; known->name != NULL; known++)
                if ((known->fields[0] != DNS_FIELD_END || known->is_refused) &&
                    (number == known->number || zonefile_token_is(type, known->name)))
                        return read_known(m, known);
        // From 128 to 255 types are for questions and messages (RFC 6895).
        if (number == 0 || number == DNS_TYPE_OPT || (number >= 128 && number <= DNS_TYPE_ANY))
                return zonefile_fail(
                    m, &type,
                    "not a supported type of class IN (a name must begin its line; "
                    "other types are written TYPE29 \\# LENGTH HEX)");
        m->record.type = (uint16_t)number;
        return read_unknown(m);
}
