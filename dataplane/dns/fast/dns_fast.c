// The stages that read a burst's questions, look them up and sort them.

#include "dataplane/dns/fast/dns_fast_internal.h"

// Messages are prefetched this many ahead of being parsed.
#define PARSE_AHEAD 4u

// returns  the set of messages that are not short questions with the usual suffix.
DNS_STAGE static uint32_t parse_short(struct fast_burst *restrict b, size_t n)
{
        const struct dns_plain_suffix *suffix = &b->env->zone->plain_suffix;
        const struct dns_message *message = b->messages, *const end = message + n;
        const struct dns_message *const last_ahead = n > PARSE_AHEAD ? end - PARSE_AHEAD : message;
        uint32_t others = 0, with_edns = 0, bit = 1;

        for (struct fast_question *q = b->questions; message < end; message++, q++, bit += bit) {
                if (message < last_ahead)
                        __builtin_prefetch(message[PARSE_AHEAD].data);
                if (__builtin_expect(dns_plain_parse_short(suffix, message, &q->plain), 1))
                        with_edns |= bit & -(uint32_t)(q->plain.end < message->length);
                else
                        others |= bit;
        }
        b->with_edns = with_edns;
        return others;
}

// returns  those of the set that are not plain.
DNS_STAGE static uint32_t parse_long(struct fast_burst *restrict b, uint32_t set)
{
        uint32_t others = 0;

        DNS_FOR_EACH(i, set) {
                struct dns_plain *plain = &b->questions[i].plain;

                if (!dns_plain_parse(b->env->zone, &b->messages[i], plain)) {
                        others |= 1u << i;
                        continue;
                }
                b->with_edns |= (uint32_t)(b->messages[i].length != plain->end) << i;
        }
        return others;
}

// returns  the set of questions whose EDNS is not plain.
DNS_STAGE static uint32_t parse_edns(struct fast_burst *restrict b)
{
        uint32_t others = 0;

        DNS_FOR_EACH(i, b->with_edns)
                if (!dns_plain_parse_edns(&b->messages[i], &b->questions[i].plain))
                        others |= 1u << i;
        return others;
}

/*
 * Prefetches follow one another closely. In a large table each begins with a page walk, for which
 * it stays in the core's window; with other work between them the walks no longer overlap.
 */
DNS_STAGE static void fetch_buckets(struct fast_burst *restrict b, uint32_t set)
{
        const struct svc_directory *directory = b->directory;
        uint64_t *restrict hashes = b->hashes;

        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];

                hashes[i] = __builtin_expect(q->plain.key_length <= SVC_SHORT_KEY, 1)
                                ? svc_short_key_hash(q->plain.key)
                                : svc_key_hash(q->plain.key, q->plain.key_length);
                q->bucket = svc_lookup_bucket(directory, hashes[i]);
        }
}

// The first line of an entry and, behind a longer key, the one with its first address.
static inline void prefetch_entry(const struct fast_question *q)
{
        const size_t last = sizeof(struct svc_entry) + q->plain.key_length +
                            sizeof(struct dns_payload) + DNS_RECORD_A_LENGTH - 1;

        __builtin_prefetch(q->entry);
        __builtin_prefetch((const uint8_t *)q->entry + last);
}

// returns  the questions without a candidate.
DNS_STAGE static uint32_t fetch_entries(struct fast_burst *restrict b, uint32_t set)
{
        const uint64_t *hashes = b->hashes;
        uint32_t missing = 0, displaced = 0;

        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];
                const struct svc_bucket *bucket = q->bucket;

                q->entry = svc_lookup_at_home(bucket, hashes[i]);
                if (__builtin_expect(q->entry != NULL, 1)) {
                        prefetch_entry(q);
                        continue;
                }
                missing |= 1u << i;
                displaced |= (uint32_t)svc_lookup_goes_on(bucket) << i;
        }
        // By now the buckets behind their homes have arrived.
        DNS_FOR_EACH(i, displaced) {
                struct fast_question *q = &b->questions[i];

                q->entry = svc_lookup_displaced(b->directory, hashes[i]);
                if (q->entry == NULL)
                        continue;
                prefetch_entry(q);
                missing ^= 1u << i;
        }
        return missing;
}

// One address without EDNS: so little to do that sorting would add a fifth.
static inline void write_at_once(struct dns_message *message, size_t end,
                                 const struct dns_payload *payload, uint16_t answer_flags)
{
        uint8_t *data = message->data;
        const uint16_t asked = checksum_load(data + 2);
        const uint16_t flags = (asked & checksum_word(DNS_FLAG_RD | DNS_FLAG_CD)) | answer_flags;

        memcpy(data + end, payload + 1, DNS_RECORD_A_LENGTH);
        checksum_store(data + 2, flags);
        data[7] = 1;
        message->sum_change = checksum_fold(checksum_move(payload->a_sum, end) + (uint16_t)~asked +
                                            flags + checksum_word(1));
        message->length = (uint16_t)(end + DNS_RECORD_A_LENGTH);
        message->verdict = DNS_ANSWERED;
        message->rcode = DNS_NOERROR;
}

