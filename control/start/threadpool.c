#include <stdlib.h>
#include <uv.h>

#include "control/start/start.h"

// Files of services, gossip, configuration and Raft's snapshots each occupy a thread while a disk
// hangs. The others must suffice for what needs no disk, such as following the catalog.
#define THREADS "16"

static void do_nothing(uv_work_t *work)
{
        (void)work;
}

void agent_start_pool(void)
{
        static const char name[] = "UV_THREADPOOL_SIZE";
        uv_work_t work;
        uv_loop_t loop;

        if (getenv(name) != NULL || uv_loop_init(&loop) < 0)
                return;
        // libuv reads the variable at the first piece of work; programs started later must not.
        setenv(name, THREADS, 1);
        uv_queue_work(&loop, &work, do_nothing, NULL);
        unsetenv(name);
        uv_run(&loop, UV_RUN_DEFAULT);
        uv_loop_close(&loop);
}
