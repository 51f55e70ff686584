#include "control/api/v1/lictor/why/records.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "control/base/text/strconv.h"
#include "dataplane/capture/dissect.h"
#include "dataplane/dns/dns_name.h"

const char *why_type_text(uint16_t type, char out[WHY_TYPE_TEXT_MAX])
{
        const char *name = dissect_type_name(type);

        if (name != NULL)
                snprintf(out, WHY_TYPE_TEXT_MAX, "%s", name);
        else
                snprintf(out, WHY_TYPE_TEXT_MAX, "TYPE%u", type);
        for (char *at = out; *at != '\0'; at++)
                *at = (char)toupper((unsigned char)*at);
        return out;
}

uint16_t why_type_parse(const char *text)
{
        uint64_t number;

        for (uint16_t type = 1; type < DISSECT_NAMED_MAX; type++) {
                if (dissect_type_name(type) != NULL &&
                    strcasecmp(dissect_type_name(type), text) == 0)
                        return type;
        }
        return go_parse_uint(text, &number) == NULL && number <= UINT16_MAX ? (uint16_t)number : 0;
}

// A letter for each field: a(ddress), n(ame), s(hort), l(ong), t(ext). The last one may repeat.
static const char *fields_of(uint16_t type)
{
        static const char *const fields[] = {
            [DNS_TYPE_A] = "a",         [DNS_TYPE_NS] = "n",   [DNS_TYPE_CNAME] = "n",
            [DNS_TYPE_SOA] = "nnl",     [DNS_TYPE_PTR] = "n",  [DNS_TYPE_MX] = "sn",
            [DNS_TYPE_TXT] = "t",       [DNS_TYPE_AAAA] = "a", [DNS_TYPE_SRV] = "sssn",
            [DNS_TYPE_NAPTR] = "sstttn"};

        return type < ARRAY_LEN(fields) ? fields[type] : NULL;
}

static void print_text(const uint8_t *text, FILE *out)
{
        fputc('"', out);
        for (const uint8_t *at = text + 1; at <= text + text[0]; at++) {
                if (*at < ' ' || *at > '~')
                        fprintf(out, "\\%03u", *at);
                else
                        fprintf(out, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        }
        fputc('"', out);
}

// returns  the offset behind the field; 0 if it is broken.
static unsigned print_field(const struct capture_packet *packet, char field, unsigned at,
                            unsigned end, FILE *out)
{
        const uint8_t *bytes = dissect_message(packet) + at;
        const unsigned left = end - at;
        char text[DISSECT_NAME_SIZE];

        if (field == 'a' && (left == 4 || left == 16)) {
                fputs(inet_ntop(left == 4 ? AF_INET : AF_INET6, bytes, text, sizeof(text)), out);
                return end;
        }
        if (field == 'n' && dissect_name(packet, at, text)) {
                fprintf(out, "%s.", strcmp(text, ".") != 0 ? text : "");
                return dns_name_skip(dissect_message(packet), end, at);
        }
        if (field == 's' && left >= 2) {
                fprintf(out, "%u", load_be16(bytes));
                return at + 2;
        }
        if (field == 'l' && left >= 4) {
                fprintf(out, "%u", load_be32(bytes));
                return at + 4;
        }
        if (field == 't' && left > bytes[0]) {
                print_text(bytes, out);
                return at + 1 + bytes[0];
        }
        return 0;
}

static json_t *data_of(const struct capture_packet *packet, const struct dissect_rr *rr)
{
        const char *field = fields_of(rr->type);
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);
        json_t *data;

        if (out == NULL)
                return NULL;
        if (field == NULL) {
                fprintf(out, "\\# %u ", rr->end - rr->data);
                for (unsigned at = rr->data; at < rr->end; at++)
                        fprintf(out, "%02X", dissect_message(packet)[at]);
        } else {
                for (unsigned at = rr->data; at != 0 && at < rr->end; field += field[1] != '\0') {
                        fputs(at > rr->data ? " " : "", out);
                        at = print_field(packet, *field, at, rr->end, out);
                }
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
                char owner[DISSECT_NAME_SIZE], type[WHY_TYPE_TEXT_MAX];

                (void)dissect_name(&packet, at, owner);
                json_array_append_new(records, json_pack("{s:s+, s:s, s:I, s:o}", "Name", owner,
                                                         ".", "Type", why_type_text(rr.type, type),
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
