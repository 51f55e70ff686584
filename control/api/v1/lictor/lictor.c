#include <stdlib.h>
#include <time.h>

#include "control/api/v1/lictor/lictor_internal.h"
#include "lictor/random.h"

#define SAMPLE_INTERVAL_MS 1000u
#define CHANGES_IDLE_MS    600000u

uint64_t insight_unix_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

const struct summary_changes *insight_changes(struct insight *insight)
{
        if (insight->changes == NULL) {
                insight->changes = summary_changes_create(insight->agent->store);
                insight->epoch = random_next(&(uint64_t){uv_hrtime()});
        }
        insight->changes_used_ms = uv_now(&insight->agent->loop);
        return insight->changes;
}

static void on_second(uv_timer_t *timer)
{
        struct insight *insight = timer->data;
        const struct runtime *runtime = insight->agent->runtime;

        if (runtime != NULL) {
                unsigned count =
                    runtime_counters_read(runtime, insight->workers, RUNTIME_WORKER_MAX);

                history_add(&insight->history, insight->workers, count, uv_hrtime() / 1000000);
        }
        if (uv_now(timer->loop) - insight->changes_used_ms > CHANGES_IDLE_MS) {
                summary_changes_destroy(insight->changes);
                insight->changes = NULL;
        }
}

struct insight *insight_create(struct agent *agent)
{
        struct insight *insight = calloc(1, sizeof(*insight));

        if (insight == NULL)
                return NULL;
        insight->agent = agent;
        uv_timer_init(&agent->loop, &insight->timer);
        insight->timer.data = insight;
        uv_timer_start(&insight->timer, on_second, 0, SAMPLE_INTERVAL_MS);
        return insight;
}

static void on_closed(uv_handle_t *timer)
{
        free(timer->data);
}

void insight_destroy(struct insight *take_insight)
{
        if (take_insight == NULL)
                return;
        summary_changes_destroy(take_insight->changes);
        insight_abandon_examination(take_insight);
        history_fini(&take_insight->history);
        uv_close((uv_handle_t *)&take_insight->timer, on_closed);
}
