// Other datacenters are copied from the first question for them on. Workers answer from a copy's
// table; what they hand over goes to a resolver of the copy's own.

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/dns/settings.h"
#include "control/agent/follow/follow_internal.h"
#include "control/base/bytes/ascii.h"

#define QUESTION_MS   4000u  /* how long a question waits for a new copy */
#define QUESTIONS_MAX 1024u  /* that wait for one */
#define KEPT_MIN_MS   10000u /* a copy that was used this recently stays */

static_assert(
    CONFIG_FOLLOW_DATACENTERS_MAX == DATACENTER_TABLES_MAX,
    "the datacenters that are configured, and those in follow_states(), are as many as tables");

struct question {
        struct dns_job job;
        STAILQ_ENTRY(question) entry;
        uint64_t until_ms;
        void (*done)(void *arg, const uint8_t *answer, size_t len); // NULL once cancelled
        void *arg;
        uint8_t data[];
};

struct other {
        struct datacenter_table table;
        struct follow_copy copy;
        struct dns_resolver *resolver;
        struct question_queue questions;
        unsigned question_count;
};

struct follow_copy *follow_datacenters_copy_at(const struct follow *follow, unsigned at)
{
        struct other *other = (struct other *)follow->others.open[at];

        return other != NULL ? &other->copy : NULL;
}

// --- Questions.

static void on_resolved(struct dns_job *job)
{
        struct question *question = (struct question *)job;
        bool is_answered = job->resolver != NULL && job->message.verdict == DNS_ANSWERED;

        if (question->done != NULL)
                question->done(question->arg, is_answered ? question->data : NULL,
                               job->message.length);
        free(question);
}

// Answer the questions that wait if the copy can; otherwise fail those that are due by a time.
static void serve(struct other *other, uint64_t by_ms)
{
        struct question *question;

        while ((question = STAILQ_FIRST(&other->questions)) != NULL &&
               (other->table.is_answering || question->until_ms <= by_ms)) {
                STAILQ_REMOVE_HEAD(&other->questions, entry);
                other->question_count--;
                if (other->table.is_answering)
                        dns_resolver_parse(other->resolver, &question->job);
                if (!other->table.is_answering || dns_resolver_answer(&question->job))
                        on_resolved(&question->job);
                else
                        dns_resolver_take(&question->job);
        }
}

static void fail_refused(struct follow *follow)
{
        struct question *question;

        while ((question = STAILQ_FIRST(&follow->refused)) != NULL) {
                STAILQ_REMOVE_HEAD(&follow->refused, entry);
                on_resolved(&question->job);
        }
}

// --- The mirror as a source of tables.

static void check_copy(struct datacenter_table *table)
{
        struct other *other = (struct other *)table;
        struct follow_state state;

        follow_copy_describe(&other->copy, &state);
        datacenter_table_set_answering(table, state.is_answering);
        serve(other, *state.stats.error != '\0' ? UINT64_MAX : uv_now(&table->all->agent->loop));
}

static void on_synced(void *copy)
{
        check_copy((void *)((char *)copy - offsetof(struct other, copy)));
}

static struct recursor_config recursors_of(const struct agent *agent)
{
        struct recursor_config recursors;

        agent_recursor_settings(agent->config, &recursors);
        recursors.log = agent->log;
        return recursors;
}

static bool start_copy(struct datacenter_table *table)
{
        struct other *other = (struct other *)table;
        struct agent *agent = table->all->agent;
        struct dns_resolver_config resolving = {.dataplane = table->plane,
                                                .publisher = table->publisher,
                                                .recursors = recursors_of(agent)};

        other->copy = (struct follow_copy){.follow = agent->follow, .store = table->store};
        STAILQ_INIT(&other->questions);
        follow_copy_start(&other->copy, table->name, on_synced);
        resolving.virtual_ips = virtual_ips_of(&other->copy);
        resolving.failover = follow_queries_failover(&other->copy);
        return dns_resolver_start(&agent->loop, &resolving, &other->resolver) >= 0;
}

static void stop_copy(struct datacenter_table *table)
{
        struct other *other = (struct other *)table;

        serve(other, UINT64_MAX);
        dns_resolver_stop(other->resolver);
        mirror_destroy(other->copy.mirror);
}

const struct datacenter_source follow_datacenters_source = {.size = sizeof(struct other),
                                                            .evict_after_ms = KEPT_MIN_MS,
                                                            .start = start_copy,
                                                            .stop = stop_copy,
                                                            .check = check_copy};

void follow_datacenters_tick(struct follow *follow)
{
        const struct config *config = follow->agent->config;
        const uint64_t idle_ms = config->dns.datacenter_idle_ms;
        const json_t *name;
        size_t n;

        fail_refused(follow);
        json_array_foreach(config->follow.datacenters, n, name)
        {
                if (follow->learned != NULL &&
                    strcmp(json_string_value(name), config->datacenter) != 0)
                        datacenter_tables_use(&follow->others, json_string_value(name));
        }
        datacenter_tables_tick(&follow->others, idle_ms > KEPT_MIN_MS ? idle_ms : KEPT_MIN_MS);
}

void follow_datacenters_configure(struct follow *follow)
{
        const struct recursor_config recursors = recursors_of(follow->agent);

        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                struct other *other = (struct other *)follow->others.open[i];

                if (other != NULL && (datacenter_table_configure(&other->table) < 0 ||
                                      dns_resolver_configure(other->resolver, &recursors) < 0))
                        datacenter_table_close(&other->table);
        }
}

void follow_datacenters_close(struct follow *follow)
{
        fail_refused(follow);
        datacenter_tables_close(&follow->others);
}

// --- For the resolver.

static void *ask(void *arg, const char *datacenter, enum dns_transport transport,
                 const struct dns_message *message,
                 void (*done)(void *done_arg, const uint8_t *answer, size_t len), void *done_arg)
{
        struct follow *follow = arg;
        struct question *question;
        struct other *other;
        char name[64] = "";

        text_put_lower((uint8_t *)name, datacenter);
        if (follow->learned == NULL || !config_follow_is_datacenter(name) ||
            (datacenter_tables_find(&follow->others, name) == NULL &&
             !remote_settings_lists(follow->datacenters, name)))
                return NULL;
        other = (struct other *)datacenter_tables_use(&follow->others, name);
        question = calloc(1, sizeof(*question) + message->capacity);
        if (question == NULL)
                return NULL;
        question->job = (struct dns_job){.message = {.data = question->data,
                                                     .length = message->length,
                                                     .capacity = message->capacity},
                                         .transport = transport,
                                         .done = on_resolved};
        memcpy(question->data, message->data, message->length);
        question->until_ms = uv_now(&follow->agent->loop) + QUESTION_MS;
        question->done = done;
        question->arg = done_arg;
        if (other == NULL || other->question_count == QUESTIONS_MAX) {
                STAILQ_INSERT_TAIL(&follow->refused, question, entry);
        } else {
                STAILQ_INSERT_TAIL(&other->questions, question, entry);
                other->question_count++;
        }
        follow_tick_soon(follow);
        return question;
}

static void cancel(void *take_call)
{
        struct question *question = take_call;

        question->done = NULL;
}

struct dns_elsewhere follow_datacenters_elsewhere(struct follow *follow)
{
        return (struct dns_elsewhere){.arg = follow, .ask = ask, .cancel = cancel};
}
