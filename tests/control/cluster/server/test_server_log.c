#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/cluster/server/raft_log.h"
#include "control/state/fsm/propose.h"
#include "control/state/store/store.h"
#include "raft/snapshot/snapshot_files.h"
#include "raft/wal/wal.h"

#define NODE_ID "01234567-89ab-cdef-0000-000000000000"

// One server without a disk.
struct fixture {
        uv_loop_t loop;
        struct log log;
        struct store *store;
        struct fsm *fsm;
        struct raft_log *raft_log;
        char failure[1024];
        unsigned answers;
        uint8_t readable; // by all servers
};

static void on_fatal(void *arg, const char *text)
{
        struct fixture *f = arg;

        snprintf(f->failure, sizeof(f->failure), "%s", text);
}

static void on_done(void *arg, const struct fsm_result *result)
{
        struct fixture *f = arg;

        (void)result;
        f->answers++;
}

static uint8_t readable_version(void *arg)
{
        const struct fixture *f = arg;

        return f->readable;
}

static void run_until_leading(struct fixture *f)
{
        struct raft_node_status status;

        do {
                uv_run(&f->loop, UV_RUN_ONCE);
                raft_node_status(raft_log_node(f->raft_log), &status);
        } while (!status.leading);
}

// @dir      NULL: nothing on a disk.
// @recover  the servers from now on, or NULL.
static int try_open(struct fixture *f, const char *dir, const struct raft_configuration *recover,
                    char *error, size_t error_size)
{
        struct raft_log_options options = {
            .log = &f->log, .readable_version = readable_version, .arg = f};

        f->readable = COMMAND_VERSION;
        uv_loop_init(&f->loop);
        f->log = (struct log){.stream = stderr, .level = LOG_LEVEL_ERROR};
        f->store = options.store = store_create();
        f->fsm = options.fsm = fsm_create(f->store);
        raft_node_options_init(&options.node, 1);
        options.node.loop = &f->loop;
        options.node.dir = dir;
        options.node.recover = recover;
        options.node.node_id = NODE_ID;
        options.node.address = "127.0.0.1:1";
        options.node.events = (struct raft_node_events){.arg = f, .fatal = on_fatal};
        return raft_log_create(&f->raft_log, &options, error, error_size);
}

static void open_log(struct fixture *f, const char *dir)
{
        char error[512];

        cr_assert_eq(try_open(f, dir, NULL, error, sizeof(error)), 0, "%s", error);
}

static void start(struct fixture *f)
{
        struct raft_configuration servers = {.server_count = 1, .servers = {{.voter = true}}};

        open_log(f, NULL);
        servers.servers[0].id = raft_server_id_of(NODE_ID);
        snprintf(servers.servers[0].node_id, RAFT_NODE_ID_MAX, NODE_ID);
        snprintf(servers.servers[0].address, RAFT_ADDRESS_MAX, "127.0.0.1:1");
        cr_assert_eq(raft_node_bootstrap(raft_log_node(f->raft_log), &servers), 0);
        run_until_leading(f);
}

static void stop(struct fixture *f)
{
        raft_log_close(f->raft_log, NULL, NULL);
        uv_run(&f->loop, UV_RUN_DEFAULT);
        cr_expect_eq(uv_loop_close(&f->loop), 0);
        fsm_destroy(f->fsm);
        store_destroy(f->store);
}

static void reap_tombstones(struct fixture *f)
{
        static const uint8_t command[] = "\x01\x09\x81\xa5Index\x01";

        cr_assert_eq(raft_log_propose(f->raft_log, command, sizeof(command) - 1, on_done, f), 0);
}

Test(server_log, an_entry_of_a_newer_version_stops_the_server_before_anything_behind_it)
{
        static const uint8_t newer[] = "\x7f\x06\x80";
        struct fixture f = {0};
        uint64_t applied;

        start(&f);
        reap_tombstones(&f);
        while (f.answers == 0)
                uv_run(&f.loop, UV_RUN_ONCE);
        applied = store_applied_index(f.store);
        cr_expect_eq(raft_log_propose(f.raft_log, newer, sizeof(newer) - 1, on_done, &f), -ENOTSUP);
        // As another server's log would bring it.
        cr_assert_eq(raft_node_propose(raft_log_node(f.raft_log), newer, sizeof(newer) - 1,
                                       calloc(1, 64), NULL, NULL),
                     0);
        reap_tombstones(&f);
        while (f.failure[0] == '\0')
                uv_run(&f.loop, UV_RUN_ONCE);
        cr_expect_not_null(strstr(f.failure, "command version 127 and type 6"), "%s", f.failure);
        for (int i = 0; i < 10; i++)
                uv_run(&f.loop, UV_RUN_NOWAIT);
        cr_expect_eq(f.answers, 1);
        cr_expect_eq(store_applied_index(f.store), applied);
        stop(&f);
}

