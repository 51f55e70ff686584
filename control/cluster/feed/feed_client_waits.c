// Readers that wait until a copy is up to date, and the one question that they share.

#include <stdlib.h>

#include "control/cluster/feed/feed_client_internal.h"

#define WAIT_MS 2000u
/* Blocking queries that begin within this time share a question. */
#define SOON_MS 50u

static void move_wait(struct feed_wait *wait, struct feed_waits *list)
{
        if (wait->list != NULL)
                TAILQ_REMOVE(wait->list, wait, entry);
        if (list != NULL)
                TAILQ_INSERT_TAIL(list, wait, entry);
        wait->list = list;
}

void feed_wait_cancel(struct feed_wait *wait)
{
        move_wait(wait, NULL);
}

static void tell_first(struct feed_waits *list)
{
        struct feed_wait *wait = TAILQ_FIRST(list);

        move_wait(wait, NULL);
        wait->done(wait->arg, wait->error);
}

static void on_idle(uv_idle_t *idle)
{
        struct feed_questions *questions = &((struct feed_client *)idle->data)->questions;
        const uint64_t until_ns = uv_hrtime() + FEED_CLIENT_TURN_NS;

        while (!TAILQ_EMPTY(&questions->ready) && uv_hrtime() < until_ns)
                tell_first(&questions->ready);
        if (TAILQ_EMPTY(&questions->ready))
                uv_idle_stop(idle);
}

// @error  static.
static void end_wait(struct feed_questions *questions, struct feed_wait *wait, const char *error)
{
        wait->error = error;
        move_wait(wait, &questions->ready);
        uv_idle_start(&questions->idle, on_idle);
}

// Those of questions up to @question, and with @and_names those for names.
static void fail_waits(struct feed_questions *questions, uint64_t question, bool and_names,
                       const char *error)
{
        for (struct feed_wait *wait = TAILQ_FIRST(&questions->waiting), *next; wait != NULL;
             wait = next) {
                next = TAILQ_NEXT(wait, entry);
                if ((wait->question > questions->answered && wait->question <= question) ||
                    (and_names && wait->name != NULL))
                        end_wait(questions, wait, error);
        }
}

static bool is_satisfied(const struct feed_client *feed_client, const struct feed_wait *wait)
{
        return wait->question <= feed_client->questions.answered &&
               (wait->name == NULL || (feed_client->current && (wait->name->is_complete ||
                                                                feed_client->based == COPY_WHOLE)));
}

// --- Asking.

static void on_index(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct feed_client *feed_client = arg;
        struct feed_questions *questions = &feed_client->questions;
        struct relay_index index;

        questions->call = NULL;
        if (error != RELAY_OK)
                feed_questions_take_answer(feed_client, questions->sent,
                                           relay_error_of(error, true)->text);
        else if (relay_index_decode(bytes, len, &index) < 0 || index.error[0] != '\0')
                feed_questions_take_answer(feed_client, questions->sent,
                                           "the server cannot be read");
        else
                questions->index = index.catalog_index > 0 ? index.catalog_index : 1;
        feed_questions_review(feed_client);
}

// Without an open call INDEX serves older servers, and tells at once when there is none.
static void ask(struct feed_client *feed_client)
{
        static const struct relay_question index = {
            .kind = RELAY_INDEX, .datacenter = "", .repeatable = true, .unlimited = true};
        struct feed_questions *questions = &feed_client->questions;
        const bool is_open = feed_client_is_open(feed_client);

        if (questions->is_open || questions->is_stopped || questions->wanted <= questions->sent ||
            (!is_open && feed_client->options.extent == FEED_PART_ONLY))
                return;
        questions->sent++;
        if (is_open)
                feed_client_send_note(feed_client,
                                      &(struct feed_note){FEED_ASK, .question = questions->sent});
        else
                questions->call =
                    relay_start(feed_client->options.relay, &index,
                                &(struct relay_events){.arg = feed_client, .done = on_index});
        questions->is_open = is_open || questions->call != NULL;
}

static void give_up(struct feed_questions *questions)
{
        if (questions->call != NULL)
                relay_cancel(questions->call);
        questions->call = NULL;
        questions->index = 0;
        questions->is_open = false;
}

void feed_questions_take_answer(struct feed_client *feed_client, uint64_t question,
                                const char *error)
{
        struct feed_questions *questions = &feed_client->questions;

        if (!questions->is_open || question != questions->sent)
                return;
        give_up(questions);
        if (error == NULL)
                questions->answered = question;
        else
                fail_waits(questions, question, false, error);
        ask(feed_client);
}

void feed_questions_restart(struct feed_client *feed_client, const char *error)
{
        struct feed_questions *questions = &feed_client->questions;
        const bool is_by_index = questions->call != NULL || questions->index > 0;

        if (error != NULL)
                fail_waits(questions,
                           feed_client->options.extent == FEED_PART_ONLY ? UINT64_MAX : 0, true,
                           error);
        if (is_by_index && !feed_client_is_open(feed_client))
                return;
        if (questions->is_open)
                questions->wanted = questions->sent + 1;
        give_up(questions);
        ask(feed_client);
}

