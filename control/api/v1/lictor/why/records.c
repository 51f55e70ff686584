#include "control/api/v1/lictor/why/records.h"

#include <arpa/inet.h>
#include <stdlib.h>

#include "control/base/text/strconv.h"
#include "dataplane/capture/dissect.h"
#include "dataplane/dns/dns_name.h"
#include "dataplane/dns/dns_types.h"

uint16_t why_type_parse(const char *text)
{
        const int type = dns_type_parse(text);
        uint64_t number;

        if (type >= 0)
                return (uint16_t)type;
        return go_parse_uint(text, &number) == NULL && number <= UINT16_MAX ? (uint16_t)number : 0;
}

static void print_text(const uint8_t *text, unsigned length, FILE *out)
{
        fputc('"', out);
        for (const uint8_t *at = text; at < text + length; at++) {
                if (*at < ' ' || *at > '~')
                        fprintf(out, "\\%03u", *at);
                else
                        fprintf(out, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        }
        fputc('"', out);
}

// Print one field, or one string of DNS_FIELD_STRINGS. returns  the offset behind it; 0 if broken.
static unsigned print_field(const struct capture_packet *packet, enum dns_field field, unsigned at,
                            unsigned end, FILE *out)
{
        const uint8_t *bytes = dissect_message(packet) + at;
        const unsigned left = end - at, size = dns_field_size(field);
        char text[DISSECT_NAME_SIZE];

        if (left < size)
                return 0;
        switch (field) {
        case DNS_FIELD_IPV4:
        case DNS_FIELD_IPV6:
                fputs(inet_ntop(size == 4 ? AF_INET : AF_INET6, bytes, text, sizeof(text)), out);
                return at + size;
        case DNS_FIELD_NAME:
                if (!dissect_name(packet, at, text))
                        return 0;
                fprintf(out, "%s.", strcmp(text, ".") != 0 ? text : "");
                return dns_name_skip(dissect_message(packet), end, at);
        case DNS_FIELD_STRING:
        case DNS_FIELD_STRINGS:
                if (left <= bytes[0])
                        return 0;
                print_text(bytes + 1, bytes[0], out);
                return at + 1 + bytes[0];
        case DNS_FIELD_TEXT:
                print_text(bytes, left, out);
                return end;
        case DNS_FIELD_HEX:
                for (unsigned i = 0; i < left; i++)
                        fprintf(out, "%02X", bytes[i]);
                return end;
        default:
                fprintf(out, "%u",
                        size == 1   ? bytes[0]
                        : size == 2 ? load_be16(bytes)
                                    : load_be32(bytes));
                return at + size;
        }
}

static json_t *data_of(const struct capture_packet *packet, const struct dissect_rr *rr)
{
        const uint8_t *field = dns_type_fields(rr->type);
        unsigned at = rr->data;
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);
        json_t *data;

        if (out == NULL)
                return NULL;
        if (*field == DNS_FIELD_END) {
                fprintf(out, "\\# %u ", rr->end - at);
                print_field(packet, DNS_FIELD_HEX, at, rr->end, out);
        }
        // Only a text may be empty.
        while (*field != DNS_FIELD_END && at != 0 && (at < rr->end || *field == DNS_FIELD_TEXT)) {
                fputs(at > rr->data ? " " : "", out);
                at = print_field(packet, *field, at, rr->end, out);
                field += *field != DNS_FIELD_STRINGS;
        }
        data = fclose(out) == 0 ? json_string(text) : NULL;
        free(text);
        return data;
}

json_t *why_records(const uint8_t *message, uint16_t length)
{
        const struct capture_packet packet = {
            .bytes = message, .length = length, .message_length = length};
        unsigned at = dns_name_skip(message, length, DNS_HEADER_LENGTH) + 4;
        json_t *records = json_array();
        struct dissect_rr rr = {0};

        for (int left = dissect_answer_count(&packet); left > 0 && dissect_next_rr(&packet, &rr);
             left--) {
                char owner[DISSECT_NAME_SIZE], type[DNS_MNEMONIC_SIZE];

                (void)dissect_name(&packet, at, owner);
                json_array_append_new(records, json_pack("{s:s+, s:s, s:I, s:o}", "Name", owner,
                                                         ".", "Type", dns_type_text(rr.type, type),
                                                         "TTL", (json_int_t)rr.ttl_s, "Data",
                                                         data_of(&packet, &rr)));
                at = rr.end;
        }
        return records;
}

int64_t why_ttl_s(const uint8_t *message, uint16_t length)
{
        const struct capture_packet packet = {
            .bytes = message, .length = length, .message_length = length};
        struct dissect_rr rr = {0};

        return dissect_next_rr(&packet, &rr) && rr.type != DNS_TYPE_OPT ? (int64_t)rr.ttl_s : -1;
}
