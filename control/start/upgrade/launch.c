// Starts a successor as this process was started.

#include <errno.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/json_text.h"
#include "control/start/upgrade/upgrade_internal.h"
#include "dataplane/port/thread.h"
#include "lictor/bytes.h"

static struct {
        char program[PATH_MAX]; // links are not resolved, so that one may select the release
        char *const *argv;
        pid_t parent;   // 0 in a successor, which has only been adopted
        cpu_set_t cpus; // before threads left the lcores' CPUs
} origin;

void launch_remember(const json_t *offer, char *const argv[])
{
        const json_t *cpus = json_object_get(offer, "CPUs");

        snprintf(origin.program, sizeof(origin.program), "%s",
                 offer != NULL ? json_text(offer, "Program") : (const char *)getauxval(AT_EXECFN));
        origin.argv = argv;
        origin.parent = offer == NULL ? getppid() : 0;
        (void)sched_getaffinity(0, sizeof(origin.cpus), &origin.cpus);
        for (size_t i = 0; i < json_array_size(cpus); i++)
                CPU_SET((size_t)json_integer_value(json_array_get(cpus, i)), &origin.cpus);
}

json_t *launch_cpus(void)
{
        json_t *cpus = json_array();

        for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++)
                if (CPU_ISSET(cpu, &origin.cpus))
                        json_array_append_new(cpus, json_integer((json_int_t)cpu));
        return cpus;
}

void launch_take_all_cpus(void)
{
        (void)sched_setaffinity(0, sizeof(origin.cpus), &origin.cpus);
}

const char *launch_program(void)
{
        return origin.program;
}

static bool is_parent_a_supervisor(void)
{
        static const char *const supervisors[] = {"catatonit",   "docker-init", "dumb-init",
                                                  "podman-init", "runsv",       "s6-supervise",
                                                  "supervise",   "supervisord", "tini"};
        char path[32], name[32] = "";
        FILE *file;

        snprintf(path, sizeof(path), "/proc/%d/comm", origin.parent);
        file = fopen(path, "re");
        if (file == NULL)
                return false;
        (void)!fscanf(file, "%31s", name);
        fclose(file);
        for (size_t i = 0; i < ARRAY_LEN(supervisors); i++)
                if (strcmp(name, supervisors[i]) == 0)
                        return true;
        return false;
}

const char *launch_obstacle(void)
{
        const char *main_pid = getenv("SYSTEMD_EXEC_PID");

        if (getpid() == 1)
                return "the container would end with this process";
        if (main_pid != NULL && strtol(main_pid, NULL, 10) == getpid() &&
            getenv("NOTIFY_SOCKET") == NULL)
                return "a unit without Type=notify would end with this process";
        return is_parent_a_supervisor() ? "the supervisor cannot follow a change of process" : NULL;
}

// Only ambient capabilities survive exec. A successor that lacks one it needs says so.
static void pass_capabilities(void)
{
        struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
        struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

        if (geteuid() == 0 || syscall(SYS_capget, &header, sets) < 0 ||
            (sets[0].permitted | sets[1].permitted) == 0)
                return;
        for (unsigned i = 0; i < ARRAY_LEN(sets); i++)
                sets[i].inheritable = sets[i].permitted;
        (void)syscall(SYS_capset, &header, sets);
        for (unsigned long i = 0; i < 32 * ARRAY_LEN(sets); i++)
                if ((sets[i / 32].permitted >> i % 32 & 1) != 0)
                        (void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, i, 0, 0);
}

// returns  a copy of a list that ends with NULL, behind @room free places.
static char **copy_behind(size_t room, char *const list[])
{
        size_t count = 0;
        char **copy;

        while (list[count] != NULL)
                count++;
        copy = memory_get_zeroed(room + count + 1, sizeof(*copy));
        memcpy(copy + room, list, count * sizeof(*copy));
        return copy;
}

static void *spawn(void *arg)
{
        struct upgrade_launch *launch = arg;
        char **argv = copy_behind(2, origin.argv), **environment = copy_behind(1, environ);
        char command[] = "agent", variable[] = UPGRADE_VARIABLE "=1";
        posix_spawn_file_actions_t actions;
        posix_spawnattr_t attributes;
        sigset_t none;

        argv[0] = origin.program;
        argv[1] = command;
        environment[0] = variable;
        pass_capabilities();
        sigemptyset(&none);
        posix_spawnattr_init(&attributes);
        posix_spawnattr_setsigmask(&attributes, &none);
        posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
        posix_spawn_file_actions_init(&actions);
        posix_spawn_file_actions_adddup2(&actions, launch->channel, UPGRADE_CHANNEL_FD);
        // DPDK opens its descriptors without O_CLOEXEC.
        posix_spawn_file_actions_addclosefrom_np(&actions, UPGRADE_CHANNEL_FD + 1);
        launch->result =
            -posix_spawn(&launch->pid, launch->is_rollback ? "/proc/self/exe" : origin.program,
                         &actions, &attributes, argv, environment);
        posix_spawn_file_actions_destroy(&actions);
        posix_spawnattr_destroy(&attributes);
        free(environment);
        free(argv);
        return NULL;
}

// Capabilities belong to a thread. Those of the pool start scripts, which must not get
// them, so the successor has a thread of its own.
void launch_in_pool(uv_work_t *work)
{
        struct upgrade_launch *launch = (struct upgrade_launch *)work;
        pthread_t thread;
        const int ret = thread_start(&thread, NULL, NULL, spawn, launch);

        if (ret < 0)
                launch->result = ret;
        else
                pthread_join(thread, NULL);
}
