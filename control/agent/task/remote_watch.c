#include "control/agent/task/remote_watch.h"

static void on_failed(struct task *task)
{
        const struct remote_watch *watch = task->watch;

        if (watch->failed != NULL)
                watch->failed(task);
        if (task->has_ended)
                return;
        json_object_del(task->vars, "Index");
        task_back_off_up_to(task, watch->retry_max_ms, watch->round);
}

struct task *remote_watch_start(struct agent *agent, const struct remote_watch *watch,
                                json_t *take_vars, void *data)
{
        struct task *task = task_start(agent, watch->round, take_vars, NULL, NULL);

        task->watch = watch;
        task->data = data;
        task->on_error = on_failed;
        return task;
}

void remote_watch_again(struct task *task, json_int_t index)
{
        const bool is_new = index != task_int(task, "Index");

        json_object_set_new(task->vars, "Index", json_integer(index));
        json_object_del(task->vars, "Failures");
        task_sleep(task, is_new ? task->watch->pause_ms : task->watch->idle_ms, 0,
                   task->watch->round);
}

void remote_watch_postpone(struct task *task, uint64_t delay_ms)
{
        json_object_del(task->vars, "Index");
        task_sleep(task, delay_ms, 0, task->watch->round);
}
