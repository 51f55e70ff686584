#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lictor/answer.h"
#include "lictor/bytes.h"
#include "lictor/responder.h"
#include "tests/dataplane/dns/dns_text.h"

static struct lictor_dataplane *dp;
static uint64_t state;
static char text[8192];

static void open_plane(void)
{
        struct lictor_instance instances[10] = {0};
        const struct lictor_service web = {
            .name = "web", .instances = instances, .instance_count = 10};

        for (uint8_t i = 0; i < 10; i++)
                instances[i].ipv4 = instances[i].any = (struct lictor_address){4, {10, 0, 0, i}};
        cr_assert_eq(lictor_dataplane_create(&(struct lictor_zone){0}, &dp), 0);
        cr_assert_eq(lictor_service_set(dp, &web), 0);
}

static void close_plane(void)
{
        lictor_dataplane_destroy(dp);
}

TestSuite(embedder, .init = open_plane, .fini = close_plane);

static struct lictor_message question(const char *name, const char *type, uint8_t *data,
                                      size_t size)
{
        const struct dns_text_query query = {.name = name, .type = dns_text_type(type)};

        return (struct lictor_message){
            .data = data, .length = dns_text_encode(&query, data, size), .capacity = size};
}

static size_t answer(enum lictor_transport transport, struct lictor_message messages[],
                     size_t count)
{
        lictor_reader_register();
        count = lictor_answer(dp, transport, &state, 77, messages, count);
        lictor_reader_unregister();
        return count;
}

// returns  the records in the answer section; the whole answer is in text.
static unsigned ask(enum lictor_transport transport, const char *name, const char *type)
{
        static uint8_t data[UINT16_MAX + 1];
        struct lictor_message message = question(name, type, data, sizeof(data));

        cr_assert_eq(answer(transport, &message, 1), 1);
        cr_assert(dns_text_decode(data, message.length, text, sizeof(text)), "%s", text);
        return data[7];
}

Test(embedder, a_zone_of_zeros_has_the_defaults)
{
        cr_expect_eq(ask(LICTOR_UDP, "web.service.dc1.consul", "A"), 3);
        cr_expect_eq(ask(LICTOR_TCP, "web.service.consul", "A"), 10);
        cr_expect_neq(state, 0);
        cr_assert_eq(lictor_zone_set(dp, NULL), 0);
        ask(LICTOR_UDP, "consul", "SOA");
        cr_expect_not_null(strstr(text, "3600 600 86400"), "%s", text);
        cr_assert_eq(lictor_zone_set(dp, &(struct lictor_zone){.enable_truncate = true}), 0);
        cr_expect_eq(ask(LICTOR_UDP, "web.service.consul", "A"), 3);
        cr_expect_not_null(strstr(text, " tc"), "%s", text);
}

Test(embedder, a_zone_with_both_names_keeps_its_zeros)
{
        const struct lictor_zone zone = {.domain = "consul", .datacenter = "dc1"};

        cr_assert_eq(lictor_zone_set(dp, &zone), 0);
        cr_expect_eq(ask(LICTOR_UDP, "web.service.consul", "A"), 0);
        ask(LICTOR_TCP, "consul", "SOA");
        cr_expect_not_null(strstr(text, " 0 0 0 0"), "%s", text);
}

