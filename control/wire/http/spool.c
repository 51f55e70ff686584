#include "control/wire/http/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <uv.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/wire/http/spool_work.h"

#define BACKLOG_MAX (512u << 10)

// Outlives its spool until the pool has closed the file.
struct spool_writer {
        struct spool_work work;
        uv_loop_t *loop;
        void (*progress)(void *arg);
        void *arg;
        struct byte_buffer waiting;
        bool is_busy, is_closed;
        // The pool's while is_busy:
        struct byte_buffer writing;
        struct spool file;
        int error;
        char dir[];
};

int spool_open(struct spool *s, const char *dir)
{
        *s = (struct spool){.fd = -1};
        if (dir[0] != '\0')
                s->fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
        if (s->fd < 0)
                s->fd = memfd_create("lictor-spool", MFD_CLOEXEC);
        return s->fd >= 0 ? 0 : -errno;
}

static void close_file(struct spool *s)
{
        if (s->map != NULL)
                munmap(s->map, s->len);
        if (s->fd >= 0)
                close(s->fd);
        *s = (struct spool){.fd = -1};
}

static int write_all(struct spool *s, const uint8_t *bytes, size_t len)
{
        while (len > 0) {
                ssize_t written = write(s->fd, bytes, len);

                if (written < 0 && errno != EINTR)
                        return -errno;
                if (written <= 0)
                        continue;
                bytes += written;
                len -= (size_t)written;
                s->len += (uint64_t)written;
        }
        return 0;
}

static void close_in_pool(uv_work_t *work)
{
        struct spool_writer *writer = work->data;

        close_file(&writer->file);
}

static void on_closed(uv_work_t *work, int status)
{
        struct spool_writer *writer = work->data;

        (void)status;
        byte_buffer_fini(&writer->waiting);
        byte_buffer_fini(&writer->writing);
        free(writer);
}

static void write_in_pool(uv_work_t *work)
{
        struct spool_writer *writer = work->data;

        if (writer->file.fd < 0)
                writer->error = spool_open(&writer->file, writer->dir);
        if (writer->error == 0)
                writer->error =
                    write_all(&writer->file, writer->writing.bytes, writer->writing.len);
}

static void on_written(uv_work_t *work, int status);

static void start_work(struct spool_writer *writer)
{
        if (writer->is_busy)
                return;
        if (writer->is_closed) {
                spool_work_queue(writer->loop, &writer->work, close_in_pool, on_closed);
        } else if (writer->error == 0 && writer->waiting.len > 0) {
                struct byte_buffer written = writer->writing;

                writer->writing = writer->waiting;
                writer->waiting = written;
                writer->waiting.len = 0;
                writer->is_busy = true;
                spool_work_queue(writer->loop, &writer->work, write_in_pool, on_written);
        }
}

static void on_written(uv_work_t *work, int status)
{
        struct spool_writer *writer = work->data;

        (void)status;
        writer->is_busy = false;
        start_work(writer);
        if (!writer->is_closed)
                writer->progress(writer->arg);
}

int spool_open_async(struct spool *s, struct uv_loop_s *loop, const char *dir,
                     void (*progress)(void *arg), void *arg)
{
        size_t dir_size = strlen(dir) + 1;
        struct spool_writer *writer = malloc(sizeof(*writer) + dir_size);

        *s = (struct spool){.fd = -1, .writer = writer};
        if (writer == NULL)
                return -ENOMEM;
        *writer = (struct spool_writer){
            .work.uv.data = writer, .loop = loop, .progress = progress, .arg = arg, .file.fd = -1};
        memcpy(writer->dir, dir, dir_size);
        return 0;
}

int spool_append(void *spool, const uint8_t *bytes, size_t len)
{
        struct spool *s = spool;
        struct spool_writer *writer = s->writer;

        if (writer == NULL)
                return write_all(s, bytes, len);
        if (!writer->is_busy && writer->error < 0)
                return writer->error;
        byte_buffer_append(&writer->waiting, bytes, len);
        start_work(writer);
        return 0;
}

bool spool_is_backed_up(const struct spool *s)
{
        return s->writer != NULL && s->writer->is_busy && s->writer->waiting.len >= BACKLOG_MAX;
}

int spool_finish(struct spool *s)
{
        if (s->writer == NULL)
                return 0;
        if (s->writer->is_busy)
                return -EINPROGRESS;
        s->fd = s->writer->file.fd;
        s->len = s->writer->file.len;
        return s->writer->error;
}

void spool_close(struct spool *s)
{
        if (s->writer == NULL) {
                close_file(s);
                return;
        }
        if (s->map != NULL)
                s->writer->file.map = s->map;
        s->writer->is_closed = true;
        start_work(s->writer);
        *s = (struct spool){.fd = -1};
}

int spool_map(struct spool *s, const uint8_t **out)
{
        static const uint8_t nothing[1];
        void *map;

        *out = nothing;
        if (s->len == 0)
                return 0;
        if (s->map == NULL) {
                map = mmap(NULL, s->len, PROT_READ, MAP_SHARED, s->fd, 0);
                if (map == MAP_FAILED)
                        return -errno;
                s->map = map;
        }
        *out = s->map;
        return 0;
}

long spool_read(const struct spool *s, uint64_t offset, void *out, size_t size)
{
        ssize_t len;

        do {
                len = pread(s->fd, out, size, (off_t)offset);
        } while (len < 0 && errno == EINTR);
        return len < 0 ? -errno : len;
}
