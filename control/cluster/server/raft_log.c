#include "control/cluster/server/raft_log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "control/state/fsm/command_time.h"
#include "control/state/fsm/report_order.h"
#include "control/state/store/background_work.h"
#include "lictor/version.h"

struct decode_job {
        uv_work_t work;
        struct fsm_restore source;
        struct store_state *state;
        raft_index index;
        int result;
};

struct raft_log {
        struct raft_log_options options;
        struct raft_node *node;
        struct background_work background_work;
        bool in_pool;  // the next entry is being decoded, or written to a draft
        bool refusing; // the next entry cannot be read: the server stops
        struct decode_job decode;
        uv_work_t draft_work;
        unsigned parts_open; // open while closing
        void (*closed)(void *arg);
        void *closed_arg;
        struct report_fence *fence; // NULL until the first stamped report
        struct command_times times[COMMAND_TYPE_COUNT];
};

struct proposal {
        propose_done_fn done;
        void *arg;
        uint64_t begun_ns;
};

// --- A restored state is published piece by piece; the log goes on when that is complete.

static void on_settled(void *arg)
{
        struct raft_log *log = arg;

        raft_node_resume(log->node);
}

static void settle(struct raft_log *log)
{
        if (log->node != NULL) {
                background_work_run(&log->background_work);
                return;
        }
        // At the start no client waits for the loop yet.
        while (store_background_step(log->options.store))
                continue;
}

static void finish(struct proposal *take_proposal, const struct fsm_result *result)
{
        if (take_proposal->done != NULL)
                take_proposal->done(take_proposal->arg, result);
        free(take_proposal);
}

static void note_times(struct command_times *times, uint64_t applying_ns,
                       const struct proposal *proposal)
{
        const uint64_t now_ns = uv_hrtime();
        const time_t now_s = time(NULL);

        summary_add(&times->applying, (double)(now_ns - applying_ns) / 1e6, now_s);
        if (proposal != NULL)
                summary_add(&times->proposed, (double)(now_ns - proposal->begun_ns) / 1e6, now_s);
}

const struct command_times *raft_log_times(const struct raft_log *log, enum command_type type)
{
        return &log->times[type];
}

// --- An entry that is too large for a turn is written to a draft in the thread pool. Raft counts
// it as applied when all listeners know it, so that reads which wait for it find its effects
// complete.

static void part_closed(void *arg);

static void write_draft(uv_work_t *work)
{
        const struct raft_log *log = work->data;

        fsm_draft_write(log->options.fsm);
}

static void on_draft_written(uv_work_t *work, int status)
{
        struct raft_log *log = work->data;

        (void)status;
        log->in_pool = false;
        if (log->parts_open > 0) {
                part_closed(log);
                return;
        }
        fsm_draft_merge(log->options.fsm);
        settle(log);
}

static void put_off(struct raft_log *log)
{
        raft_node_apply_later(log->node);
        log->draft_work.data = log;
        log->in_pool = true;
        // It fails only without a function.
        (void)uv_queue_work(log->options.node.loop, &log->draft_work, write_draft,
                            on_draft_written);
}

static void apply(void *arg, const struct raft_node_entry *entry)
{
        const struct proposal *proposal = entry->proposal;
        const uint64_t applying_ns = uv_hrtime();
        struct raft_log *log = arg;
        struct fsm_result result;

        store_announce_more(log->options.store, entry->more);
        if (log->node == NULL) {
                fsm_apply(log->options.fsm, entry->index, entry->bytes, entry->length, &result);
        } else if (!fsm_try_apply(log->options.fsm, entry->index, entry->bytes, entry->length,
                                  &result)) {
                put_off(log);
                return;
        }
        if (store_is_settling(log->options.store))
                settle(log);
        if (entry->length > 1 && entry->bytes[1] < COMMAND_TYPE_COUNT)
                note_times(&log->times[entry->bytes[1]], applying_ns, proposal);
        if (proposal != NULL)
                finish(entry->proposal, &result);
        fsm_result_fini(&result);
}

static void on_abandoned(void *arg, void *proposal, int why)
{
        struct fsm_result result;

        (void)arg;
        fsm_result_init(&result);
        if (why == -EDQUOT)
                error_format(&result.error, "the disks of too many servers are full: the change "
                                            "may still take effect when they have room");
        else
                error_format(&result.error, "leadership lost while committing log");
        finish(proposal, &result);
        fsm_result_fini(&result);
}

