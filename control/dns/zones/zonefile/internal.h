#ifndef LICTOR_ZONEFILE_INTERNAL_H
#define LICTOR_ZONEFILE_INTERNAL_H

/* Functions that take a struct master and return false have set its error, unless they say else. */

#include "control/base/bytes/ascii.h"
#include "control/dns/zones/zonefile/zonefile.h"

/** Keep the first error. @token  the culprit, or NULL. returns  false. */
bool master_fail(struct master *m, const struct master_token *token, const char *reason);

/** The entry's next token. returns  false at the entry's end, too. */
bool master_token(struct master *m, struct master_token *out);
/** Likewise, but the end is an error. */
bool master_expect(struct master *m, struct master_token *out);
/** Step over the end of the entry, which must have no more tokens. */
bool master_end_entry(struct master *m);

bool master_token_is(struct master_token token, const char *upper);
/** Whether a token names the class IN. */
bool master_token_is_class(struct master_token token);
/** Take the first byte off a token, resolving \X and \DDD. returns  -1 for a bad escape. */
int master_take_byte(struct master_token *token);
bool master_number(struct master_token token, uint32_t max, uint32_t *out);
/** Seconds, or a sum such as 1h30m. */
bool master_period(struct master *m, struct master_token token, uint32_t *out_s);
bool master_read_name(struct master *m, struct master_token token, struct dns_name *out);

/** Read the data of a record into m->record. */
bool master_read_data(struct master *m, struct master_token type);

/** Read what follows $GENERATE into m->generator. */
bool master_read_generate(struct master *m);
/** Write the generator's next record, or set the error. */
void master_generate(struct master *m, struct master_line *out);

#endif
