// Findings about huge pages, limits, the clock and the disk.

#include <errno.h>
#include <inttypes.h>
#include <linux/capability.h>

#include "control/agent/doctor/doctor_internal.h"

#define FILES_MIN            8192u
#define RECEIVE_BUFFER_BYTES (8u << 20) // what socket ports ask for
#define SYNC_SLOW_US         10000u
#define DISK_FREE_MIN_MB     512u // a few segments of the log, and snapshots

static void judge_huge_pages(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "huge pages";
        if (!facts->is_running && facts->huge_free_mb < facts->huge_wanted_mb) {
                doctor_find(report, DOCTOR_FAILURE, "DPDK wants %lu MiB, and %lu are free.",
                            facts->huge_wanted_mb, facts->huge_free_mb);
                doctor_fix(report, "sudo sysctl -w vm.nr_hugepages=%lu", facts->huge_pages_advised);
        } else {
                doctor_find(report, DOCTOR_OK, "%lu MiB are free, and %s.", facts->huge_free_mb,
                            facts->huge_wanted_mb > 0 ? "DPDK has enough"
                                                      : "these settings need none");
        }
        if (!facts->has_transparent_huge_pages) {
                doctor_find(
                    report, DOCTOR_NOTE,
                    "Transparent huge pages are off, which slows lookups in a large table.");
                doctor_fix(report,
                           "echo madvise | sudo tee /sys/kernel/mm/transparent_hugepage/enabled");
        }
}

static void judge_files(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        if (facts->files_max >= FILES_MIN && facts->files_open < facts->files_max / 5 * 4) {
                doctor_find(report, DOCTOR_OK, "%" PRIu64 " files and connections may be open.",
                            facts->files_max);
                return;
        }
        doctor_find(report, DOCTOR_WARNING,
                    "Only %" PRIu64 " files and connections may be open, and %" PRIu64 " are.",
                    facts->files_max, facts->files_open);
        if (facts->is_service)
                doctor_fix(report, "sudo systemctl edit lictor  # [Service] LimitNOFILE=1048576");
        else
                doctor_fix(
                    report,
                    "sudo prlimit --pid $$ --nofile=1048576  # in the shell that starts the agent");
}

static void judge_limits(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "limits";
        judge_files(report);
        if (facts->receive_buffer_max > 0 && facts->receive_buffer_max < RECEIVE_BUFFER_BYTES &&
            !doctor_is_capable(facts, CAP_NET_ADMIN)) {
                doctor_find(
                    report, DOCTOR_NOTE,
                    "A socket buffers only %lu KiB, so the kernel may drop a burst of questions.",
                    facts->receive_buffer_max >> 10);
                doctor_fix(report, "sudo sysctl -w net.core.rmem_max=%u net.core.wmem_max=%u",
                           RECEIVE_BUFFER_BYTES, RECEIVE_BUFFER_BYTES);
        }
        if (facts->last_lcore >= facts->cpu_count)
                doctor_find(report, DOCTOR_FAILURE,
                            "dataplane.lcores names processor %u, and the host's last is %u.",
                            facts->last_lcore, facts->cpu_count - 1);
        else if (facts->lcore_count > 1 && facts->cpu_quota_milli > 0 &&
                 facts->cpu_quota_milli <= facts->lcore_count * 1000)
                doctor_find(report, DOCTOR_WARNING,
                            "%u lcores can use up the quota of %.1f processors, which stalls the "
                            "whole agent.",
                            facts->lcore_count, facts->cpu_quota_milli / 1000.0);
        else
                return;
        doctor_fix_setting(report, "lcores", "dataplane { lcores = \"auto\" }");
}

static void judge_clock(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        const char *source = facts->clock_source;

        report->topic = "clock";
        if (facts->clock == DOCTOR_CLOCK_SYNCHRONIZED) {
                doctor_find(report, DOCTOR_OK, "It is synchronized.");
        } else if (facts->clock == DOCTOR_CLOCK_FREE) {
                doctor_find(report, DOCTOR_WARNING,
                            "It is not synchronized. Certificates, expiring tokens and the ages of "
                            "checks depend on it.");
                doctor_fix(report, "sudo timedatectl set-ntp true");
        } else {
                doctor_find(report, DOCTOR_NOTE,
                            "This process may not ask whether it is synchronized.");
                doctor_fix(report, "timedatectl show --property=NTPSynchronized");
        }
        if (strcmp(source, "hpet") != 0 && strcmp(source, "acpi_pm") != 0)
                return;
        doctor_find(report, DOCTOR_WARNING, "Its source, %s, is slow to read.", source);
        if (facts->has_tsc)
                doctor_fix(report,
                           "echo tsc | sudo tee "
                           "/sys/devices/system/clocksource/clocksource0/current_clocksource");
        else
                doctor_fix(report,
                           "sudo dmesg | grep -i tsc  # why the kernel gave up the fast one");
}

static void judge_syncs(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        const bool is_slow = facts->is_server && facts->disk.median_sync_us > SYNC_SLOW_US;

        doctor_find(report, is_slow ? DOCTOR_WARNING : DOCTOR_OK,
                    "A sync takes %.1f ms, the longest took %.1f; %" PRIu64 " MiB are free.%s",
                    (double)facts->disk.median_sync_us / 1000,
                    (double)facts->disk.longest_sync_us / 1000, facts->disk.free_mb,
                    is_slow ? " Every write waits for a sync." : "");
        if (facts->is_server && facts->disk.is_volatile) {
                doctor_find(report, DOCTOR_WARNING, "%s is in memory, and is lost at a reboot.",
                            facts->data_dir);
        } else if (!is_slow) {
                return;
        }
        doctor_fix(report,
                   "sudo cp -a '%s' FOLDER_ON_AN_SSD  # with the agent stopped; then set data_dir",
                   facts->data_dir);
}

static void judge_disk(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "disk";
        if (*facts->data_dir == '\0') {
                doctor_find(report, DOCTOR_OK,
                            "There is no data_dir: nothing is kept when the agent ends.");
                return;
        }
        if (facts->disk.error != 0) {
                doctor_find(report, DOCTOR_FAILURE, "Cannot write in %s: %s.", facts->data_dir,
                            strerror(facts->disk.error));
                if (facts->disk.error == EACCES)
                        doctor_fix(report,
                                   "sudo install -d -m 700 -o AGENT_USER '%s'  # and ask the "
                                   "doctor as that user",
                                   facts->data_dir);
                else
                        doctor_fix_setting(report, "data-dir", "data_dir = \"ANOTHER_FOLDER\"");
                return;
        }
        judge_syncs(report);
        if (facts->is_server && facts->disk.free_mb < DISK_FREE_MIN_MB) {
                doctor_find(report, DOCTOR_WARNING,
                            "The disk is nearly full; a full one refuses writes.");
                doctor_fix(
                    report,
                    "sudo du -xh -d 2 \"$(stat -c %%m '%s')\" | sort -h | tail  # what to remove",
                    facts->data_dir);
        }
}

void doctor_rules_host(struct doctor_report *report)
{
        judge_huge_pages(report);
        judge_limits(report);
        judge_clock(report);
        judge_disk(report);
}
