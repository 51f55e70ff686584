#ifndef LICTOR_FEED_PART_SOURCE_H
#define LICTOR_FEED_PART_SOURCE_H

/**
 * A server's side of following a part of the catalog. A change is noted once for each subject that
 * anybody wants, however many do; each reader takes what it has not seen, within its rights. Pure.
 */

#include "control/cluster/feed/feed_codec.h"
#include "control/state/acl/identity.h"

struct part_source;
struct part_reader;

/** @store  borrowed. Its readers must be destroyed before the source, and when it is restored. */
struct part_source *part_source_create(const struct store *store);
void part_source_destroy(struct part_source *take_source);

/** Note a command's changes, as a store's listener. */
void part_source_note(struct part_source *source, const struct store_change changes[],
                      size_t count);

/** @identity  borrowed; NULL: all rights. */
struct part_reader *part_reader_create(struct part_source *source,
                                       const struct acl_identity *identity);
/** NULL is allowed. */
void part_reader_destroy(struct part_reader *take_reader);

/** Begin a subject, or begin it anew. returns  false beyond the limits of a reader or the source.
 */
bool part_reader_want(struct part_reader *reader, enum feed_subject subject, const char *name);
void part_reader_drop(struct part_reader *reader, enum feed_subject subject, const char *name);

enum part_progress {
        PART_DONE,
        PART_LISTING, /* all changes are sent, but not yet all instances of new subjects */
        PART_BEHIND,
};

/** Append a PART of about a millisecond's work; nothing when there is no news. */
enum part_progress part_reader_take(struct part_reader *reader, struct byte_buffer *out);

/** At most how many changes are kept for this reader. */
uint64_t part_reader_lag(const struct part_reader *reader);

#endif
