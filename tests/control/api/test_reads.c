#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/api/reads/selection.h"
#include "control/base/text/uri.h"
#include "control/state/store/store_write.h"
#include "tests/control/state/acl/identities.h"

#define SESSION_ID "11111111-2222-3333-4444-555555555555"

static void add_node(struct store *store, const char *name, const char *rack, double seconds)
{
        const struct catalog_coordinate place = {.node = name, .segment = "", .at.vec = {seconds}};
        const struct text_pair meta = {"rack", rack};
        struct catalog_node node = CATALOG_NODE_INIT;
        struct error error;

        node.name = name;
        node.id = *name == 'a' ? "abcdef01-2222-3333-4444-555555555555" : "";
        node.address = "10.0.0.1";
        node.meta = (struct text_map){&meta, 1};
        cr_assert_eq(store_set_node(store, &node, &error), 0);
        cr_assert(store_set_coordinate(store, &place));
}

// An instance with one tag and one check.
static void add_instance(struct store *store, const char *node, const char *name, const char *tag,
                         const char *status)
{
        struct catalog_service service = CATALOG_SERVICE_INIT;
        struct catalog_check check = CATALOG_CHECK_INIT;
        struct error error;

        service.node = check.node = node;
        service.id = service.name = check.id = check.name = check.service_id = name;
        service.tags = (struct text_list){&tag, 1};
        check.status = status;
        cr_assert_eq(store_set_service(store, &service, &error), 0);
        cr_assert_eq(store_set_check(store, &check, &error), 0, "%s", error.text);
}

static void set_key(struct store *store, const char *key)
{
        store_kv_set(store, &(struct kv_entry){.key = key, .session = ""});
}

static struct store *make_store(void)
{
        struct catalog_session session = CATALOG_SESSION_INIT;
        struct store *store = store_create();
        struct error error;

        store_begin(store, 2);
        add_node(store, "a", "1", 0.3);
        add_node(store, "b", "2", 0.1);
        add_node(store, "c", "1", 0.15);
        add_instance(store, "a", "web", "v2", "passing");
        add_instance(store, "b", "web", "v1", "critical");
        add_instance(store, "c", "web", "v2", "warning");
        add_instance(store, "a", "db", "main", "passing");
        set_key(store, "app/a/1");
        set_key(store, "app/a/2");
        set_key(store, "app/b");
        session.id = SESSION_ID;
        session.node = "b";
        cr_assert_eq(store_create_session(store, &session, &error), 0, "%s", error.text);
        store_commit(store);
        return store;
}

static void print_row(FILE *out, const struct read *read, const void *item)
{
        const struct service_tags *service = item;
        const union store_row row = {item};

        if (read->kind->rows == ROWS_SERVICE_TAGS) {
                fputs(service->name, out);
                for (uint32_t i = 0; i < service->tags.count; i++)
                        fprintf(out, ",%s", service->tags.items[i]);
        } else if (row.record->kind == RECORD_NODE) {
                fputs(row.node->node.name, out);
        } else if (row.record->kind == RECORD_SERVICE) {
                fprintf(out, "%s@%s", row.service->service.id, row.service->service.node);
        } else if (row.record->kind == RECORD_CHECK) {
                fprintf(out, "%s@%s", row.check->check.id, row.check->check.node);
        } else if (read->kind->rows == ROWS_SESSIONS) {
                fputs(row.session->session.node, out);
        } else if (read->kind->rows == ROWS_COORDINATES) {
                fputs(row.coordinate->coordinate.node, out);
        } else {
                fprintf(out, "%.*s", (int)read_key_length(read, row.kv), kv_record_key(row.kv));
        }
        fputc(' ', out);
}

// What a read answers, in short. returns  memory to be freed.
static char *describe(const struct read *read)
{
        struct selection found;
        struct error error;
        char *text;
        size_t len;
        FILE *out = open_memstream(&text, &len);

        if (read_is_permitted(read, &error)) {
                read_select(read, &found);
                for (size_t i = 0; i < found.count; i++)
                        print_row(out, read, found.rows[i]);
                fprintf(out, "%s%s", found.is_filtered ? "(filtered)" : "",
                        found.is_missing ? "(missing)" : "");
                selection_fini(&found);
        } else {
                fputs("(refused)", out);
        }
        fclose(out);
        return text;
}

#define WEB_ON_A RULE(node, "a", read) RULE(service, "web", read)

