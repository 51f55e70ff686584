#include "dataplane/dns/dns_burst.h"

#include <assert.h>

#include "dataplane/dns/auth/auth.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/dns/fast/dns_fast.h"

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

static bool is_current(const struct dns_env *env)
{
        return !env->zone->stale || env->when_stale == DNS_STALE_ANSWER;
}

// A burst on the general path. The lookups in each table go together, so that cache misses overlap.
struct general_burst {
        struct dns_env env; // for the message whose turn it is
        struct dns_random first, random;
        struct dns_message *messages;
        uint64_t *hashes;
        struct dns_query queries[SVC_BURST_MAX];
        struct dns_client clients[SVC_BURST_MAX];
};

static void turn_to(struct general_burst *b, size_t i)
{
        b->random = dns_random_of_message(b->first, i);
        b->env.key_hashes = &b->hashes[i];
        b->env.client = b->clients[i];
}

// returns  the messages that were for further zones.
__attribute__((noinline)) static uint32_t respond_for_zones(struct general_burst *b, uint32_t set)
{
        const struct svc_entry *nodes[SVC_BURST_MAX], **node = nodes;
        struct auth_question questions[SVC_BURST_MAX];
        struct svc_key keys[SVC_BURST_MAX];
        const struct auth_zone *last = NULL; // of a client in no view
        uint32_t taken = 0;
        unsigned count = 0;

        DNS_FOR_EACH(i, set) {
                b->env.client = b->clients[i];
                questions[i].zone = b->env.client.view == 0 ? last : NULL;
                if (!auth_begin(&b->env, &b->messages[i], &b->queries[i], &questions[i],
                                &keys[count]))
                        continue;
                last = b->env.client.view == 0 ? questions[i].zone : last;
                taken |= 1u << i;
                count++;
        }
        if (count == 0)
                return 0;
        svc_table_lookup_burst(b->env.auth->table, keys, nodes, count);
        for (unsigned k = 0; k < count; k++)
                if (nodes[k] != NULL)
                        __builtin_prefetch((const uint8_t *)nodes[k] + nodes[k]->size - 1);
        DNS_FOR_EACH(i, taken) {
                turn_to(b, i);
                auth_finish(&b->env, &b->messages[i], &b->queries[i], questions[i].zone,
                            &questions[i].name, *node++);
        }
        return taken;
}

static void respond_for_catalog(struct general_burst *b, uint32_t set)
{
        const struct svc_entry *entries[SVC_BURST_MAX], **entry = entries;
        struct svc_key keys[SVC_BURST_MAX];
        uint32_t looked_up = 0;
        unsigned count = 0;

        DNS_FOR_EACH(i, set) {
                const struct dns_query *query = &b->queries[i];

                if (query->action != DNS_LOOK_UP || !is_current(&b->env))
                        continue;
                b->hashes[i] = svc_key_hash(dns_query_key(query), query->key_length);
                if (dns_policy_selector(b->env.policy, &b->clients[i], query) != NULL)
                        continue;
                keys[count++] =
                    (struct svc_key){dns_query_key(query), query->key_length, b->hashes[i]};
                looked_up |= 1u << i;
        }
        if (count > 0)
                svc_table_lookup_burst(b->env.table, keys, entries, count);
        DNS_FOR_EACH(i, set) {
                turn_to(b, i);
                if ((looked_up >> i & 1) != 0)
                        dns_answer(&b->env, &b->messages[i], &b->queries[i], *entry++);
                else
                        dns_respond(&b->env, &b->messages[i], &b->queries[i]);
        }
}

__attribute__((noinline)) static void respond_generally(const struct dns_env *env,
                                                        struct dns_message messages[],
                                                        uint64_t hashes[], uint32_t set)
{
        struct general_burst b;

        b.env = *env;
        b.env.random = &b.random;
        b.first = *env->random;
        b.messages = messages;
        b.hashes = hashes;
        DNS_FOR_EACH(i, set) {
                dns_parse(env->zone, &messages[i], &b.queries[i]);
                b.clients[i] = dns_is_by_client(env)
                                   ? dns_policy_client(env->policy, env->sources[i], &b.queries[i])
                                   : env->client;
                hashes[i] = 0;
        }
        respond_for_catalog(&b, env->auth == NULL ? set : set ^ respond_for_zones(&b, set));
        DNS_FOR_EACH(i, set)
                if (!dns_has_records(&messages[i]))
                        hashes[i] = 0;
}

static bool has_fast_path(const struct dns_env *env)
{
        return env->transport == DNS_UDP && env->zone->has_fast_path && is_current(env) &&
               (env->origin.age_s <= DNS_STALE_AGE_S || !dns_tells_errors(env)) &&
               env->client.view == 0 && env->client.subset == 0;
}

void dns_respond_burst(const struct dns_env *env, struct dns_message messages[], unsigned n)
{
        uint64_t own_hashes[SVC_BURST_MAX];
        uint64_t *const hashes = env->key_hashes != NULL ? env->key_hashes : own_hashes;
        uint32_t left;

        assert(n <= SVC_BURST_MAX);
        left =
            has_fast_path(env) ? dns_fast_respond(env, messages, hashes, n) : dns_set_of_first(n);
        if (left != 0)
                respond_generally(env, messages, hashes, left);
        *env->random = dns_random_of_message(*env->random, n);
}
