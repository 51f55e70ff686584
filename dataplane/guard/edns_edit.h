#ifndef LICTOR_GUARD_EDNS_EDIT_H
#define LICTOR_GUARD_EDNS_EDIT_H

/** Edits of a message's question and EDNS record, whoever wrote the records between them. */

#include "dataplane/dns/dns_burst.h"
#include "dataplane/dns/parse/dns_plain.h"

/* Offsets in a message. */
struct edns_edit {
        unsigned question_end; /* 0: broken, or more than one question */
        unsigned opt;          /* of a whole OPT record that ends the message; 0: none */
};

/** @message  at least a header. */
struct edns_edit edns_edit_read(const struct dns_message *message);

/**
 * Whether a query with one question ends like an OPT record of version 0 whose only option has this
 * code and size. No name is walked, so these bytes may also be the data of something else.
 */
static inline bool edns_edit_ends_with_option(const struct dns_message *message, uint16_t code,
                                              uint16_t size)
{
        const unsigned length = DNS_OPT_LENGTH + DNS_OPTION_HEADER + size;
        const uint8_t *opt;

        if (message->length < DNS_HEADER_LENGTH + 5 + length)
                return false;
        opt = message->data + message->length - length;
        return load_be32(opt + DNS_OPT_LENGTH) == ((uint32_t)code << 16 | size) &&
               dns_plain_has_header(message->data, 1) && dns_plain_is_edns(opt, length);
}

/** returns  the offset of the first option with this code, or 0. */
unsigned edns_edit_find_option(const struct dns_message *message, unsigned opt, uint16_t code);

/** Take out the option at an offset that edns_edit_find_option gave. */
void edns_edit_remove_option(struct dns_message *message, unsigned opt, unsigned option);

/** Let the options, and the message, end at an offset. */
static inline void edns_edit_end_options(struct dns_message *message, unsigned opt, unsigned end)
{
        store_be16(message->data + opt + DNS_OPT_LENGTH - 2,
                   (uint16_t)(end - opt - DNS_OPT_LENGTH));
        message->length = (uint16_t)end;
}

/** Add an option, for which the message has room. */
static inline void edns_edit_add_option(struct dns_message *message, unsigned opt, uint16_t code,
                                        const uint8_t *data, uint16_t length)
{
        uint8_t *to = message->data + message->length;

        store_be16(to, code);
        store_be16(to + 2, length);
        memcpy(to + DNS_OPTION_HEADER, data, length);
        edns_edit_end_options(message, opt, message->length + DNS_OPTION_HEADER + length);
}

/** Leave only the header, the question and an OPT record without options. */
void edns_edit_empty(struct dns_message *message);

#endif
