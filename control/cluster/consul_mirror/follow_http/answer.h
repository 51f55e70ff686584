#ifndef LICTOR_CONSUL_MIRROR_HTTP_ANSWER_H
#define LICTOR_CONSUL_MIRROR_HTTP_ANSWER_H

/** Reads parts of the catalog as Consul's HTTP API answers them. Pure; the JSON may be hostile. */

#include "control/cluster/consul_mirror/source.h"

/**
 * Read the items of an answer. Members that DNS does not need are skipped, so that those of any
 * version are taken.
 * @body    borrowed as long as @out; may be NULL.
 * @arena   gets the arrays.
 * returns  0, or -EBADMSG when any item has another form.
 */
int http_answer_get(enum mirror_kind kind, json_t *body, struct arena *arena,
                    struct mirror_answer *out);

/** Whether a name reaches Consul unchanged in a path. The others are no names for DNS either. */
bool http_answer_can_name(const char *name);

#endif
