// Bursts of random and broken frames through the worker's pipeline with all its short cuts, against
// the same frames one by one through the general classifier, parser, writer and checksum.

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "dataplane/dns/dns_answer.h"
#include "dataplane/worker/burst.h"
#include "lictor/random.h"
#include "tests/dataplane/dns/dns_world.h"
#include "tests/dataplane/packet/frame_builder.h"

// Enough services for full buckets and equal fingerprints; the last tenth is not registered.
enum { NAMES = 11000, SERVICES = 10000 };

static struct world w;
static uint64_t state = 11;
static char names[NAMES][64];
static struct guard *guard; // NULL: none

static unsigned below(size_t n)
{
        return (unsigned)(random_next(&state) % n);
}

static void add_services(void)
{
        // The neighbours of the letters, and letters with the high bit, must keep their case.
        static const char alphabet[] = "abcdefmnyz019-_@[`{\xc1\xfa";

        for (unsigned i = 0; i < NAMES; i++) {
                struct lictor_instance instances[5];
                char node[64] = {0}, address[16];
                // A guard changes the order of a burst, and with it the choice among instances.
                const size_t count = guard == NULL && below(4) == 0 ? 1 + below(5) : 1;

                memset(names[i], 0, sizeof(names[i]));
                for (unsigned k = 0, n = 1 + below(below(4) == 0 ? 63 : 32); k < n; k++)
                        names[i][k] = alphabet[below(sizeof(alphabet) - 1)];
                memset(node, 'n', 1 + below(50));
                for (unsigned k = 0; k < count; k++) {
                        snprintf(address, sizeof(address),
                                 below(10) == 0 ? "fd00::%u" : "10.0.0.%u", 1 + below(250));
                        instances[k] = world_instance(node, address, (uint16_t)(1 + below(65535)));
                }
                if (i >= SERVICES)
                        continue;
                world_add_service(&w, names[i], "", i, instances, count);
                world_add_service(&w, names[i], "v1", i, instances, 1);
        }
}

// A client's cookie alone, or with ours of any age for one of its addresses. returns  the length.
static uint16_t random_cookie(uint8_t *option)
{
        const uint16_t size = below(2) == 0 ? COOKIE_CLIENT_SIZE : COOKIE_SIZE;
        const bool is_ipv4 = below(8) != 0;
        const uint64_t own = random_next(&state);

        store_be16(option, COOKIE_OPTION);
        store_be16(option + 2, size);
        cookie_check(&guard->rules->settings,
                     flat_address_of(is_ipv4 ? CLIENT_IP : CLIENT_IP6, is_ipv4),
                     guard->now_s + 600 - below(5000), (const uint8_t *)&own, sizeof(own),
                     option + DNS_OPTION_HEADER);
        return DNS_OPTION_HEADER + size;
}

static size_t random_message(const struct lictor_zone *zone, uint8_t message[512])
{
        static const uint16_t types[] = {DNS_TYPE_A, DNS_TYPE_SRV, DNS_TYPE_AAAA, DNS_TYPE_ANY,
                                         DNS_TYPE_NS};
        static const uint8_t cookie_and_subnet[] = {0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7,
                                                    8, 0,  8, 0, 5, 0, 1, 8, 0, 10};
        const bool has_datacenter = below(4) == 0;
        char text[256];
        uint8_t option[DNS_OPTION_HEADER + COOKIE_SIZE];
        struct dns_text_query query = {.name = text,
                                       .type = types[below(below(8) == 0 ? ARRAY_LEN(types) : 2)],
                                       .no_rd = below(2)};

        snprintf(text, sizeof(text), "%s%s.service.%s%s%s", below(8) == 0 ? "v1." : "",
                 names[below(NAMES)], has_datacenter ? zone->datacenter : "",
                 has_datacenter ? "." : "", zone->domain);
        for (char *c = text; *c != '\0'; c++)
                if (*c >= 'a' && *c <= 'z' && below(8) == 0)
                        *c = (char)(*c - 'a' + 'A');
        if (guard != NULL && below(2) == 0) {
                query.edns = (uint16_t)(1 + below(1024));
                query.options = option;
                query.option_length = random_cookie(option);
        } else if (below(3) == 0) {
                static const uint16_t pieces[][2] = {{0, 0}, {0, 12}, {12, 9}, {0, 21}};
                const uint16_t *piece = pieces[below(ARRAY_LEN(pieces))];

                query.edns = (uint16_t)(1 + below(4096));
                query.options = cookie_and_subnet + piece[0];
                query.option_length = piece[1];
        }
        return dns_text_encode(&query, message, 512);
}

static size_t spoil(uint8_t *bytes, size_t length, unsigned one_in)
{
        while (below(one_in) == 0)
                bytes[below(length)] ^= (uint8_t)(1u << below(8));
        return below(8 * (size_t)one_in) == 0 ? below(length + 8) : length;
}

static struct port_packet random_frame(const struct lictor_zone *zone, struct build *frame)
{
        uint8_t message[512] = {0};
        const size_t length = spoil(message, random_message(zone, message), 4);

