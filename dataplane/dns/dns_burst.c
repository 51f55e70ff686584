#include "dataplane/dns/dns_burst.h"

#include <assert.h>

#include "dataplane/dns/auth/auth.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/dns/dns_answer_ready.h"
#include "dataplane/dns/parse/dns_plain.h"

// Messages are prefetched this many ahead of being parsed.
#define FETCH_AHEAD 4u

// A burst goes through stages, each a loop over all its messages, so that their cache misses
// overlap. Inlined into one function, the loops would compete for registers.
#define STAGE __attribute__((noinline)) static

// One message between the stages.
struct question {
        alignas(LICTOR_CACHE_LINE) struct dns_plain plain; // key_length 0: it is not plain
        const struct svc_bucket *bucket;
        const struct svc_entry *candidate;
};
static_assert(sizeof(struct question) == LICTOR_CACHE_LINE, "a plain question takes one line");
static_assert(SVC_BURST_MAX <= 32, "sets of messages are bits of a word");

static const struct svc_entry *find_key(const struct dns_env *env, const uint8_t *bytes,
                                        uint16_t length)
{
        const struct svc_key key = {bytes, length, svc_key_hash(bytes, length)};
        const struct svc_entry *entry = NULL;

        if (env->table != NULL)
                svc_table_lookup_burst(env->table, &key, &entry, 1);
        return entry;
}

// The entry of TAG.SERVICE for the first of a view's tags that has one.
static const struct svc_entry *find_tagged(const struct dns_env *env, const struct dns_view *view,
                                           const struct dns_query *query)
{
        const size_t label_max = sizeof(view->tags[0]);
        uint8_t key[1 + 2 * sizeof(view->tags[0])];
        const struct svc_entry *entry = NULL;

        key[0] = DNS_KIND_SERVICE;
        for (unsigned i = 0; i < view->tag_count && entry == NULL; i++) {
                const unsigned tag_length = view->tags[i][0] + 1u;

                memcpy(key + 1, view->tags[i], label_max);
                memcpy(key + 1 + tag_length, dns_query_key(query) + 1, label_max);
                entry = find_key(env, key, (uint16_t)(tag_length + query->key_length));
        }
        return entry;
}

const struct svc_entry *dns_find(const struct dns_env *env, const struct dns_query *query)
{
        const struct dns_view *view = dns_policy_selector(env->policy, &env->client, query);

        if (view != NULL) {
                const struct svc_entry *entry = find_tagged(env, view, query);

                if (entry != NULL || view->strict)
                        return entry;
        }
        return find_key(env, dns_query_key(query), query->key_length);
}

// Answer as the other datacenter's servers would. Returns false when its table is not here.
static bool respond_as_peer(const struct dns_env *env, struct dns_message *message,
                            const struct dns_query *query)
{
        struct dns_env theirs = *env;
        struct dns_query again;

        if (env->peers == NULL ||
            !env->peer_of(env->peers, dns_query_datacenter(query), &theirs.zone, &theirs.table))
                return false;
        theirs.peers = NULL;
        theirs.client = (struct dns_client){0};
        theirs.origin = (struct dns_origin){0};
        dns_parse(theirs.zone, message, &again);
        dns_answer(&theirs, message, &again,
                   again.action == DNS_LOOK_UP ? dns_find(&theirs, &again) : NULL);
        return true;
}

void dns_respond(const struct dns_env *env, struct dns_message *message,
                 const struct dns_query *query)
{
        if (env->auth != NULL && auth_respond(env, message, query))
                return;
        if (query->action == DNS_SAY_ELSEWHERE && respond_as_peer(env, message, query))
                return;
        if (query->action != DNS_LOOK_UP)
                dns_answer(env, message, query, NULL);
        else if (!env->zone->stale || env->when_stale == DNS_STALE_ANSWER)
                dns_answer(env, message, query, dns_find(env, query));
        else if (env->when_stale == DNS_STALE_FAIL)
                dns_answer_failed(env, message, query);
        else
                message->verdict = DNS_PUNT;
}

