#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>

#include "control/agent/agent.h"
#include "control/config/settings.h"
#include "control/start/metrics/metric_list.h"
#include "control/start/periodic/periodic.h"

// telemetry.enable_host_metrics: processors, memory and the disk of data_dir.

#define CPU_MAX 1024u

// Columns of /proc/stat.
enum tick { USER, NICE, SYSTEM, IDLE, IOWAIT, IRQ, SOFTIRQ, STEAL, TICK_COUNT };

struct sample {
        struct sysinfo system;
        struct statvfs disk;
        uint64_t available_bytes;
        unsigned cpu_count;
        uint64_t ticks[CPU_MAX][TICK_COUNT];
};

struct host {
        char path[PATH_MAX];
        struct sample taken; // by the pool
        struct sample latest, before;
};

static void read_line(char *line, struct sample *out)
{
        static const char available[] = "MemAvailable:";
        unsigned long cpu;

        if (strncmp(line, available, strlen(available)) == 0)
                out->available_bytes = strtoull(line + strlen(available), NULL, 10) * 1024;
        if (strncmp(line, "cpu", 3) != 0 || line[3] == ' ')
                return;
        cpu = strtoul(line + 3, &line, 10);
        if (cpu >= CPU_MAX)
                return;
        for (unsigned i = 0; i < TICK_COUNT; i++)
                out->ticks[cpu][i] = strtoull(line, &line, 10);
        out->cpu_count = (unsigned)cpu + 1;
}

static void read_file(const char *path, struct sample *out)
{
        FILE *file = fopen(path, "re");
        char line[256];

        if (file == NULL)
                return;
        while (fgets(line, sizeof(line), file) != NULL)
                read_line(line, out);
        fclose(file);
}

static void take_sample(void *state)
{
        struct host *host = state;

        sysinfo(&host->taken.system);
        read_file("/proc/meminfo", &host->taken);
        read_file("/proc/stat", &host->taken);
        if (statvfs(host->path, &host->taken.disk) < 0)
                host->taken.disk = (struct statvfs){0};
}

static void keep_sample(void *state, struct agent *agent)
{
        struct host *host = state;

        (void)agent;
        host->before = host->latest;
        host->latest = host->taken;
}

static int init(void *state, const struct agent *agent, char *error, size_t error_size)
{
        const char *path = agent->config->data_dir;
        struct host *host = state;

        (void)error, (void)error_size;
        snprintf(host->path, sizeof(host->path), "%s", *path != '\0' ? path : ".");
        return setting_bool(agent->config->merged, "telemetry.enable_host_metrics", false);
}

const struct periodic_job_kind periodic_job_host_metrics = {.interval_ms = 10000,
                                                            .state_size = sizeof(struct host),
                                                            .init = init,
                                                            .work = take_sample,
                                                            .done = keep_sample};

static void add_bytes(struct metric_list *list, const char *name, const char *help, uint64_t bytes)
{
        metric_add(list, METRIC_GAUGE, name, help, bytes);
}

static void add_share(struct metric_list *list, const char *name, const char *help, uint64_t part,
                      uint64_t whole)
{
        metric_add(list, METRIC_GAUGE, name, help, 0)->value =
            whole > 0 ? 100 * (double)part / (double)whole : 0;
}

static void label_from(struct metric_list *list, size_t first, const char *name, const char *value)
{
        for (size_t i = first; i < list->count; i++)
                metric_label(&list->items[i], name, value);
}

static void add_cpu(struct metric_list *list, const struct host *host, unsigned cpu)
{
        const uint64_t *now = host->latest.ticks[cpu], *before = host->before.ticks[cpu];
        uint64_t ticks[TICK_COUNT], all = 0;
        size_t first = list->count;
        char name[16];

        for (unsigned i = 0; i < TICK_COUNT; i++) {
                ticks[i] = now[i] > before[i] ? now[i] - before[i] : 0;
                all += ticks[i];
        }
        add_share(list, "consul.host.cpu.user", "Per cent of a cpu's time in programs.",
                  ticks[USER], all);
        add_share(list, "consul.host.cpu.system", "Per cent of a cpu's time in the kernel.",
                  ticks[SYSTEM], all);
        add_share(list, "consul.host.cpu.idle", "Per cent of a cpu's time spent idle.", ticks[IDLE],
                  all);
        add_share(list, "consul.host.cpu.iowait", "Per cent of a cpu's time waiting for I/O.",
                  ticks[IOWAIT], all);
        add_share(list, "consul.host.cpu.total", "Per cent of a cpu's time not idle.",
                  all - ticks[IDLE], all);
        snprintf(name, sizeof(name), "cpu%u", cpu);
        label_from(list, first, "cpu", name);
}

static void add_memory(struct metric_list *list, const struct sample *sample)
{
        uint64_t unit = sample->system.mem_unit, total = sample->system.totalram * unit;

        add_bytes(list, "consul.host.memory.total", "Bytes of the host's memory.", total);
        add_bytes(list, "consul.host.memory.free", "Bytes of memory that hold nothing.",
                  sample->system.freeram * unit);
        add_bytes(list, "consul.host.memory.available", "Bytes of memory that programs can get.",
                  sample->available_bytes);
        add_bytes(list, "consul.host.memory.used", "Bytes of memory that are not available.",
                  total - sample->available_bytes);
        add_share(list, "consul.host.memory.used_percent",
                  "Per cent of memory that is not available.", total - sample->available_bytes,
                  total);
}

static void add_disk(struct metric_list *list, const struct host *host)
{
        const struct statvfs *disk = &host->latest.disk;
        uint64_t used = disk->f_blocks - disk->f_bfree;
        size_t first = list->count;

        add_bytes(list, "consul.host.disk.size", "Bytes of data_dir's file system.",
                  disk->f_blocks * disk->f_frsize);
        add_bytes(list, "consul.host.disk.used", "Bytes used in data_dir's file system.",
                  used * disk->f_frsize);
        add_bytes(list, "consul.host.disk.available", "Bytes left in data_dir's file system.",
                  disk->f_bavail * disk->f_frsize);
        add_share(list, "consul.host.disk.used_percent", "Per cent used of data_dir's file system.",
                  used, used + disk->f_bavail);
        add_share(list, "consul.host.disk.inodes_percent",
                  "Per cent used of that file system's inodes.", disk->f_files - disk->f_ffree,
                  disk->f_files);
        label_from(list, first, "path", host->path);
}

void metrics_add_host(struct metric_list *list, const struct agent *agent)
{
        const struct host *host = periodic_job_state(agent, &periodic_job_host_metrics);

        if (host == NULL || host->latest.system.totalram == 0)
                return;
        for (unsigned cpu = 0; cpu < host->latest.cpu_count; cpu++)
                add_cpu(list, host, cpu);
        add_memory(list, &host->latest);
        add_disk(list, host);
        metric_add(list, METRIC_GAUGE, "consul.host.uptime", "Seconds since the host started.",
                   (uint64_t)host->latest.system.uptime);
}
