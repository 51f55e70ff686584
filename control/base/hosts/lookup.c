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

struct name_lookup {
        struct name_lookup *next, **link; // in a question's list, or the list of those to be told
        name_found_fn found;
        void *arg;
        struct name_answer *answer; // NULL while it is waited for, or without memory
        uint64_t until_ms;
        uint16_t port;
};

// A name that is being resolved, for all who look it up. It goes on when they have given up, as its
// answer is kept.
struct question {
        struct resolver_query query; // first, to be found by it
        struct question *next;
        struct names *names;
        struct name_lookup *lookups;
        char name[];
};

struct names {
        uv_timer_t timer; // runs while there are questions or look-ups to be told
        struct resolver resolver;
        struct question *questions[BUCKET_COUNT];
        unsigned question_count;
        struct name_lookup *ended; // to be told from the timer
        struct names_cache cache;
};

static void link_lookup(struct name_lookup **list, struct name_lookup *lookup)
{
        lookup->next = *list;
        lookup->link = list;
        if (*list != NULL)
                (*list)->link = &lookup->next;
        *list = lookup;
}

static void unlink_lookup(struct name_lookup *lookup)
{
        *lookup->link = lookup->next;
        if (lookup->next != NULL)
                lookup->next->link = lookup->link;
}

static void on_timer(uv_timer_t *timer);

// A look-up that is in no list has got its answer.
static void end_lookup(struct names *names, struct name_lookup *lookup,
                       const struct name_answer *answer)
{
        lookup->answer = name_answer_copy(answer, lookup->port);
        link_lookup(&names->ended, lookup);
        uv_timer_start(&names->timer, on_timer, 0, TICK_MS);
}

static void tell_ended(struct names *names)
{
        static const struct name_answer no_memory = {.error = -ENOMEM};
        struct name_lookup *batch = names->ended;

        // Those that end while others are told have the loop's next turn.
        names->ended = NULL;
        if (batch != NULL)
                batch->link = &batch;
        while (batch != NULL) {
                struct name_lookup *lookup = batch;

                batch = lookup->next;
                if (batch != NULL)
                        batch->link = &batch;
                lookup->found(lookup->arg, lookup->answer != NULL ? lookup->answer : &no_memory);
                free(lookup->answer);
                free(lookup);
        }
}

static struct question **bucket_of(struct names *names, const char *name)
{
        return &names->questions[XXH3_64bits(name, strlen(name)) & (BUCKET_COUNT - 1)];
}

static void on_answer(struct resolver_query *query, const struct name_answer *answer,
                      uint64_t kept_ms)
{
        struct question *question = (struct question *)query;
        struct names *names = question->names;
        struct question **link = bucket_of(names, question->name);

        if (kept_ms > 0)
                names_cache_put(&names->cache, question->name, answer,
                                uv_now(names->timer.loop) + kept_ms);
        while (*link != question)
                link = &(*link)->next;
        *link = question->next;
        names->question_count--;
        while (question->lookups != NULL) {
                struct name_lookup *lookup = question->lookups;

                unlink_lookup(lookup);
                end_lookup(names, lookup, answer);
        }
        free(question);
}

static void expire_lookups(struct names *names)
{
        static const struct name_answer timed_out = {.error = -ETIMEDOUT};
        uint64_t now_ms = uv_now(names->timer.loop);

        for (size_t i = 0; i < BUCKET_COUNT; i++) {
                for (struct question *question = names->questions[i]; question != NULL;
                     question = question->next) {
                        struct name_lookup *lookup = question->lookups, *next;

                        for (; lookup != NULL; lookup = next) {
                                next = lookup->next;
                                if (lookup->until_ms > now_ms)
                                        continue;
                                unlink_lookup(lookup);
                                end_lookup(names, lookup, &timed_out);
                        }
                }
        }
}

static void on_timer(uv_timer_t *timer)
{
        struct names *names = timer->data;

        if (names->question_count > 0) {
                resolver_tick(&names->resolver);
                expire_lookups(names);
        }
        tell_ended(names);
        if (names->question_count == 0 && names->ended == NULL)
                uv_timer_stop(timer);
}

