#include "control/start/upgrade/channel.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/base/json/json_read.h"
#include "control/base/process/process.h"

#define FULL_TIMEOUT_MS 1000

socklen_t channel_address(pid_t agent, struct sockaddr_un *out)
{
        *out = (struct sockaddr_un){.sun_family = AF_UNIX};
        snprintf(out->sun_path + 1, sizeof(out->sun_path) - 1, UPGRADE_SOCKET_PREFIX "%d", agent);
        return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + strlen(out->sun_path + 1));
}

int channel_send(int fd, const struct upgrade_message *message,
                 const struct descriptor_list *descriptors)
{
        _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(FD_STORE_FD_MAX * sizeof(int))] = {0};
        uint8_t head[UPGRADE_HEAD_BYTES + UPGRADE_NAME_MAX];
        struct iovec pieces[] = {{head, upgrade_message_head(message, head)},
                                 {(void *)(uintptr_t)message->body, message->body_length}};
        struct msghdr header = {.msg_iov = pieces, .msg_iovlen = 2};

        if (descriptors != NULL && descriptors->count > 0) {
                const size_t size = descriptors->count * sizeof(int);
                const struct cmsghdr rights = {
                    .cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};

                memcpy(control, &rights, sizeof(rights));
                memcpy(control + CMSG_LEN(0), descriptors->fds, size);
                header.msg_control = control;
                header.msg_controllen = CMSG_SPACE(size);
        }
        while (sendmsg(fd, &header, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
                const int error = errno;

                if (error != EAGAIN ||
                    poll(&(struct pollfd){fd, POLLOUT, 0}, 1, FULL_TIMEOUT_MS) == 0)
                        return -error;
        }
        return 0;
}

int channel_say(int fd, enum upgrade_type type, uint32_t number, const char *text)
{
        const struct upgrade_message message = {
            .type = (uint8_t)type, .number = number, .body = text, .body_length = strlen(text)};

        return channel_send(fd, &message, NULL);
}

int channel_send_json(int fd, enum upgrade_type type, const json_t *document)
{
        char *text = json_dumps(document, JSON_COMPACT);
        const int file = text != NULL ? process_input(text, strlen(text)) : -ENOMEM;
        int ret;

        free(text);
        if (file < 0)
                return file;
        ret = channel_send(fd, &(struct upgrade_message){.type = (uint8_t)type},
                           &(struct descriptor_list){1, {file}});
        close(file);
        return ret;
}

int channel_receive(int fd, bool waits, struct upgrade_packet *out)
{
        ssize_t length;
        int ret;

        out->descriptors.count = 0;
        while (waits && poll(&(struct pollfd){fd, POLLIN, 0}, 1, -1) < 0 && errno == EINTR)
                ;
        // A peer that ends with messages unread resets the connection; its own can still be read.
        do {
                length = descriptors_receive(fd, out->bytes, sizeof(out->bytes), MSG_DONTWAIT,
                                             &out->descriptors);
        } while (length < 0 && errno == ECONNRESET);
        if (length < 0)
                return -errno;
        ret =
            length > 0 ? upgrade_message_parse(out->bytes, (size_t)length, &out->message) : -EPIPE;
        if (ret < 0)
                descriptors_close(&out->descriptors);
        return ret;
}

json_t *channel_json(const struct upgrade_packet *packet)
{
        json_t *document;
        struct stat info;
        void *text;

        if (packet->descriptors.count != 1 || fstat(packet->descriptors.fds[0], &info) < 0)
                return NULL;
        text =
            mmap(NULL, (size_t)info.st_size, PROT_READ, MAP_PRIVATE, packet->descriptors.fds[0], 0);
        if (text == MAP_FAILED)
                return NULL;
        document = json_read(text, (size_t)info.st_size, JSON_ALLOW_NUL, NULL);
        munmap(text, (size_t)info.st_size);
        return document;
}

uv_poll_t *channel_watch(uv_loop_t *loop, int fd, uv_poll_cb ready, void *data)
{
        uv_poll_t *watch = malloc(sizeof(*watch));

        if (watch == NULL || uv_poll_init(loop, watch, fd) < 0) {
                free(watch);
                return NULL;
        }
        watch->data = data;
        uv_poll_start(watch, UV_READABLE, ready);
        return watch;
}

static void free_watch(uv_handle_t *watch)
{
        free(watch);
}

void channel_close(uv_poll_t **watch, int *fd)
{
        if (*watch != NULL)
                uv_close((uv_handle_t *)*watch, free_watch);
        if (*fd >= 0)
                close(*fd);
        *watch = NULL;
        *fd = -1;
}
