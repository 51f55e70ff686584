#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"

// A thread of libuv's pool changes files, a batch at a time and in order, so that the loop never
// waits for a disk. A batch syncs each folder once, at its end.

struct change {
        enum local_file_change kind;
        char *path;
        char *text; // of LOCAL_FILE_PUT
        int result;
        bool needs_no_sync; // of its folder
};

struct batch {
        struct change *changes;
        size_t count, capacity;
};

struct waiter {
        struct waiter *next;
        uint64_t from, to; // changes it waits for: behind from, up to to
        int error;         // the first among them
        local_saved_fn done;
        void *arg;
};

struct local_disk {
        uv_work_t work;
        struct local_state *local;
        struct batch waiting, running;
        bool is_running;
        bool failed;           // lately, which the log has said
        uint64_t added, ended; // changes so far
        struct waiter *waiters, **last_waiter;
};

int local_disk_create(struct local_state *local)
{
        local->durable = calloc(1, sizeof(*local->durable));
        if (local->durable == NULL)
                return -ENOMEM;
        local->durable->local = local;
        local->durable->work.data = local->durable;
        local->durable->last_waiter = &local->durable->waiters;
        return 0;
}

static void clear(struct batch *batch)
{
        for (size_t i = 0; i < batch->count; i++) {
                free(batch->changes[i].path);
                free(batch->changes[i].text);
        }
        batch->count = 0;
}

void local_disk_destroy(struct local_state *local)
{
        struct local_disk *durable = local->durable;

        if (durable == NULL)
                return;
        clear(&durable->waiting);
        clear(&durable->running);
        free(durable->waiting.changes);
        free(durable->running.changes);
        free(durable);
}

static int put_hastily(const struct raft_files *files, const char *path, const char *text)
{
        char aside[RAFT_PATH_MAX];
        int ret, file;

        if (snprintf(aside, sizeof(aside), "%s.tmp", path) >= (int)sizeof(aside))
                return -ENAMETOOLONG;
        file = files->open(files->context, aside, RAFT_OPEN_CREATE);
        if (file < 0)
                return file;
        ret = raft_files_write_all(files, file, text, strlen(text), 0);
        files->close(files->context, file);
        if (ret == 0)
                ret = files->rename(files->context, aside, path);
        if (ret < 0)
                files->remove(files->context, aside);
        return ret;
}

static int make(const struct raft_files *files, struct change *change)
{
        int ret;

        if (change->kind == LOCAL_FILE_PUT)
                return raft_files_put(files, change->path, change->text, strlen(change->text));
        if (change->kind == LOCAL_FILE_HASTY) {
                change->needs_no_sync = true;
                return put_hastily(files, change->path, change->text);
        }
        ret = files->remove(files->context, change->path);
        change->needs_no_sync = ret == -ENOENT;
        return ret == -ENOENT ? 0 : ret;
}

static bool is_same_folder(const char *a, const char *b)
{
        size_t length = (size_t)(strrchr(a, '/') - a);

        return length == (size_t)(strrchr(b, '/') - b) && memcmp(a, b, length) == 0;
}

static void make_batch(uv_work_t *work)
{
        struct local_disk *durable = work->data;
        const struct raft_files *files = durable->local->options.files;
        struct change *changes = durable->running.changes;
        bool is_changed = false;
        size_t first = 0;
        int ret;

        for (size_t i = 0; i < durable->running.count; i++)
                changes[i].result = make(files, &changes[i]);
        for (size_t i = 0; i < durable->running.count; i++) {
                is_changed = is_changed || !changes[i].needs_no_sync;
                if (i + 1 < durable->running.count &&
                    is_same_folder(changes[first].path, changes[i + 1].path))
                        continue;
                ret = is_changed ? raft_files_sync_parent(files, changes[first].path) : 0;
                is_changed = false;
                for (; first <= i; first++)
                        changes[first].result =
                            changes[first].result < 0 ? changes[first].result : ret;
        }
}

static void begin(struct local_disk *durable);

void local_disk_report(const struct local_state *local, const char *path, int error)
{
        if (!local->durable->failed)
                log_error(local->options.log, "agent",
                          "cannot save services and checks: path=%s error=\"%s\"", path,
                          strerror(-error));
        local->durable->failed = true;
}

static void report(struct local_disk *durable)
{
        const struct local_state *local = durable->local;
        bool is_written = false;

        for (size_t i = 0; i < durable->running.count; i++) {
                const struct change *change = &durable->running.changes[i];

                is_written = is_written || change->kind != LOCAL_FILE_REMOVE;
                if (change->result == 0)
                        continue;
                local_disk_report(local, change->path, change->result);
                return;
        }
        // Only a write shows that the disk has recovered; removals succeed on a full one too.
        if (!durable->failed || !is_written)
                return;
        log_info(local->options.log, "agent", "services and checks can be saved again");
        durable->failed = false;
}

static void note_errors(struct local_disk *durable)
{
        for (size_t i = 0; i < durable->running.count; i++) {
                int result = durable->running.changes[i].result;
                uint64_t number = durable->ended + i + 1;

                for (struct waiter *w = durable->waiters; result < 0 && w != NULL; w = w->next)
                        if (w->from < number && number <= w->to && w->error == 0)
                                w->error = result;
        }
        durable->ended += durable->running.count;
}

// Waiters stand in the order of what they wait for.
static void answer_waiters(struct local_disk *durable)
{
        while (durable->waiters != NULL && durable->waiters->to <= durable->ended) {
                struct waiter *waiter = durable->waiters;

                durable->waiters = waiter->next;
                if (durable->waiters == NULL)
                        durable->last_waiter = &durable->waiters;
                waiter->done(waiter->arg, waiter->error);
                free(waiter);
        }
}

static void on_made(uv_work_t *work, int status)
{
        struct local_disk *durable = work->data;
        struct local_state *local = durable->local;

        (void)status;
        report(durable);
        note_errors(durable);
        clear(&durable->running);
        durable->is_running = false;
        if (durable->waiting.count > 0)
                begin(durable);
        answer_waiters(durable);
        local_release(local);
}

static void begin(struct local_disk *durable)
{
        struct batch waiting = durable->waiting;

        durable->waiting = durable->running;
        durable->running = waiting;
        durable->is_running = true;
        durable->local->reference_count++;
        // It fails only without a function to call.
        uv_queue_work(durable->local->options.loop, &durable->work, make_batch, on_made);
}

void local_disk_add(const struct local_state *local, enum local_file_change kind, char *take_path,
                    char *take_text)
{
        struct local_disk *durable = local->durable;
        struct batch *batch = &durable->waiting;

        ARRAY_RESERVE(batch->changes, batch->count, batch->capacity);
        batch->changes[batch->count++] =
            (struct change){.kind = kind, .path = take_path, .text = take_text};
        durable->added++;
        if (!durable->is_running)
                begin(durable);
}

bool local_disk_is_busy(const struct local_state *local)
{
        return local->durable->is_running;
}

uint64_t local_disk_added(const struct local_state *local)
{
        return local->durable->added;
}

void local_disk_wait(const struct local_state *local, uint64_t from, local_saved_fn done, void *arg)
{
        struct local_disk *durable = local->durable;
        struct waiter *waiter;

        if (durable->added == from) {
                done(arg, 0);
                return;
        }
        waiter = memory_get(sizeof(*waiter));
        *waiter = (struct waiter){.from = from, .to = durable->added, .done = done, .arg = arg};
        *durable->last_waiter = waiter;
        durable->last_waiter = &waiter->next;
}