Test(server_log, what_an_older_server_could_not_read_is_refused)
{
        static const uint8_t command[] = "\x01\x09\x81\xa5Index\x01";
        struct fixture f = {0};

        start(&f);
        f.readable = 0;
        cr_expect_eq(raft_log_propose(f.raft_log, command, sizeof(command) - 1, on_done, &f),
                     -EPROTONOSUPPORT);
        cr_expect_not_null(strstr(raft_log_refusal(-EPROTONOSUPPORT), "upgrade"));
        stop(&f);
}

/* A folder that a server of version 0.1.0 left: a snapshot, and a log with every type of command
   that the API makes. Servers of all versions read it, and write the same, as those of 0.1.0 may
   have to read that during an upgrade. */

static void unpack_sample(char dir[64])
{
        char command[512];

        snprintf(dir, 64, "/tmp/lictor-sample-XXXXXX");
        cr_assert_not_null(mkdtemp(dir));
        snprintf(command, sizeof(command), "tar -xJf " SAMPLES "/0.1.0.tar.xz -C %s", dir);
        cr_assert_eq(system(command), 0);
}

static void remove_sample(const char *dir)
{
        char command[128];

        snprintf(command, sizeof(command), "rm -r %s", dir);
        cr_expect_eq(system(command), 0);
}

static void expect_same_bytes(const struct raft_entry *entry)
{
        struct byte_buffer again = BYTE_BUFFER_INIT;
        struct arena arena = ARENA_INIT;
        struct command command;

        cr_assert_eq(command_decode(entry->data->bytes, entry->data->length, &arena, &command), 0,
                     "entry %llu", (unsigned long long)entry->index);
        cr_assert_eq(command_encode(&command, &again), 0);
        cr_expect(again.len == entry->data->length &&
                      memcmp(again.bytes, entry->data->bytes, again.len) == 0,
                  "type %u is written otherwise than by 0.1.0", entry->data->bytes[1]);
        byte_buffer_fini(&again);
        arena_fini(&arena);
}

Test(server_log, commands_are_written_as_version_0_1_0_reads_them)
{
        struct wal_options options = {.snapshot_index = 106, .snapshot_term = 2};
        struct wal_restored log;
        char dir[64], folder[128], error[WAL_ERROR_MAX];
        bool seen[COMMAND_TYPE_COUNT] = {false};
        struct wal *wal;

        unpack_sample(dir);
        snprintf(folder, sizeof(folder), "%s/raft/log", dir);
        cr_assert_eq(wal_open(folder, &options, &wal, &log, error), 0, "%s", error);
        for (size_t i = 0; i < log.entry_count; i++) {
                if (log.entries[i].type != RAFT_ENTRY_COMMAND)
                        continue;
                expect_same_bytes(&log.entries[i]);
                seen[log.entries[i].data->bytes[1]] = true;
        }
        for (unsigned type = COMMAND_REGISTER; type <= COMMAND_RESTORE; type++)
                cr_expect(seen[type] || type == COMMAND_TOMBSTONE_REAP, "type %u", type);
        wal_restored_fini(&log);
        wal_close(wal);
        remove_sample(dir);
}