static bool has_ready_answers(const struct dns_env *env)
{
        return env->transport == DNS_UDP && env->zone->ready_answers &&
               (env->origin.age_s <= DNS_STALE_AGE_S || !dns_tells_errors(env));
}

// returns  the set of messages that are not plain questions with the usual suffix.
STAGE uint32_t parse_plain(const struct dns_zone *zone, const struct dns_message messages[],
                           struct question *restrict questions, size_t n)
{
        uint32_t others = 0;

        for (size_t i = 0; i < n; i++) {
                if (i + FETCH_AHEAD < n)
                        __builtin_prefetch(messages[i + FETCH_AHEAD].data);
                if (__builtin_expect(
                        !dns_plain_parse(&zone->plain_suffix, &messages[i], &questions[i].plain),
                        0))
                        others |= 1u << i;
        }
        return others;
}

STAGE void parse_others(const struct dns_zone *zone, const struct dns_message messages[],
                        struct question questions[], struct dns_query queries[], uint32_t others)
{
        for (; others != 0; others &= others - 1) {
                const int i = __builtin_ctz(others);

                if (dns_plain_parse(&zone->datacenter_suffix, &messages[i], &questions[i].plain))
                        continue;
                questions[i].plain.key_length = 0;
                dns_parse(zone, &messages[i], &queries[i]);
        }
}

// A question that needs no table goes through the stages with the hash 0, whose bucket is cached.
STAGE uint64_t hash_other(struct question *q, const struct dns_query *query)
{
        const uint8_t *key = dns_query_key(query);

        q->plain.ready = DNS_NOT_READY;
        if (query->action != DNS_LOOK_UP)
                return 0;
        q->plain.ready = (uint8_t)dns_ready_of(query->type);
        if (query->key_length > SVC_SHORT_KEY)
                return svc_key_hash(key, query->key_length);
        dns_plain_pad_key(q->plain.key, dns_vector_load(key),
                          dns_vector_load(key + DNS_VECTOR_BYTES), query->key_length);
        return svc_short_key_hash(q->plain.key);
}

// Apart from parsing, where a hash would wait for the stores that make its key.
STAGE void fetch_buckets(const struct svc_directory *directory, struct question questions[],
                         const struct dns_query queries[], uint64_t *restrict hash, size_t n)
{
        for (struct question *q = questions; q < questions + n; q++, hash++) {
                *hash = __builtin_expect(q->plain.key_length != 0, 1)
                            ? svc_short_key_hash(q->plain.key)
                            : hash_other(q, &queries[q - questions]);
                q->bucket = svc_lookup_bucket(directory, *hash);
        }
}

STAGE void fetch_entries(const struct svc_directory *directory, struct question questions[],
                         const uint64_t *hash, size_t n)
{
        for (struct question *q = questions; q < questions + n; q++, hash++) {
                // The last byte that will be read: of the address, of the SRV answer a line behind
                // it, or of the lists. Computed, as a branch on the type would be mispredicted.
                const size_t last = sizeof(struct svc_entry) + q->plain.key_length +
                                    sizeof(struct dns_payload) + DNS_RECORD_A_LENGTH - 1 +
                                    (size_t)LICTOR_CACHE_LINE * q->plain.ready;

                q->candidate = svc_lookup_candidate(directory, q->bucket, *hash);
                if (q->candidate == NULL)
                        continue;
                __builtin_prefetch(q->candidate);
                __builtin_prefetch((const uint8_t *)q->candidate + last / 2);
                __builtin_prefetch((const uint8_t *)q->candidate + last);
        }
}

// returns  the set of messages that are not answered yet.
STAGE uint32_t answer_ready(const struct dns_zone *zone, struct dns_message *restrict messages,
                            const struct question *restrict questions, size_t n)
{
        const uint16_t flags = dns_ready_flags(zone);
        struct dns_message *message = messages;
        uint32_t others = 0;

        for (const struct question *q = questions; q < questions + n; q++, message++) {
                const bool is_answered =
                    q->candidate != NULL && dns_plain_is_for(&q->plain, q->candidate) &&
                    dns_answer_ready(message, q->plain.end, dns_payload_of(q->candidate),
                                     q->plain.ready, flags);

                if (__builtin_expect(!is_answered, 0))
                        others |= 1u << (q - questions);
        }
        return others;
}

