#include "tests/sanitizers/plain/criterion/criterion.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/sanitizers/plain/criterion/redirect.h"

static struct plain_test *tests;
static const struct plain_test *running;
static atomic_bool failed;
static FILE *real_stderr, *redirected_stderr;

void plain_register(struct plain_test *test)
{
        test->next = tests;
        tests = test;
}

void plain_fail(const char *file, int line, bool fatal, const char *condition, const char *format,
                ...)
{
        FILE *out = real_stderr != NULL ? real_stderr : stderr;
        va_list arguments;

        atomic_store(&failed, true);
        fprintf(out, "%s:%d: %s ", file, line, condition);
        va_start(arguments, format);
        vfprintf(out, format, arguments);
        va_end(arguments);
        fputc('\n', out);
        fflush(out);
        if (fatal)
                exit(1);
}

void cr_skip_test(const char *format, ...)
{
        va_list arguments;

        printf("skipped: %s::%s: ", running->suite, running->name);
        va_start(arguments, format);
        vprintf(format, arguments);
        va_end(arguments);
        putchar('\n');
        exit(atomic_load(&failed) ? 1 : 0);
}

// returns  a stream with an offset of its own, which reads what is written from now on.
static FILE *redirect(FILE *stream)
{
        const int fd = memfd_create("output", MFD_CLOEXEC);
        char path[32];
        FILE *reader;

        fflush(stream);
        snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
        reader = fopen(path, "re");
        cr_assert(reader != NULL && dup2(fd, fileno(stream)) >= 0, "cannot redirect");
        close(fd);
        return reader;
}

void cr_redirect_stdout(void)
{
        fclose(redirect(stdout));
}

void cr_redirect_stderr(void)
{
        real_stderr = fdopen(dup(STDERR_FILENO), "w");
        redirected_stderr = redirect(stderr);
}

FILE *cr_get_redirected_stderr(void)
{
        return redirected_stderr;
}

static const struct plain_options *suite_options(const char *suite)
{
        for (const struct plain_test *test = tests; test != NULL; test = test->next) {
                if (test->run == NULL && test->rows == NULL && strcmp(test->suite, suite) == 0)
                        return &test->options;
        }
        return NULL;
}

static void call(void (*function)(void))
{
        if (function != NULL)
                function();
}

static void run(const struct plain_test *test, void *row)
{
        const struct plain_options *suite = suite_options(test->suite);

        running = test;
        if (suite != NULL)
                call(suite->init);
        call(test->options.init);
        if (row != NULL)
                test->run_row(row);
        else
                test->run();
        call(test->options.fini);
        if (suite != NULL)
                call(suite->fini);
        exit(atomic_load(&failed) ? 1 : 0);
}

// Runs a test, or one row of it, in a process of its own. Returns how many failed: 0 or 1.
static unsigned run_apart(const struct plain_test *test, void *row)
{
        int status = 1;
        pid_t child;

        fflush(NULL);
        child = fork();
        if (child == 0)
                run(test, row);
        if (child > 0 && waitpid(child, &status, 0) == child && status == 0)
                return 0;
        fprintf(stderr, "[FAIL] %s::%s: status %#x\n", test->suite, test->name, (unsigned)status);
        return 1;
}

int main(void)
{
        unsigned tested = 0, failures = 0;

        for (const struct plain_test *test = tests; test != NULL; test = test->next) {
                if (test->options.disabled)
                        continue;
                if (test->run != NULL) {
                        tested++;
                        failures += run_apart(test, NULL);
                } else if (test->rows != NULL) {
                        struct plain_rows rows = test->rows();

                        for (size_t i = 0; i < rows.row_count; i++) {
                                tested++;
                                failures += run_apart(test, (char *)rows.rows + i * rows.row_size);
                        }
                }
        }
        printf("tested %u, failing %u\n", tested, failures);
        return failures == 0 && tested > 0 ? 0 : 1;
}
