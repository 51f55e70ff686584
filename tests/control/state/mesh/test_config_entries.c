#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/state/fsm/virtual_ip.h"
#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/entries/entry.h"
#include "control/wire/consul_codec/mesh_wire.h"

#include "lictor/bytes.h"
#include "tests/control/state/fsm/machine.h"

// What recorded answers cannot show: limits, conflicts, archives, the life of an address.

#define HTTP_FOR_ALL "{'Kind':'proxy-defaults','Config':{'protocol':'http'}}"
#define REDIRECT(from, to)                                                                         \
        "{'Kind':'service-resolver','Name':'" from "','Redirect':{'Service':'" to "'}}"
#define SPLIT(from, to)                                                                            \
        "{'Kind':'service-splitter','Name':'" from "','Splits':{'Weight':100,'Service':'" to "'}}"
#define DEFAULTS(name) "{'Kind':'service-defaults','Name':'" name "'}"

static struct machine m;
static struct arena arena;
static struct error error;

static void start(void)
{
        machine_init(&m);
}

static void stop(void)
{
        machine_fini(&m);
        arena_fini(&arena);
}

TestSuite(entries, .init = start, .fini = stop);

static json_t *parse(const char *text)
{
        char *copy = arena_text(&arena, text, strlen(text));

        for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
                *at = '"';
        return json_loads(copy, 0, NULL);
}

static struct command plan(const struct mesh_method *method, json_t *take_entry)
{
        struct command command = {.type = COMMAND_NOOP};
        struct mesh_run run = {
            .view = {.store = m.store}, .connect_enabled = true, .reply = json_object()};
        json_t *args = json_pack("{so}", "Entry", entry_decode(take_entry, &run.error));

        run.args = args;
        if (args != NULL && method->run(&run))
                command = (struct command){.type = COMMAND_DOCUMENTS,
                                           .documents = mesh_view_command(&run.view, &arena)};
        error = run.error;
        mesh_view_fini(&run.view);
        json_decref(run.reply);
        json_decref(args);
        json_decref(take_entry);
        return command;
}

static bool change(const struct mesh_method *method, json_t *take_entry)
{
        struct command command = plan(method, take_entry);

        machine_run(&m, &command);
        return command.type == COMMAND_DOCUMENTS;
}

static bool set(const char *text)
{
        return change(&mesh_entry_apply, parse(text));
}

Test(entries, the_entry_that_contradicts_the_others_is_refused)
{
        static const struct {
                const char *before[2], *last, *error;
        } cases[] = {
            {{REDIRECT("a", "b"), REDIRECT("b", "c")},
             REDIRECT("c", "a"),
             "circular resolver redirect: [c.default.default.dc1 -> a."},
            {{SPLIT("d", "e"), SPLIT("e", "f")},
             SPLIT("f", "d"),
             "circular reference: [splitter:f.default.default -> splitter:d."},
            {{SPLIT("g", "h"), SPLIT("h", "i")}, DEFAULTS("i"), "does not permit advanced routing"},
            {{REDIRECT("j", "k"), DEFAULTS("other")}, DEFAULTS("k"), "inconsistent protocols"},
        };

        cr_assert(set(HTTP_FOR_ALL));
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_assert(set(cases[i].before[0]) && set(cases[i].before[1]), "%s", error.text);
                cr_assert_not(set(cases[i].last));
                cr_assert_not_null(strstr(error.text, cases[i].error), "%s", error.text);
        }
}

Test(entries, changes_planned_side_by_side_conflict_only_if_one_read_the_other)
{
        static const struct {
                const char *first, *second;
                bool conflict;
        } cases[] = {
            {REDIRECT("a", "b"), REDIRECT("b", "a"), true},
            {DEFAULTS("c"), DEFAULTS("C"), true},
            {DEFAULTS("d"), DEFAULTS("e"), false},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct command late = plan(&mesh_entry_apply, parse(cases[i].second));
                uint64_t index;

                cr_assert(set(cases[i].first));
                index = mesh_index(m.store);
                machine_run(&m, &late);
                cr_assert_eq(mesh_index(m.store) == index, cases[i].conflict, "case %zu", i);
        }
}

Test(entries, splitters_and_redirects_in_a_row_are_limited)
{
        cr_assert(set(HTTP_FOR_ALL));
        for (int i = 1; i <= CHAIN_DEPTH_MAX + 1; i++) {
                char text[200];

                snprintf(text, sizeof(text), SPLIT("s%d", "s%d"), i, i + 1);
                cr_assert_eq(set(text), i <= CHAIN_DEPTH_MAX, "%d: %s", i, error.text);
                snprintf(text, sizeof(text), REDIRECT("r%d", "r%d"), i, i + 1);
                cr_assert_eq(set(text), i <= CHAIN_DEPTH_MAX, "%d: %s", i, error.text);
        }
}