// returns  the questions whose candidate has another key.
DNS_STAGE static uint32_t sort_by_shape(struct fast_burst *restrict b, uint32_t set)
{
        struct dns_message *restrict messages = b->messages;
        const uint16_t answer_flags = b->answer_flags;
        uint32_t mistaken = 0;

        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];
                const struct dns_payload *payload = dns_payload_of(q->entry);
                unsigned shape;

                if (__builtin_expect(!dns_plain_is_for(&q->plain, q->entry), 0)) {
                        mistaken |= 1u << i;
                        continue;
                }
                shape = dns_payload_shape(payload, q->plain.ask);
                static_assert(DNS_OPT_LENGTH > DNS_SHAPE_ONE_A, "one branch tells shape and EDNS");
                if ((shape | q->plain.edns_length) == DNS_SHAPE_ONE_A) {
                        write_at_once(&messages[i], q->plain.end, payload, answer_flags);
                        continue;
                }
                q->payload = payload;
                b->sets[shape] |= 1u << i;
        }
        return mistaken;
}

// Find the entries of questions that shared a fingerprint. returns  those that have none.
DNS_STAGE static uint32_t probe_entries(struct fast_burst *b, uint32_t set)
{
        uint32_t missing = 0;

        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];

                q->entry = svc_lookup_probe(
                    b->directory,
                    &(struct svc_key){q->plain.key, q->plain.key_length, b->hashes[i]});
                missing |= (uint32_t)(q->entry == NULL) << i;
        }
        return missing;
}

void fast_sort(struct fast_burst *b, uint32_t set)
{
        uint32_t missing, mistaken;

        fetch_buckets(b, set);
        missing = fetch_entries(b, set);
        mistaken = sort_by_shape(b, set ^ missing);
        if (mistaken != 0) {
                missing |= probe_entries(b, mistaken);
                sort_by_shape(b, mistaken & ~missing);
        }
        b->sets[DNS_SHAPE_NO_NAME] |= missing;
}

// Those that need least memory go first, while that of the others is fetched.
static void write_answers(struct fast_burst *b)
{
        const uint32_t *sets = b->sets;

        if ((sets[DNS_SHAPE_ONE_SRV] | sets[DNS_SHAPE_SRV]) != 0)
                fast_prefetch_srv(b);
        if (sets[DNS_SHAPE_NO_NAME] != 0)
                fast_write_no_name(b);
        if ((sets[DNS_SHAPE_SOME_A] | sets[DNS_SHAPE_ADDRESSES]) != 0)
                fast_prefetch_addresses(b);
        if (sets[DNS_SHAPE_NO_DATA] != 0)
                fast_write_no_data(b);
        if (sets[DNS_SHAPE_ONE_A] != 0)
                fast_write_one_a(b);
        if (sets[DNS_SHAPE_SOME_A] != 0)
                fast_write_some_a(b);
        if (sets[DNS_SHAPE_ADDRESSES] != 0)
                fast_write_addresses(b);
        if (sets[DNS_SHAPE_ONE_SRV] != 0)
                fast_write_one_srv(b);
        if (sets[DNS_SHAPE_SRV] != 0)
                fast_write_srv(b);
}

uint32_t dns_fast_respond(const struct dns_env *env, struct dns_message messages[],
                          uint64_t hashes[], unsigned n)
{
        struct fast_burst b;
        uint32_t others, for_zones = 0;

        b.env = env;
        b.directory = svc_lookup_begin(env->table);
        b.messages = messages;
        b.hashes = hashes;
        memset(b.sets, 0, sizeof(b.sets));
        b.with_subset = 0;
        b.answer_flags = checksum_word(env->zone->answer_flags | DNS_FLAG_AA);
        others = parse_short(&b, n);
        if (others != 0 && env->auth != NULL && !dns_is_by_client(env))
                for_zones = fast_answer_zones(&b, others);
        if (others != 0)
                others = parse_long(&b, others ^ for_zones);
        if (b.with_edns != 0)
                others |= parse_edns(&b);
        (dns_is_by_client(env) ? fast_sort_by_client
                               : fast_sort)(&b, dns_set_of_first(n) ^ others ^ for_zones);
        write_answers(&b);
        return others | b.sets[DNS_SHAPE_GENERAL];
}
