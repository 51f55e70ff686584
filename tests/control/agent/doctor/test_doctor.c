#include <criterion/criterion.h>
#include <errno.h>
#include <linux/capability.h>
#include <netdb.h>
#include <string.h>

#include "control/agent/doctor/doctor.h"
#include "control/base/json/json_text.h"

// A case names what differs from a good host.
#pragma GCC diagnostic ignored "-Woverride-init"
#define FACTS(...)                                                                                 \
        {                                                                                          \
                .is_server = true, .data_dir = "/d", .disk.free_mb = 9999, .socket_workers = 1,    \
                .dns.count = 1, .capabilities = UINT64_MAX, .files_max = 65536, .cpu_count = 2,    \
                .kernel = 6001, .clock = DOCTOR_CLOCK_SYNCHRONIZED, .has_leader = true,            \
                .interface_count = 1, __VA_ARGS__                                                  \
        }
#define CARD(driver, ...)                                                                          \
        {                                                                                          \
                {                                                                                  \
                        .name = "3b:00.0", .is_pci = true, .kernel_driver = driver, .card = {      \
                                .address = "0000:3b:00.0",                                         \
                                __VA_ARGS__                                                        \
                        }                                                                          \
                }                                                                                  \
        }
#define HUGE_PAGES .huge_wanted_mb = 512, .huge_free_mb = 512
#define DPDK(...)  FACTS(.driver = RUNTIME_DPDK, .device_count = 1, __VA_ARGS__)

static const struct card mlx5 = {.library = "mlx5", .is_bifurcated = true};

