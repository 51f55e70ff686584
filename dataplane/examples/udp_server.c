/*
 * A DNS server for one service, on a UDP socket of its own.
 *
 *      cc udp_server.c $(pkg-config --cflags --libs lictor-dataplane) && ./a.out 8653
 *      dig @127.0.0.1 -p 8653 web.service.consul SRV
 */

#include <lictor/answer.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static int publish(struct lictor_dataplane *dp)
{
        const struct lictor_address address = {.family = 4, .bytes = {192, 0, 2, 7}};
        const struct lictor_instance instance = {
            .node = "alpha", .ipv4 = address, .any = address, .port = 80, .weight = 1};
        const struct lictor_service web = {
            .name = "web", .instances = &instance, .instance_count = 1};
        const int ret = lictor_service_set(dp, &web);

        lictor_commit(dp);
        return ret;
}

// Returns when the socket fails.
static void serve(const struct lictor_dataplane *dp, int fd)
{
        uint64_t random = (uint64_t)time(NULL);
        uint8_t buffer[1232];

        lictor_reader_register();
        for (;;) {
                struct lictor_message message = {.data = buffer, .capacity = sizeof(buffer)};
                struct sockaddr_in client;
                socklen_t size = sizeof(client);
                ssize_t length;

                // A reader that sleeps while online keeps replaced entries from being freed.
                lictor_reader_offline();
                length = recvfrom(fd, buffer, sizeof(buffer), 0, (struct sockaddr *)&client, &size);
                lictor_reader_online();
                if (length < 0)
                        break;
                message.length = (size_t)length;
                if (lictor_answer(dp, LICTOR_UDP, &random, (uint32_t)time(NULL), &message, 1) == 1)
                        sendto(fd, buffer, message.length, 0, (struct sockaddr *)&client, size);
        }
        perror("recvfrom");
        lictor_reader_unregister();
}

int main(int argc, char **argv)
{
        const uint16_t port = argc > 1 ? (uint16_t)strtoul(argv[1], NULL, 10) : 8653;
        const struct sockaddr_in own = {
            .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
        const struct lictor_zone zone = {0}; // domain "consul", datacenter "dc1"
        const int fd = socket(AF_INET, SOCK_DGRAM, 0);
        struct lictor_dataplane *dp = NULL;
        int ret;

        if (fd < 0 || bind(fd, (const struct sockaddr *)&own, sizeof(own)) < 0) {
                perror("cannot listen");
                return 1;
        }
        ret = lictor_dataplane_create(&zone, &dp);
        if (ret == 0)
                ret = publish(dp);
        if (ret == 0)
                serve(dp, fd);
        else
                fprintf(stderr, "cannot publish: %s\n", strerror(-ret));
        lictor_dataplane_destroy(dp);
        return 1;
}
