#ifndef LICTOR_RECORDS_ADDRESS_H
#define LICTOR_RECORDS_ADDRESS_H

/** IP addresses of the catalog, parsed for lookups by address. */

#include "lictor/dataplane.h"

/** Parse an IP address; an IPv4-mapped one becomes IPv4. returns  false for any other text. */
bool address_parse(const char *text, struct lictor_address *out);

/* A family byte and the address. */
#define ADDRESS_KEY_MAX 17

/** Make the key of an address in the indexes. returns  its length: 5 or 17, 0 without an address.
 */
size_t address_key_make(const struct lictor_address *address, uint8_t key[ADDRESS_KEY_MAX]);

#endif
