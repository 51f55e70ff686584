#include "bench/counted/trial.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "lictor/bytes.h"

#define DNS_HEADER_BYTES 12u
#define SAMPLE_MAX       256u
#define SAMPLE_BYTES     4096u
#define NAP_US           20u
#define DRAIN_BURSTS     8u
#define CREDIT_MAX       (2.0 * TRANSPORT_BURST)
// Questions stay unsent after so many times the trial's length, plus the generator's longest stall.
#define OVERTIME 1.01

struct sample {
        size_t question;
        uint16_t length;
        uint8_t bytes[SAMPLE_BYTES];
};

// Times count from the trial's beginning.
struct trial {
        struct generator *g;
        const struct trial_plan *plan;
        uint64_t began_ns, ended_ns, answered_ns, given_up_ns;
        uint64_t blocked_ns, stall_ns, silence_ns;
        uint64_t planned, given_up, beats, empty, rcodes[16];
        double interval_ns, credit;
        size_t first_question;
        uint64_t sample_step, next_sample;
        unsigned sample_count;
        struct sample *samples;
};

static uint64_t elapsed_ns(const struct trial *t)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec - t->began_ns;
}

// A full store keeps every other sample, so that they stay spread over the whole trial.
static void keep_sample(struct trial *t, const struct reply *reply, uint64_t number)
{
        struct sample *sample;

        if (t->sample_count == SAMPLE_MAX) {
                t->sample_count /= 2;
                t->sample_step = 2 * t->sample_step + 1;
                for (unsigned i = 1; i < t->sample_count; i++) {
                        const struct sample *kept = &t->samples[2 * i];

                        memcpy(&t->samples[i], kept, offsetof(struct sample, bytes) + kept->length);
                }
        }
        sample = &t->samples[t->sample_count++];
        sample->question = (t->first_question + number) % t->g->questions.count;
        sample->length = reply->length;
        memcpy(sample->bytes, reply->bytes, reply->length);
        t->next_sample = t->g->ledger.answered + t->sample_step;
}

static void count_reply(struct trial *t, const struct reply *reply, uint64_t now_ns)
{
        const uint8_t *message = reply->bytes + reply->payload_offset;
        struct ledger *ledger = &t->g->ledger;
        uint64_t number, due_ns;

        if (reply->length < reply->payload_offset + DNS_HEADER_BYTES || (message[2] & 0x80) == 0 ||
            !ledger_note_answer(ledger, (struct ledger_tag){reply->client, load_be16(message)},
                                &number))
                return;
        due_ns = (uint64_t)((double)number * t->interval_ns);
        ledger_note_latency(ledger, now_ns - MIN(due_ns, now_ns));
        t->rcodes[message[3] & 15]++;
        t->empty += ((message[3] & 15) | load_be16(message + 6)) == 0;
        t->silence_ns = MAX(t->silence_ns, now_ns - t->answered_ns);
        t->answered_ns = now_ns;
        if (ledger->answered >= t->next_sample && reply->length <= SAMPLE_BYTES)
                keep_sample(t, reply, number);
}

// More is received in a turn than is sent, so that answers do not pile up at this end.
static void collect(struct trial *t)
{
        struct transport *transport = t->g->transport;
        struct reply replies[TRANSPORT_BURST];
        unsigned count = TRANSPORT_BURST;

        if (t->g->naps)
                usleep(NAP_US);
        for (unsigned burst = 0; burst < DRAIN_BURSTS && count > TRANSPORT_BURST / 2; burst++) {
                uint64_t now_ns;

                count = transport->receive(transport, replies);
                now_ns = count > 0 ? elapsed_ns(t) : 0;
                for (unsigned i = 0; i < count; i++)
                        count_reply(t, &replies[i], now_ns);
        }
}

// returns  whether there was room for them all.
static bool ask(struct trial *t, unsigned count)
{
        struct generator *g = t->g;
        struct parcel parcels[TRANSPORT_BURST];
        struct ledger_tag tag = g->ledger.next;
        size_t question = g->next_question;
        unsigned sent;

        for (unsigned i = 0; i < count; i++, tag = ledger_after(&g->ledger, tag)) {
                parcels[i] = (struct parcel){&g->questions.datagrams[question], tag, true};
                question = question + 1 < g->questions.count ? question + 1 : 0;
        }
        sent = g->transport->send(g->transport, parcels, count);
        ledger_note_sent(&g->ledger, sent);
        g->next_question = (g->next_question + sent) % g->questions.count;
        t->credit -= sent;
        return sent == count;
}

static unsigned count_due(const struct trial *t, uint64_t now_ns)
{
        const uint64_t due = MIN((uint64_t)((double)now_ns / t->interval_ns) + 1, t->planned);

        return (unsigned)MIN(MIN(due - t->g->ledger.sent, (uint64_t)t->credit), TRANSPORT_BURST);
}

// Lost questions must not close it for good.
static bool is_window_open(struct trial *t, unsigned count, uint64_t now_ns)
{
        const uint64_t open = t->g->ledger.sent - t->g->ledger.answered;

        if (t->plan->window == 0 || (double)(open + count) <= t->plan->window + (double)t->given_up)
                return true;
        if (now_ns > MAX(t->answered_ns, t->given_up_ns) + (uint64_t)(t->plan->patience_s * 1e9)) {
                t->given_up = open;
                t->given_up_ns = now_ns;
        }
        return false;
}

