#ifndef LICTOR_CONFIG_ENTRIES_CLIENT_FORM_H
#define LICTOR_CONFIG_ENTRIES_CLIENT_FORM_H

/**
 * Consul's CLI prints an entry through the types of its Go client, which omit other zero values
 * than the HTTP API does, and order some members differently. Pure.
 */

#include <jansson.h>

/** Change an entry of the HTTP API, in place, to what `consul config read` prints. */
void entry_to_client_form(json_t *entry);

#endif
