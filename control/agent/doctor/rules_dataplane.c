// The I/O mode that answers DNS, what keeps it from a faster one, and the rate to expect.

#include <errno.h>
#include <linux/capability.h>
#include <sys/param.h>

#include "control/agent/doctor/doctor_internal.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/ethdev/eal.h"

// Answers a second of one core, rounded down from docs/benchmarks.md.
#define SOCKET_RATE 200000u
#define XDP_RATE    600000u
#define DPDK_RATE   5000000u

#define XDP_KERNEL_MIN       5009u
#define XDP_LOCKED_BYTES_MIN (6u << 20)

static bool may_use_xdp(const struct doctor_facts *facts)
{
        return (doctor_is_capable(facts, CAP_BPF) || doctor_is_capable(facts, CAP_SYS_ADMIN)) &&
               doctor_is_capable(facts, CAP_NET_ADMIN) && doctor_is_capable(facts, CAP_NET_RAW) &&
               (doctor_is_capable(facts, CAP_IPC_LOCK) ||
                facts->locked_max >= XDP_LOCKED_BYTES_MIN);
}

static bool is_stacked(const struct doctor_interface *interface)
{
        static const char *const drivers[] = {"bridge",  "bonding", "802.1Q",
                                              "macvlan", "ipvlan",  "dummy"};

        for (size_t i = 0; i < ARRAY_LEN(drivers); i++) {
                if (strncmp(interface->driver, drivers[i], strlen(drivers[i])) == 0)
                        return true;
        }
        return false;
}

static unsigned count_xdp_workers(const struct doctor_facts *facts)
{
        unsigned count = 0;

        for (size_t i = 0; i < facts->choice_count; i++)
                count += facts->choices[i].worker_count;
        if (facts->is_running || facts->driver != RUNTIME_AUTO || facts->kernel < XDP_KERNEL_MIN ||
            !may_use_xdp(facts))
                return count;
        for (size_t i = 0; i < facts->interface_count; i++)
                count += is_stacked(&facts->interfaces[i]) ? 0 : facts->socket_workers;
        return count;
}

static void judge_choice(struct doctor_report *report, const struct runtime_choice *choice)
{
        if (choice->worker_count > 0) {
                doctor_find(report, DOCTOR_OK, "%s is served by AF_XDP.", choice->interface);
                return;
        }
        doctor_find(report, DOCTOR_WARNING, "%s is served by sockets: %s.", choice->interface,
                    choice->reason);
        if (choice->error == -EPERM || choice->error == -EACCES || choice->error == -ENOBUFS ||
            choice->error == -EAFNOSUPPORT)
                doctor_fix_capabilities(report);
        else if (choice->error == -ERANGE)
                doctor_fix(report, "sudo ip link set dev %s mtu 1500", choice->interface);
        else if (choice->error == -EBUSY)
                doctor_fix(report,
                           "sudo ip link set dev %s xdp off  # or stop its owner, if unneeded",
                           choice->interface);
        else
                doctor_fix_setting(report, "dns-address",
                                   "addresses { dns = \"ADDRESS_OF_ANOTHER_CARD\" }");
}

static void judge_xdp(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        const enum doctor_level level =
            facts->driver == RUNTIME_AUTO ? DOCTOR_WARNING : DOCTOR_NOTE;

        report->topic = "AF_XDP";
        if (facts->choice_count > 0 && *facts->choices[0].interface != '\0') {
                for (size_t i = 0; i < facts->choice_count; i++)
                        judge_choice(report, &facts->choices[i]);
                return;
        }
        if (facts->driver == RUNTIME_SOCKET) {
                doctor_find(report, level,
                            "Not switched on. It is about three times as fast, but its questions "
                            "bypass the host's firewall.");
                doctor_fix_setting(report, "driver", "dataplane { driver = \"auto\" }");
        }
        if (facts->kernel < XDP_KERNEL_MIN) {
                doctor_find(report, level, "It needs Linux 5.9; this is %u.%u.",
                            facts->kernel / 1000, facts->kernel % 1000);
                doctor_fix(report, "sudo apt-get install linux-image-generic  # then reboot");
        }
        if (facts->interface_count == 0) {
                doctor_find(
                    report, level,
                    "DNS listens on no Ethernet interface. On one, it is open to that network.");
                doctor_fix_setting(report, "dns-address",
                                   "addresses { dns = \"127.0.0.1 {{ GetPrivateIP }}\" }");
        }
        for (size_t i = 0; i < facts->interface_count; i++) {
                if (!is_stacked(&facts->interfaces[i]))
                        continue;
                doctor_find(report, level, "%s (%s) has no native XDP.", facts->interfaces[i].name,
                            facts->interfaces[i].driver);
                doctor_fix_setting(report, "dns-address",
                                   "addresses { dns = \"ADDRESS_OF_A_CARD\" }");
        }
        if (!may_use_xdp(facts)) {
                doctor_find(report, level,
                            "It needs CAP_BPF, CAP_NET_ADMIN, CAP_NET_RAW and 6 MiB of locked "
                            "memory, and this process has less.");
                doctor_fix_capabilities(report);
        }
}

