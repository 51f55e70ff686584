#include "control/state/fsm/fsm.h"
#include "control/base/bytes/memory.h"
#include "control/state/fsm/command_time.h"
#include "control/state/fsm/fsm_internal.h"
#include "control/state/fsm/virtual_ip.h"
#include "control/state/store/check_times.h"
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

// Rows that a command may visit or write in the loop's turn: about a millisecond.
#define TURN_ROWS 1024

struct fsm *fsm_create(struct store *store)
{
        struct fsm *fsm = memory_get_zeroed(1, sizeof(*fsm));

        fsm->store = store;
        return fsm;
}

void fsm_destroy(struct fsm *fsm)
{
        if (fsm == NULL)
                return;
        if (fsm->large.draft != NULL)
                fsm_draft_merge(fsm);
        fsm_forget_draft(fsm);
        fsm_forget_restore(fsm);
        arena_fini(&fsm->arena);
        free(fsm);
}

int fsm_name_failure(struct error *error, const char *what)
{
        struct error cause = *error;

        return error_wrap(error, &cause, "failed inserting %s: ", what);
}

static int name_failed_check(struct error *error, const char *node)
{
        struct error cause = *error;

        return error_raise(error, cause.code, "failed inserting check: %.200s on node \"%.200s\"",
                           cause.text, node);
}

static int apply_register(struct store *s, const struct command_register *reg, struct error *error)
{
        bool known = store_node_get(s, reg->node.name) != NULL;

        if ((!known || !reg->skip_node_update) && store_set_node(s, &reg->node, error) < 0)
                return fsm_name_failure(error, "node");
        if (reg->has_service && virtual_ip_set_service(s, &reg->service, error) < 0)
                return fsm_name_failure(error, "service");
        for (uint32_t i = 0; i < reg->check_count && work_meter_add(store_meter(s), 1); i++)
                if (store_set_check(s, &reg->checks[i], error) < 0)
                        return name_failed_check(error, reg->checks[i].node);
        return 0;
}

static void apply_deregister(struct store *s, const struct command_deregister *dereg)
{
        if (*dereg->service_id)
                store_delete_service(s, dereg->node, dereg->service_id);
        else if (*dereg->check_id)
                store_delete_check(s, dereg->node, dereg->check_id);
        else
                store_delete_node(s, dereg->node);
}

static int refuse_unknown_query(struct error *error, const char *id)
{
        return error_format(error, "Cannot modify non-existent prepared query: '%.100s'", id);
}

static int apply_query_set(struct store *s, const struct command *command, struct error *error)
{
        const struct catalog_query *query = &command->query_set.query;
        bool known = store_query_get(s, query->id) != NULL;

        if (command->query_set.create && known)
                return error_format(error, "prepared query '%.100s' already exists", query->id);
        if (!command->query_set.create && !known)
                return refuse_unknown_query(error, query->id);
        return store_set_query(s, query, error);
}

static int apply_session_create(struct store *s, const struct catalog_session *session,
                                struct error *error)
{
        struct error cause = {0};

        if (store_create_session(s, session, &cause) == 0)
                return 0;
        return error_wrap(error, &cause, "apply failed: ");
}

static void apply_setting(struct store *s, const struct command_setting *setting,
                          struct fsm_result *result)
{
        const struct setting_record *old = store_setting_get(s, setting->setting.name);

        if (check_times_reserve(setting->setting.name) ||
            (setting->cas && setting->index != (old != NULL ? old->head.modify_index : 0)))
                result->refused = true;
        else
                store_set_setting(s, &setting->setting);
}

static int apply_command(struct store *s, const struct command *command, struct fsm_result *result)
{
        store_set_time(s, command_time_ms(command));
        switch (command->type) {
        case COMMAND_NOOP:
                return 0;
        case COMMAND_REGISTER:
                return apply_register(s, &command->reg, &result->error);
        case COMMAND_DEREGISTER:
                apply_deregister(s, &command->dereg);
                return 0;
        case COMMAND_TXN:
                fsm_run_txn(s, &command->txn, result);
                return result->txn_error_count ? -EINVAL : 0;
        case COMMAND_QUERY_SET:
                return apply_query_set(s, command, &result->error);
        case COMMAND_QUERY_DELETE:
                return store_delete_query(s, command->query_delete.id)
                           ? 0
                           : refuse_unknown_query(&result->error, command->query_delete.id);
        case COMMAND_KV:
                return fsm_apply_kv(s, &command->kv, result);
        case COMMAND_SESSION_CREATE:
                return apply_session_create(s, &command->session_create, &result->error);
        case COMMAND_SESSION_DESTROY:
                store_destroy_session(s, command->session_destroy);
                return 0;
        case COMMAND_TOMBSTONE_REAP:
                store_kv_reap(s, command->reap_index);
                return 0;
        case COMMAND_COORDINATES:
                for (uint32_t i = 0;
                     i < command->coordinates.count && work_meter_add(store_meter(s), 1); i++)
                        store_set_coordinate(s, &command->coordinates.items[i]);
                return 0;
        case COMMAND_SETTING:
                apply_setting(s, &command->setting, result);
                return 0;
        case COMMAND_DOCUMENTS:
                result->refused = !command_documents_apply(&command->documents, s);
                return 0;
        case COMMAND_RESTORE:
        case COMMAND_TYPE_COUNT:
                break;
        }
        return -EINVAL;
}

