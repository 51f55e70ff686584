#include "dataplane/worker/burst.h"

#include <assert.h>

#include "dataplane/packet/trunk.h"

#include "dataplane/capture/dissect.h"
#include "dataplane/dns/dns_wire.h"

// NOLINTNEXTLINE(misc-redundant-expression): two limits that happen to be equal
static_assert(PORT_BURST_MAX <= SVC_BURST_MAX, "a received burst is answered at once");
static_assert(sizeof(struct port_packet) == 32, "two descriptors share a cache line");

// A loop over a burst: all that it calls is inline, and it has the registers to itself.
#define STAGE __attribute__((flatten, noinline)) static

void burst_count_message(const struct dns_message *message, struct runtime_counters *counters)
{
        if (message->verdict == DNS_ANSWERED) {
                counter_add(&counters->answered, 1);
                counter_add(&counters->answered_by_rcode[message->rcode & 15], 1);
        } else if (message->verdict != DNS_PUNT) {
                counter_add(&counters->dns_dropped[message->verdict], 1);
        }
}

// Write an answer's headers; its message is not read again when both checksums are known.
static void finish_frame(struct port_packet *packet, const struct frame_info *info,
                         const struct frame_host *host, const struct dns_message *message,
                         bool fills_checksums)
{
        if (message->sum_change != 0 && info->sum_known && !fills_checksums)
                packet->length = frame_finish_changed(host, packet->data, info, message->length,
                                                      message->sum_change);
        else
                burst_finish_frame(packet, info, host, message->length, fills_checksums);
}

__attribute__((noinline)) void burst_finish_frame(struct port_packet *packet,
                                                  const struct frame_info *info,
                                                  const struct frame_host *host,
                                                  uint16_t message_length, bool fills_checksums)
{
        packet->length =
            frame_finish_answer(host, packet->data, info, message_length, fills_checksums);
        if (!fills_checksums)
                return;
        packet->l2_length = (uint8_t)info->l2_length;
        packet->l3_length = (uint8_t)info->l3_length;
        packet->ip_version = info->ip_version;
}

// The frames of a burst that the classifier drops or leaves to the kernel.
struct leftovers {
        struct handler *handlers; // which are offered them first
        uint32_t set;
        uint8_t verdicts[PORT_BURST_MAX];
        uint8_t hosts[PORT_BURST_MAX]; // on a trunk
};

// Decide the fate of a frame that holds no query.
static void settle_frame(struct burst *b, unsigned i, enum frame_verdict verdict,
                         struct runtime_counters *counters)
{
        counter_add(&counters->frames[verdict], 1);
        if (verdict == FRAME_REPLY) {
                b->packets[i].length = b->infos[i].frame_length;
                b->fates[i] = BURST_SEND;
                b->send_count++;
        } else if (verdict == FRAME_CONFLICT) {
                b->fates[i] = BURST_CONFLICT;
        } else {
                b->fates[i] = verdict == FRAME_EXCEPTION ? BURST_EXCEPTION : BURST_DROP;
                b->drop_reasons[i] = (uint8_t)(DROP_FRAME + verdict);
        }
}

// returns  the frames that no handler takes.
static uint32_t offer(struct burst *b, const struct frame_host *host, struct handler *handlers,
                      uint32_t set)
{
        for (struct handler *h = handlers; h != NULL && set != 0; h = h->next)
                set &= ~h->take(h, host, b, set);
        return set;
}

// Each frame is offered with the host of its VLAN.
static uint32_t offer_by_vlan(struct burst *b, const struct trunk *trunk,
                              const struct leftovers *leftovers)
{
        uint32_t left = 0;

        for (uint32_t set = leftovers->set; set != 0; set &= set - 1) {
                const int i = __builtin_ctz(set);

                left |= offer(b, &trunk->hosts[leftovers->hosts[i]], leftovers->handlers, 1u << i);
        }
        return left;
}

