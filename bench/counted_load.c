// Asks for web.service.consul at a steady rate until SIGTERM, and accounts for every question.
//
//   counted_load RATE ADDRESS PORT [DEVARGS]
//
// Prints "ready" at the first answer, from which on it counts, and at the end a line of JSON. With
// DEVARGS it is 10.99.0.1 on that DPDK device; what a full ring refuses is lost.

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/port_ethdev.h"

#define HEADERS  42u
#define ID_COUNT 65536u
#define TURN_US  20u
#define GRACE_S  0.3
// Times the rate, at which the generator makes up for its own stalls.
#define CATCH_UP 1.2

static const uint8_t query[] = "\0\0\1\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1";
#define QUERY_LENGTH (sizeof(query) - 1)

static volatile sig_atomic_t must_stop;

struct load {
        int fd;
        struct port_queue *queue; // NULL: the socket
        uint8_t frames[PORT_BURST_MAX][HEADERS + QUERY_LENGTH];
        uint32_t waiting[ID_COUNT];
        unsigned long sent, answered, wrong;
        double answered_s, silence_s, stall_s; // the longest times without an answer, and a turn
};

static double now_s(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void write_frame(uint8_t *frame, const struct sockaddr_in *to)
{
        static const uint8_t head[] =
            "\2\0\0\0\0\2\2\0\0\0\0\1\x08\0\x45\0\0\0\0\0\0\0\x40\x11\0\0\x0a\x63\0\1";
        uint32_t sum = 0;

        memcpy(frame, head, sizeof(head));
        store_be16(frame + 16, 28 + QUERY_LENGTH);
        memcpy(frame + 30, &to->sin_addr, 4);
        for (unsigned at = 14; at < 34; at += 2)
                sum += load_be16(frame + at);
        store_be16(frame + 24, (uint16_t) ~(sum + (sum >> 16)));
        store_be16(frame + 34, 40000);
        memcpy(frame + 36, &to->sin_port, 2);
        store_be16(frame + 38, 8 + QUERY_LENGTH);
        memcpy(frame + HEADERS, query, QUERY_LENGTH);
}

static void ask(struct load *load, unsigned count)
{
        struct port_packet packets[PORT_BURST_MAX] = {0};

        for (unsigned i = 0; i < count; i++) {
                store_be16(load->frames[i] + HEADERS, (uint16_t)load->sent);
                load->waiting[load->sent++ % ID_COUNT]++;
                packets[i].data = load->frames[i];
                packets[i].length = sizeof(load->frames[i]);
                if (load->queue == NULL)
                        (void)send(load->fd, load->frames[i] + HEADERS, QUERY_LENGTH, 0);
        }
        if (load->queue != NULL && count > 0)
                (void)port_operations(load->queue)->send_copies(load->queue, packets, count);
}

static void count_answer(struct load *load, const uint8_t *answer, size_t length)
{
        const double at_s = now_s();

        if (length < QUERY_LENGTH || load->waiting[load_be16(answer)] == 0)
                return;
        load->waiting[load_be16(answer)]--;
        load->wrong += (answer[3] & 15) != 0 || load_be16(answer + 6) != 1;
        if (load->answered++ > 0)
                load->silence_s = MAX(load->silence_s, at_s - load->answered_s);
        load->answered_s = at_s;
}

static void collect(struct load *load)
{
        struct port_packet packets[PORT_BURST_MAX];
        struct port_queue *q = load->queue;
        uint8_t answer[512];
        ssize_t length;
        unsigned count;

        usleep(TURN_US);
        while (q == NULL && (length = recv(load->fd, answer, sizeof(answer), 0)) > 0)
                count_answer(load, answer, (size_t)length);
        while (q != NULL && (count = port_operations(q)->receive(q, packets, PORT_BURST_MAX)) > 0) {
                for (unsigned i = 0; i < count; i++)
                        if (packets[i].length > HEADERS &&
                            load_be16(packets[i].data + 12) == 0x800 &&
                            packets[i].data[23] == IPPROTO_UDP)
                                count_answer(load, packets[i].data + HEADERS,
                                             packets[i].length - HEADERS);
                port_operations(q)->drop(q, packets, count);
        }
}

static void run(struct load *load, double rate)
{
        double began_s, turn_s, ended_s;

        while (load->answered == 0 && !must_stop) {
                ask(load, 1);
                usleep(100000);
                collect(load);
        }
        memset(load->waiting, 0, sizeof(load->waiting));
        load->sent = load->answered = load->wrong = 0;
        puts("ready");
        fflush(stdout);
        for (began_s = turn_s = now_s(); !must_stop; collect(load)) {
                const double passed_s = now_s() - turn_s;
                const unsigned long due = (unsigned long)((turn_s + passed_s - began_s) * rate);
                const unsigned long paced = (unsigned long)(CATCH_UP * passed_s * rate) + 1;

                turn_s += passed_s;
                load->stall_s = MAX(load->stall_s, passed_s);
                ask(load, (unsigned)MIN(MIN(due - load->sent, paced), PORT_BURST_MAX));
        }

        ended_s = now_s();
        while (now_s() < ended_s + GRACE_S)
                collect(load);
        printf("{\"sent\": %lu, \"lost\": %lu, \"wrong\": %lu, \"rate\": %.0f, \"silence_ms\": "
               "%.2f, \"stall_ms\": %.2f}\n",
               load->sent, load->sent - load->answered, load->wrong,
               (double)load->sent / (ended_s - began_s),
               1e3 * MAX(load->silence_s, ended_s - load->answered_s), 1e3 * load->stall_s);
}

static struct port_queue *open_device(const char *device)
{
        static const char *const eal[] = {"--no-pci", "--no-huge", "--no-telemetry", "-m", "128"};
        const struct ethdev_config config = {.device = device, .queue_count = 1, .queue_max = 1};
        char text[512];
        const struct port_error error = {text, sizeof(text)};
        struct ethdev_port *port;

        if (eal_start(eal, ARRAY_LEN(eal), &error) < 0 ||
            ethdev_port_open(&config, &port, &error) < 0) {
                fprintf(stderr, "%s\n", text);
                exit(1);
        }
        return ethdev_port_queue(port, 0);
}

static void stop(int number)
{
        must_stop = number;
}

int main(int argc, char *argv[])
{
        static struct load load;
        struct sockaddr_in to = {.sin_family = AF_INET};

        if (argc < 4 || inet_pton(AF_INET, argv[2], &to.sin_addr) != 1) {
                fputs("usage: counted_load RATE ADDRESS PORT [DEVARGS]\n", stderr);
                return 2;
        }
        to.sin_port = htons((uint16_t)strtoul(argv[3], NULL, 10));
        for (unsigned i = 0; i < PORT_BURST_MAX; i++)
                write_frame(load.frames[i], &to);
        load.fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
        (void)setsockopt(load.fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){32 << 20}, sizeof(int));
        if (argc > 4) {
                load.queue = open_device(argv[4]);
        } else if (connect(load.fd, (struct sockaddr *)&to, sizeof(to)) < 0) {
                perror(argv[2]);
                return 1;
        }
        signal(SIGTERM, stop);
        run(&load, strtod(argv[1], NULL));
        return 0;
}