static void renew_checks(struct trial *t, uint64_t now_ns)
{
        const uint64_t due = (uint64_t)((double)now_ns / 1e9 * t->plan->beat_rate);

        if (t->g->heartbeats != NULL && due > t->beats)
                t->beats += heartbeats_send(t->g->heartbeats, t->g->transport,
                                            (unsigned)MIN(due - t->beats, TRANSPORT_BURST));
}

static void offer_load(struct trial *t)
{
        const uint64_t end_ns = (uint64_t)(t->plan->seconds * OVERTIME * 1e9);
        uint64_t last_ns = 0;
        bool was_blocked = false;

        for (; t->g->ledger.sent < t->planned && !t->g->must_stop; collect(t)) {
                const uint64_t now_ns = elapsed_ns(t), turn_ns = now_ns - last_ns;
                unsigned count;

                last_ns = now_ns;
                t->stall_ns = MAX(t->stall_ns, turn_ns);
                t->blocked_ns += was_blocked ? turn_ns : 0;
                if (now_ns >= end_ns + t->stall_ns)
                        break;
                t->credit =
                    MIN(t->credit + (double)turn_ns / 1e9 * t->plan->catch_up_rate, CREDIT_MAX);
                renew_checks(t, now_ns);
                count = count_due(t, now_ns);
                was_blocked = count > 0 && !(is_window_open(t, count, now_ns) && ask(t, count));
        }
        t->ended_ns = elapsed_ns(t);
}

static void await_answers(struct trial *t)
{
        const struct ledger *ledger = &t->g->ledger;
        const uint64_t patience_ns = (uint64_t)(t->plan->patience_s * 1e9);

        // The clock is read first: after a stall here, what came meanwhile still counts.
        for (bool is_late = false; ledger->answered < ledger->sent && !is_late;) {
                const uint64_t now_ns = elapsed_ns(t);

                collect(t);
                is_late = now_ns > MAX(t->ended_ns, t->answered_ns) + patience_ns;
        }
        if (t->ended_ns > t->answered_ns)
                t->silence_ns = MAX(t->silence_ns, t->ended_ns - t->answered_ns);
}

static void print_samples(const struct trial *t)
{
        for (const struct sample *s = t->samples; s < t->samples + t->sample_count; s++) {
                printf("%s[%zu, \"", s > t->samples ? ", " : "", s->question);
                for (unsigned i = 0; i < s->length; i++)
                        printf("%02x", s->bytes[i]);
                printf("\"]");
        }
}

static void print_result(const struct trial *t, uint64_t overruns)
{
        static const double percentiles[] = {10,   25,   50,   75,    90,    95,     98, 99,
                                             99.5, 99.8, 99.9, 99.95, 99.99, 99.999, 100};
        const struct ledger *ledger = &t->g->ledger;
        const int error = t->g->transport->error;

        printf("{\"planned\": %" PRIu64 ", \"sent\": %" PRIu64 ", \"answered\": %" PRIu64
               ", \"empty\": %" PRIu64 ", \"overruns\": %" PRIu64 ", \"heartbeats\": %" PRIu64
               ", \"seconds\": %.6f, \"blocked_s\": %.6f, \"stall_ms\": %.3f, \"silence_ms\": %.3f"
               ", \"error\": \"%s\", \"rcodes\": [",
               t->planned, ledger->sent, ledger->answered, t->empty, overruns, t->beats,
               (double)t->ended_ns / 1e9, (double)t->blocked_ns / 1e9, (double)t->stall_ns / 1e6,
               (double)t->silence_ns / 1e6, error != 0 ? strerror(error) : "");
        for (size_t i = 0; i < ARRAY_LEN(t->rcodes); i++)
                printf("%s%" PRIu64, i > 0 ? ", " : "", t->rcodes[i]);
        printf("], \"latency_us\": {");
        for (size_t i = 0; i < ARRAY_LEN(percentiles); i++)
                printf("%s\"%g\": %.1f", i > 0 ? ", " : "", percentiles[i],
                       (double)ledger_percentile_ns(ledger, percentiles[i] / 100) / 1e3);
        printf("}, \"samples\": [");
        print_samples(t);
        printf("]}\n");
        fflush(stdout);
}

void trial_run(struct generator *g, const struct trial_plan *plan)
{
        static struct sample samples[SAMPLE_MAX];
        const uint64_t overruns = g->transport->overruns(g->transport);
        struct trial t = {.g = g,
                          .plan = plan,
                          .planned = (uint64_t)MAX(plan->rate * plan->seconds, 1),
                          .interval_ns = 1e9 / plan->rate,
                          .credit = 1,
                          .first_question = g->next_question,
                          .samples = samples};

        memset(samples, 0, sizeof(samples)); // no page faults during the trial
        g->transport->error = 0;
        ledger_begin(&g->ledger);
        t.began_ns = elapsed_ns(&t);
        offer_load(&t);
        await_answers(&t);
        print_result(&t, g->transport->overruns(g->transport) - overruns);
}