// Runs a decoded command between begin and its end. @decoding  the result of command_decode().
static int run(struct store *s, const struct command *command, int decoding, const uint8_t *bytes,
               struct fsm_result *result)
{
        const unsigned long long index = result->index;
        int ret;

        if (decoding == -ENOTSUP)
                return error_format(&result->error,
                                    "log entry %llu has version %u and type %u, which are unknown",
                                    index, bytes[0], bytes[1]);
        if (decoding < 0)
                return error_format(&result->error, "log entry %llu is damaged", index);
        ret = apply_command(s, command, result);
        if (ret == 0 && work_meter_add(store_meter(s), 0))
                virtual_ip_settle(s);
        return ret;
}

static bool stop(void *arg)
{
        (void)arg;
        return false;
}

// Stopped walks look as if they had ended, so a command that runs out of rows ends soon, in a state
// that is only fit to be undone.
static bool apply_within(struct fsm *fsm, uint64_t index, const struct command *command,
                         int decoding, const uint8_t *bytes, bool is_bounded,
                         struct fsm_result *result)
{
        struct store *s = fsm->store;
        struct work_meter *meter = store_meter(s);
        const struct work_meter former = *meter;
        uint64_t rows;
        bool fits;
        int ret;

        store_begin(s, index);
        *meter = (struct work_meter){.ask_at = TURN_ROWS, .may_go_on = is_bounded ? stop : NULL};
        ret = run(s, command, decoding, bytes, result);
        if (ret == 0 && is_bounded)
                store_meter_commit(s);
        fits = !meter->has_stopped;
        rows = meter->rows;
        *meter = former;
        meter->rows += rows;
        if (!fits)
                store_undo(s);
        else if (ret < 0)
                store_abort(s);
        else
                store_commit(s);
        return fits;
}

static bool apply(struct fsm *fsm, uint64_t index, const uint8_t *bytes, size_t len,
                  bool is_bounded, struct fsm_result *result)
{
        struct command command;
        bool fits = true;
        int ret;

        index += store_index_offset(fsm->store);
        fsm_result_init(result);
        result->index = index;
        fsm_expire_restore(fsm, index);
        ret = command_decode(bytes, len, &fsm->arena, &command);
        if (ret == 0 && command.type == COMMAND_RESTORE)
                fsm_apply_restore(fsm, index, &command.restore, result);
        else
                fits = apply_within(fsm, index, &command, ret, bytes, is_bounded, result);
        arena_reset(&fsm->arena);
        return fits;
}

void fsm_apply(struct fsm *fsm, uint64_t index, const uint8_t *bytes, size_t len,
               struct fsm_result *result)
{
        apply(fsm, index, bytes, len, false, result);
}

// --- Large commands.

bool fsm_try_apply(struct fsm *fsm, uint64_t index, const uint8_t *bytes, size_t len,
                   struct fsm_result *result)
{
        struct fsm_large *large = &fsm->large;

        if (large->index != 0) {
                assert(large->index == index && large->draft == NULL);
                *result = large->result;
                large->index = 0;
                return true;
        }
        if (apply(fsm, index, bytes, len, true, result))
                return true;
        *large = (struct fsm_large){.index = index,
                                    .draft = store_draft_begin(fsm->store),
                                    .bytes = memcpy(memory_get(len), bytes, len),
                                    .len = len};
        fsm_result_init(&large->result);
        large->result.index = result->index;
        fsm_result_fini(result);
        return false;
}

void fsm_draft_write(struct fsm *fsm)
{
        struct fsm_large *large = &fsm->large;
        struct arena arena = ARENA_INIT;
        struct command command;
        const int decoding = command_decode(large->bytes, large->len, &arena, &command);

        store_begin(large->draft, large->result.index);
        if (run(large->draft, &command, decoding, large->bytes, &large->result) < 0)
                store_abort(large->draft);
        else
                store_draft_commit(large->draft);
        arena_fini(&arena);
}

void fsm_draft_merge(struct fsm *fsm)
{
        store_draft_merge(fsm->store, fsm->large.draft);
        fsm->large.draft = NULL;
        free(fsm->large.bytes);
}

bool fsm_has_draft(const struct fsm *fsm)
{
        return fsm->large.index != 0;
}

void fsm_forget_draft(struct fsm *fsm)
{
        assert(fsm->large.draft == NULL);
        if (fsm->large.index != 0)
                fsm_result_fini(&fsm->large.result);
        fsm->large.index = 0;
}
