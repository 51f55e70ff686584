// The stages that read a burst's questions, look them up and sort them.

#include "dataplane/dns/fast/dns_fast_internal.h"

// Messages are prefetched this many ahead of being parsed.
#define PARSE_AHEAD 4u

// Entries are prefetched this many ahead of being read: about what a core can have under way.
#define SORT_BEHIND 12u

// Each bucket is prefetched while the next questions are parsed.
// returns  the set of messages that are not short questions with the usual suffix.
DNS_STAGE static uint32_t parse_short(struct fast_burst *restrict b, size_t n)
{
        const struct dns_plain_suffix *suffix = &b->env->zone->plain_suffix;
        const struct dns_message *message = b->messages, *const end = message + n;
        const struct svc_directory *directory = b->directory;
        struct fast_question *q = b->questions;
        uint32_t others = 0, with_edns = 0, bit = 1;

        for (uint64_t *hash = b->hashes; message < end; message++, q++, hash++, bit += bit) {
                if (end - message > PARSE_AHEAD)
                        __builtin_prefetch(message[PARSE_AHEAD].data);
                if (__builtin_expect(!dns_plain_parse_short(suffix, message, &q->plain), 0)) {
                        others |= bit;
                        continue;
                }
                with_edns |= bit & -(uint32_t)(message->length != q->plain.end);
                *hash = svc_short_key_hash(q->plain.key);
                q->bucket = svc_lookup_bucket(directory, *hash);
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
                fast_begin_lookup(b, i);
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

// The first line of an entry and, behind a longer key, the one with its first address.
static inline void prefetch_entry(const struct fast_question *q)
{
        const size_t last = sizeof(struct svc_entry) + q->plain.key_length +
                            sizeof(struct dns_payload) + DNS_RECORD_A_LENGTH - 1;

        __builtin_prefetch(q->entry);
        __builtin_prefetch((const uint8_t *)q->entry + last);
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

// For a question whose candidate has another key. returns  whether there is an entry.
DNS_STAGE static bool look_further(struct fast_burst *b, size_t i)
{
        struct fast_question *q = &b->questions[i];

        q->entry = svc_lookup_probe(
            b->directory, &(struct svc_key){q->plain.key, q->plain.key_length, b->hashes[i]});
        b->sets[DNS_SHAPE_NO_NAME] |= (uint32_t)(q->entry == NULL) << i;
        return q->entry != NULL;
}

__attribute__((always_inline)) static inline void sort_one(struct fast_burst *b, size_t i)
{
        struct fast_question *q = &b->questions[i];
        const struct dns_payload *payload;
        unsigned shape;

        if (__builtin_expect(!dns_plain_is_for(&q->plain, q->entry), 0) && !look_further(b, i))
                return;
        payload = dns_payload_of(q->entry);
        shape = payload->shapes >> q->plain.ask * DNS_SHAPE_BITS & ((1u << DNS_SHAPE_BITS) - 1);
        static_assert(DNS_OPT_LENGTH > DNS_SHAPE_ONE_A, "one branch tells shape and EDNS");
        if ((shape | q->plain.edns_length) == DNS_SHAPE_ONE_A) {
                write_at_once(&b->messages[i], q->plain.end, payload, b->answer_flags);
                return;
        }
        q->payload = payload;
        b->sets[shape] |= 1u << i;
}

// For questions without a candidate in their home bucket. returns  those with one behind it.
static inline uint32_t find_displaced(struct fast_burst *b, uint32_t set)
{
        uint32_t found = 0;

        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];

                q->entry = svc_lookup_displaced(b->directory, b->hashes[i]);
                if (q->entry == NULL)
                        continue;
                prefetch_entry(q);
                found |= 1u << i;
        }
        b->sets[DNS_SHAPE_NO_NAME] |= set ^ found;
        return found;
}

// While the entries of later questions are fetched, the core has earlier ones to work on.
DNS_STAGE void fast_sort(struct fast_burst *b, uint32_t set)
{
        uint32_t waiting = 0, displaced = 0;
        unsigned lead = SORT_BEHIND;

        DNS_FOR_EACH(i, set) {
                struct fast_question *q = &b->questions[i];
                const struct svc_bucket *bucket = q->bucket;

                q->entry = svc_lookup_at_home(bucket, b->hashes[i]);
                if (__builtin_expect(q->entry == NULL, 0)) {
                        const uint32_t goes_on = svc_lookup_goes_on(bucket);

                        displaced |= goes_on << i;
                        b->sets[DNS_SHAPE_NO_NAME] |= (goes_on ^ 1) << i;
                        continue;
                }
                prefetch_entry(q);
                waiting |= 1u << i;
                if (lead > 0) {
                        lead--;
                        continue;
                }
                sort_one(b, (unsigned)__builtin_ctz(waiting));
                waiting &= waiting - 1;
        }
        displaced = find_displaced(b, displaced);
        DNS_FOR_EACH(i, waiting)
                sort_one(b, i);
        DNS_FOR_EACH(i, displaced)
                sort_one(b, i);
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
        uint32_t others;

        b.env = env;
        b.directory = svc_lookup_begin(env->table);
        b.messages = messages;
        b.hashes = hashes;
        memset(b.sets, 0, sizeof(b.sets));
        b.with_subset = 0;
        b.answer_flags = checksum_word(env->zone->answer_flags | DNS_FLAG_AA);
        others = parse_short(&b, n);
        if (others != 0)
                others = parse_long(&b, others);
        if (b.with_edns != 0)
                others |= parse_edns(&b);
        (dns_is_by_client(env) ? fast_sort_by_client : fast_sort)(&b, dns_set_of_first(n) ^ others);
        write_answers(&b);
        return others | b.sets[DNS_SHAPE_GENERAL];
}
