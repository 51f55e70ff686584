#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/base/process/descriptors.h"
#include "control/base/process/process.h"

#define UNTOLD 1000

struct run {
        char output[1024];
        size_t length;
        int64_t exit_status;
};

// qemu-user turns vfork into fork, so posix_spawn() returns before its child has done anything.
static void need_vfork(void)
{
        char *const argv[] = {"/no/such", NULL};
        pid_t pid;

        if (posix_spawn(&pid, argv[0], NULL, NULL, argv, environ) == 0)
                cr_skip_test("vfork does not wait here, as under qemu-user");
}

TestSuite(process, .init = need_vfork);

static void keep_output(void *arg, const char *bytes, size_t len)
{
        struct run *run = arg;

        cr_assert_lt(run->length + len, sizeof(run->output));
        memcpy(run->output + run->length, bytes, len);
        run->length += len;
}

static void on_ended(void *arg, int64_t exit_status, int signal)
{
        struct run *run = arg;

        run->exit_status = signal != 0 ? -signal : exit_status;
}

static void on_failed(void *arg, const char *error)
{
        snprintf(arg, 256, "%s", error);
}

static void run_program(const char *const argv[], struct run *run)
{
        const struct process_spec spec = {.argv = argv,
                                          .output = keep_output,
                                          .waits_for_output = true,
                                          .ended = on_ended,
                                          .failed = on_failed,
                                          .arg = run};
        struct process *process;
        uv_loop_t loop;
        char error[256];

        *run = (struct run){.exit_status = -1};
        uv_loop_init(&loop);
        cr_assert_eq(process_start(&loop, &spec, &process, error, sizeof(error)), 0, "%s", error);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&loop), 0);
        cr_expect_eq(run->exit_status, 0);
}

static void run_script(const char *script, struct run *run)
{
        run_program((const char *const[]){"/bin/sh", "-c", script, NULL}, run);
}

Test(process, a_program_gets_three_descriptors_whoever_left_others_open)
{
        // As libraries open them: not closed for other programs.
        int near = fcntl(STDIN_FILENO, F_DUPFD, 100), far = fcntl(STDIN_FILENO, F_DUPFD, 200);
        struct run run;

        cr_assert_eq(near, 100);
        cr_assert_eq(far, 200);
        run_script("for fd in 0 1 2 100 200; do [ ! -e /proc/$$/fd/$fd ] || echo $fd; done", &run);
        cr_expect_str_eq(run.output, "0\n1\n2\n");
        close(near);
        close(far);
}

Test(process, each_of_many_programs_is_told_its_own_end)
{
        enum { COUNT = 100 };
        static struct run runs[COUNT];
        struct process *processes[COUNT];
        char script[COUNT][64], error[256];
        uv_loop_t loop;

        uv_loop_init(&loop);
        for (int i = 0; i < COUNT; i++) {
                const char *const argv[] = {"sh", "-c", script[i], NULL};
                const struct process_spec spec = {.argv = argv, .ended = on_ended, .arg = &runs[i]};

                runs[i].exit_status = UNTOLD;
                snprintf(script[i], sizeof(script[i]), "exit %d", i);
                if (i % 10 == 5 || i % 10 == 9)
                        snprintf(script[i], sizeof(script[i]),
                                 i % 10 == 5 ? "sleep 600" : "kill -9 $$");
                cr_assert_eq(process_start(&loop, &spec, &processes[i], error, sizeof(error)), 0,
                             "%s", error);
        }
        // Those that are killed do not tell their ends.
        for (int i = 5; i < COUNT; i += 10)
                process_kill(processes[i]);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&loop), 0);
        for (int i = 0; i < COUNT; i++) {
                int64_t expected = i % 10 == 9 ? -SIGKILL : i % 10 == 5 ? UNTOLD : i;

                cr_expect_eq(runs[i].exit_status, expected, "%d: %ld", i, runs[i].exit_status);
        }
}

