#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/wire/http_client/system_ca.h"

// An empty folder takes the place of the system's; what is in it does not matter here.

struct told {
        uv_loop_t loop;
        struct system_ca *trust;
        struct trust_store *store; // held
        unsigned count;
        char folder[64], file[80];
};

static void on_ready(void *arg, struct trust_store *store)
{
        struct told *told = arg;

        trust_store_release(told->store);
        told->store = store;
        told->count++;
}

static void write_file(const struct told *told, const char *text)
{
        FILE *file = fopen(told->file, "w");

        cr_assert_not_null(file);
        fputs(text, file);
        fclose(file);
}

static void start(struct told *told)
{
        *told = (struct told){.folder = "/tmp/lictor-trust-XXXXXX"};
        cr_assert_not_null(mkdtemp(told->folder));
        snprintf(told->file, sizeof(told->file), "%s/authorities.pem", told->folder);
        write_file(told, "");
        setenv("SSL_CERT_FILE", told->file, 1);
        setenv("SSL_CERT_DIR", told->folder, 1);
        uv_loop_init(&told->loop);
        cr_assert_eq(system_ca_create(&told->loop, &told->trust), 0);
}

static void stop(struct told *told)
{
        system_ca_destroy(told->trust);
        uv_run(&told->loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&told->loop), 0, "handles are left");
        trust_store_release(told->store);
        unlink(told->file);
        rmdir(told->folder);
}

Test(trust, files_are_read_once_and_when_they_have_changed)
{
        struct trust_store *first;
        struct told told;

        start(&told);
        system_ca_await(told.trust, on_ready, &told);
        system_ca_await(told.trust, on_ready, &told);
        cr_expect_eq(told.count, 0, "told before return");
        uv_run(&told.loop, UV_RUN_DEFAULT);
        cr_expect_eq(told.count, 2);
        cr_assert_not_null(told.store);
        first = told.store;

        system_ca_await(told.trust, on_ready, &told);
        cr_expect_eq(told.count, 2, "told before return");
        uv_run(&told.loop, UV_RUN_DEFAULT);
        cr_expect_eq(told.store, first);

        // A new file, as tools that replace files write it.
        unlink(told.file);
        write_file(&told, "# none\n");
        first->holders++;
        system_ca_await(told.trust, on_ready, &told);
        uv_run(&told.loop, UV_RUN_DEFAULT);
        cr_expect_eq(told.count, 4);
        cr_expect_neq(told.store, first);
        trust_store_release(first);
        stop(&told);
}

Test(trust, whoever_gives_up_is_not_told)
{
        struct system_ca_wait *waits[3];
        struct told told;

        start(&told);
        for (int i = 0; i < 3; i++)
                waits[i] = system_ca_await(told.trust, on_ready, &told);
        system_ca_cancel(waits[1]);
        system_ca_cancel(waits[2]);
        uv_run(&told.loop, UV_RUN_DEFAULT);
        cr_expect_eq(told.count, 1);
        stop(&told);
}

Test(trust, it_may_end_while_it_reads)
{
        struct told told;

        start(&told);
        system_ca_cancel(system_ca_await(told.trust, on_ready, &told));
        stop(&told);
        cr_expect_eq(told.count, 0);
}