Test(server_log, a_folder_of_version_0_1_0_is_opened_whole)
{
        struct fixture f = {0};
        const struct kv_record *late;
        char dir[64], folder[128];

        unpack_sample(dir);
        snprintf(folder, sizeof(folder), "%s/raft", dir);
        open_log(&f, folder);
        run_until_leading(&f);
        late = store_kv_get(f.store, "late");
        cr_assert_not_null(late);
        cr_expect_eq(kv_record_entry(late).flags, 42);
        cr_expect_not_null(store_kv_get(f.store, "early/99"));
        cr_expect_not_null(store_kv_get(f.store, "last"));
        cr_expect_null(store_kv_get(f.store, "early/5"));
        cr_expect_not_null(store_service_get(f.store, "printer", "ipp"));
        cr_expect_not_null(store_service_get(f.store, "scanner", "s1"));
        cr_expect_not_null(store_check_get(f.store, "printer", "up"));
        cr_expect_null(store_node_get(f.store, "n1"));
        cr_expect_not_null(store_setting_get(f.store, SETTING_AUTOPILOT));
        cr_expect_eq(f.failure[0], '\0', "%s", f.failure);
        stop(&f);
        remove_sample(dir);
}

static int collect(void *arg, const void *bytes, size_t len)
{
        byte_buffer_append(arg, bytes, len);
        return 0;
}

static int collect_state(void *arg, const uint8_t *bytes, size_t len)
{
        return collect(arg, bytes, len);
}

// An old server that has fallen behind is sent the snapshot of a new one.
Test(server_log, snapshots_without_newer_contents_are_those_of_version_0_1_0)
{
        struct byte_buffer recorded = BYTE_BUFFER_INIT, again = BYTE_BUFFER_INIT;
        char dir[64], folder[128], notice[SNAPSHOT_ERROR_MAX] = "", error[SNAPSHOT_ERROR_MAX];
        struct store *store = store_create();
        struct snapshot_store *snapshots;
        struct snapshot_reader *reader;
        struct store_snapshot *gather;

        unpack_sample(dir);
        snprintf(folder, sizeof(folder), "%s/raft/snapshots", dir);
        cr_assert_eq(snapshot_store_open(folder, &raft_posix_files, &snapshots, error), 0);
        cr_assert_eq(snapshot_reader_open_newest(snapshots, &reader, notice, error), 0, "%s",
                     error);
        cr_assert_eq(snapshot_reader_body(reader, collect, &recorded, error), 0, "%s", error);
        cr_assert_eq(store_snapshot_read(store, recorded.bytes, recorded.len), 0);
        gather = store_snapshot_gather(store);
        cr_assert_eq(store_snapshot_encode(gather, collect_state, &again), 0);
        cr_expect(again.len == recorded.len && memcmp(again.bytes, recorded.bytes, again.len) == 0);
        store_snapshot_release(gather);
        snapshot_reader_close(reader);
        snapshot_store_close(snapshots);
        store_destroy(store);
        byte_buffer_fini(&recorded);
        byte_buffer_fini(&again);
        remove_sample(dir);
}

Test(server_log, a_recovery_stops_at_an_entry_of_a_newer_version_too)
{
        struct wal_options options = {.snapshot_index = 106, .snapshot_term = 2};
        struct raft_entry newer = {.type = RAFT_ENTRY_COMMAND};
        struct raft_configuration alone = {.server_count = 1, .servers = {{.voter = true}}};
        char dir[64], folder[128], error[WAL_ERROR_MAX];
        struct fixture f = {0};
        struct wal_restored log;
        struct wal *wal;

        unpack_sample(dir);
        snprintf(folder, sizeof(folder), "%s/raft/log", dir);
        cr_assert_eq(wal_open(folder, &options, &wal, &log, error), 0, "%s", error);
        newer.index = log.entries[log.entry_count - 1].index + 1;
        newer.term = log.hard_state.term;
        newer.data = raft_buffer_create("\x7f\x06\x80", 3);
        cr_assert_eq(wal_append(wal, NULL, &newer, 1), 0);
        cr_assert_eq(wal_sync(wal), 0);
        raft_buffer_unref(newer.data);
        wal_restored_fini(&log);
        wal_close(wal);

        snprintf(folder, sizeof(folder), "%s/raft", dir);
        snprintf(alone.servers[0].node_id, RAFT_NODE_ID_MAX, NODE_ID);
        snprintf(alone.servers[0].address, RAFT_ADDRESS_MAX, "127.0.0.1:1");
        cr_expect_eq(try_open(&f, folder, &alone, error, sizeof(error)), -ENOTSUP);
        cr_expect_not_null(strstr(error, "newer version"), "%s", error);
        fsm_destroy(f.fsm);
        store_destroy(f.store);
        uv_loop_close(&f.loop);
        remove_sample(dir);
}