static void settle_leftovers(struct burst *b, const struct frame_host *host,
                             const struct leftovers *leftovers, struct runtime_counters *counters)
{
        const uint32_t left = host->trunk != NULL
                                  ? offer_by_vlan(b, host->trunk, leftovers)
                                  : offer(b, host, leftovers->handlers, leftovers->set);

        for (uint32_t set = leftovers->set; set != 0; set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);

                if ((left >> i & 1) != 0)
                        settle_frame(b, i, leftovers->verdicts[i], counters);
                else
                        b->send_count += b->fates[i] == BURST_SEND;
        }
}

// Classify a frame that is no plain query. returns  whether it holds a query all the same.
STAGE bool classify_other(struct burst *b, unsigned i, const struct frame_host *host,
                          struct leftovers *leftovers, struct runtime_counters *counters)
{
        struct port_packet *p = &b->packets[i];
        struct frame_info *info = &b->infos[i];
        const struct trunk *trunk = host->trunk;
        enum frame_verdict verdict = FRAME_DNS;

        if (trunk != NULL) {
                host = trunk_admit(trunk, p->data, p->length, &verdict);
                if (host == NULL) {
                        settle_frame(b, i, verdict, counters);
                        return false;
                }
                leftovers->hosts[i] = (uint8_t)(host - trunk->hosts);
        }
        for (struct handler *h = leftovers->handlers; h != NULL; h = h->next) {
                if (h->absorb == NULL ||
                    !frame_classify_plain(host, h->udp_port, p->data, p->length, p->capacity,
                                          p->checksums, info))
                        continue;
                h->absorb(h, p->data + info->message_offset, info->message_length);
                b->fates[i] = BURST_DROP;
                return false;
        }
        verdict = frame_classify_any(host, p->data, p->length, p->capacity, p->checksums, info);
        if (verdict == FRAME_REPLY || verdict == FRAME_CONFLICT) {
                settle_frame(b, i, verdict, counters);
        } else if (verdict != FRAME_DNS) {
                leftovers->set |= 1u << i;
                leftovers->verdicts[i] = (uint8_t)verdict;
        }
        return verdict == FRAME_DNS;
}

// The DNS messages of a burst.
struct queries {
        struct dns_message messages[PORT_BURST_MAX];
        uint64_t hashes[PORT_BURST_MAX];             // of their names; only for a guard
        struct flat_address sources[PORT_BURST_MAX]; // only for a guard or a policy
        uint8_t owners[PORT_BURST_MAX];              // their packets
        unsigned count;
};

static inline void add_query(struct queries *q, size_t m, unsigned owner, uint8_t *frame,
                             struct frame_info info, bool with_source)
{
        if (with_source)
                q->sources[m] = port_frame_source(frame, &info);
        q->messages[m] = (struct dns_message){
            .data = frame + info.message_offset,
            .length = info.message_length,
            .capacity = info.message_max,
        };
        q->owners[m] = (uint8_t)owner;
}

// Out of line, so that a plain frame's info stays in registers: reading it back stalls.
STAGE void add_other_query(struct queries *q, size_t m, const struct burst *b, unsigned i)
{
        add_query(q, m, i, b->packets[i].data, b->infos[i], true);
}

static inline void classify_all(struct burst *b, const struct frame_host *host, struct queries *q,
                                bool with_sources, bool is_trunk, struct leftovers *leftovers,
                                struct runtime_counters *counters)
{
        unsigned message_count = 0;

        for (unsigned i = 0; i < b->count; i++) {
                struct port_packet *p = &b->packets[i];
                struct frame_info *info = &b->infos[i];
                const bool is_plain =
                    is_trunk ? trunk_classify_plain(host->trunk, p->data, p->length, p->capacity,
                                                    p->checksums, info)
                             : frame_classify_plain(host, host->dns_port, p->data, p->length,
                                                    p->capacity, p->checksums, info);

                if (__builtin_expect(is_plain, 1))
                        add_query(q, message_count++, i, p->data, *info, with_sources);
                else if (classify_other(b, i, host, leftovers, counters))
                        add_other_query(q, message_count++, b, i);
        }
        counter_add(&counters->frames[FRAME_DNS], message_count);
        q->count = message_count;
}

STAGE void classify_trunk(struct burst *b, const struct frame_host *host, struct queries *q,
                          bool with_sources, struct leftovers *leftovers,
                          struct runtime_counters *counters)
{
        classify_all(b, host, q, with_sources, true, leftovers, counters);
}