Test(api_reads, options_and_rights_select_rows)
{
        static const struct {
                const char *method, *name, *target, *rules, *rows;
        } cases[] = {
            {"Catalog.ListNodes", "", "/", NULL, "a b c "},
            {"Catalog.ListNodes", "", "/?near=b", NULL, "b c a "},
            {"Catalog.ListNodes", "", "/?node-meta=rack:1", NULL, "a c "},
            {"Catalog.ListNodes", "", "/?node-meta=rack:1&node-meta=rack:2", NULL, ""},
            {"Catalog.ListNodes", "", "/?node-meta=rack:3", WEB_ON_A, "(filtered)"},
            {"Catalog.ListServices", "", "/", NULL, "db,main web,v1,v2 "},
            {"Catalog.ListServices", "", "/?node-meta=rack:2", NULL, "web,v1 "},
            {"Catalog.ListServices", "", "/", WEB_ON_A, "web,v1,v2 (filtered)"},
            {"Catalog.ServiceNodes", "web", "/?tag=v2&passing", NULL, "web@a web@c "},
            {"Catalog.NodeServices", "a", "/", NULL, "db@a web@a "},
            {"Catalog.NodeServiceList", "ABCD", "/", WEB_ON_A, "web@a (filtered)"},
            {"Catalog.NodeServiceList", "b", "/", WEB_ON_A, "(filtered)"},
            {"Health.ServiceNodes", "WEB", "/?near=c", NULL, "web@c web@b web@a "},
            {"Health.ServiceNodes", "web", "/?passing&merge-central-config", NULL, "web@a "},
            {"Health.ServiceNodes", "web", "/?tag=v1&tag=v2", NULL, ""},
            {"Health.ServiceNodes", "web", "/?peer=other", NULL, ""},
            {"Health.ServiceNodes", "web", "/?tag=v2", WEB_ON_A, "web@a (filtered)"},
            {"Health.ServiceNodes", "web", "/", "", "(filtered)"},
            {"Health.ServiceNodes", "none", "/", "", ""},
            {"Health.ServiceChecks", "web", "/?node-meta=rack:1", NULL, "web@a web@c "},
            {"Health.NodeChecks", "a", "/", WEB_ON_A, "web@a (filtered)"},
            {"Health.ChecksInState", "Warning", "/", NULL, "web@c "},
            {"Health.ChecksInState", "any", "/?near=b", NULL, "web@b web@c db@a web@a "},
            {"KVS.Get", "app/b", "/", NULL, "app/b "},
            {"KVS.Get", "app/", "/", NULL, "(missing)"},
            {"KVS.Get", "app/b", "/", "", "(refused)"},
            {"KVS.List", "app/a", "/", NULL, "app/a/1 app/a/2 "},
            {"KVS.List", "", "/", "", "(filtered)(missing)"},
            {"KVS.ListKeys", "app/", "/?separator=/", NULL, "app/a/ app/b "},
            {"KVS.ListKeys", "app/", "/?separator=/", RULE(key, "app/a/2", read),
             "app/a/ (filtered)"},
            {"KVS.ListKeys", "", "/", "", "(filtered)"},
            {"KVS.ListKeys", "none", "/", NULL, "(missing)"},
            {"Session.List", "", "/", NULL, "b "},
            {"Session.NodeSessions", "a", "/", NULL, ""},
            {"Session.Get", SESSION_ID, "/", RULE(session, "a", read), "(filtered)"},
            {"Session.Get", "short", "/", NULL, "(refused)"},
            {"Coordinate.ListNodes", "", "/?near=b", NULL, "a b c "},
            {"Coordinate.Node", "a", "/?segment=other", NULL, ""},
            {"Coordinate.Node", "none", "/", NULL, "(missing)"},
            {"Coordinate.Node", "b", "/", WEB_ON_A, "(refused)"},
        };
        struct store *store = make_store();

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct acl_identity *identity =
                    cases[i].rules != NULL ? identity_of(cases[i].rules, ACL_DEFAULT_DENY) : NULL;
                struct read read = {read_find_method(cases[i].method), store, cases[i].name,
                                    .identity = identity, .tells_filtered = true};
                struct uri uri;
                void *lists;
                char *rows;

                cr_assert_eq(uri_parse(cases[i].target, &uri), URI_OK);
                lists = query_options_parse(&uri, &read.options);
                rows = describe(&read);
                cr_expect_str_eq(rows, cases[i].rows, "case %zu, %s: %s", i, cases[i].method, rows);
                free(rows);
                free(lists);
                uri_fini(&uri);
                acl_identity_release(identity);
        }
        store_destroy(store);
}

