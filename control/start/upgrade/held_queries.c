// Questions that need servers reach a process that has stopped talking to them. It holds them
// until its successor can answer.

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "control/start/upgrade/upgrade_internal.h"
#include "lictor/bytes.h"

// Questions under way, so that they do not fill the channel.
#define WINDOW 64u

// A question's body begins with the room for its answer.
enum { HAS_SOURCE_AT = 2, SOURCE_AT = 3, QUERY_AT = 19 };
static_assert(sizeof(struct flat_address) == QUERY_AT - SOURCE_AT, "other releases read it");

struct held_question {
        TAILQ_ENTRY(held_question) link;
        struct held_queries *held_queries;
        bool is_sent;
        void (*done)(void *arg, const uint8_t *answer, size_t len);
        void *arg;
        struct upgrade_message message;
        uint8_t body[];
};

static void send_more(struct held_queries *held_queries)
{
        struct held_question *held = TAILQ_FIRST(&held_queries->questions);

        for (unsigned i = 0; i < WINDOW && held != NULL && held_queries->channel >= 0; i++) {
                if (!held->is_sent && channel_send(held_queries->channel, &held->message, NULL) < 0)
                        held_queries->channel = -1;
                held->is_sent = true;
                held = TAILQ_NEXT(held, link);
        }
}

static void *hold(void *arg, struct dns_job *job,
                  void (*done)(void *job, const uint8_t *answer, size_t len))
{
        const struct dns_message *query = &job->message;
        const size_t length = QUERY_AT + query->length;
        struct held_question *held =
            length <= UPGRADE_BODY_MAX ? malloc(sizeof(*held) + length) : NULL;
        struct held_queries *held_queries = arg;

        if (held == NULL)
                return NULL;
        *held = (struct held_question){.held_queries = held_queries, .done = done, .arg = job};
        held->message = (struct upgrade_message){.type = UPGRADE_QUESTION,
                                                 .number = ++held_queries->last_id,
                                                 .body = held->body,
                                                 .body_length = length};
        memcpy(held->message.name, job->transport == DNS_TCP ? "tcp" : "udp", sizeof("tcp"));
        store_be16(held->body, query->capacity);
        held->body[HAS_SOURCE_AT] = job->has_source;
        memcpy(held->body + SOURCE_AT, &job->source, sizeof(job->source));
        memcpy(held->body + QUERY_AT, query->data, query->length);
        TAILQ_INSERT_TAIL(&held_queries->questions, held, link);
        send_more(held_queries);
        return held;
}

static void forget(void *take_held)
{
        struct held_question *held = take_held;

        TAILQ_REMOVE(&held->held_queries->questions, held, link);
        free(held);
}

void held_queries_start(struct held_queries *held_queries, struct dns_resolver *resolver)
{
        TAILQ_INIT(&held_queries->questions);
        held_queries->channel = -1;
        dns_resolver_delegate(resolver, &(struct dns_held_queries){held_queries, hold, forget});
}

void held_queries_connect(struct held_queries *held_queries, int channel)
{
        for (struct held_question *held = TAILQ_FIRST(&held_queries->questions); held != NULL;
             held = TAILQ_NEXT(held, link))
                held->is_sent = false;
        held_queries->channel = channel;
        send_more(held_queries);
}

void held_queries_take_answer(struct held_queries *held_queries,
                              const struct upgrade_message *message)
{
        struct held_question *held = TAILQ_FIRST(&held_queries->questions);

        while (held != NULL && held->message.number != message->number)
                held = TAILQ_NEXT(held, link);
        if (held == NULL)
                return;
        TAILQ_REMOVE(&held_queries->questions, held, link);
        send_more(held_queries);
        held->done(held->arg, message->body, message->body_length);
        free(held);
}

struct held_queries_job {
        struct dns_job job;
        const int *channel;
        uint32_t id;
        uint8_t buffer[UPGRADE_BODY_MAX];
};

static void on_resolved(struct dns_job *done)
{
        struct held_queries_job *job = (struct held_queries_job *)done;
        const struct upgrade_message answer = {
            .type = UPGRADE_ANSWER,
            .number = job->id,
            .body = job->buffer,
            .body_length = done->message.verdict == DNS_ANSWERED ? done->message.length : 0};

        if (*job->channel >= 0)
                (void)channel_send(*job->channel, &answer, NULL);
        free(job);
}

void held_queries_answer(struct dns_resolver *resolver, const int *channel,
                         const struct upgrade_message *question)
{
        struct held_queries_job *job =
            question->body_length >= QUERY_AT ? calloc(1, sizeof(*job)) : NULL;
        const uint8_t *body = question->body;

        if (job == NULL)
                return;
        job->channel = channel;
        job->id = question->number;
        job->job.message =
            (struct dns_message){.data = job->buffer,
                                 .length = (uint16_t)(question->body_length - QUERY_AT),
                                 .capacity = load_be16(body)};
        memcpy(job->buffer, body + QUERY_AT, job->job.message.length);
        job->job.transport = strcmp(question->name, "tcp") == 0 ? DNS_TCP : DNS_UDP;
        job->job.has_source = body[HAS_SOURCE_AT] != 0;
        memcpy(&job->job.source, body + SOURCE_AT, sizeof(job->job.source));
        job->job.done = on_resolved;
        dns_resolver_parse(resolver, &job->job);
        if (dns_resolver_answer(&job->job))
                on_resolved(&job->job);
        else
                dns_resolver_take(&job->job);
}