static void judge_running_device(struct doctor_report *report,
                                 const struct runtime_port_status *port)
{
        if (*port->problem != '\0' || !port->is_up) {
                doctor_find(report, DOCTOR_FAILURE, "%s is down: %s.", port->name,
                            *port->problem != '\0' ? port->problem : "it has no link or peer");
                doctor_fix(
                    report,
                    "lictor monitor  # connect its cable or start its peer, and see it recover");
        } else if (port->is_contested) {
                doctor_find(report, DOCTOR_FAILURE, "Another station claims an address of %s: %s.",
                            port->name, port->claim);
                doctor_fix(report, "sudo ip address del ADDRESS dev INTERFACE  # on that station");
        } else if (*port->filter_problem != '\0') {
                doctor_find(report, DOCTOR_FAILURE, "%s may not get all its frames: %s.",
                            port->name, port->filter_problem);
                doctor_fix(report, "lictor doctor -port  # on a neighbour, once that is done");
        } else {
                doctor_find(report, DOCTOR_OK, "%s is up.", port->name);
        }
}

static bool is_permitted(const struct doctor_facts *facts, const struct doctor_device *device)
{
        if (device_has_driver(device->name, "af_xdp"))
                return may_use_xdp(facts);
        if (device_has_driver(device->name, "af_packet") && !doctor_is_capable(facts, CAP_NET_RAW))
                return false;
        if (device->is_pci && !doctor_is_capable(facts, CAP_IPC_LOCK) &&
            facts->locked_max >> 20 < facts->huge_wanted_mb)
                return false;
        return doctor_is_capable(facts, CAP_NET_ADMIN) ||
               !(device->has_exception || device_has_driver(device->name, "tap"));
}

static void judge_device(struct doctor_report *report, const struct doctor_device *device)
{
        const int len = (int)strcspn(device->name, ",");

        if (report->facts->is_running) {
                if (device->member == 0)
                        judge_running_device(report, &device->status);
                if (device->is_lacp && !(device->status.active_members >> device->member & 1)) {
                        doctor_find(report, DOCTOR_WARNING, "%.*s carries no traffic of its bond.",
                                    len, device->name);
                        doctor_fix(report, "lictor monitor  # check its cable and LACP on the "
                                           "switch, and see it recover");
                }
        } else if (device->is_missing) {
                doctor_find(report, DOCTOR_FAILURE, "This host has no %s for %s.",
                            device->is_pci || device->is_vmbus ? "card" : "interface",
                            device->name);
                doctor_fix(report, "%s  # put one of these into dataplane.ports",
                           device->is_pci ? "dpdk-devbind.py --status-dev net" : "ip -brief link");
        } else if ((device->is_pci || device->is_vmbus) && !doctor_judge_card(report, device)) {
                return;
        } else if (!is_permitted(report->facts, device)) {
                doctor_find(report, DOCTOR_FAILURE,
                            "This process lacks the capabilities to open %.*s.", len, device->name);
                doctor_fix_capabilities(report);
        } else {
                doctor_find(report, DOCTOR_OK, "Nothing is missing for %.*s.", len, device->name);
        }
}