Test(api_reads, a_caller_without_rights_learns_only_of_queries_that_rules_govern)
{
        // Each row replaces the query before it.
        static const struct {
                const char *name, *template_type, *rows;
                bool catches_all;
        } cases[] = {
            {"", "", "", false},
            {"geo", "", "(filtered)", false},
            {"", "name_prefix_match", "(filtered)", true},
            {"geo", "name_prefix_match", "(filtered)", false},
            {"", "", "", false},
        };
        struct acl_identity *identity = identity_of("", ACL_DEFAULT_DENY);
        struct store *store = store_create();
        const struct read read = {read_find_method("PreparedQuery.List"),
                                  store,
                                  "",
                                  .options = QUERY_OPTIONS_INIT,
                                  .identity = identity,
                                  .tells_filtered = true};

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct catalog_query query = CATALOG_QUERY_INIT;
                struct error error;
                char *rows;

                query.id = SESSION_ID;
                query.service = "web";
                query.name = cases[i].name;
                query.template_type = cases[i].template_type;
                store_begin(store, i + 1);
                cr_assert_eq(store_set_query(store, &query, &error), 0);
                store_commit(store);
                rows = describe(&read);
                cr_expect_str_eq(rows, cases[i].rows, "case %zu", i);
                cr_expect_eq(store_catch_all_query(store) != NULL, cases[i].catches_all, "case %zu",
                             i);
                free(rows);
        }
        acl_identity_release(identity);
        store_destroy(store);
}

static void count_firing(struct watch *watch)
{
        (*(unsigned *)watch->arg)++;
}

// One commit adds an instance of "db" on node "b" and the key "app/c".
Test(api_reads, a_change_raises_the_index_and_fires_a_watch_of_the_reads_it_concerns)
{
        static const struct {
                const char *method, *name;
                bool connect, changes;
        } cases[] = {
            {"Catalog.ListNodes", "", false, false},
            {"Catalog.ListServices", "", false, true},
            {"Catalog.ServiceNodes", "db", false, true},
            {"Catalog.ServiceNodes", "web", false, false},
            {"Catalog.ServiceNodes", "web", true, true},
            {"Catalog.NodeServices", "b", false, true},
            {"Catalog.NodeServices", "abcd", false, false},
            {"Health.NodeChecks", "a", false, false},
            {"Health.ServiceNodes", "web", false, false},
            {"Health.ServiceNodes", "web", true, true},
            {"Health.ChecksInState", "any", false, true},
            {"KVS.Get", "app/b", false, false},
            {"KVS.Get", "app/c", false, true},
            {"KVS.List", "app/a", false, false},
            {"KVS.ListKeys", "app/", false, true},
            {"Session.List", "", false, false},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct store *store = make_store();
                struct read read = {read_find_method(cases[i].method), store, cases[i].name,
                                    .options = QUERY_OPTIONS_INIT};
                unsigned firings = 0;
                struct watch_set set = {.fire = count_firing, .arg = &firings};
                struct read_scope scope;

                read.options.connect = cases[i].connect;
                scope = read_scope_of(&read);
                read_scope_watch(&scope, &set);
                store_begin(store, 3);
                add_instance(store, "b", "db", "spare", "passing");
                set_key(store, "app/c");
                store_commit(store);
                cr_expect_eq(firings > 0, cases[i].changes, "case %zu", i);
                cr_expect_eq(read_scope_index(&scope), cases[i].changes ? 3 : 2, "case %zu", i);
                watch_set_clear(&set);
                cr_expect_eq(watch_count(store_watches(store)), 0);
                store_destroy(store);
        }
}

// As Internal.ServiceTopology with MergeCentralConfig, which would not fit a set otherwise.
Test(api_reads, config_entries_are_watched_once)
{
        struct store *store = store_create();
        const struct read_scope scope = {store, READ_HEALTH | READ_TABLE(STORE_DOCUMENTS),
                                         .merges = true};
        struct watch_set set = {.fire = count_firing};

        read_scope_watch(&scope, &set);
        cr_expect_eq(watch_count(store_watches(store)), 4);
        watch_set_clear(&set);
        store_destroy(store);
}