static void answer_other(const struct dns_env *env, const struct svc_directory *directory,
                         struct dns_message *message, const struct question *q,
                         const struct dns_query *query)
{
        struct svc_key key = {q->plain.key, q->plain.key_length, *env->key_hashes};
        const struct svc_entry *entry;

        if (query->action != DNS_LOOK_UP) {
                dns_respond(env, message, query);
                return;
        }
        if (key.length == 0) {
                key.bytes = dns_query_key(query);
                key.length = query->key_length;
        }
        entry = dns_policy_selector(env->policy, &env->client, query) != NULL
                    ? dns_find(env, query)
                    : svc_lookup_entry(directory, q->candidate, &key);
        // Long names, those with a tag and prepared queries have ready answers as well. The targets
        // in them are under the main domain.
        if (entry != NULL && q->plain.ready != DNS_NOT_READY && has_ready_answers(env) &&
            (q->plain.ready == DNS_READY_A || !query->alt_domain) &&
            dns_plain_has_envelope(message->data, query->end, message->length) &&
            dns_answer_ready(message, query->end, dns_payload_of(entry), q->plain.ready,
                             dns_ready_flags(env->zone)))
                return;
        dns_answer(env, message, query, entry);
}

static bool is_by_client(const struct dns_env *env)
{
        return env->sources != NULL && env->policy != NULL && env->policy->by_client;
}

STAGE void answer_others(struct dns_env env, const struct svc_directory *directory,
                         struct dns_message messages[], const struct question questions[],
                         struct dns_query queries[], uint64_t hashes[], uint32_t others)
{
        const bool by_client = is_by_client(&env);

        for (; others != 0; others &= others - 1) {
                const int i = __builtin_ctz(others);

                if (questions[i].plain.key_length != 0)
                        dns_plain_to_query(env.zone, &messages[i], &questions[i].plain,
                                           &queries[i]);
                if (by_client)
                        env.client = dns_policy_client(env.policy, env.sources[i], &queries[i]);
                env.key_hashes = &hashes[i];
                answer_other(&env, directory, &messages[i], &questions[i], &queries[i]);
                if (!dns_has_records(&messages[i]))
                        hashes[i] = 0;
        }
}

STAGE void respond_while_stale(struct dns_env env, struct dns_message messages[], uint64_t hashes[],
                               unsigned n)
{
        for (unsigned i = 0; i < n; i++) {
                struct dns_query query;

                hashes[i] = 0;
                env.key_hashes = &hashes[i];
                dns_parse(env.zone, &messages[i], &query);
                if (is_by_client(&env))
                        env.client = dns_policy_client(env.policy, env.sources[i], &query);
                dns_respond(&env, &messages[i], &query);
                if (!dns_has_records(&messages[i]))
                        hashes[i] = 0;
        }
}

void dns_respond_burst(const struct dns_env *env, struct dns_message messages[], unsigned n)
{
        struct question questions[SVC_BURST_MAX];
        struct dns_query queries[SVC_BURST_MAX];
        uint64_t own_hashes[SVC_BURST_MAX];
        uint64_t *const hashes = env->key_hashes != NULL ? env->key_hashes : own_hashes;
        const struct svc_directory *directory;
        uint32_t others;

        assert(n <= SVC_BURST_MAX);
        if (env->zone->stale && env->when_stale != DNS_STALE_ANSWER) {
                respond_while_stale(*env, messages, hashes, n);
                return;
        }
        others = parse_plain(env->zone, messages, questions, n);
        parse_others(env->zone, messages, questions, queries, others);
        directory = svc_lookup_begin(env->table);
        fetch_buckets(directory, questions, queries, hashes, n);
        fetch_entries(directory, questions, hashes, n);
        if (has_ready_answers(env) && !(is_by_client(env) && env->policy->has_tags))
                others = answer_ready(env->zone, messages, questions, n);
        else
                others = (uint32_t)((UINT64_C(1) << n) - 1);
        if (others != 0)
                answer_others(*env, directory, messages, questions, queries, hashes, others);
}