// The loop is compiled three times, so that VLANs and sources cost nothing where there are none.
STAGE void classify(struct burst *b, const struct frame_host *host, struct queries *q,
                    bool with_sources, struct leftovers *leftovers,
                    struct runtime_counters *counters)
{
        if (with_sources)
                classify_all(b, host, q, true, false, leftovers, counters);
        else
                classify_all(b, host, q, false, false, leftovers, counters);
}

#define SWAP(a, b)                                                                                 \
        do {                                                                                       \
                const __typeof__(a) kept = (a);                                                    \
                (a) = (b);                                                                         \
                (b) = kept;                                                                        \
        } while (0)

// Those that the guard turns away are moved to the end, out of the responder's sight.
__attribute__((noinline)) static void respond_guarded(struct burst *b, struct dns_env *env,
                                                      struct guard *guard, struct queries *q,
                                                      struct runtime_counters *counters)
{
        struct dns_message *messages = q->messages;
        struct guard_tickets tickets;
        const unsigned n = q->count;
        unsigned admitted = n;
        struct guard_released released;

        for (uint32_t set = guard_admit_burst(guard, messages, q->sources, &tickets, n);
             set != 0;) {
                const unsigned last = 31 - (unsigned)__builtin_clz(set);
                const struct guard_ticket ticket = guard_tickets_get(&tickets, last);

                set ^= 1u << last;
                admitted--;
                SWAP(messages[last], messages[admitted]);
                SWAP(q->owners[last], q->owners[admitted]);
                SWAP(q->sources[last], q->sources[admitted]);
                guard_tickets_set(&tickets, last, guard_tickets_get(&tickets, admitted));
                guard_tickets_set(&tickets, admitted, ticket);
                q->hashes[admitted] = 0;
        }
        env->key_hashes = q->hashes;
        dns_respond_burst(env, messages, admitted);
        released = guard_release_burst(guard, messages, &tickets, q->hashes, n);
        counter_add(&counters->guard_truncated, released.truncated);
        for (; released.punted != 0; released.punted &= released.punted - 1) {
                const unsigned m = (unsigned)__builtin_ctz(released.punted);

                // The slow path gets the query as the guard has left it.
                b->infos[q->owners[m]].message_length = messages[m].length;
                b->infos[q->owners[m]].message_max = messages[m].capacity;
                b->tickets[q->owners[m]] = guard_tickets_get(&tickets, m);
        }
}

static bool needs_sources(const struct dns_env *env, const struct guard *guard)
{
        return guard != NULL || (env->policy != NULL && env->policy->by_client);
}

static void respond(struct burst *b, const struct dns_env *env, struct guard *guard,
                    struct queries *q, struct runtime_counters *counters)
{
        struct dns_env sourced;

        if (!needs_sources(env, guard)) {
                dns_respond_burst(env, q->messages, q->count);
                return;
        }
        sourced = *env;
        sourced.sources = q->sources;
        if (guard != NULL)
                respond_guarded(b, &sourced, guard, q, counters);
        else
                dns_respond_burst(&sourced, q->messages, q->count);
}

static enum burst_fate fate_of(const struct dns_message *message)
{
        if (message->verdict == DNS_ANSWERED)
                return BURST_SEND;
        return message->verdict == DNS_PUNT ? BURST_PUNT : BURST_DROP;
}

// An answer repeats its question, so either will do.
static enum counted_type type_of(const struct dns_message *message)
{
        unsigned at = DNS_HEADER_LENGTH;

        while (at < message->length && message->data[at] != 0)
                at += message->data[at] + 1u;
        if (at + 3 > message->length)
                return COUNTED_OTHER;
        switch (load_be16(message->data + at + 1)) {
        case DNS_TYPE_A:
                return COUNTED_A;
        case DNS_TYPE_AAAA:
                return COUNTED_AAAA;
        case DNS_TYPE_SRV:
                return COUNTED_SRV;
        case DNS_TYPE_PTR:
                return COUNTED_PTR;
        case DNS_TYPE_TXT:
                return COUNTED_TXT;
        case DNS_TYPE_NAPTR:
                return COUNTED_NAPTR;
        default:
                return COUNTED_OTHER;
        }
}

