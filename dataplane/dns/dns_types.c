#include "dataplane/dns/dns_types.h"

#include <stdio.h>
#include <strings.h>

#include "lictor/bytes.h"

#define U8      DNS_FIELD_U8
#define U16     DNS_FIELD_U16
#define U32     DNS_FIELD_U32
#define PERIOD  DNS_FIELD_PERIOD
#define IPV4    DNS_FIELD_IPV4
#define IPV6    DNS_FIELD_IPV6
#define NAME    DNS_FIELD_NAME
#define STRING  DNS_FIELD_STRING
#define STRINGS DNS_FIELD_STRINGS
#define TEXT    DNS_FIELD_TEXT
#define HEX     DNS_FIELD_HEX

// Zone files are matched against the rows in order, so the types of large zones come first. Only a
// type that code treats specially needs a constant in dns_wire.h.
const struct dns_record_type dns_record_types[] = {
    {"NAPTR", DNS_TYPE_NAPTR, .fields = {U16, U16, STRING, STRING, STRING, NAME}},
    {"A", DNS_TYPE_A, .fields = {IPV4}},
    {"AAAA", DNS_TYPE_AAAA, .fields = {IPV6}},
    {"SRV", DNS_TYPE_SRV, .fields = {U16, U16, U16, NAME}},
    {"NS", DNS_TYPE_NS, .fields = {NAME}},
    {"CNAME", DNS_TYPE_CNAME, .fields = {NAME}},
    {"SOA", DNS_TYPE_SOA, .fields = {NAME, NAME, U32, PERIOD, PERIOD, PERIOD, PERIOD}},
    {"PTR", DNS_TYPE_PTR, .fields = {NAME}},
    {"MX", DNS_TYPE_MX, .fields = {U16, NAME}},
    {"TXT", DNS_TYPE_TXT, .fields = {STRINGS}},
    {"DS", DNS_TYPE_DS, .fields = {U16, U8, U8, HEX}},
    {"HINFO", 13, .fields = {STRING, STRING}},
    {"RP", 17, .fields = {NAME, NAME}},
    {"SSHFP", 44, .fields = {U8, U8, HEX}},
    {"TLSA", 52, .fields = {U8, U8, U8, HEX}},
    {"SPF", 99, .fields = {STRINGS}},
    {"URI", 256, .fields = {U16, U16, TEXT}},
    {"CAA", 257, .fields = {U8, STRING, TEXT}},
    {"DNAME", 39, .is_refused = true},
    {"RRSIG", 46, .is_refused = true},
    {"NSEC", 47, .is_refused = true},
    {"DNSKEY", 48, .is_refused = true},
    {"NSEC3", 50, .is_refused = true},
    {"NSEC3PARAM", 51, .is_refused = true},
    {"SVCB", 64, .fields = {0}},
    {"HTTPS", 65, .fields = {0}},
    {"IXFR", DNS_TYPE_IXFR, .fields = {0}},
    {"AXFR", DNS_TYPE_AXFR, .fields = {0}},
    {"ANY", DNS_TYPE_ANY, .fields = {0}},
    {0},
};

// By number. Those above 15 need the bits in the OPT record.
static const char *const rcodes[] = {
    "NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP",         "REFUSED",         "YXDOMAIN",
    "YXRRSET", "NXRRSET", "NOTAUTH",  "NOTZONE",  [16] = "BADVERS", [23] = "BADCOOKIE"};

// returns  the table's last row, which has no name and no fields, for an unknown type.
static const struct dns_record_type *find_type(unsigned number)
{
        const struct dns_record_type *type = dns_record_types;

        while (type->name != NULL && type->number != number)
                type++;
        return type;
}

const uint8_t *dns_type_fields(unsigned type)
{
        return find_type(type)->fields;
}

unsigned dns_field_size(enum dns_field field)
{
        static const uint8_t sizes[] = {
            [U8] = 1, [U16] = 2, [U32] = 4, [PERIOD] = 4, [IPV4] = 4, [IPV6] = 16};

        return field < ARRAY_LEN(sizes) ? sizes[field] : 0;
}

int dns_type_parse(const char *name)
{
        for (const struct dns_record_type *type = dns_record_types; type->name != NULL; type++)
                if (strcasecmp(type->name, name) == 0)
                        return type->number;
        return -1;
}

int dns_rcode_parse(const char *name)
{
        for (unsigned rcode = 0; rcode < ARRAY_LEN(rcodes); rcode++)
                if (rcodes[rcode] != NULL && strcasecmp(rcodes[rcode], name) == 0)
                        return (int)rcode;
        return -1;
}

static const char *name_or_number(const char *name, const char *prefix, uint16_t number,
                                  char out[DNS_MNEMONIC_SIZE])
{
        if (name != NULL)
                return name;
        snprintf(out, DNS_MNEMONIC_SIZE, "%s%u", prefix, number);
        return out;
}

const char *dns_type_text(uint16_t type, char out[DNS_MNEMONIC_SIZE])
{
        return name_or_number(find_type(type)->name, "TYPE", type, out);
}

const char *dns_rcode_text(uint16_t rcode, const char *prefix, char out[DNS_MNEMONIC_SIZE])
{
        return name_or_number(rcode < ARRAY_LEN(rcodes) ? rcodes[rcode] : NULL, prefix, rcode, out);
}

const char *dns_rcode_label(uint16_t rcode, char out[DNS_MNEMONIC_SIZE])
{
        const char *from = dns_rcode_text(rcode, "", out);
        char *to = out;

        // Digits have the bit of lower case set already.
        while (*from != '\0')
                *to++ = (char)(*from++ | 0x20);
        *to = '\0';
        return out;
}
