#ifndef CONTROL_DNS_PUBLISHER_PUBLISHER_REPEATED_H
#define CONTROL_DNS_PUBLISHER_PUBLISHER_REPEATED_H

/**
 * Names of queries that have no entry of their own: those that a template takes, and those that
 * have failed over. Once such a name repeats, the entry compiled for its question goes into the
 * table, where workers find it. It leaves with the first change of its service, of any query or of
 * the rights, and after a while in any case, as workers do not tell what is still asked.
 *
 * context  as publisher.h.
 */

#include "control/dns/publisher/publisher.h"

/* Beyond these the slow path goes on answering. The first is for each origin. */
#define PUBLISHER_REPEATED_NAMES_MAX 32768u
#define PUBLISHER_REPEATED_BYTES_MAX ((size_t)128 << 20)
/* Of each origin's names that are not published, the newest are remembered. */
#define PUBLISHER_COUNTED_NAMES_MAX 16384u

enum publisher_origin {
        PUBLISHER_LOCAL, /* published with the first or second question, for a minute */
        PUBLISHER_REMOTE /* changes are not told: with the eighth in half a second, for as long */
};

struct publisher_question {
        const char *name; /* in lower case */
        enum publisher_origin origin;
        uint64_t asked_ms; /* another datacenter */
        uint64_t answered_ms;
};

/**
 * Count a question for a query, and publish or discard the entry that has answered it.
 * @take_entry  compiled just now, with the publisher's own rights and not for the WAN.
 */
void publisher_offer(struct publisher *p, const struct publisher_question *question,
                     struct svc_entry *take_entry);

/** Remove names whose time is over. returns  when to call again; UINT64_MAX: after an offer. */
uint64_t publisher_expire(struct publisher *p, uint64_t now_ms);

/* For the publisher's own files. */

/** Remove the names that p->dirty bears on, before it is published: a query may get its own entry.
 */
void repeated_withdraw_dirty(const struct publisher *p);
void repeated_withdraw_all(const struct publisher *p);

#endif
