#ifndef LICTOR_GUARD_ENVELOPE_H
#define LICTOR_GUARD_ENVELOPE_H

/** Edits of a message's question and EDNS record, whoever wrote the records between them. */

#include "dataplane/dns/dns_burst.h"

#define ENVELOPE_OPTION_HEADER 4u

/* Offsets in a message. */
struct envelope {
        unsigned question_end; /* 0: broken, or more than one question */
        unsigned opt;          /* of a whole OPT record that ends the message; 0: none */
};

/** @message  at least a header. */
struct envelope envelope_read(const struct dns_message *message);

/** returns  the offset of the first option with this code, or 0. */
unsigned envelope_find_option(const struct dns_message *message, unsigned opt, uint16_t code);

/** Take out the option at an offset that envelope_find_option gave. */
void envelope_remove_option(struct dns_message *message, unsigned opt, unsigned option);

/** Add an option, for which the message has room. */
void envelope_add_option(struct dns_message *message, unsigned opt, uint16_t code,
                         const uint8_t *data, uint16_t length);

/** Leave only the header, the question and an OPT record without options. */
void envelope_empty(struct dns_message *message);

#endif
