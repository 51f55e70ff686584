#include <stdlib.h>
#include <time.h>

#include "control/api/v1/lictor/lictor_internal.h"
#include "lictor/random.h"

#define SAMPLE_INTERVAL_MS 1000u
#define CHANGES_IDLE_MS    600000u

uint64_t api_lictor_unix_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

const struct summary_changes *api_lictor_changes(struct api_lictor *lictor)
{
        if (lictor->changes == NULL) {
                lictor->changes = summary_changes_create(lictor->agent->store);
                lictor->epoch = random_next(&(uint64_t){uv_hrtime()});
        }
        lictor->changes_used_ms = uv_now(&lictor->agent->loop);
        return lictor->changes;
}

static void on_second(uv_timer_t *timer)
{
        struct api_lictor *lictor = timer->data;
        const struct runtime *runtime = lictor->agent->runtime;

        if (runtime != NULL) {
                unsigned count =
                    runtime_counters_read(runtime, lictor->workers, RUNTIME_WORKER_MAX);
                uint64_t slow[DNS_SLOW_REASON_COUNT];

                history_add(&lictor->history, lictor->workers, count, uv_hrtime() / 1000000);
                dns_slow_counts(lictor->agent->dns_slow, slow);
                history_add_slow(&lictor->history, slow);
        }
        if (uv_now(timer->loop) - lictor->changes_used_ms > CHANGES_IDLE_MS) {
                summary_changes_destroy(lictor->changes);
                lictor->changes = NULL;
        }
}

struct api_lictor *api_lictor_create(struct agent *agent)
{
        struct api_lictor *lictor = calloc(1, sizeof(*lictor));

        if (lictor == NULL)
                return NULL;
        lictor->agent = agent;
        uv_timer_init(&agent->loop, &lictor->timer);
        lictor->timer.data = lictor;
        uv_timer_start(&lictor->timer, on_second, 0, SAMPLE_INTERVAL_MS);
        return lictor;
}

static void on_closed(uv_handle_t *timer)
{
        free(timer->data);
}

void api_lictor_destroy(struct api_lictor *take_lictor)
{
        if (take_lictor == NULL)
                return;
        summary_changes_destroy(take_lictor->changes);
        api_lictor_abandon_examination(take_lictor);
        history_fini(&take_lictor->history);
        uv_close((uv_handle_t *)&take_lictor->timer, on_closed);
}
