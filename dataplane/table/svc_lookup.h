#ifndef LICTOR_SVC_LOOKUP_H
#define LICTOR_SVC_LOOKUP_H

/**
 * A lookup in three stages, for callers that take a whole burst through each so that its cache
 * misses overlap: bucket, candidate, entry. Inline, as a call would cost as much as a stage.
 *
 * context  registered reader, without a quiescent state between the stages.
 */

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "dataplane/table/svc_index.h"

/* Keys up to this length are hashed padded with zeros, so that no branch depends on the length. */
#define SVC_SHORT_KEY 32u

/** svc_key_hash of a short key that is padded already. */
__attribute__((flatten, always_inline)) static inline uint64_t
svc_short_key_hash(const uint8_t padded[SVC_SHORT_KEY])
{
        return XXH3_64bits(padded, SVC_SHORT_KEY);
}

/** The directory for the lookups of one burst. */
const struct svc_directory *svc_lookup_begin(const struct svc_table *t);

/** A hash's home bucket, which is prefetched. */
static inline const struct svc_bucket *svc_lookup_bucket(const struct svc_directory *directory,
                                                         uint64_t hash)
{
        const struct svc_bucket *bucket =
            &svc_segment_of(directory, hash)->bucket[svc_home_of(hash)];

        __builtin_prefetch(bucket);
        return bucket;
}

/** The first entry of a home bucket with the hash's fingerprint, or NULL. It is not read. */
static inline const struct svc_entry *svc_lookup_at_home(const struct svc_bucket *bucket,
                                                         uint64_t hash)
{
        const uint64_t tags = atomic_load_explicit(&bucket->tags, memory_order_acquire);
        const uint64_t match = svc_tags_match(tags, svc_fingerprint(hash));
        const struct svc_entry *entry;

        if (__builtin_expect(match == 0, 0))
                return NULL;
        entry = atomic_load_explicit(&bucket->entry[svc_match_slot(match)], memory_order_acquire);
        // A slot is filled before its fingerprint, and never emptied.
        if (entry == NULL)
                __builtin_unreachable();
        return entry;
}

/** Whether entries have passed a home bucket. The next one is prefetched then. */
static inline bool svc_lookup_goes_on(const struct svc_bucket *bucket)
{
        const bool goes_on =
            svc_tags_overflow(atomic_load_explicit(&bucket->tags, memory_order_acquire)) != 0;

        __builtin_prefetch(bucket + goes_on);
        return goes_on;
}

/** svc_lookup_candidate in the buckets behind the home bucket. */
const struct svc_entry *svc_lookup_displaced(const struct svc_directory *directory, uint64_t hash);

/**
 * The first entry with the hash's fingerprint, which nearly always has the key. It is not read.
 * returns  NULL when the key is not in the table.
 */
static inline const struct svc_entry *svc_lookup_candidate(const struct svc_directory *directory,
                                                           const struct svc_bucket *bucket,
                                                           uint64_t hash)
{
        const struct svc_entry *entry = svc_lookup_at_home(bucket, hash);

        if (entry != NULL || !svc_lookup_goes_on(bucket))
                return entry;
        return svc_lookup_displaced(directory, hash);
}

/** The whole lookup at once, for a key whose candidate has another. returns  NULL on a miss. */
const struct svc_entry *svc_lookup_probe(const struct svc_directory *directory,
                                         const struct svc_key *key);

/** The key's entry, given its candidate. returns  NULL on a miss. */
static inline const struct svc_entry *svc_lookup_entry(const struct svc_directory *directory,
                                                       const struct svc_entry *candidate,
                                                       const struct svc_key *key)
{
        if (candidate == NULL || svc_entry_has_key(candidate, key))
                return candidate;
        return svc_lookup_probe(directory, key);
}

#endif
