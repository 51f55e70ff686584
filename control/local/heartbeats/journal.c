#include "control/local/heartbeats/journal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "raft/files/files.h"

struct waiter {
        struct waiter *next;
        void (*done)(void *arg, int error);
        void *arg;
};

struct batch {
        struct byte_buffer buffer;
        bool replaces;
        struct waiter *waiters;
};

struct heartbeats_journal {
        uv_work_t work;
        uv_loop_t *loop;
        const struct log *log;
        struct batch tail, writing;
        uint64_t length; // of the file
        int result;      // of the write
        bool is_writing, is_closing, has_failed;
        char path[RAFT_PATH_MAX];
};

static const struct raft_files *const files = &raft_posix_files;

struct heartbeats_journal *heartbeats_journal_open(uv_loop_t *loop, const struct log *log,
                                                   const char *path)
{
        struct heartbeats_journal *journal = memory_get_zeroed(1, sizeof(*journal));

        journal->work.data = journal;
        journal->loop = loop;
        journal->log = log;
        snprintf(journal->path, sizeof(journal->path), "%s", path);
        return journal;
}

int heartbeats_journal_read(const struct heartbeats_journal *journal, struct byte_buffer *out)
{
        const int file = files->open(files->context, journal->path, RAFT_OPEN_READ);
        int64_t ret;

        *out = (struct byte_buffer){0};
        if (file < 0)
                return file == -ENOENT ? 0 : file;
        ret = files->length(files->context, file);
        if (ret > 0) {
                out->len = (size_t)ret;
                out->bytes = memory_get(out->len);
                ret = raft_files_read_all(files, file, out->bytes, out->len, 0);
        }
        files->close(files->context, file);
        return (int)ret;
}

static int append(const char *path, const struct byte_buffer *buffer, uint64_t offset)
{
        const int file = files->open(files->context, path, RAFT_OPEN_WRITE);
        int ret;

        if (file < 0)
                return file;
        ret = raft_files_write_all(files, file, buffer->bytes, buffer->len, offset);
        if (ret == 0)
                ret = files->sync(files->context, file);
        files->close(files->context, file);
        return ret;
}

static void write_batch(uv_work_t *work)
{
        struct heartbeats_journal *journal = work->data;
        const struct byte_buffer *buffer = &journal->writing.buffer;

        if (journal->writing.replaces)
                journal->length = 0;
        journal->result = journal->length == 0
                              ? raft_files_replace(files, journal->path, buffer->bytes, buffer->len)
                              : append(journal->path, buffer, journal->length);
        if (journal->result == 0)
                journal->length += buffer->len;
}

static bool is_empty(const struct batch *batch)
{
        return batch->buffer.len == 0 && !batch->replaces;
}

// Puts the bytes of a failed write back before the tail.
static void retain(struct batch *tail, struct batch *failed)
{
        const struct byte_buffer later = tail->buffer;

        if (later.len > 0)
                byte_buffer_append(&failed->buffer, later.bytes, later.len);
        tail->buffer = failed->buffer;
        tail->replaces = failed->replaces;
        failed->buffer = later;
}

static void free_if_closed(struct heartbeats_journal *journal)
{
        if (!journal->is_closing || journal->is_writing)
                return;
        free(journal->tail.buffer.bytes);
        free(journal);
}

static void on_written(uv_work_t *work, int status)
{
        struct heartbeats_journal *journal = work->data;
        struct batch written = journal->writing;
        const bool has_more = !is_empty(&journal->tail);
        const int result = journal->result;

        (void)status;
        if (result < 0 && !journal->has_failed)
                log_error(journal->log, "agent", "cannot save heartbeat keys: file=%s error=\"%s\"",
                          journal->path, strerror(-result));
        journal->has_failed = result < 0;
        if (result < 0 && !journal->tail.replaces)
                retain(&journal->tail, &written);
        free(written.buffer.bytes);
        journal->is_writing = false;
        if (has_more && (journal->tail.waiters != NULL || journal->is_closing))
                heartbeats_journal_flush(journal);
        free_if_closed(journal);
        while (written.waiters != NULL) {
                struct waiter *waiter = written.waiters;

                written.waiters = waiter->next;
                waiter->done(waiter->arg, result);
                free(waiter);
        }
}

void heartbeats_journal_flush(struct heartbeats_journal *journal)
{
        if (journal->is_writing || is_empty(&journal->tail))
                return;
        journal->writing = journal->tail;
        journal->tail = (struct batch){0};
        journal->is_writing = true;
        uv_queue_work(journal->loop, &journal->work, write_batch, on_written);
}

struct byte_buffer *heartbeats_journal_tail(struct heartbeats_journal *journal)
{
        return &journal->tail.buffer;
}

void heartbeats_journal_replace(struct heartbeats_journal *journal,
                                struct byte_buffer *take_contents)
{
        free(journal->tail.buffer.bytes);
        journal->tail.buffer = *take_contents;
        journal->tail.replaces = true;
        *take_contents = (struct byte_buffer){0};
}

void heartbeats_journal_wait(struct heartbeats_journal *journal, void (*done)(void *arg, int error),
                             void *arg)
{
        struct waiter *waiter;
        struct batch *last;

        heartbeats_journal_flush(journal);
        if (!journal->is_writing) {
                done(arg, 0);
                return;
        }
        last = is_empty(&journal->tail) ? &journal->writing : &journal->tail;
        waiter = memory_get(sizeof(*waiter));
        *waiter = (struct waiter){.next = last->waiters, .done = done, .arg = arg};
        last->waiters = waiter;
}

void heartbeats_journal_close(struct heartbeats_journal *take_journal)
{
        if (take_journal == NULL)
                return;
        take_journal->is_closing = true;
        heartbeats_journal_flush(take_journal);
        free_if_closed(take_journal);
}
