// A memif client by hand, on a real socket with real shared memory.

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/un.h>
#include <unistd.h>

#include "dataplane/port/memif/port_memif.h"
#include "dataplane/table/svc_reader.h"
#include "lictor/bytes.h"

enum { ACK = 1, HELLO, INIT, ADD_REGION, ADD_RING, CONNECT, CONNECTED, DISCONNECT };
enum { ID = 7, TO_CLIENT_AT = 256, QUESTION_AT = 1024, ANSWER_AT = 2048, MEMORY = 4096 };

static const uint8_t handshake[][MEMIF_MESSAGE_BYTES] = {
    {INIT, [3] = 2, [4] = ID},
    {ADD_REGION, [5] = MEMORY >> 8},
    {ADD_RING, [2] = 1, [12] = 2},
    {ADD_RING, [9] = TO_CLIENT_AT >> 8, [12] = 2},
    {CONNECT},
};

static struct memif_device device = {.id = ID};
static struct memif_port *port;
static int memory_fd, interrupt_fd;
static uint8_t *memory;
static struct memif_shared *from_client, *to_client;

static void set_up(void)
{
        char text[256];

        snprintf(device.path, sizeof(device.path), "/tmp/lictor-memif-%d", getpid());
        cr_assert_eq(memif_port_open(&device, 1, &port,
                                     &(struct port_error){.text = text, .size = sizeof(text)}),
                     0, "%s", text);
        interrupt_fd = eventfd(0, EFD_NONBLOCK);
        memory_fd = memfd_create("memif", MFD_ALLOW_SEALING);
        cr_assert_eq(ftruncate(memory_fd, MEMORY), 0);
        memory = mmap(NULL, MEMORY, PROT_READ | PROT_WRITE, MAP_SHARED, memory_fd, 0);
        from_client = (void *)memory;
        to_client = (void *)(memory + TO_CLIENT_AT);
        from_client->cookie = to_client->cookie = MEMIF_COOKIE;
}

static void tear_down(void)
{
        memif_port_close(port);
        cr_expect_neq(access(device.path, F_OK), 0);
}

static int hear(int client)
{
        uint8_t message[MEMIF_MESSAGE_BYTES];

        return recv(client, message, sizeof(message), 0) == sizeof(message) ? message[0] : 0;
}

static int dial(int greeting)
{
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        const int client = socket(AF_UNIX, SOCK_SEQPACKET, 0);

        memcpy(address.sun_path, device.path, sizeof(address.sun_path));
        cr_assert_eq(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
        cr_assert_eq(hear(client), greeting);
        return client;
}

// Shake hands, with one byte of one message changed by @flip.
// returns  how many messages the server took.
static size_t shake_hands(int client, size_t spoilt, size_t byte, uint8_t flip)
{
        for (size_t i = 0; i < ARRAY_LEN(handshake); i++) {
                _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(int))] = {0};
                uint8_t message[MEMIF_MESSAGE_BYTES];
                struct msghdr header = {.msg_iov = &(struct iovec){message, sizeof(message)},
                                        .msg_iovlen = 1,
                                        .msg_control = control,
                                        .msg_controllen = sizeof(control)};
                struct cmsghdr *rights = CMSG_FIRSTHDR(&header);

                memcpy(message, handshake[i], sizeof(message));
                *rights = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(int)),
                                           .cmsg_level = SOL_SOCKET,
                                           .cmsg_type = SCM_RIGHTS};
                memcpy(CMSG_DATA(rights), message[0] == ADD_REGION ? &memory_fd : &interrupt_fd,
                       sizeof(int));
                if (message[0] == INIT || message[0] == CONNECT)
                        header.msg_controllen = 0;
                message[byte] ^= i == spoilt ? flip : 0;
                cr_assert_eq(sendmsg(client, &header, 0), (ssize_t)sizeof(message));
                if (hear(client) != (message[0] == CONNECT ? CONNECTED : ACK))
                        return i;
        }
        return ARRAY_LEN(handshake);
}

