#ifndef LICTOR_ZONEFILE_INTERNAL_H
#define LICTOR_ZONEFILE_INTERNAL_H

/* Functions that take a struct master and return false have set its error, unless they say else. */

#include "control/base/bytes/ascii.h"
#include "control/dns/zones/zonefile/zonefile.h"

/** Keep the first error. @token  the culprit, or NULL. returns  false. */
bool zonefile_fail(struct zonefile *m, const struct zonefile_token *token, const char *reason);

/** The entry's next token. returns  false at the entry's end, too. */
bool zonefile_token(struct zonefile *m, struct zonefile_token *out);
/** Likewise, but the end is an error. */
bool zonefile_expect(struct zonefile *m, struct zonefile_token *out);
/** Step over the end of the entry, which must have no more tokens. */
bool zonefile_end_entry(struct zonefile *m);

bool zonefile_token_is(struct zonefile_token token, const char *upper);
/** Whether a token names the class IN. */
bool zonefile_token_is_class(struct zonefile_token token);
/** Take the first byte off a token, resolving \X and \DDD. returns  -1 for a bad escape. */
int zonefile_take_byte(struct zonefile_token *token);
bool zonefile_number(struct zonefile_token token, uint32_t max, uint32_t *out);
/** Seconds, or a sum such as 1h30m. */
bool zonefile_period(struct zonefile *m, struct zonefile_token token, uint32_t *out_s);
bool zonefile_read_name(struct zonefile *m, struct zonefile_token token, struct dns_name *out);

/** Read the data of a record into m->record. */
bool zonefile_read_data(struct zonefile *m, struct zonefile_token type);

/** Read what follows $GENERATE into m->generator. */
bool zonefile_read_generate(struct zonefile *m);
/** Write the generator's next record, or set the error. */
void zonefile_generate(struct zonefile *m, struct zonefile_line *out);

#endif