void feed_questions_review(struct feed_client *feed_client)
{
        struct feed_questions *questions = &feed_client->questions;

        if (questions->index > 0 && feed_client->current && feed_client->index >= questions->index)
                feed_questions_take_answer(feed_client, questions->sent, NULL);
        for (struct feed_wait *wait = TAILQ_FIRST(&questions->waiting), *next; wait != NULL;
             wait = next) {
                next = TAILQ_NEXT(wait, entry);
                if (is_satisfied(feed_client, wait))
                        end_wait(questions, wait, NULL);
        }
}

uint64_t feed_client_next_question(const struct feed_client *feed_client)
{
        return feed_client->questions.sent + 1;
}

bool feed_client_has_answer(const struct feed_client *feed_client, uint64_t question)
{
        return feed_client->questions.answered >= question;
}

static void on_soon(uv_timer_t *timer)
{
        struct feed_client *feed_client = timer->data;

        feed_client->questions.wanted = feed_client_next_question(feed_client);
        ask(feed_client);
}

void feed_client_ask_soon(struct feed_client *feed_client, uint64_t question)
{
        struct feed_questions *questions = &feed_client->questions;

        if (question > questions->wanted && !uv_is_active((uv_handle_t *)&questions->soon))
                uv_timer_start(&questions->soon, on_soon, SOON_MS, 0);
}

// --- Waiting.

static void on_deadlines(uv_timer_t *timer)
{
        struct feed_client *feed_client = timer->data;
        struct feed_questions *questions = &feed_client->questions;
        struct feed_wait *wait;

        while ((wait = TAILQ_FIRST(&questions->waiting)) != NULL &&
               wait->deadline_ms <= uv_now(timer->loop)) {
                end_wait(questions, wait, "the copy of the catalog is out of date");
                // The copy may never reach an index, as of another cluster.
                if (questions->index > 0)
                        feed_questions_take_answer(feed_client, questions->sent, wait->error);
        }
        if (wait == NULL)
                uv_timer_stop(timer);
}

void feed_client_await(struct feed_client *feed_client, struct feed_wait *wait)
{
        struct feed_questions *questions = &feed_client->questions;

        if (is_satisfied(feed_client, wait)) {
                end_wait(questions, wait, NULL);
                return;
        }
        wait->deadline_ms = uv_now(feed_client->options.loop) + WAIT_MS;
        move_wait(wait, &questions->waiting);
        if (!uv_is_active((uv_handle_t *)&questions->deadlines))
                uv_timer_start(&questions->deadlines, on_deadlines, WAIT_MS / 4, WAIT_MS / 4);
        // Its question may have failed while nobody waited for it.
        if (wait->question > questions->answered &&
            (!questions->is_open || wait->question > questions->sent)) {
                wait->question = questions->wanted = feed_client_next_question(feed_client);
                ask(feed_client);
        }
}

struct own_wait {
        struct feed_wait wait;
        feed_client_ready_fn done;
        void *arg;
};

static void on_own_wait(void *take_wait, const char *error)
{
        const struct own_wait own = *(struct own_wait *)take_wait;

        free(take_wait);
        own.done(own.arg, error);
}

void feed_client_wait(struct feed_client *feed_client, feed_client_ready_fn done, void *arg)
{
        const bool is_stopped = feed_client->questions.is_stopped;
        struct own_wait *own = is_stopped ? NULL : malloc(sizeof(*own));

        if (own == NULL) {
                done(arg, is_stopped ? "agent is shutting down" : "out of memory");
                return;
        }
        *own = (struct own_wait){
            {.question = feed_client_next_question(feed_client), .done = on_own_wait, .arg = own},
            done,
            arg};
        feed_client_await(feed_client, &own->wait);
}

void feed_questions_init(struct feed_client *feed_client)
{
        struct feed_questions *questions = &feed_client->questions;

        TAILQ_INIT(&questions->waiting);
        TAILQ_INIT(&questions->ready);
        uv_timer_init(feed_client->options.loop, &questions->soon);
        uv_timer_init(feed_client->options.loop, &questions->deadlines);
        uv_idle_init(feed_client->options.loop, &questions->idle);
        questions->soon.data = questions->deadlines.data = questions->idle.data = feed_client;
}

void feed_questions_stop(struct feed_client *feed_client)
{
        struct feed_questions *questions = &feed_client->questions;

        give_up(questions);
        questions->is_stopped = true;
        while (!TAILQ_EMPTY(&questions->waiting) || !TAILQ_EMPTY(&questions->ready)) {
                struct feed_waits *list =
                    TAILQ_EMPTY(&questions->ready) ? &questions->waiting : &questions->ready;

                TAILQ_FIRST(list)->error = "agent is shutting down";
                tell_first(list);
        }
}
