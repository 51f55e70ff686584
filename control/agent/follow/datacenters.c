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
        struct front_copy copy;
        struct lictor_dataplane *plane;
        struct publisher *publisher;
        struct dns_resolver *resolver;
        bool is_answering;
        uint64_t used_ms;
        struct question_queue questions;
        unsigned question_count;
};

struct front_copy *others_copy_at(const struct front *front, unsigned at)
{
        return front->others[at] != NULL ? &front->others[at]->copy : NULL;
}

static void publish(const struct front *front)
{
        struct lictor_dataplane *planes[CONFIG_FOLLOW_DATACENTERS_MAX];
        unsigned count = 0;

        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                if (front->others[i] != NULL && front->others[i]->is_answering)
                        planes[count++] = front->others[i]->plane;
        }
        // A closed plane must not stay a peer.
        if (plane_set_peers(front->agent->dataplane, planes, count) < 0)
                plane_set_peers(front->agent->dataplane, NULL, 0);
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

static void fail_refused(struct front *front)
{
        struct question *question;

        while ((question = STAILQ_FIRST(&front->refused)) != NULL) {
                STAILQ_REMOVE_HEAD(&front->refused, entry);
                on_resolved(&question->job);
        }
}

static void check_copy(void *arg)
{
        struct other *other = arg;
        struct front *front = other->copy.front;
        struct front_state state;

        front_copy_describe(&other->copy, &state);
        if (state.is_answering != other->is_answering) {
                other->is_answering = state.is_answering;
                publish(front);
        }
        serve(other, *state.stats.error != '\0' ? UINT64_MAX : uv_now(&front->agent->loop));
}

// --- Copies.

static void get_settings(const struct other *other, struct publisher_config *zone,
                         struct recursor_config *recursors)
{
        const struct agent *agent = other->copy.front->agent;

        agent_publisher_settings(agent->config, zone);
        zone->zone.datacenter = other->copy.source.datacenter;
        zone->is_wan = agent->config->translate_wan_addresses;
        agent_recursor_settings(agent->config, recursors);
        recursors->log = agent->log;
}

static void close_at(struct front *front, unsigned at)
{
        struct other *other = front->others[at];

        if (other == NULL)
                return;
        front->others[at] = NULL;
        publish(front);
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

static void open_at(struct front *front, unsigned at, const char *name)
{
        struct other *other = calloc(1, sizeof(*other));
        struct dns_resolver_config resolving = {.dataplane = NULL};
        struct publisher_config settings;
        int ret;

        if (other == NULL)
                return;
        front->others[at] = other;
        other->copy = (struct front_copy){.front = front, .store = store_create()};
        STAILQ_INIT(&other->questions);
        front_copy_start(&other->copy, name, check_copy);
        get_settings(other, &settings, &resolving.recursors);
        ret = plane_create(&settings.zone, &other->plane);
        if (ret == 0)
                ret =
                    publisher_create(other->copy.store, other->plane, &settings, &other->publisher);
        resolving.dataplane = other->plane;
        resolving.publisher = other->publisher;
        resolving.virtual_ips = virtual_ips_of(&other->copy);
        resolving.failover = execute_failover(&other->copy);
        if (ret < 0 || dns_resolver_start(&front->agent->loop, &resolving, &other->resolver) < 0)
                close_at(front, at);
}

static uint64_t used_ms_at(const struct front *front, unsigned at)
{
        return front->others[at] != NULL ? front->others[at]->used_ms : 0;
}

static struct other *find(const struct front *front, const char *name)
{
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                struct other *other = front->others[i];

                if (other != NULL && strcmp(other->copy.source.datacenter, name) == 0)
                        return other;
        }
        return NULL;
}

// Find a datacenter's copy, or open one in place of the least recently used. returns  or NULL.
static struct other *use(struct front *front, const char *name)
{
        uint64_t now_ms = uv_now(&front->agent->loop);
        struct other *other = find(front, name);
        unsigned at = 0;

        for (unsigned i = 1; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                if (used_ms_at(front, i) < used_ms_at(front, at))
                        at = i;
        }
        if (other == NULL &&
            (front->others[at] == NULL || now_ms - used_ms_at(front, at) > KEPT_MIN_MS)) {
                close_at(front, at);
                open_at(front, at, name);
                other = front->others[at];
        }
        if (other != NULL)
                other->used_ms = now_ms;
        return other;
}

void others_tick(struct front *front)
{
        const struct config *config = front->agent->config;
        uint64_t now_ms = uv_now(&front->agent->loop), idle_ms = config->dns.datacenter_idle_ms;
        const json_t *name;
        size_t n;

        fail_refused(front);
        json_array_foreach(config->follow.datacenters, n, name)
        {
                if (front->learned != NULL &&
                    strcmp(json_string_value(name), config->datacenter) != 0)
                        use(front, json_string_value(name));
        }
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                struct other *other = front->others[i];

                if (other == NULL)
                        continue;
                if (plane_take_used(other->plane))
                        other->used_ms = now_ms;
                if (now_ms - other->used_ms > (idle_ms > KEPT_MIN_MS ? idle_ms : KEPT_MIN_MS))
                        close_at(front, i);
                else
                        check_copy(other);
        }
}

void others_configure(struct front *front)
{
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                struct publisher_config settings;
                struct recursor_config recursors;

                if (front->others[i] == NULL)
                        continue;
                get_settings(front->others[i], &settings, &recursors);
                if (publisher_configure(front->others[i]->publisher, &settings) < 0 ||
                    dns_resolver_configure(front->others[i]->resolver, &recursors) < 0)
                        close_at(front, i);
        }
}

void others_close(struct front *front)
{
        fail_refused(front);
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++)
                close_at(front, i);
}

// --- For the resolver.

static void *ask(void *arg, const char *datacenter, enum dns_transport transport,
                 const struct dns_message *message,
                 void (*done)(void *done_arg, const uint8_t *answer, size_t len), void *done_arg)
{
        struct front *front = arg;
        struct question *question;
        struct other *other;
        char name[64] = "";

        text_put_lower((uint8_t *)name, datacenter);
        if (front->learned == NULL || !config_follow_is_datacenter(name) ||
            (find(front, name) == NULL && !survey_lists(front->datacenters, name)))
                return NULL;
        other = use(front, name);
        question = calloc(1, sizeof(*question) + message->capacity);
        if (question == NULL)
                return NULL;
        question->job = (struct dns_job){.message = {.data = question->data,
                                                     .length = message->length,
                                                     .capacity = message->capacity},
                                         .transport = transport,
                                         .done = on_resolved};
        memcpy(question->data, message->data, message->length);
        question->until_ms = uv_now(&front->agent->loop) + QUESTION_MS;
        question->done = done;
        question->arg = done_arg;
        if (other == NULL || other->question_count == QUESTIONS_MAX) {
                STAILQ_INSERT_TAIL(&front->refused, question, entry);
        } else {
                STAILQ_INSERT_TAIL(&other->questions, question, entry);
                other->question_count++;
        }
        front_tick_soon(front);
        return question;
}

static void cancel(void *take_call)
{
        struct question *question = take_call;

        question->done = NULL;
}

struct dns_elsewhere others_elsewhere(struct front *front)
{
        return (struct dns_elsewhere){.arg = front, .ask = ask, .cancel = cancel};
}