        *frame = below(8) == 0 ? query6(message, length) : query4(message, length);
        frame->length = (uint16_t)spoil(frame->bytes, frame->length, 8);
        return (struct port_packet){
            .data = frame->bytes,
            .length = frame->length,
            .capacity = below(8) == 0 ? (uint16_t)(frame->length + below(200)) : BUILD_CAPACITY};
}

// returns  the length of the answer; 0 when there is none.
static uint16_t answer_generally(const struct frame_host *host, struct build *frame,
                                 uint16_t capacity, struct runtime_counters *counters)
{
        struct frame_info info;
        const enum frame_verdict verdict = frame_classify_any(
            host, frame->bytes, frame->length, capacity, (struct frame_checksums){0}, &info);
        struct dns_message message;
        struct dns_query query;
        struct guard_ticket ticket;

        counters->frames[verdict]++;
        if (verdict != FRAME_DNS)
                return 0;
        message = (struct dns_message){.data = frame->bytes + info.message_offset,
                                       .length = info.message_length,
                                       .capacity = info.message_max};
        if (guard == NULL || guard_admit(guard, &message, port_frame_source(frame->bytes, &info),
                                         DNS_UDP, &ticket)) {
                dns_parse(w.zone, &message, &query);
                dns_respond(&w.env, &message, &query);
        }
        if (guard != NULL)
                counters->guard_truncated += guard_release(guard, &message, &ticket, 0);
        burst_count_message(&message, counters);
        if (message.verdict != DNS_ANSWERED)
                return 0;
        return frame_finish_answer(host, frame->bytes, &info, message.length, false);
}

static void compare(const struct lictor_zone *zone, unsigned frame_count)
{
        static struct build frames[PORT_BURST_MAX], copies[PORT_BURST_MAX];
        const struct frame_host host = test_host(false);
        struct runtime_counters got = {0}, wanted = {0};
        struct burst b;

        world_open(&w, zone);
        add_services();
        for (unsigned done = 0; done < frame_count; done += b.count) {
                const struct dns_random random = w.random;
                const uint64_t before = wanted.frames[FRAME_DNS];

                b.count = 1 + below(PORT_BURST_MAX);
                for (unsigned i = 0; i < b.count; i++) {
                        b.packets[i] = random_frame(zone, &frames[i]);
                        copies[i] = frames[i];
                }
                burst_serve_frames(&b, &host, &w.env, false, NULL, guard, &got);
                for (unsigned i = 0; i < b.count; i++) {
                        const uint16_t capacity = b.packets[i].capacity;
                        uint16_t length;

                        w.random = dns_random_of_message(random, wanted.frames[FRAME_DNS] - before);
                        length = answer_generally(&host, &copies[i], capacity, &wanted);
                        if (length != (b.fates[i] == BURST_SEND ? b.packets[i].length : 0) ||
                            memcmp(frames[i].bytes, copies[i].bytes, length) != 0 ||
                            memcmp(frames[i].bytes + capacity, copies[i].bytes + capacity,
                                   BUILD_CAPACITY - capacity) != 0)
                                cr_assert_fail("frame %u in %s.%s", done + i, zone->datacenter,
                                               zone->domain);
                }
        }
        // Types are sampled by burst.
        cr_expect_gt(got.asked_by_type[COUNTED_A], 0);
        memset(got.asked_by_type, 0, sizeof(got.asked_by_type));
        cr_expect_arr_eq(&got, &wanted, sizeof(got));
        cr_expect_gt(got.answered_by_rcode[DNS_NOERROR], frame_count / 4);
        cr_expect_eq(got.guard_truncated > 0, guard != NULL);
        world_close(&w);
}

Test(dns_frames, a_million_get_the_general_answers_and_counts)
{
        const struct lictor_zone zone = world_defaults();

        compare(&zone, 1000000);
}

Test(dns_frames, so_do_those_with_cookies_behind_a_guard)
{
        static struct guard limits = {.now_s = WORLD_NOW_S};
        const struct guard_settings settings = {.amplification = 2, .cookies = true};
        const struct lictor_zone zone = world_defaults();
        struct guard_rules *rules =
            guard_rules_compile(&settings, &(struct guard_seed){.secret = "a secret"});

        limits.rules = rules;
        guard = &limits;
        compare(&zone, 200000);
        free(rules);
}

Test(dns_frames, so_do_those_of_unusual_zones)
{
        static const char *const zones[][3] = {
            {"DC-2", "epc.mnc001.mcc001.3gppnetwork.org", NULL},
            {"node", "c", NULL},
            {"service", "consul", NULL},
            {"_tcp", "consul", NULL},
            {"arpa", "", NULL},
            {"dc1", "a.consul", "consul"},
            {"dc1", "consul", "dc1.consul"},
        };

        for (size_t i = 0; i < ARRAY_LEN(zones); i++) {
                struct lictor_zone zone = world_defaults();

                zone.datacenter = zones[i][0];
                zone.domain = zones[i][1];
                zone.alt_domain = zones[i][2];
                zone.recursion = i % 2 == 0;
                compare(&zone, 20000);
        }
}
