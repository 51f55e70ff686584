#include "dataplane/dns/compile/dns_paged_entry.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <urcu-qsbr.h>

#include "lictor/random.h"
#include "tests/dataplane/dns/dns_world.h"
#include "tests/dataplane/table/table_helpers.h"

enum { MEMBERS = 400, NODES = 60 };

static struct world w;

static const char *const types[] = {"A", "AAAA", "ANY", "SRV"};

// Possible members of one service, and the texts they borrow.
struct pool {
        struct dns_instance instances[MEMBERS];
        struct dns_member members[MEMBERS];
        bool present[MEMBERS];
        char ids[MEMBERS][8];
        char nodes[NODES][8];
        char hosts[NODES][24];
        uint64_t draw;
};

static struct pool pool;

static const struct lictor_service web = {
    .kind = LICTOR_SERVICE, .name = "web", .tag = "", .ttl_s = 5};

static unsigned draw(unsigned below)
{
        return (unsigned)(random_next(&pool.draw) >> 33) % below;
}

static void open_world(void)
{
        struct lictor_zone zone = world_defaults();

        world_open(&w, &zone);
        // All records fit into an answer.
        w.env.transport = DNS_TCP;
        memset(&pool, 0, sizeof(pool));
        pool.draw = 88172645463325252u;
        for (unsigned i = 0; i < NODES; i++) {
                snprintf(pool.nodes[i], sizeof(pool.nodes[i]), "n%u", i);
                snprintf(pool.hosts[i], sizeof(pool.hosts[i]), "h%u.example.org", i);
        }
        for (unsigned i = 0; i < MEMBERS; i++) {
                snprintf(pool.ids[i], sizeof(pool.ids[i]), "%04u", i);
                pool.instances[i].id = (const uint8_t *)pool.ids[i];
                pool.instances[i].id_length = strlen(pool.ids[i]);
                pool.members[i].instance = &pool.instances[i];
        }
}

static void close_world(void)
{
        world_close(&w);
}

TestSuite(dns_paged_entry, .init = open_world, .fini = close_world);

// Few nodes, addresses and ports, so that many members share records.
static struct lictor_instance any_instance(void)
{
        const unsigned node = draw(NODES);
        char address[32];
        struct lictor_instance instance;

        snprintf(address, sizeof(address), draw(4) == 0 ? "2001:db8::%u" : "10.0.0.%u",
                 1 + (draw(3) == 0 ? draw(NODES) : node));
        instance = world_instance(pool.nodes[node], address, (uint16_t)(80 + draw(3)));
        instance.weight = (uint16_t)(1 + draw(5));
        instance.target_by_address = draw(4) == 0;
        if (draw(8) == 0)
                instance.cname = pool.hosts[draw(NODES)];
        if (draw(8) == 0)
                instance.ipv6 = world_address("2001:db8::ffff");
        return instance;
}

static char *answers(void)
{
        char *text = NULL;
        size_t length;
        FILE *out = open_memstream(&text, &length);

        for (unsigned i = 0; i < ARRAY_LEN(types); i++)
                fprintf(out, "%s\n", world_ask(&w, "web.service.consul", types[i]));
        fclose(out);
        return text;
}

// Compile the present members as a whole; of equal records the first one counts.
static void publish_whole(void)
{
        static struct lictor_instance instances[MEMBERS];
        size_t count = 0;

        for (unsigned i = 0; i < MEMBERS; i++)
                if (pool.present[i])
                        instances[count++] = pool.instances[i].record;
        world_add_service(&w, "web", "", 5, instances, count);
}

static void change(struct dns_paged_entry *r, unsigned i, bool present)
{
        if (pool.present[i])
                dns_paged_entry_remove(r, &pool.members[i]);
        pool.present[i] = present;
        if (!present)
                return;
        pool.instances[i].record = any_instance();
        cr_assert_eq(dns_paged_entry_add(r, w.zone, &pool.members[i]), 0);
}

Test(dns_paged_entry, answers_as_the_service_compiled_whole_after_any_changes)
{
        struct dns_paged_entry *r;

        cr_assert_eq(dns_paged_entry_create(w.table, w.zone, &web, &r), 0);
        for (unsigned round = 0; round < 400; round++) {
                // Grows to all members, then shrinks to few.
                const unsigned share = round < 200 ? 9 : 2;
                char *want, *got;

                for (unsigned n = 1 + draw(20); n > 0; n--)
                        change(r, draw(MEMBERS), draw(10) < share);
                change(r, draw(MEMBERS), true);
                cr_assert_eq(dns_paged_entry_publish(r, w.zone), 0);
                got = answers();
                publish_whole();
                want = answers();
                cr_assert_str_eq(got, want, "round %u: got\n%s\nbut wanted\n%s", round, got, want);
                free(got);
                free(want);
                svc_table_commit(w.table);
                rcu_quiescent_state();
        }
        dns_paged_entry_destroy(r);
}

