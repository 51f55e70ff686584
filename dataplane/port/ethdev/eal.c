#include "dataplane/port/ethdev/eal.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_lcore.h>
#include <rte_timer.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/ethdev/eal_log.h"
#include "dataplane/port/kernel/hugepages.h"

#define ARGUMENT_MAX 64u
// An empty list would allow all devices.
#define ALLOW_NONE "--allow=ffff:ff:1f.7"

enum eal_state { EAL_UNTRIED, EAL_UP, EAL_FAILED };

// EAL itself is process-wide state; this only mirrors it.
static struct {
        enum eal_state state;
        bool is_verbose;         // the operator asked for EAL's log
        struct silence *silence; // while EAL starts
} eal;

static bool is_given(const char *const arguments[], size_t count, const char *const names[])
{
        for (size_t i = 0; i < count; i++)
                for (size_t n = 0; names[n] != NULL; n++)
                        if (strncmp(arguments[i], names[n], strlen(names[n])) == 0)
                                return true;
        return false;
}

// Whether an argument is this option, abbreviated perhaps as getopt allows. "--" alone is none.
static bool is_option(const char *argument, const char *name)
{
        const bool is_long = strncmp(argument, "--", 2) == 0;
        const size_t length = is_long ? strcspn(argument, "=") : 2;

        return (!is_long || length > 2) && strncmp(argument, name, length) == 0;
}

// Refuse options of EAL that would end the agent or break it.
static int check_arguments(const char *const arguments[], size_t count,
                           const struct port_error *error)
{
        static const struct {
                const char *name, *why;
        } refused[] = {
            {"-h", "would print a list of options and end the agent"},
            {"--help", "would print a list of options and end the agent"},
            {"--proc-type", "is not for Lictor, which is always a primary process"},
        };

        for (size_t i = 0; i < count; i++)
                for (size_t r = 0; r < sizeof(refused) / sizeof(refused[0]); r++)
                        if (is_option(arguments[i], refused[r].name))
                                return port_fail(error, -EINVAL,
                                                 "dataplane: \"eal\": %s %s; leave it out",
                                                 arguments[i], refused[r].why);
        return 0;
}

// Write "0@(0,2-3)" with every CPU: the main lcore does not poll, so it may run anywhere.
static void floating_lcore(char *out, size_t size)
{
        cpu_set_t cpus;
        size_t used;

        CPU_ZERO(&cpus);
        (void)sched_getaffinity(0, sizeof(cpus), &cpus);
        used = (size_t)snprintf(out, size, "--lcores=0@(");
        for (size_t cpu = 0; cpu < CPU_SETSIZE && used + 8 < size; cpu++)
                if (CPU_ISSET(cpu, &cpus))
                        used += (size_t)snprintf(out + used, size - used, "%s%zu",
                                                 out[used - 1] == '(' ? "" : ",", cpu);
        snprintf(out + used, size - used, ")");
}

static size_t complete_arguments(const char *const given[], size_t count, char *lcores,
                                 const char *out[])
{
        static const char *const cores[] = {"-l", "-c", "--lcores",       "--coremask",
                                            "-s", "-S", "--service-core", NULL};
        static const char *const sharing[] = {
            "--in-memory", "--no-shconf", "--file-prefix", "--huge-unlink", "--legacy-mem",
            "--huge-dir",  NULL};
        static const char *const no_huge[] = {"--no-huge", NULL};
        static const char *const logging[] = {"--log-level", NULL};
        size_t n = 0;

        out[n++] = "lictor";
        for (size_t i = 0; i < count; i++)
                out[n++] = given[i];
        if (!is_given(given, count, cores))
                out[n++] = lcores;
        // Without huge pages memory is private anyway, and EAL refuses --in-memory.
        if (is_given(given, count, no_huge)) {
                if (!is_given(given, count, sharing))
                        out[n++] = "--no-shconf";
        } else if (!is_given(given, count, sharing)) {
                out[n++] = "--in-memory";
                // Otherwise each page is a file, of which vhost-user can pass eight.
                out[n++] = "--single-file-segments";
        }
        eal.is_verbose = is_given(given, count, logging);
        if (!eal.is_verbose)
                out[n++] = "--log-level=*:warning";
        out[n] = NULL;
        return n;
}

// EAL prints its usage and some failures past its own log: collect stdout and stderr in a file.
struct silence {
        int file;
        int saved[2];
};

static void silence_begin(struct silence *s)
{
        fflush(stdout);
        fflush(stderr);
        s->file = memfd_create("lictor-eal", MFD_CLOEXEC);
        for (int fd = 1; fd <= 2; fd++) {
                s->saved[fd - 1] = fcntl(fd, F_DUPFD_CLOEXEC, 3);
                if (s->file >= 0 && s->saved[fd - 1] >= 0)
                        (void)dup2(s->file, fd);
        }
        eal_log_set_error_fd(s->saved[1]);
}

