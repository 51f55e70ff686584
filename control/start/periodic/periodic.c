#include "control/start/periodic/periodic.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/agent/agent.h"
#include "lictor/bytes.h"

struct chore {
        const struct chore_kind *kind;
        struct agent *agent; // NULL once stopped
        struct chore *next;
        uv_timer_t timer;
        uv_work_t work;
        bool working;
        max_align_t state[];
};

static void free_chore(uv_handle_t *timer)
{
        struct chore *chore = timer->data;

        if (chore->kind->fini != NULL)
                chore->kind->fini(chore->state);
        free(chore);
}

static void work_in_pool(uv_work_t *work)
{
        struct chore *chore = work->data;

        chore->kind->work(chore->state);
}

static void on_worked(uv_work_t *work, int status)
{
        struct chore *chore = work->data;

        (void)status;
        chore->working = false;
        if (chore->agent != NULL)
                chore->kind->done(chore->state, chore->agent);
        else
                uv_close((uv_handle_t *)&chore->timer, free_chore);
}

static void on_due(uv_timer_t *timer)
{
        struct chore *chore = timer->data;

        if (!chore->working)
                chore->working =
                    uv_queue_work(timer->loop, &chore->work, work_in_pool, on_worked) == 0;
}

static int start(struct agent *agent, const struct chore_kind *kind, char *error, size_t error_size)
{
        struct chore *chore = calloc(1, sizeof(*chore) + kind->state_size);
        int ret;

        snprintf(error, error_size, "out of memory");
        ret = chore != NULL ? kind->init(chore->state, agent, error, error_size) : -ENOMEM;
        if (ret <= 0) {
                free(chore);
                return ret;
        }
        chore->kind = kind;
        chore->agent = agent;
        chore->next = agent->chores;
        agent->chores = chore;
        uv_timer_init(&agent->loop, &chore->timer);
        chore->timer.data = chore->work.data = chore;
        return uv_timer_start(&chore->timer, on_due, 0, kind->interval_ms);
}

int chores_start(struct agent *agent, char *error, size_t error_size)
{
        static const struct chore_kind *const kinds[] = {&chore_last_seen, &chore_auto_reload,
                                                         &chore_host_metrics};
        int ret = 0;

        for (size_t i = 0; ret == 0 && i < ARRAY_LEN(kinds); i++)
                ret = start(agent, kinds[i], error, error_size);
        return ret;
}

void chores_stop(struct agent *agent)
{
        for (struct chore *chore = agent->chores; chore != NULL; chore = chore->next) {
                chore->agent = NULL;
                uv_timer_stop(&chore->timer);
                if (!chore->working)
                        uv_close((uv_handle_t *)&chore->timer, free_chore);
        }
        agent->chores = NULL;
}

const void *chore_state(const struct agent *agent, const struct chore_kind *kind)
{
        const struct chore *chore = agent->chores;

        while (chore != NULL && chore->kind != kind)
                chore = chore->next;
        return chore != NULL ? chore->state : NULL;
}
