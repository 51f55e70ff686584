#include "control/base/hosts/lookup.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

#include "control/base/dlopen/dlopen.h"
#include "control/base/hosts/cache.h"
#include "control/base/hosts/cares.h"

#define NAME_MAX_LEN  255u
#define QUESTIONS_MAX 4096u
#define BUCKET_COUNT  256u // a power of two
#define TICK_MS       250u // how often time-outs are looked for

struct host_lookup {
        struct host_lookup *next, **link; // in a question's list, or the list of those to be told
        host_found_fn found;
        void *arg;
        struct host_answer *answer; // NULL while it is waited for, or without memory
        uint64_t until_ms;
        uint16_t port;
};

// A name that is being resolved, for all who look it up. It goes on when they have given up, as its
// answer is kept.
struct question {
        struct cares_query query; // first, to be found by it
        struct question *next;
        struct hosts *hosts;
        struct host_lookup *lookups;
        char name[];
};

struct hosts {
        uv_timer_t timer; // runs while there are questions or look-ups to be told
        struct cares cares;
        struct question *questions[BUCKET_COUNT];
        unsigned question_count;
        struct host_lookup *ended; // to be told from the timer
        struct hosts_cache cache;
};

static void link_lookup(struct host_lookup **list, struct host_lookup *lookup)
{
        lookup->next = *list;
        lookup->link = list;
        if (*list != NULL)
                (*list)->link = &lookup->next;
        *list = lookup;
}

static void unlink_lookup(struct host_lookup *lookup)
{
        *lookup->link = lookup->next;
        if (lookup->next != NULL)
                lookup->next->link = lookup->link;
}

static void on_timer(uv_timer_t *timer);

// A look-up that is in no list has got its answer.
static void end_lookup(struct hosts *hosts, struct host_lookup *lookup,
                       const struct host_answer *answer)
{
        lookup->answer = host_answer_copy(answer, lookup->port);
        link_lookup(&hosts->ended, lookup);
        uv_timer_start(&hosts->timer, on_timer, 0, TICK_MS);
}

static void tell_ended(struct hosts *hosts)
{
        static const struct host_answer no_memory = {.error = -ENOMEM};
        struct host_lookup *batch = hosts->ended;

        // Those that end while others are told have the loop's next turn.
        hosts->ended = NULL;
        if (batch != NULL)
                batch->link = &batch;
        while (batch != NULL) {
                struct host_lookup *lookup = batch;

                batch = lookup->next;
                if (batch != NULL)
                        batch->link = &batch;
                lookup->found(lookup->arg, lookup->answer != NULL ? lookup->answer : &no_memory);
                free(lookup->answer);
                free(lookup);
        }
}

static struct question **bucket_of(struct hosts *hosts, const char *name)
{
        return &hosts->questions[XXH3_64bits(name, strlen(name)) & (BUCKET_COUNT - 1)];
}

static void on_answer(struct cares_query *query, const struct host_answer *answer, uint64_t kept_ms)
{
        struct question *question = (struct question *)query;
        struct hosts *hosts = question->hosts;
        struct question **link = bucket_of(hosts, question->name);

        if (kept_ms > 0)
                hosts_cache_put(&hosts->cache, question->name, answer,
                                uv_now(hosts->timer.loop) + kept_ms);
        while (*link != question)
                link = &(*link)->next;
        *link = question->next;
        hosts->question_count--;
        while (question->lookups != NULL) {
                struct host_lookup *lookup = question->lookups;

                unlink_lookup(lookup);
                end_lookup(hosts, lookup, answer);
        }
        free(question);
}

static void expire_lookups(struct hosts *hosts)
{
        static const struct host_answer timed_out = {.error = -ETIMEDOUT};
        uint64_t now_ms = uv_now(hosts->timer.loop);

        for (size_t i = 0; i < BUCKET_COUNT; i++) {
                for (struct question *question = hosts->questions[i]; question != NULL;
                     question = question->next) {
                        struct host_lookup *lookup = question->lookups, *next;

                        for (; lookup != NULL; lookup = next) {
                                next = lookup->next;
                                if (lookup->until_ms > now_ms)
                                        continue;
                                unlink_lookup(lookup);
                                end_lookup(hosts, lookup, &timed_out);
                        }
                }
        }
}

static void on_timer(uv_timer_t *timer)
{
        struct hosts *hosts = timer->data;

        if (hosts->question_count > 0) {
                cares_tick(&hosts->cares);
                expire_lookups(hosts);
        }
        tell_ended(hosts);
        if (hosts->question_count == 0 && hosts->ended == NULL)
                uv_timer_stop(timer);
}