static void judge_dpdk(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "DPDK";
        for (size_t i = 0; i < facts->device_count; i++)
                judge_device(report, &facts->devices[i]);
        if (facts->device_count > 0)
                return;
        if (eal_why_absent() != NULL) {
                doctor_find(report, DOCTOR_NOTE, "No port can be configured: %s.",
                            eal_why_absent());
                return;
        }
        doctor_find(report, DOCTOR_NOTE,
                    "No port is configured. One answers millions a second, and needs a core, and "
                    "a virtual wire or else a card and huge pages.%s",
                    facts->has_iommu ? "" : " This host has no IOMMU.");
        doctor_fix_setting(report, "driver",
                           "dataplane { driver = \"dpdk\", lcores = \"auto\", ports = [{ device = "
                           "\"PCI_ADDRESS\", addresses = [\"ADDRESS/24\"] }] }");
}

// Of the fastest port: some virtual devices send every packet through the kernel.
static unsigned lcore_rate(const struct doctor_facts *facts)
{
        unsigned rate = SOCKET_RATE;

        for (size_t i = 0; i < facts->device_count; i++) {
                const char *name = facts->devices[i].name;

                if (device_has_driver(name, "af_xdp"))
                        rate = XDP_RATE;
                else if (!device_has_driver(name, "tap") && !device_has_driver(name, "af_packet") &&
                         !device_has_driver(name, "pcap"))
                        return DPDK_RATE;
        }
        return rate;
}

static void judge_rate(struct doctor_report *report, unsigned workers, unsigned core_rate)
{
        const struct doctor_facts *facts = report->facts;
        uint64_t cores_milli = (uint64_t)MIN(workers, facts->cpu_count) * 1000;

        if (facts->cpu_quota_milli > 0)
                cores_milli = MIN(cores_milli, facts->cpu_quota_milli);
        report->topic = "rate";
        report->rate = core_rate * cores_milli / 1000;
        doctor_find(report, DOCTOR_OK,
                    "Expect about %.3g %s answers a second from %u worker%s, going by the "
                    "benchmarks on an AMD EPYC.",
                    (double)report->rate / (report->rate < 1000000 ? 1e3 : 1e6),
                    report->rate < 1000000 ? "thousand" : "million", workers,
                    workers == 1 ? "" : "s");
        if (facts->device_count == 0 && facts->cpu_quota_milli == 0 &&
            workers < facts->cpu_count / 2) {
                doctor_find(report, DOCTOR_NOTE,
                            "The host's %u processors have room for more workers.",
                            facts->cpu_count);
                doctor_fix_setting(report, "workers", "dataplane { socket_workers = %u }",
                                   MIN(facts->cpu_count / 2, workers * 2));
        }
}

void doctor_rules_dataplane(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        const char *verb = facts->is_running ? "is" : "would be";
        const unsigned xdp_workers = count_xdp_workers(facts);

        report->topic = "rung";
        if (facts->device_count > 0) {
                report->io_mode = "dpdk";
                doctor_find(report, DOCTOR_OK,
                            "DNS %s answered from DPDK ports, the fastest of three rungs.", verb);
                judge_rate(report, MAX(facts->lcore_count, 1), lcore_rate(facts));
        } else if (xdp_workers > 0) {
                report->io_mode = "af_xdp";
                doctor_find(report, DOCTOR_OK,
                            "DNS %s answered by AF_XDP%s; DPDK ports are faster.", verb,
                            facts->is_running ? "" : " if the card's driver has it");
                judge_rate(report, xdp_workers, XDP_RATE);
        } else if (facts->dns.count > 0) {
                report->io_mode = "sockets";
                doctor_find(
                    report, DOCTOR_OK,
                    "DNS %s answered from kernel sockets; AF_XDP and DPDK ports are faster.", verb);
                judge_rate(report, facts->socket_workers, SOCKET_RATE);
        } else {
                report->io_mode = "none";
                doctor_find(report, DOCTOR_NOTE, "DNS is switched off.");
                doctor_fix_setting(report, "dns", "ports { dns = 8600 }");
                return;
        }
        if (facts->device_count == 0)
                judge_xdp(report);
        judge_dpdk(report);
}
