#include <criterion/criterion.h>
#include <stdlib.h>

#include "dataplane/reflect/reflect_internal.h"
#include "tests/dataplane/packet/frame_builder.h"

enum { FIN = 1, SYN = 2, RST = 4, PSH = 8, ACK = 16 };
enum { TCP_PORT = 81, HTTP_PORT = 80, AGENT_PORT = 82, UDP_PORT = 7, SEQUENCE = 1000 };

// Down, Demand, multiplier 3, from discriminator 5 to 9, every 65536 us.
static const uint8_t sbfd_probe[24] = {0x20, 0x42, 3, 24, 0, 0, 0, 5, 0, 0, 0, 9, 0, 1, 0, 0};
static uint8_t key[LICTOR_SIPHASH_KEY_SIZE];
static struct frame_host host;
static struct reflect_table *table;
static uint32_t now_s;

static void set_health(uint8_t state, uint8_t percent)
{
        for (size_t i = 0; i < 2; i++)
                reflect_table_set_health(table, i, (struct reflect_health){state, percent});
}

static void set_up(void)
{
        const struct reflect_binding bindings[] = {
            {OTHER_IP, 4, 0, TCP_PORT, HTTP_PORT, AGENT_PORT, UDP_PORT, 9},
            {OTHER_IP6, 6, 0, TCP_PORT, HTTP_PORT, AGENT_PORT, UDP_PORT, 9}};

        host = test_host(false);
        table = reflect_table_create(bindings, 2);
        set_health(REFLECT_UP, 100);
}

static void tear_down(void)
{
        free(table);
}

TestSuite(reflect, .init = set_up, .fini = tear_down);

// IPv6 frames carry a VLAN tag, so that both are covered.
static struct build packet(int version, uint8_t protocol)
{
        struct build b = {0};

        build_ether(&b, HOST_MAC, CLIENT_MAC, version == 4 ? 0x0800 : 0x8100);
        if (version == 4) {
                build_ipv4(&b, CLIENT_IP, OTHER_IP, protocol);
        } else {
                build_vlan(&b, 7, 0x86dd);
                build_ipv6(&b, CLIENT_IP6, OTHER_IP6, protocol);
        }
        return b;
}

static struct build segment(int version, uint16_t port, uint8_t flags, uint32_t ack,
                            const char *text)
{
        uint8_t header[20] = {0x9c, 0x40, [12] = 0x50, flags, 0x10};
        struct build b = packet(version, 6);

        store_be16(header + 2, port);
        store_be32(header + 4, SEQUENCE);
        store_be32(header + 8, ack);
        build_bytes(&b, header, sizeof(header));
        build_bytes(&b, text, strlen(text));
        build_seal(&b);
        return b;
}

static struct build datagram(int version, uint16_t port, const void *payload, size_t length)
{
        struct build b = packet(version, 17);

        build_udp(&b, CLIENT_PORT, port);
        build_bytes(&b, payload, length);
        build_seal(&b);
        return b;
}

static struct build patched(struct build b, int offset, const char *bytes, size_t length)
{
        memcpy(b.bytes + offset, bytes, length);
        build_checksums(&b);
        return b;
}

// returns  the answer.
static struct build expect(struct build probe, enum reflect_verdict wanted)
{
        const struct reflect_env env = {table, &host, key, now_s};
        struct build b = probe;
        const enum reflect_verdict verdict =
            reflect_frame(&env, b.bytes, &b.length, BUILD_CAPACITY, (struct frame_checksums){0});

        cr_assert_eq(verdict, wanted, "%s, not %s", reflect_verdict_name(verdict),
                     reflect_verdict_name(wanted));
        if (!reflect_is_answer(verdict)) {
                cr_assert_arr_eq(b.bytes, probe.bytes, BUILD_CAPACITY);
                return b;
        }
        cr_assert_arr_eq(b.bytes, CLIENT_MAC HOST_MAC, 12);
        cr_assert(b.l3 == 0 || checksums_right(b.bytes, b.l3));
        cr_assert(b.length <= probe.length || verdict == REFLECT_ANSWER_HTTP ||
                  verdict == REFLECT_ANSWER_AGENT);
        return b;
}

// returns  the acknowledgment number that completes the handshake.
static uint32_t shake_hands(int version, uint16_t port)
{
        const struct build b = expect(segment(version, port, SYN, 0, "early"), REFLECT_ANSWER_SYN);

        cr_assert_eq(b.bytes[b.l4 + 13], SYN | ACK);
        cr_assert_eq(load_be32(b.bytes + b.l4 + 8), SEQUENCE + 1);
        return load_be32(b.bytes + b.l4 + 4) + 1;
}