// One question stands for its burst. It is drawn by a hash, since resolvers ask A and AAAA in turn.
static void sample_type(const struct dns_message messages[], unsigned n,
                        struct runtime_counters *counters)
{
        const uint64_t draw = (counters->answered * UINT64_C(0x9e3779b97f4a7c15)) >> 32;
        const struct dns_message *message = &messages[draw * n >> 32];

        if (n > 0 && (message->verdict == DNS_ANSWERED || message->verdict == DNS_PUNT))
                counter_add(&counters->asked_by_type[type_of(message)], n);
}

// Nearly all are answers without error, so these are counted once a burst.
static void count_messages(const struct dns_message messages[], unsigned n,
                           struct runtime_counters *counters)
{
        unsigned plain = 0;

        for (unsigned m = 0; m < n; m++) {
                if (messages[m].verdict == DNS_ANSWERED && messages[m].rcode == 0)
                        plain++;
                else
                        burst_count_message(&messages[m], counters);
        }
        counter_add(&counters->answered, plain);
        counter_add(&counters->answered_by_rcode[0], plain);
        sample_type(messages, n, counters);
}

STAGE void finish(struct burst *b, const struct frame_host *host,
                  const struct dns_message messages[], const uint8_t owners[], size_t n,
                  bool fills_checksums)
{
        b->send_count += (unsigned)n;
        for (size_t m = 0; m < n; m++) {
                const size_t i = owners[m];
                const enum burst_fate fate = fate_of(&messages[m]);

                b->fates[i] = (uint8_t)fate;
                if (fate == BURST_SEND) {
                        finish_frame(&b->packets[i], &b->infos[i], host, &messages[m],
                                     fills_checksums);
                } else {
                        b->drop_reasons[i] = messages[m].verdict;
                        b->send_count--;
                }
        }
}

void burst_answer_frames(struct burst *b, const struct frame_host *host, const struct dns_env *env,
                         bool fills_checksums, struct runtime_counters *counters)
{
        burst_serve_frames(b, host, env, fills_checksums, NULL, NULL, counters);
}

void burst_serve_frames(struct burst *b, const struct frame_host *host, const struct dns_env *env,
                        bool fills_checksums, struct handler *handlers, struct guard *guard,
                        struct runtime_counters *counters)
{
        struct leftovers leftovers = {.handlers = handlers};
        struct queries q;

        b->send_count = 0;
        (host->trunk != NULL ? classify_trunk : classify)(b, host, &q, needs_sources(env, guard),
                                                          &leftovers, counters);
        settle_leftovers(b, host, &leftovers, counters);
        if (q.count == 0)
                return;
        respond(b, env, guard, &q, counters);
        count_messages(q.messages, q.count, counters);
        finish(b, host, q.messages, q.owners, q.count, fills_checksums);
}

void burst_answer_datagrams(struct burst *b, const struct port_queue *queue,
                            const struct dns_env *env, struct guard *guard,
                            struct runtime_counters *counters)
{
        const unsigned n = b->count;
        struct queries q;

        b->send_count = 0;
        if (n == 0)
                return;
        q.count = n;
        for (unsigned i = 0; i < n; i++) {
                q.messages[i] = (struct dns_message){
                    .data = b->packets[i].data,
                    .length = b->packets[i].length,
                    .capacity = b->packets[i].capacity,
                };
                if (needs_sources(env, guard))
                        q.sources[i] = port_operations(queue)->source(&b->packets[i]);
                b->infos[i].message_max = b->packets[i].capacity;
                q.owners[i] = (uint8_t)i;
        }
        respond(b, env, guard, &q, counters);
        count_messages(q.messages, n, counters);
        for (unsigned m = 0; m < n; m++) {
                b->fates[q.owners[m]] = (uint8_t)fate_of(&q.messages[m]);
                b->drop_reasons[q.owners[m]] = q.messages[m].verdict;
                b->packets[q.owners[m]].length = q.messages[m].length;
                b->send_count += q.messages[m].verdict == DNS_ANSWERED;
        }
}
