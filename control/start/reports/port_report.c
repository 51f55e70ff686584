#include "control/start/reports/port_report.h"

#include <string.h>

#include "dataplane/port/ethdev/eal.h"
#include "lictor/units.h"

#define MODULE              "agent.dataplane"
#define LINES_A_MINUTE      8u
#define DPDK_LINES_A_MINUTE 30u
#define LAST_WORDS_MS       200u

static unsigned tell_link(const struct runtime_port_status *told,
                          const struct runtime_port_status *now, const struct log *log)
{
        if (now->is_up == told->is_up && now->losses == told->losses)
                return 0;
        log_write(log, now->is_up ? LOG_LEVEL_INFO : LOG_LEVEL_WARN, MODULE,
                  "Port is %s: port=%s losses=%llu", now->is_up ? "up" : "down", now->name,
                  (unsigned long long)now->losses);
        return 1;
}

static unsigned tell_device(const struct runtime_port_status *told,
                            const struct runtime_port_status *now, const struct log *log)
{
        unsigned lines = 0;

        if (now->device.faults != told->device.faults) {
                log_warn(log, MODULE,
                         "Port's device has failed and is opened anew: port=%s fault=%s", now->name,
                         ethdev_fault_name(now->device.last_fault));
                lines++;
        }
        if (now->filter_problem[0] != '\0' &&
            strcmp(now->filter_problem, told->filter_problem) != 0) {
                log_error(log, MODULE, "Port may not get all its frames: port=%s error=\"%s\"",
                          now->name, now->filter_problem);
                lines++;
        }
        if (now->reopened != told->reopened) {
                log_info(log, MODULE, "Opened port anew, as its device was gone: port=%s",
                         now->name);
                lines++;
        }
        if (now->kernel_reopened != told->kernel_reopened) {
                log_warn(log, MODULE, "Made port's kernel interface anew, as it was gone: port=%s",
                         now->name);
                lines++;
        }
        if (now->problem[0] != '\0' && strcmp(now->problem, told->problem) != 0) {
                log_error(log, MODULE, "Failed to open port anew: port=%s error=\"%s\"", now->name,
                          now->problem);
                lines++;
        }
        return lines;
}

static unsigned tell_members(const struct runtime_port_status *told,
                             const struct runtime_port_status *now, const struct log *log)
{
        const unsigned changed = told->active_members ^ now->active_members;

        for (unsigned i = 0; i < now->member_count; i++) {
                const bool is_active = (now->active_members >> i & 1) != 0;

                if ((changed >> i & 1) != 0)
                        log_write(log, is_active ? LOG_LEVEL_INFO : LOG_LEVEL_WARN, MODULE,
                                  "Bond member is %s: port=%s member=%u",
                                  is_active ? "active" : "inactive", now->name, i);
        }
        return changed != 0;
}

static unsigned tell_claim(const struct runtime_port_status *told,
                           const struct runtime_port_status *now, const struct log *log)
{
        if (now->is_contested && (!told->is_contested || strcmp(now->claim, told->claim) != 0))
                log_warn(log, MODULE, "Another station claims an address of ours: port=%s %s",
                         now->name, now->claim);
        else if (!now->is_contested && told->is_contested)
                log_info(log, MODULE, "No other station claims our addresses any more: port=%s",
                         now->name);
        else
                return 0;
        return 1;
}

void port_report(struct port_told *told, const struct runtime_port_status *now,
                 const struct log *log, uint64_t now_ms)
{
        if (now_ms - told->minute_ms >= MS_PER_MINUTE) {
                told->minute_ms = now_ms;
                told->lines = 0;
        }
        if (told->lines >= LINES_A_MINUTE)
                return;
        told->lines += tell_link(&told->status, now, log) + tell_device(&told->status, now, log) +
                       tell_members(&told->status, now, log) + tell_claim(&told->status, now, log);
        told->status = *now;
}

void port_report_dpdk(struct dpdk_told *told, const struct log *log, uint64_t now_ms)
{
        struct eal_line line;

        if (now_ms - told->minute_ms >= MS_PER_MINUTE) {
                if (told->left_out > 0)
                        log_warn(log, MODULE ".dpdk", "Left out lines of DPDK's log: count=%u",
                                 told->left_out);
                *told = (struct dpdk_told){.minute_ms = now_ms};
        }
        for (unsigned n = 0; n < 2 * DPDK_LINES_A_MINUTE && eal_take_line(&line); n++) {
                told->left_out += line.lost;
                if (told->lines == DPDK_LINES_A_MINUTE || strcmp(line.text, told->last) == 0) {
                        told->left_out++;
                        continue;
                }
                log_write(log, line.is_error ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN, MODULE ".dpdk",
                          "%s", line.text);
                memcpy(told->last, line.text, sizeof(told->last));
                told->lines++;
        }
}

// On any thread: a log's queues have locks, its sinks do not.
static void write_last_words(void *arg, const struct eal_line *line)
{
        const struct log *shared = arg;
        const struct log log = {.stream = shared->stream,
                                .level = LOG_LEVEL_WARN,
                                .json = shared->json,
                                .file = shared->file,
                                .syslog = shared->syslog,
                                .queues = shared->queues};

        log_write(&log, line->is_error ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN, MODULE ".dpdk", "%s",
                  line->text);
        log_flush(&log, LAST_WORDS_MS);
}

void port_report_last_words(struct log *log)
{
        eal_on_last_words(log != NULL ? write_last_words : NULL, log);
}

void port_report_choices(const struct runtime *runtime, const struct log *log)
{
        const struct runtime_choice *choice;

        for (size_t i = 0; (choice = runtime_choice(runtime, i)) != NULL; i++) {
                if (choice->worker_count > 0)
                        log_info(log, MODULE, "Answering DNS by AF_XDP: interface=%s workers=%u",
                                 choice->interface, choice->worker_count);
                else if (choice->interface[0] != '\0')
                        log_info(log, MODULE,
                                 "Answering DNS by sockets: interface=%s reason=\"%s\"",
                                 choice->interface, choice->reason);
                else
                        log_info(log, MODULE, "Answering DNS by sockets: reason=\"%s\"",
                                 choice->reason);
        }
}