Test(process, a_program_that_is_missing_is_named)
{
        static const struct {
                const char *name, *expected;
        } rows[] = {
            {"no-such-program", "exec: \"no-such-program\": executable file not found in $PATH"},
            {"/no/such", "fork/exec /no/such: no such file or directory"},
            {"/etc/passwd", "fork/exec /etc/passwd: permission denied"},
        };

        for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
                const char *const argv[] = {rows[i].name, NULL};
                char told[256] = "", error[256];
                const struct process_spec spec = {
                    .argv = argv, .ended = on_ended, .failed = on_failed, .arg = told};
                struct process *process;
                uv_loop_t loop;

                uv_loop_init(&loop);
                cr_assert_eq(process_start(&loop, &spec, &process, error, sizeof(error)), 0);
                uv_run(&loop, UV_RUN_DEFAULT);
                cr_expect_eq(uv_loop_close(&loop), 0);
                cr_expect_str_eq(told, rows[i].expected);
        }
}

Test(process, who_has_forgotten_a_program_is_not_told_that_it_failed)
{
        const char *const argv[] = {"/no/such", NULL};
        char told[256] = "", error[256];
        const struct process_spec spec = {
            .argv = argv, .ended = on_ended, .failed = on_failed, .arg = told};
        struct process *process;
        uv_loop_t loop;

        uv_loop_init(&loop);
        cr_assert_eq(process_start(&loop, &spec, &process, error, sizeof(error)), 0);
        process_abandon(process);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&loop), 0);
        cr_expect_str_eq(told, "");
}

Test(process, a_script_that_names_no_program_is_run_by_the_shell)
{
        static const char script[] = "echo \"$1\"\n";
        char folder[] = "/tmp/lictor-process-XXXXXX", path[64], command[160];
        struct run run;
        FILE *file;

        cr_assert_not_null(mkdtemp(folder));
        snprintf(path, sizeof(path), "%s/plain-script", folder);
        file = fopen(path, "we");
        cr_assert_not_null(file);
        fputs(script, file);
        fclose(file);
        cr_assert_eq(chmod(path, 0755), 0);
        run_program((const char *const[]){path, "by its path", NULL}, &run);
        cr_expect_str_eq(run.output, "by its path\n");
        snprintf(command, sizeof(command), "/no/such:%s:%s", folder, getenv("PATH"));
        setenv("PATH", command, 1);
        run_program((const char *const[]){"plain-script", "by its name", NULL}, &run);
        cr_expect_str_eq(run.output, "by its name\n");
        unlink(path);
        rmdir(folder);
}

Test(process, programs_are_ended_before_they_have_started)
{
        const char *const argv[] = {"sleep", "600", NULL};
        struct run run = {.exit_status = UNTOLD};
        const struct process_spec spec = {.argv = argv, .ended = on_ended, .arg = &run};
        struct process *processes[12];
        uv_loop_t loop;
        char error[256];

        uv_loop_init(&loop);
        for (int i = 0; i < 12; i++)
                cr_assert_eq(process_start(&loop, &spec, &processes[i], error, sizeof(error)), 0);
        process_signal(processes[0], SIGTERM);
        for (int i = 1; i < 12; i++)
                i % 2 == 0 ? process_kill(processes[i]) : process_abandon(processes[i]);
        uv_run(&loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&loop), 0);
        cr_expect_eq(run.exit_status, -SIGTERM);
}

Test(process, a_program_does_not_get_the_raised_limit_of_descriptors)
{
        struct rlimit limit;
        struct run run;

        cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
        limit.rlim_cur = 100;
        cr_assert_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
        descriptors_raise();
        cr_expect_eq(descriptors_max(), limit.rlim_max);
        // The limit is set just after the start.
        run_script("until [ \"$(ulimit -Sn)\" = 100 ]; do :; done; ulimit -Sn", &run);
        cr_expect_str_eq(run.output, "100\n");
}

Test(process, descriptors_that_ran_out_are_noticed)
{
        struct rlimit limit, none;
        bool before = descriptors_ran_out(), then;

        cr_assert_gt(descriptors_count(), 2);
        cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
        none = (struct rlimit){0, limit.rlim_max};
        setrlimit(RLIMIT_NOFILE, &none);
        then = descriptors_ran_out();
        setrlimit(RLIMIT_NOFILE, &limit);
        cr_expect_not(before);
        cr_expect(then);
}