static void ask(struct hosts *hosts, const char *name, struct host_lookup *lookup)
{
        static const struct host_answer busy = {.error = -EBUSY}, no_memory = {.error = -ENOMEM};
        struct question **bucket = bucket_of(hosts, name), *question = *bucket;
        size_t size = strlen(name) + 1;

        while (question != NULL && strcmp(question->name, name) != 0)
                question = question->next;
        if (question != NULL) {
                link_lookup(&question->lookups, lookup);
                return;
        }
        if (hosts->question_count >= QUESTIONS_MAX) {
                end_lookup(hosts, lookup, &busy);
                return;
        }
        question = malloc(sizeof(*question) + size);
        if (question == NULL) {
                end_lookup(hosts, lookup, &no_memory);
                return;
        }
        *question = (struct question){.query = {.name = question->name, .answered = on_answer},
                                      .next = *bucket,
                                      .hosts = hosts};
        memcpy(question->name, name, size);
        *bucket = question;
        hosts->question_count++;
        link_lookup(&question->lookups, lookup);
        if (!uv_is_active((uv_handle_t *)&hosts->timer))
                uv_timer_start(&hosts->timer, on_timer, TICK_MS, TICK_MS);
        cares_ask(&hosts->cares, &question->query);
}

/* In lower case; all names below localhost are localhost (RFC 6761). returns  false for what cannot
 * be a name. */
static bool read_name(const char *host, char out[NAME_MAX_LEN + 1])
{
        static const char local[] = ".localhost";
        size_t len = strlen(host);

        if (len == 0 || len > NAME_MAX_LEN)
                return false;
        if (len >= sizeof(local) && strcasecmp(host + len - (sizeof(local) - 1), local) == 0)
                host = "localhost";
        for (len = 0; host[len] != '\0'; len++)
                out[len] = (char)tolower((unsigned char)host[len]);
        out[len] = '\0';
        return true;
}

static struct host_lookup *make_lookup(uint64_t until_ms, uint16_t port, host_found_fn found,
                                       void *arg)
{
        struct host_lookup *lookup = malloc(sizeof(*lookup));

        if (lookup != NULL)
                *lookup = (struct host_lookup){
                    .found = found, .arg = arg, .until_ms = until_ms, .port = port};
        return lookup;
}

struct host_lookup *hosts_find(struct hosts *hosts, const char *host, uint16_t port,
                               uint64_t timeout_ms, host_found_fn found, void *arg)
{
        static const struct host_answer no_name = {.error = -ENOENT};
        uint64_t now_ms = uv_now(hosts->timer.loop);
        struct host_lookup *lookup =
            make_lookup(timeout_ms > 0 ? now_ms + timeout_ms : UINT64_MAX, port, found, arg);
        const struct host_answer *known;
        char name[NAME_MAX_LEN + 1];
        union {
                struct host_answer answer;
                uint8_t room[sizeof(struct host_answer) + sizeof(union name_address)];
        } literal = {.answer = {.count = 1}};

        if (lookup == NULL)
                return NULL;
        if (uv_ip4_addr(host, 0, &literal.answer.addresses[0].four) == 0 ||
            uv_ip6_addr(host, 0, &literal.answer.addresses[0].six) == 0) {
                end_lookup(hosts, lookup, &literal.answer);
                return lookup;
        }
        if (!read_name(host, name)) {
                end_lookup(hosts, lookup, &no_name);
                return lookup;
        }
        if (cares_follow(&hosts->cares))
                hosts_cache_clear(&hosts->cache);
        known = hosts_cache_find(&hosts->cache, name, now_ms);
        if (known != NULL)
                end_lookup(hosts, lookup, known);
        else
                ask(hosts, name, lookup);
        return lookup;
}

void hosts_cancel(struct host_lookup *take_lookup)
{
        if (take_lookup == NULL)
                return;
        unlink_lookup(take_lookup);
        free(take_lookup->answer);
        free(take_lookup);
}

int hosts_create(uv_loop_t *loop, struct hosts **out)
{
        struct hosts *hosts = calloc(1, sizeof(*hosts));
        int ret = hosts != NULL ? uv_timer_init(loop, &hosts->timer) : -ENOMEM;

        if (ret < 0) {
                free(hosts);
                return ret;
        }
        hosts->cares.loop = loop;
        hosts->timer.data = hosts;
        *out = hosts;
        return 0;
}

static void free_hosts(uv_handle_t *handle)
{
        free(handle->data);
}

void hosts_destroy(struct hosts *take_hosts)
{
        struct hosts *hosts = take_hosts;

        if (hosts == NULL)
                return;
        cares_close(&hosts->cares);
        while (hosts->ended != NULL)
                tell_ended(hosts);
        hosts_cache_clear(&hosts->cache);
        uv_close((uv_handle_t *)&hosts->timer, free_hosts);
}

const char *hosts_failure(const char *host, int error, char out[HOSTS_FAILURE_MAX])
{
        const char *why = error == -ENOENT      ? "no such host"
                          : error == -ETIMEDOUT ? "i/o timeout"
                          : error == -EBUSY     ? "too many other names are being looked up"
                          : error == -ENOMEM    ? dlopen_cares_error()
                                                : "server misbehaving";

        snprintf(out, HOSTS_FAILURE_MAX, "lookup %.*s: %s", (int)NAME_MAX_LEN, host, why);
        return out;
}
