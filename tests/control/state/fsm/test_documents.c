#include "control/base/bytes/byte_buffer.h"
#include "lictor/bytes.h"
#include "tests/control/state/fsm/machine.h"
#include <criterion/criterion.h>

static struct machine m;

static void begin(void)
{
        machine_init(&m);
}

static void stop(void)
{
        machine_fini(&m);
}

TestSuite(documents, .init = begin, .fini = stop);

static const char *run(struct document_op ops[], uint32_t count)
{
        struct command c = {.type = COMMAND_DOCUMENTS, .documents = {ops, count}};

        return machine_run(&m, &c);
}

static uint64_t change(enum document_verb verb, const char *kind, const char *name)
{
        struct document_op op = {verb, {kind, name, "{}"}, 0};
        const char *error = run(&op, 1);

        cr_assert_str_eq(error, "");
        return m.last.index;
}

static int append(void *arg, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(arg, bytes, len);
        return 0;
}

Test(documents, a_condition_that_fails_leaves_everything_as_it_was)
{
        const uint64_t first = change(DOCUMENT_SET, "role", "a");
        const uint64_t second = change(DOCUMENT_SET, "role", "b");
        const struct {
                struct document_op condition;
                bool holds;
        } rows[] = {
            {{DOCUMENT_CHECK, {"role", "A", NULL}, first}, true},
            {{DOCUMENT_CHECK, {"role", "a", NULL}, second}, false},
            {{DOCUMENT_CHECK, {"role", "a", NULL}, 0}, false},
            {{DOCUMENT_CHECK, {"token", "new", NULL}, 0}, true},
            {{DOCUMENT_CHECK_KIND, {"role", NULL, NULL}, second}, true},
            {{DOCUMENT_CHECK_KIND, {"role", NULL, NULL}, first}, false},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct document_op ops[] = {{DOCUMENT_SET, {"token", "new", "1"}, 0},
                                            rows[i].condition};

                run(ops, ARRAY_LEN(ops));
                cr_expect_eq(store_document_get(m.store, "token", "new") != NULL, rows[i].holds,
                             "%zu", i);
                change(DOCUMENT_DELETE, "token", "new");
        }
}

Test(documents, the_index_of_a_kind_outlives_its_documents_and_a_snapshot)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct store *copy = store_create();
        struct store_iter it;
        uint64_t deleted;

        change(DOCUMENT_SET, "role", "a");
        deleted = change(DOCUMENT_DELETE, "role", "a");
        change(DOCUMENT_DELETE, "role", "a");
        change(DOCUMENT_SET, "roles", "Other");
        store_snapshot_write(m.store, append, &bytes);
        cr_assert_eq(store_snapshot_read(copy, bytes.bytes, bytes.len), 0);
        cr_expect_eq(store_documents_index(copy, "role"), deleted);
        store_documents(copy, "role", &it);
        cr_expect_null(store_next_document(&it));
        cr_expect_str_eq(store_document_get(copy, "roles", "other")->document.name, "Other");
        store_destroy(copy);
        byte_buffer_fini(&bytes);
}

Test(documents, only_a_state_with_documents_needs_new_servers)
{
        for (unsigned version = 1; version <= 2; version++) {
                struct byte_buffer bytes = BYTE_BUFFER_INIT;
                struct command restore = {.type = COMMAND_RESTORE};

                store_snapshot_write(m.store, append, &bytes);
                restore.restore =
                    (struct command_restore){"r", 0, bytes.len, bytes.bytes, (uint32_t)bytes.len};
                cr_expect_eq(command_version_needed(&restore), version);
                change(DOCUMENT_SET, "role", "a");
                byte_buffer_fini(&bytes);
        }
}

Test(documents, the_kind_of_indexes_cannot_be_written)
{
        struct document_op op = {DOCUMENT_SET, {DOCUMENT_KIND_INDEX, "role", ""}, 0};

        cr_expect_str_eq(run(&op, 1), "a document needs a kind and a name");
}
