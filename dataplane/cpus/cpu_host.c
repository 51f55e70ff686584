#include "dataplane/cpus/cpu_host.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/cpus/cpu_text.h"

#define TEXT_MAX 8192u

struct cgroup {
        const char *root;
        const char *controller; // "" in cgroup v2
        char path[PATH_MAX];
};

// returns  text, which is empty when the file cannot be read.
__attribute__((format(printf, 3, 4))) static const char *read_text(char *text, size_t size,
                                                                   const char *path_format, ...)
{
        char path[PATH_MAX];
        va_list arguments;
        ssize_t length = 0;
        int fd;

        va_start(arguments, path_format);
        vsnprintf(path, sizeof(path), path_format, arguments);
        va_end(arguments);
        fd = open(path, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) {
                length = read(fd, text, size - 1);
                close(fd);
        }
        text[length > 0 ? length : 0] = '\0';
        return text;
}

// Where both versions are mounted, a controller that v1 names is not in v2.
static bool cgroup_find(struct cgroup *g, const char *root, const char *controller)
{
        char text[TEXT_MAX];

        read_text(text, sizeof(text), "%s/proc/self/cgroup", root);
        g->root = root;
        g->controller = controller;
        if (cpu_cgroup_find(text, controller, g->path, sizeof(g->path)))
                return true;
        g->controller = "";
        return cpu_cgroup_find(text, "", g->path, sizeof(g->path));
}

// Also finds a container's cgroup, which may be mounted as the root but named by the host's path.
static bool cgroup_ascend(struct cgroup *g)
{
        char *slash = strrchr(g->path, '/');

        if (slash != NULL)
                *slash = '\0';
        return slash != NULL;
}

static const char *cgroup_read(const struct cgroup *g, const char *file, char *text, size_t size)
{
        return read_text(text, size, "%s/sys/fs/cgroup/%s%s/%s", g->root, g->controller, g->path,
                         file);
}

static uint32_t cgroup_quota(const struct cgroup *g)
{
        char text[64];
        size_t used;

        if (g->controller[0] == '\0')
                return cpu_quota_parse(cgroup_read(g, "cpu.max", text, sizeof(text)));
        used = strlen(cgroup_read(g, "cpu.cfs_quota_us", text, sizeof(text)));
        cgroup_read(g, "cpu.cfs_period_us", text + used, sizeof(text) - used);
        return cpu_quota_parse(text);
}

uint32_t cpu_host_quota(const char *root)
{
        uint32_t tightest = 0;
        struct cgroup g;

        for (bool more = cgroup_find(&g, root, "cpu"); more; more = cgroup_ascend(&g)) {
                const uint32_t quota = cgroup_quota(&g);

                if (quota > 0 && (tightest == 0 || quota < tightest))
                        tightest = quota;
        }
        return tightest;
}

bool cpu_host_cpuset(const char *root, struct cpu_mask *out)
{
        char text[TEXT_MAX];
        struct cgroup g;

        for (bool more = cgroup_find(&g, root, "cpuset"); more; more = cgroup_ascend(&g)) {
                const char *file =
                    g.controller[0] == '\0' ? "cpuset.cpus.effective" : "cpuset.effective_cpus";

                if (cpu_list_parse(cgroup_read(&g, file, text, sizeof(text)), out))
                        return true;
        }
        return false;
}

static int leading_number(const char *text, int fallback)
{
        char *end;
        const long number = strtol(text, &end, 10);

        return end == text || number < 0 || number >= (long)CPU_MAX ? fallback : (int)number;
}

static void read_nodes(const char *root, struct cpu_topology *t)
{
        struct cpu_mask nodes, cpus;
        char text[TEXT_MAX];

        read_text(text, sizeof(text), "%s/sys/devices/system/node/online", root);
        if (!cpu_list_parse(text, &nodes))
                return;
        for (unsigned node = 0; node < CPU_MAX; node++) {
                if (!nodes.has[node])
                        continue;
                read_text(text, sizeof(text), "%s/sys/devices/system/node/node%u/cpulist", root,
                          node);
                if (!cpu_list_parse(text, &cpus))
                        continue;
                for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                        if (cpus.has[cpu])
                                t->node[cpu] = (int)node;
        }
}

void cpu_host_topology(const char *root, const struct cpu_mask *allowed, struct cpu_topology *out)
{
        *out = (struct cpu_topology){.allowed = *allowed, .quota_milli = cpu_host_quota(root)};
        read_nodes(root, out);
        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++) {
                char text[16] = "";

                if (allowed->has[cpu])
                        read_text(text, sizeof(text),
                                  "%s/sys/devices/system/cpu/cpu%u/topology/thread_siblings_list",
                                  root, cpu);
                out->core[cpu] = (uint16_t)leading_number(text, (int)cpu);
        }
}

int cpu_host_pci_node(const char *root, const char *device)
{
        const char *address = strncmp(device, "pci:", 4) == 0 ? device + 4 : device;
        const size_t length = strcspn(address, ",");
        char name[32], text[16];

        // sysfs writes the domain always, and lower case.
        snprintf(name, sizeof(name), "%s%.*s", length == strlen("03:00.0") ? "0000:" : "",
                 (int)length, address);
        for (char *c = name; *c != '\0'; c++)
                *c = (char)tolower((unsigned char)*c);
        read_text(text, sizeof(text), "%s/sys/bus/pci/devices/%s/numa_node", root, name);
        return leading_number(text, CPU_ANY_NODE);
}

int cpu_host_interface_node(const char *root, const char *interface)
{
        char text[16];

        read_text(text, sizeof(text), "%s/sys/class/net/%s/device/numa_node", root, interface);
        return leading_number(text, CPU_ANY_NODE);
}
