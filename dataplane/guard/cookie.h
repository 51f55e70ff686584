#ifndef LICTOR_GUARD_COOKIE_H
#define LICTOR_GUARD_COOKIE_H

/** Server cookies of RFC 9018, which other name servers with the same secret accept. */

#include "dataplane/guard/rules.h"
#include "dataplane/table/svc_table.h"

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

/* The arguments of one cookie_check(), and its result. */
struct cookie_job {
        struct flat_address client;
        const uint8_t *given;
        uint8_t *reply;
        uint16_t length;
        uint8_t verdict; /* enum cookie_verdict */
};

/** cookie_check() for 1 to SVC_BURST_MAX cookies, whose hashes are computed side by side. */
void cookie_check_burst(const struct guard_settings *settings, uint32_t now_s,
                        struct cookie_job jobs[], size_t n);

#endif
