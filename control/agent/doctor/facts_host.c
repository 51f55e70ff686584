// Facts about the process, memory, the clock, the disk and devices.

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/magic.h>
#include <net/if.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <uv.h>

#include "control/agent/doctor/doctor_internal.h"
#include "control/base/process/descriptors.h"
#include "dataplane/cpus/cpu_host.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/kernel/hugepages.h"

#define SYNC_COUNT     15u
#define SYNC_BUDGET_US 1000000u
#define CLOCK_SOURCES  "/sys/devices/system/clocksource/clocksource0/"

char *doctor_read_file(const char *path, char *out, size_t size)
{
        FILE *file = fopen(path, "re");
        size_t len = 0;

        if (file != NULL) {
                len = fread(out, 1, size - 1, file);
                fclose(file);
        }
        out[len > 0 && out[len - 1] == '\n' ? len - 1 : len] = '\0';
        return out;
}

static unsigned long number_after(const char *text, const char *label, int base)
{
        const char *at = strstr(text, label);

        return at != NULL ? strtoul(at + strlen(label), NULL, base) : 0;
}

static void examine_process(struct doctor_facts *facts)
{
        struct rlimit limit;
        struct stat status;
        char text[4096];

        if (readlink("/proc/self/exe", facts->program, sizeof(facts->program) - 1) < 0)
                DOCTOR_COPY(facts->program, "/usr/bin/lictor");
        if (stat(facts->config_dir, &status) < 0 || !S_ISDIR(status.st_mode))
                facts->config_dir[0] = '\0';
        facts->is_service = strstr(doctor_read_file("/proc/self/cgroup", text, sizeof(text)),
                                   "/lictor.service") != NULL;
        facts->capabilities =
            number_after(doctor_read_file("/proc/self/status", text, sizeof(text)), "CapEff:", 16);
        // An agent raises its limit of files to the hard one.
        if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
                facts->files_max = limit.rlim_max;
        if (getrlimit(RLIMIT_MEMLOCK, &limit) == 0)
                facts->locked_max = limit.rlim_cur;
        facts->files_open = facts->is_running ? descriptors_count() : 0;
        facts->cpu_count = (unsigned)sysconf(_SC_NPROCESSORS_CONF);
        facts->cpu_quota_milli = cpu_host_quota("");
}

static void examine_kernel(struct doctor_facts *facts)
{
        char text[8192];
        struct timex time = {0};
        const int clock_state = adjtimex(&time);

        doctor_read_file("/proc/sys/kernel/osrelease", text, sizeof(text));
        facts->kernel = (unsigned)(strtoul(text, NULL, 10) * 1000 + number_after(text, ".", 10));
        doctor_read_file("/proc/meminfo", text, sizeof(text));
        facts->huge_free_mb = number_after(text, "HugePages_Free:", 10) *
                              number_after(text, "Hugepagesize:", 10) / 1024;
        facts->huge_pages_advised = hugepages_to_reserve(text, facts->huge_wanted_mb);
        doctor_read_file("/sys/kernel/mm/transparent_hugepage/enabled", text, sizeof(text));
        facts->has_transparent_huge_pages = *text != '\0' && strstr(text, "[never]") == NULL;
        doctor_read_file("/proc/sys/net/core/rmem_max", text, sizeof(text));
        facts->receive_buffer_max = strtoul(text, NULL, 10);
        doctor_read_file(CLOCK_SOURCES "current_clocksource", facts->clock_source,
                         sizeof(facts->clock_source));
        doctor_read_file(CLOCK_SOURCES "available_clocksource", text, sizeof(text));
        facts->has_tsc = strstr(text, "tsc") != NULL;
        if (clock_state >= 0)
                facts->clock =
                    clock_state == TIME_ERROR ? DOCTOR_CLOCK_FREE : DOCTOR_CLOCK_SYNCHRONIZED;
}

// Overwrites one block, as the log does in a segment that is allocated. returns  0 or an errno.
static int time_syncs(int fd, struct doctor_facts *facts)
{
        static const char block[4096];
        uint64_t sorted_us[SYNC_COUNT], sum_us = 0;
        size_t count = 0;

        do {
                const uint64_t begun_ns = uv_hrtime();
                size_t at = count;
                uint64_t us;

                if (pwrite(fd, block, sizeof(block), 0) < 0 || fdatasync(fd) < 0)
                        return errno;
                us = (uv_hrtime() - begun_ns) / 1000;
                for (; at > 0 && sorted_us[at - 1] > us; at--)
                        sorted_us[at] = sorted_us[at - 1];
                sorted_us[at] = us;
                sum_us += us;
        } while (++count < SYNC_COUNT && sum_us < SYNC_BUDGET_US);
        facts->disk.median_sync_us = sorted_us[count / 2];
        facts->disk.longest_sync_us = sorted_us[count - 1];
        return 0;
}

static void examine_disk(struct doctor_facts *facts)
{
        char copy[PATH_MAX], path[PATH_MAX + 32], *folder = copy;
        struct statfs disk;
        int fd;

        // The agent would create what is missing of the path.
        DOCTOR_COPY(copy, facts->data_dir);
        while (access(folder, F_OK) < 0 && errno == ENOENT && strcmp(folder, ".") != 0)
                folder = dirname(folder);
        snprintf(path, sizeof(path), "%s/.doctor-XXXXXX", folder);
        fd = mkostemp(path, O_CLOEXEC);
        if (fd < 0) {
                facts->disk.error = errno;
                return;
        }
        unlink(path);
        if (fstatfs(fd, &disk) == 0) {
                facts->disk.free_mb = disk.f_bavail * (uint64_t)disk.f_bsize >> 20;
                facts->disk.is_volatile = disk.f_type == TMPFS_MAGIC;
        }
        facts->disk.error = time_syncs(fd, facts);
        close(fd);
}

static void examine_device(struct doctor_device *device)
{
        struct device_backing backing;

        device_backing_parse(device->name, &backing);
        device->is_missing = backing.kind == BACKING_INTERFACE && if_nametoindex(backing.name) == 0;
}

void doctor_gather_facts(struct doctor_facts *facts)
{
        examine_process(facts);
        examine_kernel(facts);
        if (*facts->data_dir != '\0')
                examine_disk(facts);
        for (size_t i = 0; i < facts->device_count; i++)
                examine_device(&facts->devices[i]);
        doctor_gather_facts_cards(facts);
        doctor_gather_facts_network(facts);
        doctor_gather_facts_files(facts);
}