static void silence_end(struct silence *s, char *text, size_t size)
{
        ssize_t length = 0;

        eal_log_set_error_fd(STDERR_FILENO);
        fflush(stdout);
        fflush(stderr);
        for (int fd = 1; fd <= 2; fd++) {
                if (s->saved[fd - 1] < 0)
                        continue;
                (void)dup2(s->saved[fd - 1], fd);
                close(s->saved[fd - 1]);
        }
        if (s->file >= 0) {
                length = pread(s->file, text, size - 1, 0);
                close(s->file);
        }
        text[length > 0 ? length : 0] = '\0';
}

// How many pages the kernel should have in all, so that EAL gets what "-m" asks for.
static unsigned long pages_to_reserve(const char *const arguments[], size_t count)
{
        char meminfo[4096];
        int fd = open("/proc/meminfo", O_RDONLY | O_CLOEXEC);
        ssize_t length = fd < 0 ? 0 : read(fd, meminfo, sizeof(meminfo) - 1);

        if (fd >= 0)
                close(fd);
        meminfo[length > 0 ? length : 0] = '\0';
        return hugepages_to_reserve(meminfo, hugepages_asked_mb(arguments, count));
}

// @pages  0: memory is not the cause.
static void find_cure(const char *complaint, unsigned long pages, char *out, size_t size)
{
        if (strstr(complaint, "IOVA") != NULL || strcasestr(complaint, "vfio") != NULL ||
            strstr(complaint, "uio") != NULL || strstr(complaint, "Requested device") != NULL)
                snprintf(out, size,
                         "lictor doctor, given the same settings and rights, tells what the card "
                         "needs");
        else if (pages > 0 &&
                 (strstr(complaint, "hugepage") != NULL || strstr(complaint, "mem") != NULL))
                snprintf(out, size,
                         "reserve hugepages: echo %lu > /proc/sys/vm/nr_hugepages, ask for less "
                         "with \"-m\", or do without: \"eal\": [\"--no-huge\", \"-m\", \"256\"]",
                         pages);
        else if (strstr(complaint, "ermission") != NULL)
                snprintf(out, size, "run as root, or give the user access to /dev/hugepages");
        else
                snprintf(out, size,
                         "see \"eal\" in the configuration; add \"--log-level=*:debug\" to it to "
                         "see more");
}

// The line that getopt printed: the only one that names the wrong option.
static const char *option_line(char *printed)
{
        char *rest = printed, *line;

        while ((line = strsep(&rest, "\n")) != NULL)
                if (strstr(line, "option") != NULL && strncmp(line, "lictor: ", 8) == 0)
                        return line + 8;
        return NULL;
}

static int report(int code, char *printed, unsigned long pages, const struct port_error *error)
{
        const char *complaint = option_line(printed);
        char cure[256];

        if (complaint == NULL)
                complaint = eal_first_error(strerror(-code));
        find_cure(complaint, pages, cure, sizeof(cure));
        return port_fail(error, code, "dataplane: EAL: %s; %s",
                         strncmp(complaint, "EAL: ", 5) == 0 ? complaint + 5 : complaint, cure);
}

// EAL's argument parser may call exit() over a wrong option, while nobody can hear its complaint.
static void report_exit(void)
{
        char printed[4096], line[512];

        if (eal.silence == NULL)
                return;
        silence_end(eal.silence, printed, sizeof(printed));
        (void)report(-EINVAL, printed, 0, &(struct port_error){line, sizeof(line)});
        fprintf(stderr, "==> %s\n", line);
        _exit(EXIT_FAILURE);
}

static int start(const char *const arguments[], size_t count, const struct port_error *error)
{
        const char *argv[ARGUMENT_MAX + 2 * EAL_DEVICE_MAX + 8];
        char lcores[1024], printed[4096];
        struct silence silence = {.file = -1, .saved = {-1, -1}};
        size_t argument_count;
        int option_index = optind;
        int ret;

        ret = check_arguments(arguments, count, error);
        if (ret < 0)
                return ret;
        if (eal.state == EAL_UP)
                return 0;
        if (eal.state == EAL_FAILED)
                return port_fail(error, -EALREADY,
                                 "dataplane: EAL failed before in this process; restart it");
        floating_lcore(lcores, sizeof(lcores));
        argument_count = complete_arguments(arguments, count, lcores, argv);
        eal_log_open(eal.is_verbose);
        if (!eal.is_verbose) {
                silence_begin(&silence);
                eal.silence = &silence;
                (void)atexit(report_exit);
        }
        ret = rte_eal_init((int)argument_count, (char **)(void *)argv);
        eal.silence = NULL;
        printed[0] = '\0';
        if (!eal.is_verbose)
                silence_end(&silence, printed, sizeof(printed));
        optind = option_index;
        if (ret < 0) {
                eal.state = EAL_FAILED;
                return report(rte_errno > 0 ? -rte_errno : -EINVAL, printed,
                              pages_to_reserve(arguments, count), error);
        }
        eal.state = EAL_UP;
        return 0;
}