Test(dns_paged_entry, each_host_name_is_answered_and_none_that_is_gone)
{
        bool seen[5] = {false};
        struct dns_paged_entry *r;

        cr_assert_eq(dns_paged_entry_create(w.table, w.zone, &web, &r), 0);
        for (unsigned i = 0; i < 10; i++) {
                pool.instances[i].record =
                    (struct lictor_instance){.node = pool.nodes[i], .cname = pool.hosts[i % 5]};
                cr_assert_eq(dns_paged_entry_add(r, w.zone, &pool.members[i]), 0);
        }
        // The other one with the name remains.
        dns_paged_entry_remove(r, &pool.members[0]);
        dns_paged_entry_remove(r, &pool.members[1]);
        dns_paged_entry_remove(r, &pool.members[6]);
        cr_assert_eq(dns_paged_entry_publish(r, w.zone), 0);
        for (unsigned i = 0; i < 200; i++) {
                const char *cname = strstr(world_ask(&w, "web.service.consul", "A"), "CNAME h");

                cr_assert_not_null(cname);
                seen[cname[7] - '0'] = true;
        }
        for (unsigned i = 0; i < 5; i++)
                cr_expect_eq(seen[i], i != 1, "h%u", i);
        dns_paged_entry_destroy(r);
}

Test(dns_paged_entry, its_entry_goes_with_it_unless_replaced)
{
        for (unsigned replaced = 0; replaced < 2; replaced++) {
                struct dns_paged_entry *r;

                cr_assert_eq(dns_paged_entry_create(w.table, w.zone, &web, &r), 0);
                pool.instances[0].record = world_instance("n0", "10.0.0.1", 80);
                cr_assert_eq(dns_paged_entry_add(r, w.zone, &pool.members[0]), 0);
                cr_assert_eq(dns_paged_entry_publish(r, w.zone), 0);
                world_ask(&w, "web.service.consul", "A");
                cr_expect_eq(world_count(&w, '='), 1);
                if (replaced)
                        world_add_service(&w, "web", "", 5, &pool.instances[0].record, 1);
                dns_paged_entry_destroy(r);
                world_ask(&w, "web.service.consul", "A");
                cr_expect_eq(world_count(&w, '='), replaced);
        }
}

Test(dns_paged_entry, a_name_that_dns_cannot_write_is_refused)
{
        struct lictor_service service = web;
        struct dns_paged_entry *r;

        service.name = "a..b";
        cr_expect_eq(dns_paged_entry_create(w.table, w.zone, &service, &r), -EINVAL);
}

// A port says which version of the first member was answered.
static int publish_port(struct dns_paged_entry *r, unsigned port)
{
        if (pool.present[0])
                dns_paged_entry_remove(r, &pool.members[0]);
        pool.present[0] = true;
        pool.instances[0].record = world_instance("n0", "10.0.0.1", (uint16_t)port);
        cr_assert_eq(dns_paged_entry_add(r, w.zone, &pool.members[0]), 0);
        return dns_paged_entry_publish(r, w.zone);
}

static bool answers_port(unsigned port)
{
        char want[32];

        snprintf(want, sizeof(want), " SRV 1 1 %u n0.", port);
        return strstr(world_ask(&w, "web.service.consul", "SRV"), want) != NULL;
}

Test(dns_paged_entry, without_memory_the_old_answer_stays_until_there_is_some)
{
        static struct scarce_pages pages; // outlives the table
        const struct page_source source = scarce_source(&pages, 1);
        struct dns_paged_entry *r;
        unsigned port = 1;

        svc_table_destroy(w.table);
        cr_assert_eq(svc_table_create_on(&source, 0, &w.table), 0);
        w.env.table = w.table;
        cr_assert_eq(dns_paged_entry_create(w.table, w.zone, &web, &r), 0);
        // Without a commit nothing comes back.
        while (publish_port(r, port) == 0)
                cr_assert_lt(++port, 60000u);
        cr_expect(port > 1 && answers_port(port - 1), "%u:\n%s", port, w.text);
        for (unsigned i = 0; i < 2; i++) {
                svc_table_commit(w.table);
                wait_for_grace_period();
        }
        cr_expect_eq(publish_port(r, port + 1), 0);
        cr_expect(answers_port(port + 1), "%u:\n%s", port + 1, w.text);
        dns_paged_entry_destroy(r);
}