// A server that went on without an entry would differ from the others for good.
static void refuse(struct raft_log *log, raft_index index, const char *what)
{
        const struct raft_node_events *events = &log->options.node.events;
        char text[512];

        log->refusing = true;
        snprintf(
            text, sizeof(text),
            "a newer version of Lictor wrote log entry %llu: it has %s, and this one, %s, reads "
            "command versions up to %d; run the newer version on this server",
            (unsigned long long)index, what, LICTOR_VERSION, COMMAND_VERSION);
        events->fatal(events->arg, text);
}

// --- An entry that completes the restore of an archive is decoded in the thread pool.

static void decode(struct decode_job *job)
{
        job->result = store_state_decode(job->source.bytes, job->source.len, &job->state);
        if (job->result < 0)
                job->state = NULL;
        free(job->source.bytes);
}

static void decode_in_pool(uv_work_t *work)
{
        struct raft_log *log = work->data;

        decode(&log->decode);
}

// It was whole where it was proposed.
static void take_decoded(struct raft_log *log)
{
        fsm_restore_decoded(log->options.fsm, log->decode.result, log->decode.state);
        if (log->decode.result == -ENOTSUP)
                refuse(log, log->decode.index, "a state of a newer format");
}

static void decode_back(uv_work_t *work, int status)
{
        struct raft_log *log = work->data;

        (void)status;
        take_decoded(log);
        log->in_pool = false;
        if (log->parts_open > 0)
                part_closed(log);
        else
                raft_node_resume(log->node);
}

static void refuse_command(struct raft_log *log, const struct raft_node_entry *entry)
{
        char what[64];

        snprintf(what, sizeof(what), "command version %d and type %d",
                 entry->length > 0 ? entry->bytes[0] : 0, entry->length > 1 ? entry->bytes[1] : 0);
        refuse(log, entry->index, what);
}

static bool knows(void *arg, const struct raft_node_entry *entry)
{
        (void)arg;
        return command_is_known(entry->bytes, entry->length);
}

static bool ready(void *arg, const struct raft_node_entry *entry)
{
        struct raft_log *log = arg;
        struct decode_job *job = &log->decode;

        if (log->refusing || log->in_pool || store_is_busy(log->options.store))
                return false;
        if (entry != NULL && !command_is_known(entry->bytes, entry->length)) {
                refuse_command(log, entry);
                return false;
        }
        if (entry == NULL || !fsm_restore_begin(log->options.fsm, entry->index, entry->bytes,
                                                entry->length, &job->source))
                return true;
        job->work.data = log;
        job->index = entry->index;
        log->in_pool =
            uv_queue_work(log->options.node.loop, &job->work, decode_in_pool, decode_back) == 0;
        if (!log->in_pool) {
                decode(job);
                take_decoded(log);
        }
        return !log->in_pool && !log->refusing;
}

static int restore_decode(void *arg, const uint8_t *bytes, size_t length, void **state)
{
        struct store_state *decoded;
        int ret = store_state_decode(bytes, length, &decoded);

        (void)arg;
        if (ret == 0)
                *state = decoded;
        return ret;
}

static void restore_swap(void *arg, raft_index index, void *take_state)
{
        struct raft_log *log = arg;

        fsm_forget_restore(log->options.fsm);
        fsm_forget_draft(log->options.fsm);
        store_adopt(log->options.store, take_state);
        log_info(log->options.log, "server.fsm", "snapshot restored: index=%llu",
                 (unsigned long long)index);
        settle(log);
}

static void restore_discard(void *arg, void *take_state)
{
        (void)arg;
        store_state_discard(take_state);
}

static void *snapshot_begin(void *arg)
{
        struct raft_log *log = arg;

        return fsm_is_restoring(log->options.fsm) || fsm_has_draft(log->options.fsm)
                   ? NULL
                   : store_snapshot_gather(log->options.store);
}

struct snapshot_output {
        raft_write_fn write;
        void *arg;
};

static int write_piece(void *arg, const uint8_t *bytes, size_t len)
{
        const struct snapshot_output *output = arg;

        return output->write(output->arg, bytes, len);
}

static int snapshot_encode(void *gather, raft_write_fn write, void *write_arg)
{
        struct snapshot_output output = {write, write_arg};

        return store_snapshot_encode(gather, write_piece, &output);
}

static void snapshot_end(void *arg, void *take_gather)
{
        struct raft_log *log = arg;

        store_snapshot_release(take_gather);
        settle(log);
}