static int check_count(size_t count, const struct port_error *error)
{
        return count <= ARGUMENT_MAX
                   ? 0
                   : port_fail(error, -E2BIG, "dataplane: \"eal\" holds more than %u arguments",
                               ARGUMENT_MAX);
}

int eal_start(const char *const arguments[], size_t count, const struct port_error *error)
{
        return check_count(count, error) < 0 ? -E2BIG : start(arguments, count, error);
}

// Whether a device, or an argument of EAL's, names others that EAL has to find by itself.
static bool names_members(const char *text)
{
        return strstr(text, "slave=") != NULL || strstr(text, "member=") != NULL;
}

// EAL refuses a block list beside an allow list, which makes it needless.
static size_t copy_without_block_list(const char *const arguments[], size_t count,
                                      const char *out[])
{
        static const char *const block[] = {"-b", "--block", NULL};
        size_t n = 0;

        for (size_t i = 0; i < count; i++) {
                if (!is_given(&arguments[i], 1, block))
                        out[n++] = arguments[i];
                else if (strchr(arguments[i], ':') == NULL)
                        i++;
        }
        return n;
}

// Cards are listed at the start, and not probed later, since EAL chooses its IOVA mode by them.
int eal_start_for(const char *const arguments[], size_t count, const char *const devices[],
                  size_t device_count, const struct port_error *error)
{
        const char *all[ARGUMENT_MAX + 2 * EAL_DEVICE_MAX + 1];
        bool lists_all = true, has_netvsc = false;
        size_t n = 0;

        if (check_count(count, error) < 0)
                return -E2BIG;
        for (size_t i = 0; i < count; i++)
                lists_all &= !names_members(arguments[i]) && strcmp(arguments[i], "--no-pci") != 0;
        for (size_t i = 0; i < device_count; i++) {
                lists_all &=
                    device_bus(devices[i]) != DEVICE_BUS_OTHER && !names_members(devices[i]);
                has_netvsc |= device_bus(devices[i]) == DEVICE_BUS_VMBUS;
        }
        if (!lists_all)
                return start(arguments, count, error);
        // Of two entries for one device the first counts: the port's, if that has arguments.
        for (int has_arguments = 1; has_arguments >= 0; has_arguments--) {
                for (size_t i = 0; i < device_count; i++) {
                        if (device_bus(devices[i]) == DEVICE_BUS_VIRTUAL ||
                            (strchr(devices[i], ',') != NULL) != has_arguments)
                                continue;
                        all[n++] = "--allow";
                        all[n++] = devices[i];
                }
                if (has_arguments)
                        n += copy_without_block_list(arguments, count, all + n);
        }
        // netvsc looks for its VF among the PCI devices that are probed.
        if (!has_netvsc)
                all[n++] = ALLOW_NONE;
        return start(all, n, error);
}

// ENA's watchdog is a timer, which falls to the main lcore whichever thread starts the device.
void eal_run_timers(void)
{
        if (eal.state == EAL_UP && rte_lcore_id() != LCORE_ID_ANY)
                (void)rte_timer_manage();
}

int eal_start_beside(const char *const arguments[], size_t count, const char *iova_mode,
                     const struct port_error *error)
{
        static const char *const lists[] = {"-a", "--allow", "-b", "--block", NULL};
        static const char *const owned[] = {"--vdev", NULL};
        static const char *const iova[] = {"--iova-mode", NULL};
        const char *kept[ARGUMENT_MAX + 3] = {ALLOW_NONE, "--iova-mode", iova_mode};
        // EAL may refuse an option that is given twice.
        size_t n = *iova_mode != '\0' && !is_given(arguments, count, iova) ? 3 : 1;

        for (size_t i = 0; i < count && i < ARGUMENT_MAX; i++) {
                const bool is_list = is_given(&arguments[i], 1, lists);

                // A PCI address has a colon; without one it is the next argument.
                if (is_list && strchr(arguments[i], ':') == NULL && i + 1 < count)
                        i++;
                if (is_list ? strchr(arguments[i], ',') != NULL : is_given(&arguments[i], 1, owned))
                        return port_fail(error, -EINVAL,
                                         "dataplane: \"eal\": %s would open a device that is in "
                                         "use; give its arguments in \"device\" of its port",
                                         arguments[i]);
                if (!is_list)
                        kept[n++] = arguments[i];
        }
        return eal_start(kept, n, error);
}

int eal_enter_thread(void)
{
        if (rte_thread_register() < 0)
                return rte_errno > 0 ? -rte_errno : -ENOMEM;
        return 0;
}

void eal_leave_thread(void)
{
        rte_thread_unregister();
}
