#include "control/state/store/background_work.h"

#define TURN_NS 1000000u

static void on_idle(uv_idle_t *idle)
{
        struct background_work *s = idle->data;
        uint64_t began_ns = uv_hrtime();
        bool settling = store_is_busy(s->store), more;

        do
                more = store_background_step(s->store);
        while (more && uv_hrtime() < began_ns + TURN_NS);
        if (!more)
                uv_idle_stop(idle);
        if (settling && !store_is_busy(s->store))
                s->settled(s->arg);
}

void background_work_init(struct background_work *s, uv_loop_t *loop, struct store *store,
                          void (*settled)(void *arg), void *arg)
{
        *s = (struct background_work){.store = store, .settled = settled, .arg = arg};
        uv_idle_init(loop, &s->idle);
        s->idle.data = s;
}

void background_work_run(struct background_work *s)
{
        uv_idle_start(&s->idle, on_idle);
}

static void on_closed(uv_handle_t *idle)
{
        struct background_work *s = idle->data;

        s->closed(s->arg);
}

void background_work_close(struct background_work *s, void (*closed)(void *arg))
{
        s->closed = closed;
        uv_close((uv_handle_t *)&s->idle, on_closed);
}
