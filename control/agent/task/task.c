#include "control/agent/task/task.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/state/reader/reader.h"
#include "lictor/random.h"

#define BACK_OFF_MS        UINT64_C(250)
#define BACK_OFF_DOUBLINGS 6

static void on_closed(uv_handle_t *handle)
{
        struct task *task = handle->data;

        json_decref(task->vars);
        reader_discard(task->agent->reader, task->result);
        free(task);
}

void task_cancel(void *take_task)
{
        struct task *task = take_task;

        if (task == NULL || task->has_ended)
                return;
        task->has_ended = true;
        LIST_REMOVE(task, entry);
        turn_item_cancel(&task->turn);
        if (task->abandon != NULL)
                task->abandon(task);
        if (task->cleanup != NULL)
                task->cleanup(task);
        if (!task->is_held)
                uv_close((uv_handle_t *)&task->timer, on_closed);
}

void task_return(struct task *take_task)
{
        // Its memory stays until the timer is closed.
        task_cancel(take_task);
        if (take_task->done != NULL)
                take_task->done(take_task->arg,
                                take_task->result == NULL ? &take_task->error : NULL,
                                take_task->result);
}

static void set_outcome(struct task *task, const struct error *error, json_t *take_result)
{
        if (take_result == NULL && error == NULL)
                error_format(&task->error, "invalid UTF-8, or out of memory");
        else if (take_result == NULL && error != &task->error)
                task->error = *error;
        json_decref(task->result);
        task->result = take_result;
}

void task_finish(struct task *take_task, json_t *take_result)
{
        set_outcome(take_task, NULL, take_result);
        task_return(take_task);
}

void task_fail_with(struct task *take_task, const struct error *error)
{
        set_outcome(take_task, error, NULL);
        task_return(take_task);
}

void task_fail(struct task *take_task, const char *format, ...)
{
        struct error error = {0};
        va_list values;

        va_start(values, format);
        vsnprintf(error.text, sizeof(error.text), format, values);
        va_end(values);
        task_fail_with(take_task, &error);
}

static void take_step(void *arg)
{
        struct task *task = arg;

        uv_timer_stop(&task->timer);
        // The servers and the relay may have ended already; task_cancel_all() ends the task.
        if (task->agent->stopping)
                return;
        if (task->result != NULL)
                task->next(task);
        else if (task->on_error != NULL)
                task->on_error(task);
        else
                task_return(task);
}

// One change may wake thousands of blocking calls.
static void on_turn(uv_timer_t *timer)
{
        struct task *task = timer->data;

        if (!task->agent->stopping)
                turn_queue_run(task->agent->turns, &task->turn);
}

void task_suspend(struct task *task, task_step_fn abandon, task_step_fn next)
{
        task->next = next;
        task->abandon = abandon;
        task->is_held = abandon == NULL;
}

void task_resume(struct task *task, const struct error *error, json_t *take_result)
{
        set_outcome(task, error, take_result);
        task->abandon = NULL;
        task->is_held = false;
        if (task->has_ended)
                uv_close((uv_handle_t *)&task->timer, on_closed);
        else
                uv_timer_start(&task->timer, on_turn, 0, 0);
}

struct task *task_start(struct agent *agent, task_step_fn first, json_t *take_vars,
                        task_done_fn done, void *arg)
{
        struct task *task = memory_get(sizeof(*task));

        *task = (struct task){
            .agent = agent, .vars = take_vars, .next = first, .done = done, .arg = arg};
        uv_timer_init(&agent->loop, &task->timer);
        task->timer.data = task->work.data = task;
        task->turn = (struct turn_item){.run = take_step, .arg = task};
        LIST_INSERT_HEAD(&agent->scheduler.tasks, task, entry);
        task_resume(task, NULL, take_vars != NULL ? json_null() : NULL);
        return task;
}

void task_on_child(void *parent, const struct error *error, json_t *result)
{
        task_resume(parent, error, json_incref(result));
}

static void abandon_child(struct task *task)
{
        task_cancel(task->awaited);
}

void task_await(struct task *task, struct task *child, task_step_fn next)
{
        child->parent = task;
        task->awaited = child;
        task_suspend(task, abandon_child, next);
}

struct task *task_run(struct task *task, task_step_fn first, json_t *take_vars, task_step_fn next)
{
        task_await(task, task_start(task->agent, first, take_vars, task_on_child, task), next);
        return task->awaited;
}

void task_sleep(struct task *task, uint64_t min_ms, uint64_t spread_ms, task_step_fn next)
{
        uint64_t seed = uv_hrtime();

        set_outcome(task, NULL, json_null());
        task->next = next;
        uv_timer_start(&task->timer, on_turn, min_ms + random_next(&seed) % (spread_ms + 1), 0);
}

void task_back_off_up_to(struct task *task, uint64_t max_ms, task_step_fn next)
{
        json_int_t failures = task_int(task, "Failures");
        uint64_t delay_ms = BACK_OFF_MS
                            << (failures < BACK_OFF_DOUBLINGS ? failures : BACK_OFF_DOUBLINGS);

        if (max_ms > 0 && delay_ms > max_ms)
                delay_ms = max_ms;
        json_object_set_new(task->vars, "Failures", json_integer(failures + 1));
        task_sleep(task, delay_ms / 2, delay_ms, next);
}

void task_back_off(struct task *task, task_step_fn next)
{
        task_back_off_up_to(task, 0, next);
}

void task_cancel_all(struct task_scheduler *scheduler)
{
        while (!LIST_EMPTY(&scheduler->tasks)) {
                struct task *task = LIST_FIRST(&scheduler->tasks);

                while (task->parent != NULL)
                        task = task->parent;
                task_cancel(task);
        }
}
