#include "control/api/ui/serve/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "control/api/ui/serve/file.h"

#define FILE_BYTES_MAX  (16 << 20)
#define INDEX_BYTES_MAX (1 << 20) // its placeholders are filled in on the loop
#define QUEUE_MAX       128
#define GZIP_WINDOW     (MAX_WBITS + 16)

struct file_read {
        uv_work_t work;
        const struct api *api;
        struct http_request *request; // NULL once cancelled; the api may be gone then
        char directory[PATH_MAX], path[PATH_MAX];
        bool takes_gzip;
        struct ui_file file;
        int result;
};

// Files are read one at a time, so that a disk that hangs holds only one thread of the pool.
static struct {
        struct file_read *reads[QUEUE_MAX];
        unsigned first, count;
} queue;

static bool is_index(const struct ui_file *file)
{
        return strcmp(file->name, UI_INDEX) == 0;
}

// returns  a descriptor or a negative errno; -ENOENT also where a link leads out of the directory.
static int open_inside(const char *directory, const char *name)
{
        char root[PATH_MAX], joined[2 * PATH_MAX], resolved[PATH_MAX];
        int fd;

        if (realpath(directory, root) == NULL)
                return -errno;
        snprintf(joined, sizeof(joined), "%s/%s", root, name);
        if (realpath(joined, resolved) == NULL || strncmp(resolved, joined, strlen(root) + 1) != 0)
                return -ENOENT;
        // Without O_NONBLOCK, a FIFO would wait for its writer.
        fd = open(resolved, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
        return fd < 0 ? -errno : fd;
}

static int read_regular(int fd, struct ui_file *file)
{
        struct stat status;
        ssize_t got;

        if (fstat(fd, &status) < 0 || !S_ISREG(status.st_mode))
                return -ENOENT;
        if (status.st_size > (is_index(file) ? INDEX_BYTES_MAX : FILE_BYTES_MAX))
                return -EFBIG;
        file->data = malloc((size_t)status.st_size + 1);
        if (file->data == NULL)
                return -ENOMEM;
        while ((got = read(fd, file->data + file->len, (size_t)status.st_size - file->len)) > 0)
                file->len += (size_t)got;
        return got < 0 ? -EIO : 0;
}

static int load(const char *directory, const char *name, struct ui_file *file)
{
        int fd = open_inside(directory, name), ret;

        file->name = name;
        if (fd < 0)
                return fd;
        ret = read_regular(fd, file);
        close(fd);
        return ret;
}

// Without memory the file stays as it is.
static void compress_file(struct ui_file *file)
{
        z_stream stream = {.next_in = (Bytef *)file->data, .avail_in = (uInt)file->len};
        char *gzip;

        if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW, MAX_MEM_LEVEL,
                         Z_DEFAULT_STRATEGY) != Z_OK)
                return;
        stream.avail_out = (uInt)deflateBound(&stream, file->len);
        gzip = malloc(stream.avail_out);
        stream.next_out = (Bytef *)gzip;
        file->is_gzip = gzip != NULL && deflate(&stream, Z_FINISH) == Z_STREAM_END;
        if (file->is_gzip) {
                free(file->data);
                file->data = gzip;
                file->len = stream.total_out;
        } else {
                free(gzip);
        }
        deflateEnd(&stream);
}

static void read_in_pool(uv_work_t *work)
{
        struct file_read *job = work->data;
        bool is_hidden = job->path[0] == '.' || strstr(job->path, "/.") != NULL;

        job->result = is_hidden ? -ENOENT : load(job->directory, job->path, &job->file);
        if (job->result == -ENOENT && !ui_path_is_file(job->path))
                job->result = load(job->directory, UI_INDEX, &job->file);
        if (job->result == 0 && job->takes_gzip && !is_index(&job->file))
                compress_file(&job->file);
}

static void reply(struct file_read *job)
{
        if (job->result < 0) {
                http_reply_text(job->request, job->result == -ENOENT ? 404 : 500,
                                "ui_config.dir: %s", strerror(-job->result));
        } else if (is_index(&job->file)) {
                ui_reply_index(job->api, job->request, job->file.data, job->file.len);
        } else {
                ui_reply_file(job->request, &job->file);
                job->file.data = NULL;
        }
}

static void on_read(uv_work_t *work, int status)
{
        struct file_read *job = work->data;

        (void)status;
        queue.first = (queue.first + 1) % QUEUE_MAX;
        if (--queue.count > 0)
                uv_queue_work(work->loop, &queue.reads[queue.first]->work, read_in_pool, on_read);
        if (job->request != NULL)
                reply(job);
        free(job->file.data);
        free(job);
}

static void on_cancel(void *arg)
{
        struct file_read *job = arg;

        job->request = NULL;
}

void ui_directory_serve(const struct api *api, struct http_request *request, const char *directory)
{
        struct file_read *job = queue.count < QUEUE_MAX ? calloc(1, sizeof(*job)) : NULL;

        if (job == NULL) {
                http_reply_text(request, 503, "ui_config.dir: too many files wait to be read");
                return;
        }
        job->work.data = job;
        job->api = api;
        job->request = request;
        job->takes_gzip = http_request_takes_gzip(request);
        // A path that is cut here is still too long to name a file.
        snprintf(job->directory, sizeof(job->directory), "%s", directory);
        snprintf(job->path, sizeof(job->path), "%s", http_request_rest(request));
        http_request_on_cancel(request, on_cancel, job);
        queue.reads[(queue.first + queue.count) % QUEUE_MAX] = job;
        if (queue.count++ == 0)
                uv_queue_work(&api->agent->loop, &job->work, read_in_pool, on_read);
}