Test(entries, splits_of_a_chain_are_limited)
{
        json_t *splits = parse("[{'Weight':100}]");

        cr_assert(set(HTTP_FOR_ALL));
        for (int count = 2; count <= CHAIN_SPLITS_MAX + 1; count++) {
                json_array_append_new(splits, json_pack("{si}", "Service", count));
                if (count >= CHAIN_SPLITS_MAX)
                        cr_assert_eq(
                            change(&mesh_entry_apply, json_pack("{sssssO}", "Kind", ENTRY_SPLITTER,
                                                                "Name", "a", "Splits", splits)),
                            count == CHAIN_SPLITS_MAX);
        }
        json_decref(splits);
}

Test(entries, the_depth_of_free_form_values_is_limited)
{
        json_t *value = json_string("[[\\");

        for (int depth = 0; depth <= SCHEMA_ANY_DEPTH_MAX + 1; depth++) {
                cr_assert_eq(
                    change(&mesh_entry_apply, json_pack("{sss{sO}}", "Kind", ENTRY_PROXY_DEFAULTS,
                                                        "Config", "a", value)),
                    depth <= SCHEMA_ANY_DEPTH_MAX);
                value = json_pack("[o]", value);
        }
        json_decref(value);
}

Test(entries, null_is_taken_in_a_map_but_not_in_a_list)
{
        cr_assert(set("{'Kind':'proxy-defaults','Config':{'a':null,'b':{'c':null}}}"));
        cr_assert_not(set("{'Kind':'proxy-defaults','Config':{'a':[1,null]}}"));
}

Test(entries, an_archive_gives_an_entry_back_and_a_cut_one_is_refused)
{
        static const char *const cases[] = {
            "{'Kind':'proxy-defaults','Name':'global','Config':{'a':[0.5]}}",
            "{'Kind':'mesh','HTTP':{}}",
            ("{'Kind':'service-intentions','Name':'a','Sources':[{'Type':'consul',"
             "'LegacyCreateTime':'2026-02-03T04:05:06.7Z'}]}"),
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                json_t *entry = parse(cases[i]);
                char *text = entry_dump(entry);
                struct document in = {json_text(entry, "Kind"), entry_name(entry), text}, out;
                struct document_record *record = document_record_create(&in, 3, 4);
                struct byte_buffer b = BYTE_BUFFER_INIT;
                uint64_t created = 0, modified = 0;

                cr_assert(mesh_wire_entry_put(&b, record));
                for (uint32_t len = 1; len <= b.len; len++)
                        cr_assert_eq(mesh_wire_entry_get((struct pack_slice){b.bytes, len}, &arena,
                                                         &out, &created, &modified),
                                     len < b.len ? -EBADMSG : 0);
                cr_assert(document_equal(&in, &out) && created == 3 && modified == 4, "%s",
                          out.json);
                byte_buffer_fini(&b);
                record_release(&record->head);
                free(text);
                json_decref(entry);
        }
}

static const char *address_of(const char *id)
{
        const char *address = service_address_get(
            &store_service_get(m.store, "n", id)->service.tagged_addresses, VIRTUAL_IP_TAG);

        return address != NULL ? address : "";
}

static const char *add_native(const char *id, const char *name)
{
        struct command c = {.type = COMMAND_REGISTER,
                            .reg = {.node = CATALOG_NODE_INIT,
                                    .service = CATALOG_SERVICE_INIT,
                                    .has_service = true}};

        c.reg.node.name = "n";
        c.reg.node.address = "192.0.2.1";
        c.reg.service.id = id;
        c.reg.service.name = name;
        c.reg.service.connect_json = "{\"Native\":true}";
        cr_assert_str_empty(machine_run(&m, &c));
        return address_of(id);
}

Test(entries, an_address_is_given_out_again_after_its_last_holder)
{
        cr_assert_str_empty(add_native("a1", "a"));
        cr_assert(set(DEFAULTS("a")));
        cr_assert_str_eq(address_of("a1"), "240.0.0.1");
        cr_assert_str_eq(add_native("a2", "A"), "240.0.0.1");
        machine_deregister(&m, "n", "", "");
        cr_assert_str_eq(add_native("b", "b"), "240.0.0.2");
        cr_assert(change(&mesh_entry_delete, parse(DEFAULTS("a"))));
        cr_assert_str_eq(add_native("c", "c"), "240.0.0.1");
        cr_assert_str_eq(add_native("d", "d"), "240.0.0.3");
}
