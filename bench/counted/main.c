// Asks DNS questions at a steady rate and accounts for every one. bench/trials.py drives it.
//
//   counted_load [-c CLIENTS] [-n] [-g GRANTS -b PCAP] [-d DEVICE [-a NEXT_HOP]] PCAP [-- EAL...]
//
// It prints "ready". Then each line of its input, the numbers of a trial_plan, runs a trial.
// SIGTERM ends the trial and the program. Without a device it uses the kernel's sockets.

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "bench/counted/trial.h"
#include "lictor/bytes.h"

#define USAGE "[-c CLIENTS] [-n] [-g GRANTS -b PCAP] [-d DEVICE [-a NEXT_HOP]] PCAP [-- EAL...]"

static struct generator generator;

static void stop(int number)
{
        generator.must_stop = number;
}

static struct trial_plan read_plan(const char *line)
{
        struct trial_plan plan = {0};
        double *const fields[] = {&plan.rate,   &plan.seconds,   &plan.catch_up_rate,
                                  &plan.window, &plan.beat_rate, &plan.patience_s};

        for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
                char *end;

                *fields[i] = strtod(line, &end);
                if (end == line || !(*fields[i] >= 0 && *fields[i] <= 1e9))
                        errx(2, "a trial has %zu numbers from 0 to 1e9", ARRAY_LEN(fields));
                line = end;
        }
        if (plan.rate < 1e-3 || plan.catch_up_rate < plan.rate)
                errx(2, "a trial needs a rate, and one to catch up at that is no lower");
        return plan;
}

static void set_up(int argc, char *argv[])
{
        struct device_options device = {0};
        const char *grants = NULL, *beats = NULL;
        unsigned long clients = 1;

        for (int option; (option = getopt(argc, argv, "a:b:c:d:g:n")) != -1;) {
                if (option == '?')
                        errx(2, "usage: " USAGE);
                device.next_hop = option == 'a' ? optarg : device.next_hop;
                beats = option == 'b' ? optarg : beats;
                clients = option == 'c' ? strtoul(optarg, NULL, 10) : clients;
                device.device = option == 'd' ? optarg : device.device;
                grants = option == 'g' ? optarg : grants;
                generator.naps |= option == 'n';
        }
        if (optind == argc || (grants == NULL) != (beats == NULL))
                errx(2, "usage: " USAGE);
        if (clients < 1 || clients > LEDGER_CLIENT_MAX)
                errx(2, "there are 1 to %u clients", LEDGER_CLIENT_MAX);
        device.eal = (const char *const *)&argv[optind + 1];
        device.eal_count = (size_t)(argc - optind - 1);
        memset(&generator.ledger, 0, sizeof(generator.ledger)); // no page faults during a trial
        ledger_init(&generator.ledger, (uint32_t)clients);
        generator.questions = capture_read(argv[optind], TRANSPORT_BURST);
        for (size_t i = 0; i < generator.questions.count; i++)
                if (generator.questions.datagrams[i].length <
                    generator.questions.datagrams[i].payload_offset + 2)
                        errx(1, "%s: frame %zu has no DNS id", argv[optind], i + 1);
        generator.heartbeats = grants != NULL ? heartbeats_read(grants, beats) : NULL;
        generator.transport = device.device != NULL
                                  ? device_open(&generator.questions, &device)
                                  : sockets_open(&generator.questions, (uint32_t)clients);
}

int main(int argc, char *argv[])
{
        char line[256];

        set_up(argc, argv);
        sigaction(SIGTERM, &(struct sigaction){.sa_handler = stop}, NULL);
        prctl(PR_SET_TIMERSLACK, 1000ul, 0, 0, 0);
        puts("ready");
        fflush(stdout);
        while (!generator.must_stop && fgets(line, sizeof(line), stdin) != NULL) {
                const struct trial_plan plan = read_plan(line);

                trial_run(&generator, &plan);
        }
        return 0;
}