static void echo_frame(uint8_t mark)
{
        struct port_queue *q = memif_port_queue(port, 0);
        struct port_packet packets[PORT_BURST_MAX];

        memory[QUESTION_AT + 59] = mark;
        from_client->descriptors[0] =
            (struct memif_descriptor){.length = 60, .offset = QUESTION_AT};
        to_client->descriptors[0] = (struct memif_descriptor){.length = 1024, .offset = ANSWER_AT};
        from_client->head = to_client->head = 1;
        svc_reader_register();
        cr_assert_eq(q->operations->receive(q, packets, PORT_BURST_MAX), 1);
        cr_assert_eq(q->operations->send(q, packets, 1), 1);
        svc_reader_unregister();
        cr_expect_eq(to_client->descriptors[0].length, 60);
        cr_expect_eq(memory[ANSWER_AT + 59], mark);
}

Test(port_memif, clients_are_served_one_after_the_other)
{
        int silent;

        set_up();
        silent = dial(HELLO);
        for (uint8_t polls = 0; polls < 2; polls++) {
                const int client = dial(HELLO);
                eventfd_t count;

                cr_expect(!memif_port_has_peer(port));
                to_client->flags = polls ? MEMIF_NO_INTERRUPT : 0;
                cr_assert_eq(shake_hands(client, 0, 0, 0), ARRAY_LEN(handshake));
                cr_expect(memif_port_has_peer(port));
                cr_expect_neq(ftruncate(memory_fd, 0), 0);
                close(dial(DISCONNECT));
                echo_frame(1 + polls);
                cr_expect_eq(eventfd_read(interrupt_fd, &count) == 0, !polls);
                shutdown(client, SHUT_WR);
                cr_expect_eq(hear(client), 0);
                close(client);
        }
        close(silent);
        tear_down();
}

Test(port_memif, a_wrong_message_ends_the_handshake)
{
        static const struct {
                const char *what;
                size_t message, byte;
                uint8_t flip;
                size_t taken;
        } cases[] = {
            {"version", 0, 3, 1, 0},
            {"id", 0, 7, 1, 0},
            {"IP mode", 0, 8, 1, 0},
            {"connect first", 0, 0, INIT ^ CONNECT, 0},
            {"unknown type", 1, 1, 1, 1},
            {"region out of order", 1, 2, 1, 1},
            {"region larger than its file", 1, 6, 1, 1},
            {"second queue", 2, 4, 1, 2},
            {"ring twice", 3, 2, 1, 3},
            {"ring outside its region", 3, 10, 1, 4},
            {"no descriptor", 4, 0, CONNECT ^ ADD_RING, 4},
        };

        set_up();
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                const int client = dial(HELLO);

                cr_assert_eq(shake_hands(client, cases[i].message, cases[i].byte, cases[i].flip),
                             cases[i].taken, "%s", cases[i].what);
                cr_expect(hear(client) == 0 && !memif_port_has_peer(port), "%s", cases[i].what);
                close(client);
        }
        tear_down();
}

Test(port_memif, other_devices_are_left_to_dpdk)
{
        static const char *const others[] = {
            "net_memif0,role=server",
            "net_memif0,role=client,socket-abstract=no",
            "net_memif0,role=server,socket-abstract=no,secret=a",
            "net_memif0,role=server,socket-abstract=no,mac=x",
            "net_vhost0,iface=/a",
        };
        struct memif_device d;

        for (size_t i = 0; i < ARRAY_LEN(others); i++)
                cr_expect(!memif_device_parse(others[i], &d), "%s", others[i]);
        cr_assert(memif_device_parse(
            "net_memif3,id=9,role=server,socket=/a,socket-abstract=no,mac=02:00:00:00:00:05", &d));
        cr_expect(d.id == 9 && d.has_mac && d.mac[5] == 5 && strcmp(d.path, "/a") == 0);
}
