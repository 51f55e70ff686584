// The generator of bench/xdp. It sends a window of questions; from then on its XDP program follows
// each answer with a question at once, so the server never waits for it.

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <err.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "bench/xdp_load/load.h"

// Questions under way: as many as always fit a veth's ring.
#define WINDOW 240u

static double now_s(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static struct load *map_load(const struct bpf_object *object, const char *frames_path)
{
        struct load *load = mmap(NULL, sizeof(*load), PROT_READ | PROT_WRITE, MAP_SHARED,
                                 bpf_object__find_map_fd_by_name(object, ".bss"), 0);
        FILE *file = fopen(frames_path, "rb");

        if (load == MAP_FAILED || file == NULL)
                err(1, "cannot load %s", frames_path);
        for (unsigned i = 0; i < LOAD_FRAME_COUNT; i++)
                if (fread(&load->frames[i], sizeof(load->frames[i]), 1, file) != 1)
                        errx(1, "%s has fewer than %u frames", frames_path, LOAD_FRAME_COUNT);
        fclose(file);
        return load;
}

static void send_window(const struct load *load, unsigned interface)
{
        const struct sockaddr_ll wire = {.sll_family = AF_PACKET, .sll_ifindex = (int)interface};
        const int fd = socket(AF_PACKET, SOCK_RAW, 0);

        if (fd < 0 || bind(fd, (const struct sockaddr *)&wire, sizeof(wire)) < 0)
                err(1, "cannot open a packet socket");
        for (unsigned i = 0; i < WINDOW; i++)
                if (send(fd, load->frames[i].bytes, load->frames[i].length, 0) < 0)
                        err(1, "cannot send a question");
        close(fd);
}

int main(int argc, char **argv)
{
        struct bpf_object *object;
        struct load *load;
        unsigned interface;
        double start_s, seconds;

        if (argc != 5)
                errx(2, "usage: xdp_load BPF_OBJECT FRAMES INTERFACE SECONDS");
        object = bpf_object__open(argv[1]);
        if (object == NULL || bpf_object__load(object) < 0)
                err(1, "cannot load %s", argv[1]);
        load = map_load(object, argv[2]);
        interface = if_nametoindex(argv[3]);
        if (bpf_program__attach_xdp(bpf_object__find_program_by_name(object, "ask_again"),
                                    (int)interface) == NULL)
                err(1, "cannot attach to %s", argv[3]);
        start_s = now_s();
        send_window(load, interface);
        usleep((useconds_t)(strtod(argv[4], NULL) * 1e6));
        load->is_ending = 1;
        seconds = now_s() - start_s;
        usleep(50000); // for the last answers
        printf("{\"seconds\": %f, \"sent\": %llu, \"answered\": %llu, \"wrong\": %llu}\n", seconds,
               load->asked + WINDOW, load->answered, load->wrong);
        return 0;
}
