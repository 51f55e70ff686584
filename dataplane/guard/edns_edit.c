#include "dataplane/guard/edns_edit.h"

#include <string.h>

#include "dataplane/dns/dns_name.h"

#define AT_QUESTIONS   4u
#define AT_ANSWERS     6u
#define AT_AUTHORITIES 8u
#define AT_ADDITIONALS 10u
#define RECORD_FIELDS  10u // between a record's owner and its data

struct edns_edit edns_edit_read(const struct dns_message *message)
{
        const uint8_t *data = message->data;
        const unsigned length = message->length, additionals = load_be16(data + AT_ADDITIONALS);
        unsigned records =
            additionals + load_be16(data + AT_ANSWERS) + load_be16(data + AT_AUTHORITIES);
        unsigned at = DNS_HEADER_LENGTH, last = 0;
        struct edns_edit found = {0};

        if (load_be16(data + AT_QUESTIONS) != 0) {
                at = dns_name_skip(data, length, at);
                if (load_be16(data + AT_QUESTIONS) > 1 || at == 0 || at + 4 > length)
                        return found;
                at += 4;
        }
        found.question_end = at;
        if (additionals == 0)
                return found;
        for (; records > 0; records--) {
                last = at;
                at = dns_name_skip(data, length, at);
                if (at == 0 || at + RECORD_FIELDS > length)
                        return found;
                at += RECORD_FIELDS + load_be16(data + at + RECORD_FIELDS - 2);
        }
        if (at == length && data[last] == 0 && load_be16(data + last + 1) == DNS_TYPE_OPT)
                found.opt = last;
        return found;
}

static unsigned option_end(const struct dns_message *message, unsigned option)
{
        return option + DNS_OPTION_HEADER + load_be16(message->data + option + 2);
}

unsigned edns_edit_find_option(const struct dns_message *message, unsigned opt, uint16_t code)
{
        for (unsigned at = opt + DNS_OPT_LENGTH; at + DNS_OPTION_HEADER <= message->length;
             at = option_end(message, at))
                if (load_be16(message->data + at) == code)
                        return option_end(message, at) <= message->length ? at : 0;
        return 0;
}

void edns_edit_remove_option(struct dns_message *message, unsigned opt, unsigned option)
{
        const unsigned end = option_end(message, option), rest = message->length - end;

        if (rest > 0)
                memmove(message->data + option, message->data + end, rest);
        edns_edit_end_options(message, opt, option + rest);
}

void edns_edit_empty(struct dns_message *message)
{
        const struct edns_edit found = edns_edit_read(message);
        const unsigned end = found.question_end != 0 ? found.question_end : DNS_HEADER_LENGTH;
        uint8_t *data = message->data;

        store_be16(data + AT_QUESTIONS, end > DNS_HEADER_LENGTH);
        store_be32(data + AT_ANSWERS, 0);
        store_be16(data + AT_ADDITIONALS, found.opt != 0);
        message->length = (uint16_t)end;
        if (found.opt != 0) {
                memmove(data + end, data + found.opt, DNS_OPT_LENGTH);
                edns_edit_end_options(message, end, end + DNS_OPT_LENGTH);
        }
}
