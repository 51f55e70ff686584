// Publishes the guard's rules to the workers.

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "dataplane/runtime/runtime_internal.h"
#include "dataplane/table/sanitizer.h"
#include "dataplane/table/svc_reader.h"

struct retired_rules {
        struct rcu_head head;
        struct guard_rules *rules;
};

static void free_after_grace_period(struct rcu_head *head)
{
        struct retired_rules *retired = (struct retired_rules *)head;

        TSAN_ACQUIRE(head);
        TSAN_ACQUIRE(SVC_READER_SYNC);
        free(retired->rules);
        free(retired);
}

// Guards are made when they are first wanted, and stay.
static bool make_guard(struct guard **guard)
{
        if (*guard == NULL)
                *guard = calloc(1, sizeof(**guard));
        return *guard != NULL;
}

static struct guard_rules *prepare(struct runtime *rt, const struct guard_settings *settings)
{
        for (unsigned i = 0; i < rt->worker_count; i++)
                if (!make_guard(&rt->workers[i].worker->guard))
                        return NULL;
        return make_guard(&rt->guard) ? guard_rules_compile(settings, &rt->guard_seed) : NULL;
}

int runtime_set_guard(struct runtime *rt, const struct guard_settings *settings)
{
        struct guard_rules *rules = guard_is_wanted(settings) ? prepare(rt, settings) : NULL;
        struct retired_rules *retired = NULL;

        if (rules == NULL && guard_is_wanted(settings))
                return -ENOMEM;
        if (rt->guard_rules != NULL && (retired = malloc(sizeof(*retired))) == NULL) {
                free(rules);
                return -ENOMEM;
        }
        for (unsigned i = 0; i < rt->worker_count; i++)
                atomic_store_explicit(&rt->workers[i].worker->guard_rules, rules,
                                      memory_order_release);
        if (retired != NULL) {
                retired->rules = rt->guard_rules;
                TSAN_RELEASE(&retired->head);
                call_rcu(&retired->head, free_after_grace_period);
        }
        rt->guard_rules = rules;
        return 0;
}

struct guard *runtime_guard(struct runtime *rt)
{
        return rt->guard_rules != NULL
                   ? worker_ready_guard(rt->guard, rt->guard_rules, (uint32_t)time(NULL))
                   : NULL;
}