int raft_log_create(struct raft_log **out, const struct raft_log_options *options, char *error,
                    size_t error_size)
{
        struct raft_log *log = calloc(1, sizeof(*log));
        struct raft_node_options node = options->node;
        int ret;

        snprintf(error, error_size, "out of memory");
        if (log == NULL)
                return -ENOMEM;
        log->options = *options;
        node.machine = (struct raft_state_machine){
            .arg = log,
            .apply = apply,
            .snapshot_begin = snapshot_begin,
            .snapshot_encode = snapshot_encode,
            .snapshot_end = snapshot_end,
            .ready = ready,
            .knows = knows,
            .restore_decode = restore_decode,
            .restore_swap = restore_swap,
            .restore_discard = restore_discard,
        };
        node.events.abandoned = on_abandoned;
        ret = raft_node_create(&node, &log->node, error, error_size);
        if (ret < 0) {
                free(log);
                return ret;
        }
        background_work_init(&log->background_work, node.loop, options->store, on_settled, log);
        *out = log;
        return 0;
}

static void part_closed(void *arg)
{
        struct raft_log *log = arg;

        if (--log->parts_open > 0)
                return;
        if (log->closed != NULL)
                log->closed(log->closed_arg);
        report_fence_destroy(log->fence);
        free(log);
}

static void on_closed(void *arg)
{
        struct raft_log *log = arg;

        // The node's last snapshot may still have used the background work.
        background_work_close(&log->background_work, part_closed);
}

void raft_log_close(struct raft_log *take_log, void (*closed)(void *arg), void *arg)
{
        take_log->closed = closed;
        take_log->closed_arg = arg;
        take_log->parts_open = take_log->in_pool ? 2 : 1;
        raft_node_close(take_log->node, on_closed, take_log);
}

struct raft_node *raft_log_node(const struct raft_log *log)
{
        return log->node;
}

static int propose_with_time(struct raft_log *log, const uint8_t *bytes, size_t len,
                             struct proposal *proposal)
{
        struct byte_buffer timed = BYTE_BUFFER_INIT;
        struct timespec now;
        int ret;

        clock_gettime(CLOCK_REALTIME, &now);
        if (command_add_time(bytes, len, (uint64_t)(now.tv_sec * 1000 + now.tv_nsec / 1000000),
                             &timed)) {
                bytes = timed.bytes;
                len = timed.len;
        }
        ret = raft_node_propose(log->node, bytes, len, proposal, NULL, NULL);
        byte_buffer_fini(&timed);
        return ret;
}

static int propose_plain(struct raft_log *log, const uint8_t *bytes, size_t len,
                         propose_done_fn done, void *arg)
{
        struct proposal *proposal;
        int ret;

        if (!command_is_known(bytes, len))
                return -ENOTSUP;
        if (log->options.readable_version != NULL &&
            bytes[0] > log->options.readable_version(log->options.arg))
                return -EPROTONOSUPPORT;
        if (len > COMMAND_BYTES_MAX)
                return -E2BIG;
        proposal = malloc(sizeof(*proposal));
        if (proposal == NULL)
                return -ENOMEM;
        *proposal = (struct proposal){done, arg, uv_hrtime()};
        ret = propose_with_time(log, bytes, len, proposal);
        if (ret < 0)
                free(proposal);
        return ret;
}

int raft_log_propose(struct raft_log *log, const uint8_t *bytes, size_t len, propose_done_fn done,
                     void *arg)
{
        struct byte_buffer plain = BYTE_BUFFER_INIT;
        struct raft_node_status status;
        uint64_t epoch;
        int ret;

        if (!report_is_stamped(bytes, len))
                return propose_plain(log, bytes, len, done, arg);
        raft_node_status(log->node, &status);
        if (!status.leading)
                return -EPERM;
        if (log->fence == NULL)
                log->fence = report_fence_create();
        epoch = report_fence_pass(log->fence, status.term, bytes, len);
        if (epoch != 0) {
                if (done != NULL)
                        done(arg, &(struct fsm_result){.refused = true, .index = epoch});
                return 0;
        }
        report_strip(bytes, len, &plain);
        ret = propose_plain(log, plain.bytes, plain.len, done, arg);
        byte_buffer_fini(&plain);
        return ret;
}

const char *raft_log_refusal(int error)
{
        switch (error) {
        case -ENOSPC:
                return "the disk of the leader is full: nothing was changed";
        case -EDQUOT:
                return "the disks of too many servers are full: nothing was changed";
        case -EPROTONOSUPPORT:
                return COMMAND_TOO_NEW_TEXT;
        default:
                return strerror(-error);
        }
}
