#include <criterion/criterion.h>
#include <jansson.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_text.h"
#include "control/state/summary/summary.h"
#include "tests/control/state/fsm/machine.h"

// Applies an answer to rows by name, as a page does. @changes  NULL: all. returns  rows sent.
static size_t follow(json_t *rows, const struct machine *m, enum summary_kind kind,
                     const struct summary_changes *changes, uint64_t position)
{
        struct summary_view view = {.store = m->store};
        struct json_writer w;
        json_t *answer, *item;
        size_t i;

        json_writer_init(&w, false);
        json_writer_begin_object(&w);
        if (changes != NULL)
                summary_write_changes(&view, kind, changes, position, &w);
        else
                summary_write_list(&view, kind, &w);
        json_writer_end_object(&w);
        answer = json_loadb(w.data, w.len, 0, NULL);
        cr_assert_not_null(answer);
        json_array_foreach(json_object_get(answer, "Removed"), i, item)
        {
                json_object_del(rows, json_string_value(item));
        }
        json_array_foreach(json_object_get(answer, "Rows"), i, item)
        {
                char key[64] = "";

                text_put_lower((uint8_t *)key, json_text(item, "Name"));
                json_object_set(rows, key, item);
        }
        json_decref(answer);
        json_writer_fini(&w);
        return i;
}

Test(summary, following_the_changes_gives_the_whole_list)
{
        for (uint64_t seed = 1; seed <= 4; seed++) {
                const enum summary_kind kind = seed % 2 ? SUMMARY_SERVICES : SUMMARY_NODES;
                struct summary_changes *changes;
                json_t *followed = json_object();
                uint64_t state = seed;
                struct machine m;

                machine_init(&m);
                changes = summary_changes_create(m.store);
                for (unsigned step = 0; step < 600; step++) {
                        const uint64_t position = summary_changes_position(changes);
                        json_t *whole = json_object();

                        for (unsigned i = 0; i <= step % 4; i++)
                                machine_random(&m, &state);
                        follow(followed, &m, kind, changes, position);
                        follow(whole, &m, kind, NULL, 0);
                        cr_assert(json_equal(followed, whole), "seed %u, step %u", (unsigned)seed,
                                  step);
                        json_decref(whole);
                }
                json_decref(followed);
                summary_changes_destroy(changes);
                machine_fini(&m);
        }
}

Test(summary, the_worst_check_explains_a_row_and_its_own_wins_a_tie)
{
        static const struct {
                const char *node, *own, *of_service, *of_node;
                int critical;
        } cases[] = {
            {"passing", "passing", "", "", 0},
            {"passing", "critical", "own", "own", 1},
            {"critical", "warning", "disk", "disk", 2},
            {"warning", "warning", "own", "disk", 0},
        };
        json_t *rows = json_object();
        struct machine m;

        machine_init(&m);
        machine_node(&m, "n", "10.0.0.1");
        machine_service(&m, "n", "web1", "web", NULL, "", 80);
        machine_service(&m, "n", "web2", "web", NULL, "", 81);
        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                const json_t *web;

                machine_check(&m, "n", "disk", "", cases[i].node);
                machine_check(&m, "n", "own", "web2", cases[i].own);
                follow(rows, &m, SUMMARY_SERVICES, NULL, 0);
                follow(rows, &m, SUMMARY_NODES, NULL, 0);
                web = json_object_get(rows, "web");
                cr_expect_eq(json_integer_value(json_object_get(web, "Critical")),
                             cases[i].critical);
                cr_expect_str_eq(json_text(json_object_get(web, "Worst"), "CheckID"),
                                 cases[i].of_service);
                cr_expect_str_eq(
                    json_text(json_object_get(json_object_get(rows, "n"), "Worst"), "CheckID"),
                    cases[i].of_node);
        }
        json_decref(rows);
        machine_fini(&m);
}

Test(summary, a_flapping_check_is_one_row_until_the_ring_overflows)
{
        struct summary_changes *changes;
        json_t *rows = json_object();
        struct machine m;

        machine_init(&m);
        machine_node(&m, "n", "10.0.0.1");
        machine_service(&m, "n", "web", "web", NULL, "", 80);
        machine_service(&m, "n", "db", "db", NULL, "", 81);
        changes = summary_changes_create(m.store);
        cr_expect_not(summary_changes_reach(changes, 1));
        for (unsigned i = 0; i < SUMMARY_CHANGES_MAX; i++)
                machine_check(&m, "n", "c", "web", i % 2 ? "passing" : "critical");
        cr_assert(summary_changes_reach(changes, 0));
        cr_expect_eq(follow(rows, &m, SUMMARY_SERVICES, changes, 0), 1);
        machine_check(&m, "n", "c", "web", "critical");
        cr_expect_not(summary_changes_reach(changes, 0));
        cr_expect(summary_changes_reach(changes, 1));
        json_decref(rows);
        summary_changes_destroy(changes);
        machine_fini(&m);
}
