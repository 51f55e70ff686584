#include <criterion/criterion.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "dataplane/cpus/cpu_host.h"
#include "dataplane/cpus/cpu_text.h"

static char root[] = "/tmp/lictor-cpus-XXXXXX";

static void set_up(void)
{
        cr_assert_not_null(mkdtemp(root));
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
        (void)status, (void)kind, (void)walk;
        return remove(path);
}

static void tear_down(void)
{
        nftw(root, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

TestSuite(cpu_host, .init = set_up, .fini = tear_down);

static void put(const char *name, const char *text)
{
        char path[256];
        FILE *file;

        snprintf(path, sizeof(path), "%s/%s", root, name);
        for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/')) != NULL;) {
                *slash = '\0';
                mkdir(path, 0700);
                *slash = '/';
        }
        file = fopen(path, "w");
        cr_assert_not_null(file);
        fprintf(file, "%s\n", text);
        fclose(file);
}

static const char *cpuset(void)
{
        static char text[64];
        struct cpu_mask mask;

        return cpu_host_cpuset(root, &mask) ? cpu_list_format(&mask, text, sizeof(text)) : "none";
}

Test(cpu_host, v2_has_the_tightest_quota_and_the_nearest_cpuset)
{
        put("proc/self/cgroup", "0::/pods/pod:1/app");
        put("sys/fs/cgroup/pods/pod:1/app/cpu.max", "max 100000");
        put("sys/fs/cgroup/pods/pod:1/cpu.max", "400000 100000");
        put("sys/fs/cgroup/pods/cpu.max", "125000 50000");
        put("sys/fs/cgroup/pods/pod:1/cpuset.cpus.effective", "2-3,10");
        put("sys/fs/cgroup/cpuset.cpus.effective", "0-15");
        cr_expect_eq(cpu_host_quota(root), 2500);
        cr_expect_str_eq(cpuset(), "2-3,10");
}

Test(cpu_host, v1_is_found_where_a_container_sees_only_its_own)
{
        put("proc/self/cgroup", "3:cpuset:/set\n2:cpuacct,cpu:/docker/abc\n0::/");
        put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "150000");
        put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
        put("sys/fs/cgroup/cpuset/set/cpuset.effective_cpus", "1");
        cr_expect_eq(cpu_host_quota(root), 1500);
        cr_expect_str_eq(cpuset(), "1");
        put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
        cr_expect_eq(cpu_host_quota(root), 0);
}

Test(cpu_host, siblings_and_nodes_have_defaults)
{
        struct cpu_topology t;

        put("sys/devices/system/node/online", "0,2");
        put("sys/devices/system/node/node2/cpulist", "2-3");
        put("sys/devices/system/cpu/cpu3/topology/thread_siblings_list", "2-3");
        cpu_host_topology(root, &(struct cpu_mask){{true, true, true, true}}, &t);
        cr_expect(t.core[3] == 2 && t.node[3] == 2);
        cr_expect(t.core[1] == 1 && t.node[1] == 0 && t.quota_milli == 0);
        cr_expect_str_eq(cpuset(), "none");
}

Test(cpu_host, devices_have_nodes)
{
        put("sys/bus/pci/devices/0000:8a:00.0/numa_node", "1");
        put("sys/bus/pci/devices/0000:03:00.0/numa_node", "-1");
        put("sys/class/net/eth0/device/numa_node", "3");
        cr_expect_eq(cpu_host_pci_node(root, "0000:8a:00.0"), 1);
        cr_expect_eq(cpu_host_pci_node(root, "pci:8A:00.0,key=value"), 1);
        cr_expect_eq(cpu_host_pci_node(root, "0000:03:00.0"), CPU_ANY_NODE);
        cr_expect_eq(cpu_host_pci_node(root, "net_tap0"), CPU_ANY_NODE);
        cr_expect_eq(cpu_host_interface_node(root, "eth0"), 3);
}