static const struct {
        const char *io_mode, *trouble, *fix; // the topic of the only warning or failure
        struct doctor_facts facts;
} cases[] = {
    {"sockets", "", "", FACTS(.driver = RUNTIME_SOCKET)},
    {"none", "", "", FACTS(.dns.count = 0)},
    {"af_xdp", "", "", FACTS(.driver = RUNTIME_AUTO)},
    {"sockets", "AF_XDP", "ambient-caps=+bpf", FACTS(.driver = RUNTIME_AUTO, .capabilities = 0)},
    {"sockets", "AF_XDP", "af_xdp.conf",
     FACTS(.driver = RUNTIME_AUTO, .capabilities = 0, .is_service = true)},
    {"sockets", "AF_XDP", "linux-image", FACTS(.driver = RUNTIME_AUTO, .kernel = 5008)},
    {"sockets", "AF_XDP", "addresses",
     FACTS(.driver = RUNTIME_AUTO, .interfaces = {{"br0", "bridge", 1500}})},
    {"sockets", "AF_XDP", "e0 xdp off",
     FACTS(.is_running = true, .choice_count = 1,
           .choices = {{"e0", 0, "another XDP program is attached", -EBUSY}})},
    {"dpdk", "", "", DPDK(.huge_wanted_mb = 512, .huge_free_mb = 512)},
    {"dpdk", "huge pages", "nr_hugepages=7",
     DPDK(.huge_wanted_mb = 512, .huge_free_mb = 510, .huge_pages_advised = 7)},
    {"dpdk", "DPDK", "vfio-pci 3b:00.0",
     DPDK(.devices = {{.name = "3b:00.0", .is_pci = true, .kernel_driver = "ice"}})},
    {"dpdk", "DPDK", "noiommu_mode", DPDK(.devices = CARD("ena"))},
    {"dpdk", "DPDK", "--bind=uio_pci_generic",
     DPDK(.devices = CARD("e1000e"), .lacks_noiommu_mode = true)},
    {"dpdk", "DPDK", "dpdk-kmods-dkms",
     DPDK(.devices = CARD("ena", .lacks_intx = true), .lacks_noiommu_mode = true)},
    {"dpdk", "", "", DPDK(.devices = CARD("igb_uio"), HUGE_PAGES)},
    {"dpdk", "DPDK", "--no-huge", DPDK(.devices = CARD("igb_uio"))},
    {"dpdk", "DPDK", "no_iommu.conf",
     DPDK(.devices = CARD("igb_uio"), HUGE_PAGES, .capabilities = ~(1ull << CAP_SYS_ADMIN))},
    {"dpdk", "DPDK", "no_iommu.conf",
     DPDK(.devices = CARD("vfio-pci", .is_noiommu = true), HUGE_PAGES,
          .capabilities = ~(1ull << CAP_SYS_RAWIO))},
    {"dpdk", "DPDK", "chown USER /dev/vfio/7",
     DPDK(.devices = CARD("vfio-pci", .file = "/dev/vfio/7", .is_denied = true))},
    {"dpdk", "DPDK", "librte-net-mlx5",
     DPDK(.devices = CARD("mlx5_core", .known = &mlx5, .lacks_library = true))},
    {"dpdk", "DPDK", "--bind=mlx5_core", DPDK(.devices = CARD("vfio-pci", .known = &mlx5))},
    {"dpdk", "", "", DPDK(.devices = CARD("mlx5_core", .known = &mlx5))},
    {"dpdk", "DPDK", "uio_hv_generic",
     DPDK(.devices = {{.is_vmbus = true, .kernel_driver = "hv_netvsc"}})},
    {"dpdk", "DPDK", "ambient-caps=+bpf",
     DPDK(.devices = {{.name = "net_tap0"}}, .capabilities = 0)},
    {"dpdk", "DPDK", "peer", DPDK(.is_running = true)},
    {"dpdk", "DPDK", "LACP", DPDK(.is_running = true, .devices = {{.member = 1, .is_lacp = true}})},
    {"dpdk", "MTU", "mtu", DPDK(.devices = {{.mtu = 1279}})},
    {"dpdk", "limits", "tee '/c/zz-lcores.hcl'", DPDK(.last_lcore = 2, .config_dir = "/c")},
    {"sockets", "limits", "prlimit", FACTS(.files_max = 1024)},
    {"sockets", "clock", "set-ntp", FACTS(.clock = DOCTOR_CLOCK_FREE)},
    {"sockets", "clock", "echo tsc", FACTS(.clock_source = "hpet", .has_tsc = true)},
    {"sockets", "disk", "SSD", FACTS(.disk.median_sync_us = 10001)},
    {"sockets", "", "", FACTS(.disk.median_sync_us = 10001, .is_server = false)},
    {"sockets", "disk", "install -d", FACTS(.disk.error = EACCES)},
    {"sockets", "disk", "du ", FACTS(.disk.free_mb = 100)},
    {"sockets", "names", "ADDRESS s1", FACTS(.host_count = 1, .hosts = {{"s1", EAI_NONAME, 0}})},
    {"sockets", "MTU", "wg0 mtu 1428", FACTS(.gossip = {"wg0", "", 1420})},
    {"sockets", "ports", "ambient-caps=+net_bind_service",
     FACTS(.listener_count = 1, .listeners = {{.name = "dns", .error = EACCES}})},
    {"sockets", "cluster", "members", FACTS(.is_running = true, .has_leader = false)},
    {"sockets", "cluster", "members",
     FACTS(.is_running = true, .has_leader = false, .server_count = 3, .servers_alive = 2)},
    {"sockets", "cluster", "list-peers",
     FACTS(.is_running = true, .has_leader = false, .server_count = 4, .servers_alive = 2)},
    {"sockets", "files", "chown -R lictor '/d'",
     FACTS(.user = "lictor", .file_count = 1, .files = {{"/d", false, "cannot use /d"}})},
    {"sockets", "files", "chgrp \"$(id -gn lictor)\" '/k'",
     FACTS(.user = "lictor", .file_count = 1, .files = {{"/k", false, "cannot use /k"}})},
};

Test(doctor, each_trouble_is_one_finding_with_a_command)
{
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                json_t *report = doctor_apply_rules(&cases[i].facts), *finding, *trouble = NULL;
                size_t n;

                json_array_foreach(json_object_get(report, "Findings"), n, finding)
                {
                        if (strcmp(json_text(finding, "Level"), "ok") == 0)
                                continue;
                        cr_expect_str_neq(json_text(finding, "Fix"), "", "case %zu", i);
                        if (strcmp(json_text(finding, "Level"), "note") == 0)
                                continue;
                        cr_expect_null(trouble, "case %zu", i);
                        trouble = finding;
                }
                cr_expect_str_eq(json_text(report, "Rung"), cases[i].io_mode, "case %zu", i);
                cr_expect_str_eq(json_text(trouble, "Topic"), cases[i].trouble, "case %zu", i);
                cr_expect_not_null(strstr(json_text(trouble, "Fix"), cases[i].fix), "case %zu", i);
                json_decref(report);
        }
}

Test(doctor, a_port_in_use_on_one_address_is_not_called_free)
{
        static const struct doctor_facts facts =
            FACTS(.listener_count = 2,
                  .listeners = {{.name = "dns"}, {.name = "dns", .error = EADDRINUSE}});
        json_t *report = doctor_apply_rules(&facts), *finding;
        size_t n;

        json_array_foreach(json_object_get(report, "Findings"), n, finding)
        {
                cr_expect_null(strstr(json_text(finding, "Text"), "Free: dns"));
        }
        json_decref(report);
}
