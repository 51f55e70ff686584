// Other datacenters are copied from the first question for them on. Workers answer from a copy's
// table; what they hand over goes to a resolver of the copy's own.

#include <stdlib.h>
#include <string.h>

#include "control/agent/dns/settings.h"
#include "control/agent/follow/follow_internal.h"
#include "control/base/bytes/ascii.h"
#include "dataplane/plane/plane.h"

#define QUESTION_MS   4000u  /* how long a question waits for a new copy */
#define QUESTIONS_MAX 1024u  /* that wait for one */
#define KEPT_MIN_MS   10000u /* a copy that was used this recently stays */

struct question {
        struct dns_job job;
        STAILQ_ENTRY(question) entry;
        uint64_t until_ms;
        void (*done)(void *arg, const uint8_t *answer, size_t len); // NULL once cancelled
        void *arg;
        uint8_t data[];
};

struct other {
        struct follow_copy copy;
        struct lictor_dataplane *plane;
        struct publisher *publisher;
        struct dns_resolver *resolver;
        bool is_answering;
        uint64_t used_ms;
        struct question_queue questions;
        unsigned question_count;
};

struct follow_copy *follow_datacenters_copy_at(const struct follow *follow, unsigned at)
{
        return follow->others[at] != NULL ? &follow->others[at]->copy : NULL;
}

static void publish(const struct follow *follow)
{
        struct lictor_dataplane *planes[CONFIG_FOLLOW_DATACENTERS_MAX];
        unsigned count = 0;

        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                if (follow->others[i] != NULL && follow->others[i]->is_answering)
                        planes[count++] = follow->others[i]->plane;
        }
        // A closed plane must not stay a peer.
        if (plane_set_peers(follow->agent->dataplane, planes, count) < 0)
                plane_set_peers(follow->agent->dataplane, NULL, 0);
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
               (other->is_answering || question->until_ms <= by_ms)) {
                STAILQ_REMOVE_HEAD(&other->questions, entry);
                other->question_count--;
                if (other->is_answering)
                        dns_resolver_parse(other->resolver, &question->job);
                if (!other->is_answering || dns_resolver_answer(&question->job))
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

static void check_copy(void *arg)
{
        struct other *other = arg;
        struct follow *follow = other->copy.follow;
        struct follow_state state;

        follow_copy_describe(&other->copy, &state);
        if (state.is_answering != other->is_answering) {
                other->is_answering = state.is_answering;
                publish(follow);
        }
        serve(other, *state.stats.error != '\0' ? UINT64_MAX : uv_now(&follow->agent->loop));
}

// --- Copies.

static void get_settings(const struct other *other, struct publisher_config *zone,
                         struct recursor_config *recursors)
{
        const struct agent *agent = other->copy.follow->agent;

        agent_publisher_settings(agent->config, zone);
        zone->zone.datacenter = other->copy.source.datacenter;
        zone->is_wan = agent->config->translate_wan_addresses;
        agent_recursor_settings(agent->config, recursors);
        recursors->log = agent->log;
}

static void close_at(struct follow *follow, unsigned at)
{
        struct other *other = follow->others[at];

        if (other == NULL)
                return;
        follow->others[at] = NULL;
        publish(follow);
        other->is_answering = false;
        serve(other, UINT64_MAX);
        dns_resolver_stop(other->resolver);
        mirror_destroy(other->copy.mirror);
        if (other->publisher != NULL)
                publisher_destroy(other->publisher);
        if (other->plane != NULL)
                lictor_dataplane_destroy(other->plane);
        store_destroy(other->copy.store);
        free(other);
}

static void open_at(struct follow *follow, unsigned at, const char *name)
{
        struct other *other = calloc(1, sizeof(*other));
        struct dns_resolver_config resolving = {.dataplane = NULL};
        struct publisher_config settings;
        int ret;

        if (other == NULL)
                return;
        follow->others[at] = other;
        other->copy = (struct follow_copy){.follow = follow, .store = store_create()};
        STAILQ_INIT(&other->questions);
        follow_copy_start(&other->copy, name, check_copy);
        get_settings(other, &settings, &resolving.recursors);
        ret = plane_create(&settings.zone, &other->plane);
        if (ret == 0)
                ret =
                    publisher_create(other->copy.store, other->plane, &settings, &other->publisher);
        resolving.dataplane = other->plane;
        resolving.publisher = other->publisher;
        resolving.virtual_ips = virtual_ips_of(&other->copy);
        resolving.failover = follow_queries_failover(&other->copy);
        if (ret < 0 || dns_resolver_start(&follow->agent->loop, &resolving, &other->resolver) < 0)
                close_at(follow, at);
}

static uint64_t used_ms_at(const struct follow *follow, unsigned at)
{
        return follow->others[at] != NULL ? follow->others[at]->used_ms : 0;
}

static struct other *find(const struct follow *follow, const char *name)
{
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                struct other *other = follow->others[i];

                if (other != NULL && strcmp(other->copy.source.datacenter, name) == 0)
                        return other;
        }
        return NULL;
}

// Find a datacenter's copy, or open one in place of the least recently used. returns  or NULL.
static struct other *use(struct follow *follow, const char *name)
{
        uint64_t now_ms = uv_now(&follow->agent->loop);
        struct other *other = find(follow, name);
        unsigned at = 0;

        for (unsigned i = 1; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                if (used_ms_at(follow, i) < used_ms_at(follow, at))
                        at = i;
        }
        if (other == NULL &&
            (follow->others[at] == NULL || now_ms - used_ms_at(follow, at) > KEPT_MIN_MS)) {
                close_at(follow, at);
                open_at(follow, at, name);
                other = follow->others[at];
        }
        if (other != NULL)
                other->used_ms = now_ms;
        return other;
}

void follow_datacenters_tick(struct follow *follow)
{
        const struct config *config = follow->agent->config;
        uint64_t now_ms = uv_now(&follow->agent->loop), idle_ms = config->dns.datacenter_idle_ms;
        const json_t *name;
        size_t n;

        fail_refused(follow);
        json_array_foreach(config->follow.datacenters, n, name)
        {
                if (follow->learned != NULL &&
                    strcmp(json_string_value(name), config->datacenter) != 0)
                        use(follow, json_string_value(name));
        }
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                struct other *other = follow->others[i];

                if (other == NULL)
                        continue;
                if (plane_take_used(other->plane))
                        other->used_ms = now_ms;
                if (now_ms - other->used_ms > (idle_ms > KEPT_MIN_MS ? idle_ms : KEPT_MIN_MS))
                        close_at(follow, i);
                else
                        check_copy(other);
        }
}

void follow_datacenters_configure(struct follow *follow)
{
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                struct publisher_config settings;
                struct recursor_config recursors;

                if (follow->others[i] == NULL)
                        continue;
                get_settings(follow->others[i], &settings, &recursors);
                if (publisher_configure(follow->others[i]->publisher, &settings) < 0 ||
                    dns_resolver_configure(follow->others[i]->resolver, &recursors) < 0)
                        close_at(follow, i);
        }
}

void follow_datacenters_close(struct follow *follow)
{
        fail_refused(follow);
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++)
                close_at(follow, i);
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
            (find(follow, name) == NULL && !remote_settings_lists(follow->datacenters, name)))
                return NULL;
        other = use(follow, name);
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