Test(embedder, null_is_refused_where_it_has_no_meaning)
{
        const struct lictor_meta halves[] = {{"key", NULL}, {NULL, "value"}};
        const struct lictor_meta *metas[] = {NULL, &halves[0], &halves[1]};
        const struct lictor_identity identity = {.mtu = 1500, .dns_port = 53, .address_count = 1};
        struct lictor_service service = {.name = "db", .instance_count = 1};
        struct lictor_responder *responder;

        cr_expect_eq(lictor_dataplane_create(NULL, NULL), -EINVAL);
        cr_expect_eq(lictor_responder_create(dp, &identity, 0, &responder), -EINVAL);
        cr_expect_eq(lictor_service_set(dp, NULL), -EINVAL);
        cr_expect_eq(lictor_service_set(dp, &(struct lictor_service){0}), -EINVAL);
        cr_expect_eq(lictor_service_set(dp, &service), -EINVAL);
        cr_expect_eq(lictor_node_set(dp, &(struct lictor_node){0}), -EINVAL);
        cr_expect_eq(lictor_nameservers_set(dp, NULL, 1), -EINVAL);
        cr_expect_eq(lictor_nameservers_set(dp, NULL, 0), 0);
        cr_expect_eq(lictor_reverse_set(dp, NULL, "alpha"), -EINVAL);
        cr_expect_eq(lictor_reverse_set(dp, &(struct lictor_address){.family = 4}, NULL), -EINVAL);
        cr_expect_eq(lictor_service_remove(dp, LICTOR_SERVICE, NULL, NULL), -ENOENT);
        cr_expect_eq(lictor_node_remove(dp, NULL), -ENOENT);
        cr_expect_eq(lictor_reverse_remove(dp, NULL), -ENOENT);
        for (size_t i = 0; i < ARRAY_LEN(metas); i++) {
                const struct lictor_instance instance = {.meta = metas[i], .meta_count = 1};
                const struct lictor_node node = {.name = "a", .meta = metas[i], .meta_count = 1};

                service.instances = &instance;
                cr_expect_eq(lictor_service_set(dp, &service), -EINVAL);
                cr_expect_eq(lictor_node_set(dp, &node), -EINVAL);
        }
        lictor_dataplane_destroy(NULL);
}

Test(embedder, instances_may_be_all_but_empty)
{
        const struct lictor_instance instances[] = {{0}, {.cname = "web.service.consul"}};
        const struct lictor_service alias = {
            .name = "alias", .instances = instances, .instance_count = 2};

        cr_assert_eq(lictor_service_set(dp, &alias), 0);
        cr_expect_eq(ask(LICTOR_TCP, "alias.service.consul", "SRV"), 0, "%s", text);
        cr_expect_gt(ask(LICTOR_TCP, "alias.service.consul", "A"), 1, "%s", text);
}

Test(embedder, each_message_of_a_long_batch_has_its_own_outcome)
{
        static const enum lictor_outcome outcomes[] = {
            LICTOR_ANSWERED, LICTOR_PUNTED, LICTOR_DROPPED, LICTOR_DROPPED, LICTOR_DROPPED};
        static uint8_t data[70][512];
        struct lictor_message messages[70];

        cr_assert_eq(lictor_zone_set(dp, &(struct lictor_zone){.recursion = true}), 0);
        for (size_t i = 0; i < 70; i++)
                messages[i] =
                    question(i % 5 == 1 ? "far.example" : "web.service.consul", "A", data[i], 512);
        for (size_t i = 0; i < 70; i += 5) {
                messages[i + 2].data = NULL;
                messages[i + 3].length = 11;
                messages[i + 4].length = 513;
        }
        cr_expect_eq(answer(LICTOR_UDP, NULL, 0), 0);
        cr_expect_eq(answer(LICTOR_UDP, messages, 70), 14);
        for (size_t i = 0; i < 70; i++)
                cr_expect_eq(messages[i].outcome, outcomes[i % 5], "message %zu", i);
}

// Sanitizers see any access behind these buffers.
Test(embedder, a_buffer_needs_no_slack)
{
        uint8_t data[512] = {0};
        const size_t length = question("web.service.consul", "A", data, sizeof(data)).length;

        for (size_t size = 1; size < 256; size++) {
                struct lictor_message message = {.data = memcpy(malloc(size), data, size),
                                                 .length = size < length ? size : length,
                                                 .capacity = size};

                answer(LICTOR_UDP, &message, 1);
                cr_expect_leq(message.length, size);
                free(message.data);
        }
}
