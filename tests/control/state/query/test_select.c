#include <criterion/criterion.h>
#include <string.h>

#include "control/state/query/query.h"
#include "control/state/query/usage.h"
#include "control/state/store/store_write.h"

#define SEEDS 40

// A node with one instance of "web" at a distance; a negative one stands for no coordinate.
static void add(struct store *store, const char *name, double seconds)
{
        struct catalog_service service = CATALOG_SERVICE_INIT;
        struct catalog_node node = CATALOG_NODE_INIT;
        struct catalog_coordinate place = {.node = name, .segment = "", .at.vec = {seconds}};
        struct error error;

        node.name = service.node = name;
        node.address = "10.0.0.1";
        service.id = service.name = "web";
        cr_assert_eq(store_set_node(store, &node, &error), 0);
        cr_assert_eq(store_set_service(store, &service, &error), 0);
        if (seconds >= 0)
                cr_assert(store_set_coordinate(store, &place));
}

static struct store *make_store(void)
{
        struct store *store = store_create();

        store_begin(store, 1);
        add(store, "a", 0.3);
        add(store, "b", 0.1);
        add(store, "c", 0.2);
        add(store, "d", -1);
        store_commit(store);
        return store;
}

// The nodes of the selected instances, in order.
static const char *select_nodes(const struct store *store, const char *near, uint64_t random,
                                char out[8])
{
        struct query_plan plan = {.query = CATALOG_QUERY_INIT};
        struct nearest found;

        plan.query.service = "web";
        plan.query.near = near;
        query_select(store, &plan, "c", random, &found);
        memset(out, 0, 8);
        for (size_t i = 0; i < found.count; i++)
                out[i] = ((const struct service_record *)nearest_at(&found, i))->service.node[0];
        nearest_fini(&found);
        return out;
}

Test(query_select, instances_are_sorted_by_distance_from_a_node_and_its_own_come_first)
{
        static const struct {
                const char *near, *want;
        } cases[] = {{"b", "bcad"}, {"a", "acbd"}};
        struct store *store = make_store();
        char got[8];

        for (uint64_t random = 0; random < SEEDS; random++) {
                for (size_t i = 0; i < 2; i++)
                        cr_expect_str_eq(select_nodes(store, cases[i].near, random, got),
                                         cases[i].want, "near %s", cases[i].near);
                // "_agent" is node c, from which a and b are equally far.
                cr_expect_eq(select_nodes(store, "_agent", random, got)[0], 'c');
                cr_expect_eq(got[3], 'd');
                cr_expect_eq(select_nodes(store, "d", random, got)[0], 'd');
        }
        store_destroy(store);
}

Test(query_select, without_a_node_every_instance_may_come_first)
{
        struct store *store = make_store();
        bool seen[4] = {false};
        char got[8];

        for (uint64_t random = 0; random < SEEDS; random++)
                seen[select_nodes(store, "", random, got)[0] - 'a'] = true;
        for (size_t i = 0; i < 4; i++)
                cr_expect(seen[i], "node %c was never first", (int)('a' + i));
        store_destroy(store);
}

static json_int_t figure(const json_t *health, const char *list, const char *key)
{
        return json_integer_value(
            json_object_get(json_array_get(json_object_get(health, list), 0), key));
}

Test(census, nodes_and_instances_count_by_the_worst_of_their_own_checks)
{
        static const struct {
                const char *node, *id, *service, *status;
        } checks[] = {{"a", "1", "", "critical"},
                      {"b", "1", "web", "critical"},
                      {"b", "2", "web", "warning"},
                      {"c", "1", "web", "warning"}};
        static const struct {
                const char *list;
                int passing, warning, critical;
        } rows[] = {{"Nodes", 3, 0, 1}, {"Services", 2, 1, 1}, {"Checks", 0, 2, 2}};
        struct store *store = make_store();
        struct error error;
        json_t *health;

        store_begin(store, 2);
        for (size_t i = 0; i < 4; i++) {
                struct catalog_check check = CATALOG_CHECK_INIT;

                check.node = checks[i].node;
                check.id = checks[i].id;
                check.name = "alive";
                check.service_id = checks[i].service;
                check.status = checks[i].status;
                cr_assert_eq(store_set_check(store, &check, &error), 0);
        }
        store_commit(store);
        health = usage_count_health(store);
        for (size_t i = 0; i < 3; i++) {
                cr_expect_eq(figure(health, rows[i].list, "Total"), 4);
                cr_expect_eq(figure(health, rows[i].list, "Passing"), rows[i].passing);
                cr_expect_eq(figure(health, rows[i].list, "Warning"), rows[i].warning);
                cr_expect_eq(figure(health, rows[i].list, "Critical"), rows[i].critical);
        }
        json_decref(health);
        store_destroy(store);
}