static void ask(struct names *names, const char *name, struct name_lookup *lookup)
{
        static const struct name_answer busy = {.error = -EBUSY}, no_memory = {.error = -ENOMEM};
        struct question **bucket = bucket_of(names, name), *question = *bucket;
        size_t size = strlen(name) + 1;

        while (question != NULL && strcmp(question->name, name) != 0)
                question = question->next;
        if (question != NULL) {
                link_lookup(&question->lookups, lookup);
                return;
        }
        if (names->question_count >= QUESTIONS_MAX) {
                end_lookup(names, lookup, &busy);
                return;
        }
        question = malloc(sizeof(*question) + size);
        if (question == NULL) {
                end_lookup(names, lookup, &no_memory);
                return;
        }
        *question = (struct question){.query = {.name = question->name, .answered = on_answer},
                                      .next = *bucket,
                                      .names = names};
        memcpy(question->name, name, size);
        *bucket = question;
        names->question_count++;
        link_lookup(&question->lookups, lookup);
        if (!uv_is_active((uv_handle_t *)&names->timer))
                uv_timer_start(&names->timer, on_timer, TICK_MS, TICK_MS);
        resolver_ask(&names->resolver, &question->query);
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

static struct name_lookup *make_lookup(uint64_t until_ms, uint16_t port, name_found_fn found,
                                       void *arg)
{
        struct name_lookup *lookup = malloc(sizeof(*lookup));

        if (lookup != NULL)
                *lookup = (struct name_lookup){
                    .found = found, .arg = arg, .until_ms = until_ms, .port = port};
        return lookup;
}

struct name_lookup *names_find(struct names *names, const char *host, uint16_t port,
                               uint64_t timeout_ms, name_found_fn found, void *arg)
{
        static const struct name_answer no_name = {.error = -ENOENT};
        uint64_t now_ms = uv_now(names->timer.loop);
        struct name_lookup *lookup =
            make_lookup(timeout_ms > 0 ? now_ms + timeout_ms : UINT64_MAX, port, found, arg);
        const struct name_answer *known;
        char name[NAME_MAX_LEN + 1];
        union {
                struct name_answer answer;
                uint8_t room[sizeof(struct name_answer) + sizeof(union name_address)];
        } literal = {.answer = {.count = 1}};

        if (lookup == NULL)
                return NULL;
        if (uv_ip4_addr(host, 0, &literal.answer.addresses[0].four) == 0 ||
            uv_ip6_addr(host, 0, &literal.answer.addresses[0].six) == 0) {
                end_lookup(names, lookup, &literal.answer);
                return lookup;
        }
        if (!read_name(host, name)) {
                end_lookup(names, lookup, &no_name);
                return lookup;
        }
        if (resolver_follow(&names->resolver))
                names_cache_clear(&names->cache);
        known = names_cache_find(&names->cache, name, now_ms);
        if (known != NULL)
                end_lookup(names, lookup, known);
        else
                ask(names, name, lookup);
        return lookup;
}

void names_cancel(struct name_lookup *take_lookup)
{
        if (take_lookup == NULL)
                return;
        unlink_lookup(take_lookup);
        free(take_lookup->answer);
        free(take_lookup);
}

int names_create(uv_loop_t *loop, struct names **out)
{
        struct names *names = calloc(1, sizeof(*names));
        int ret = names != NULL ? uv_timer_init(loop, &names->timer) : -ENOMEM;

        if (ret < 0) {
                free(names);
                return ret;
        }
        names->resolver.loop = loop;
        names->timer.data = names;
        *out = names;
        return 0;
}

static void free_names(uv_handle_t *handle)
{
        free(handle->data);
}

void names_destroy(struct names *take_names)
{
        struct names *names = take_names;

        if (names == NULL)
                return;
        resolver_close(&names->resolver);
        while (names->ended != NULL)
                tell_ended(names);
        names_cache_clear(&names->cache);
        uv_close((uv_handle_t *)&names->timer, free_names);
}

const char *names_failure(const char *host, int error, char out[NAMES_FAILURE_MAX])
{
        const char *why = error == -ENOENT      ? "no such host"
                          : error == -ETIMEDOUT ? "i/o timeout"
                          : error == -EBUSY     ? "too many other names are being looked up"
                          : error == -ENOMEM    ? late_cares_error()
                                                : "server misbehaving";

        snprintf(out, NAMES_FAILURE_MAX, "lookup %.*s: %s", (int)NAME_MAX_LEN, host, why);
        return out;
}