Test(reflect, an_http_probe_gets_one_answer_and_a_fin)
{
        for (int v = 4; v <= 6; v += 2) {
                uint32_t ack = shake_hands(v, HTTP_PORT);
                struct build b;

                set_health(v == 4 ? REFLECT_UP : REFLECT_DRAIN, 0);
                expect(segment(v, HTTP_PORT, ACK, ack, ""), REFLECT_DROP_NO_REPLY_DUE);
                b = expect(segment(v, HTTP_PORT, ACK, ack, "GET /"), REFLECT_ANSWER_HTTP);
                cr_assert_arr_eq(b.bytes + b.l4 + 20, v == 4 ? "HTTP/1.1 200" : "HTTP/1.1 503", 12);
                cr_assert_eq(b.bytes[b.l4 + 13], PSH | FIN | ACK);
                cr_assert_eq(load_be32(b.bytes + b.l4 + 8), SEQUENCE + 5);
                ack += (uint32_t)(b.length - b.l4 - 20 + 1);
                b = expect(segment(v, HTTP_PORT, FIN | ACK, ack, ""), REFLECT_ANSWER_CLOSE);
                cr_assert_eq(b.bytes[b.l4 + 13], ACK);
                cr_assert_eq(load_be32(b.bytes + b.l4 + 4), ack);
        }
}

Test(reflect, a_cookie_holds_for_one_flow_one_key_and_two_epochs)
{
        for (int v = 4; v <= 6; v += 2) {
                const uint32_t ack = shake_hands(v, HTTP_PORT);
                const struct build b = segment(v, HTTP_PORT, ACK, ack, "G");

                expect(segment(v, HTTP_PORT, ACK, ack - 1, "G"), REFLECT_DROP_BAD_COOKIE);
                expect(segment(v, AGENT_PORT, ACK, ack, ""), REFLECT_DROP_BAD_COOKIE);
                expect(patched(b, b.l4, "x", 1), REFLECT_DROP_BAD_COOKIE);
                expect(patched(b, b.l4 - (v == 4 ? 5 : 17), "x", 1), REFLECT_DROP_BAD_COOKIE);
                key[0]++;
                expect(b, REFLECT_DROP_BAD_COOKIE);
                key[0]--;
                now_s += 2 * REFLECT_COOKIE_EPOCH_S - 1;
                expect(b, REFLECT_ANSWER_HTTP);
                now_s++;
                expect(b, REFLECT_DROP_BAD_COOKIE);
        }
}

Test(reflect, the_agent_port_speaks_first_but_not_into_a_closed_window)
{
        const uint32_t ack = shake_hands(4, AGENT_PORT);
        struct build b = segment(4, AGENT_PORT, ACK, ack, "");

        set_health(REFLECT_UP, 5);
        expect(patched(b, b.l4 + 14, "\0\0", 2), REFLECT_DROP_NO_ROOM);
        b = expect(b, REFLECT_ANSWER_AGENT);
        cr_assert_str_eq((char *)b.bytes + b.l4 + 20, "up ready 5%\n");
        expect(segment(4, AGENT_PORT, ACK, ack + 13, ""), REFLECT_DROP_NO_REPLY_DUE);
}

Test(reflect, only_a_service_that_is_up_accepts_and_echoes)
{
        struct build echo = packet(4, 1);

        build_icmp(&echo, 8, 0, 1);
        build_seal(&echo);
        for (unsigned state = 0; state < REFLECT_STATE_COUNT; state++) {
                const bool is_up = state == REFLECT_UP;

                set_health((uint8_t)state, is_up);
                expect(echo, is_up ? REFLECT_ANSWER_ECHO : REFLECT_DROP_NOT_UP);
                expect(datagram(6, UDP_PORT, "ping", 4),
                       is_up ? REFLECT_ANSWER_UDP : REFLECT_DROP_NOT_UP);
                expect(segment(4, TCP_PORT, SYN, 0, ""),
                       is_up ? REFLECT_ANSWER_SYN : REFLECT_ANSWER_RESET);
                expect(segment(6, 22, SYN, 0, ""), REFLECT_ANSWER_RESET);
        }
}

Test(reflect, sbfd_is_reflected_as_up_or_administratively_down)
{
        const struct build probe = datagram(4, REFLECT_SBFD_PORT, sbfd_probe, 24);
        struct build b = expect(probe, REFLECT_ANSWER_SBFD);

        cr_assert_arr_eq(b.bytes + b.l4 + 8,
                         "\x20\xc0\3\x18\0\0\0\x09\0\0\0\5\0\1\0\0\0\0\x0c\xe4\0\0\0\0", 24);
        cr_assert_eq(b.bytes[b.l3 + 8], 255);
        set_health(REFLECT_DOWN, 0);
        b = expect(patched(probe, b.l4 + 9, "\x62", 1), REFLECT_ANSWER_SBFD);
        cr_assert_arr_eq(b.bytes + b.l4 + 8, "\x27\x10", 2, "a Poll gets a Final");
}

