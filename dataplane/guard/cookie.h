#ifndef LICTOR_GUARD_COOKIE_H
#define LICTOR_GUARD_COOKIE_H

/** Server cookies of RFC 9018, which other name servers with the same secret accept. */

#include "dataplane/guard/rules.h"

#define COOKIE_OPTION      10u
#define COOKIE_CLIENT_SIZE 8u
#define COOKIE_SIZE        24u /* the client's and ours */

enum cookie_verdict { COOKIE_MALFORMED, COOKIE_CLIENT_ONLY, COOKIE_INVALID, COOKIE_VALID };

/**
 * Check the data of a COOKIE option.
 * @reply  the option's data for the answer, unless it is malformed.
 */
enum cookie_verdict cookie_check(const struct guard_settings *settings, struct flat_address client,
                                 uint32_t now_s, const uint8_t *given, size_t length,
                                 uint8_t reply[COOKIE_SIZE]);

#endif
