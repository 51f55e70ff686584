#ifndef LICTOR_RUNTIME_SLOW_H
#define LICTOR_RUNTIME_SLOW_H

/** Replies of the slow path for which many names count as one in the guard's response rate. */

#include "dataplane/runtime/runtime.h"

/** As runtime_slow_reply(). @key_hash  of the entry that answered; 0: the question's name counts.
 */
void runtime_slow_reply_keyed(struct runtime *rt, struct runtime_slow_query *take_query,
                              uint64_t key_hash);

#endif