Test(reflect, each_fault_has_its_reason)
{
        enum { IP = 14, UDP = 34, BFD = 42 };
        static const struct {
                const char *bytes;
                size_t length;
                int offset;
                enum reflect_verdict verdict;
        } faults[] = {
            {OTHER_MAC, 6, 0, REFLECT_UNBOUND},
            {BROADCAST, 6, 0, REFLECT_DROP_BAD_SOURCE},
            {BROADCAST, 6, 6, REFLECT_DROP_BAD_SOURCE},
            {HOST_MAC, 6, 6, REFLECT_DROP_BAD_SOURCE},
            {"\1", 1, IP + 2, REFLECT_DROP_MALFORMED},
            {"\x20", 1, IP + 6, REFLECT_DROP_UNSUPPORTED},
            {"\x2f", 1, IP + 9, REFLECT_DROP_UNSUPPORTED},
            {"\xe0", 1, IP + 12, REFLECT_DROP_BAD_SOURCE},
            {"\x7f", 1, IP + 12, REFLECT_DROP_BAD_SOURCE},
            {HOST_IP2, 4, IP + 12, REFLECT_DROP_BAD_SOURCE},
            {OTHER_IP, 4, IP + 12, REFLECT_DROP_BAD_SOURCE},
            {HOST_IP, 4, IP + 16, REFLECT_UNBOUND},
            {"\0\0", 2, UDP, REFLECT_DROP_BAD_SOURCE},
            {"\x1e\x68", 2, UDP, REFLECT_DROP_NOT_A_PROBE},
            {"\1", 1, UDP + 2, REFLECT_DROP_CLOSED_PORT},
            {"\x1f", 1, UDP + 5, REFLECT_DROP_MALFORMED},
            {"\x21", 1, UDP + 5, REFLECT_DROP_MALFORMED},
            {"\x40", 1, BFD, REFLECT_DROP_MALFORMED},
            {"\x40", 1, BFD + 1, REFLECT_DROP_NOT_A_PROBE},
            {"\x43", 1, BFD + 1, REFLECT_DROP_MALFORMED},
            {"\x46", 1, BFD + 1, REFLECT_DROP_UNSUPPORTED},
            {"\0", 1, BFD + 2, REFLECT_DROP_MALFORMED},
            {"\x19", 1, BFD + 3, REFLECT_DROP_MALFORMED},
            {"\0", 1, BFD + 7, REFLECT_DROP_MALFORMED},
            {"\1", 1, BFD + 11, REFLECT_DROP_BAD_DISCRIMINATOR},
        };
        static const char *const sources[] = {ZERO6,      LOOPBACK6, MAPPED6,
                                              ALL_NODES6, HOST_IP6,  OTHER_IP6};
        struct build udp = datagram(4, REFLECT_SBFD_PORT, sbfd_probe, 24);
        struct build tcp = segment(6, HTTP_PORT, SYN, 0, "");

        for (size_t i = 0; i < ARRAY_LEN(faults); i++)
                expect(patched(udp, faults[i].offset, faults[i].bytes, faults[i].length),
                       faults[i].verdict);
        for (size_t i = 0; i < ARRAY_LEN(sources); i++)
                expect(patched(tcp, tcp.l3 + 8, sources[i], 16), REFLECT_DROP_BAD_SOURCE);
        expect(patched(tcp, tcp.l4 + 12, "\x60", 1), REFLECT_DROP_MALFORMED);
        udp.bytes[udp.length - 1]++;
        tcp.bytes[tcp.length - 1]++;
        expect(udp, REFLECT_DROP_BAD_CHECKSUM);
        expect(tcp, REFLECT_DROP_BAD_CHECKSUM);
}

Test(reflect, answers_are_not_answered)
{
        expect(datagram(4, UDP_PORT, "pong", 4), REFLECT_DROP_NOT_A_PROBE);
        expect(segment(4, HTTP_PORT, SYN | ACK, 1, ""), REFLECT_DROP_NOT_A_PROBE);
        expect(segment(4, 22, RST | ACK, 1, ""), REFLECT_DROP_NO_REPLY_DUE);
}

Test(reflect, arp_is_answered_in_any_health_and_a_rival_is_counted)
{
        struct build b = {0};

        set_health(REFLECT_DOWN, 0);
        build_ether(&b, BROADCAST, CLIENT_MAC, 0x0806);
        build_arp(&b, 1, CLIENT_MAC, CLIENT_IP, ZERO6, OTHER_IP);
        expect(b, REFLECT_ANSWER_NEIGHBOUR);
        memcpy(b.bytes + 28, b.bytes + 38, 4);
        expect(b, REFLECT_DROP_CONFLICT);
}

Test(reflect, a_table_of_any_size_finds_its_addresses_and_no_others)
{
        static const size_t counts[] = {0, 1, REFLECT_BINDING_MAX - 1, REFLECT_BINDING_MAX};
        static struct reflect_binding all[2 * REFLECT_BINDING_MAX];

        for (uint32_t i = 0; i < ARRAY_LEN(all); i++) {
                all[i] = (struct reflect_binding){.ip_version = i % 2 == 0 ? 4 : 6,
                                                  .sbfd_discriminator = i};
                store_be32(all[i].address, (i / 2) * (i / 2));
        }
        for (size_t c = 0; c < ARRAY_LEN(counts); c++) {
                free(table);
                table = reflect_table_create(all, counts[c]);
                for (size_t i = 0; i < ARRAY_LEN(all); i++) {
                        const struct reflect_entry *e =
                            reflect_table_find(table, all[i].ip_version, all[i].address);

                        cr_assert(i < counts[c] ? e != NULL && e->binding.sbfd_discriminator == i
                                                : e == NULL);
                }
        }
}
