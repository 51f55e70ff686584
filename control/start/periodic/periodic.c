#include "control/start/periodic/periodic.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/agent/agent.h"
#include "lictor/bytes.h"

struct periodic_job {
        const struct periodic_job_kind *kind;
        struct agent *agent; // NULL once stopped
        struct periodic_job *next;
        uv_timer_t timer;
        uv_work_t work;
        bool working;
        max_align_t state[];
};

static void free_periodic_job(uv_handle_t *timer)
{
        struct periodic_job *periodic_job = timer->data;

        if (periodic_job->kind->fini != NULL)
                periodic_job->kind->fini(periodic_job->state);
        free(periodic_job);
}

static void work_in_pool(uv_work_t *work)
{
        struct periodic_job *periodic_job = work->data;

        periodic_job->kind->work(periodic_job->state);
}

static void on_worked(uv_work_t *work, int status)
{
        struct periodic_job *periodic_job = work->data;

        (void)status;
        periodic_job->working = false;
        if (periodic_job->agent != NULL)
                periodic_job->kind->done(periodic_job->state, periodic_job->agent);
        else
                uv_close((uv_handle_t *)&periodic_job->timer, free_periodic_job);
}

static void on_due(uv_timer_t *timer)
{
        struct periodic_job *periodic_job = timer->data;

        if (!periodic_job->working)
                periodic_job->working =
                    uv_queue_work(timer->loop, &periodic_job->work, work_in_pool, on_worked) == 0;
}

static int start(struct agent *agent, const struct periodic_job_kind *kind, char *error,
                 size_t error_size)
{
        struct periodic_job *periodic_job = calloc(1, sizeof(*periodic_job) + kind->state_size);
        int ret;

        snprintf(error, error_size, "out of memory");
        ret = periodic_job != NULL ? kind->init(periodic_job->state, agent, error, error_size)
                                   : -ENOMEM;
        if (ret <= 0) {
                free(periodic_job);
                return ret;
        }
        periodic_job->kind = kind;
        periodic_job->agent = agent;
        periodic_job->next = agent->periodic_jobs;
        agent->periodic_jobs = periodic_job;
        uv_timer_init(&agent->loop, &periodic_job->timer);
        periodic_job->timer.data = periodic_job->work.data = periodic_job;
        return uv_timer_start(&periodic_job->timer, on_due, 0, kind->interval_ms);
}

int periodic_start(struct agent *agent, char *error, size_t error_size)
{
        static const struct periodic_job_kind *const kinds[] = {
            &periodic_job_last_seen, &periodic_job_auto_reload, &periodic_job_host_metrics};
        int ret = 0;

        for (size_t i = 0; ret == 0 && i < ARRAY_LEN(kinds); i++)
                ret = start(agent, kinds[i], error, error_size);
        return ret;
}

void periodic_stop(struct agent *agent)
{
        for (struct periodic_job *periodic_job = agent->periodic_jobs; periodic_job != NULL;
             periodic_job = periodic_job->next) {
                periodic_job->agent = NULL;
                uv_timer_stop(&periodic_job->timer);
                if (!periodic_job->working)
                        uv_close((uv_handle_t *)&periodic_job->timer, free_periodic_job);
        }
        agent->periodic_jobs = NULL;
}

const void *periodic_job_state(const struct agent *agent, const struct periodic_job_kind *kind)
{
        const struct periodic_job *periodic_job = agent->periodic_jobs;

        while (periodic_job != NULL && periodic_job->kind != kind)
                periodic_job = periodic_job->next;
        return periodic_job != NULL ? periodic_job->state : NULL;
}
