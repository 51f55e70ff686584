#include "control/base/hosts/cares.h"

#include <errno.h>
#include <limits.h>
#include <resolv.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define NEGATIVE_MS 3000u    // how long a name without addresses is not asked for again
#define FILE_MS     3600000u // how long a name in /etc/hosts holds unless the file changes

static const char *const files[CARES_FILES] = {"/etc/resolv.conf", "/etc/hosts",
                                               "/etc/nsswitch.conf"};

// A socket of c-ares that libuv polls.
struct cares_socket {
        uv_poll_t poll;
        struct cares_socket *next;
        ares_socket_t socket;
};

static int error_of(int status)
{
        switch (status) {
        case ARES_SUCCESS:
                return 0;
        case ARES_ENOTFOUND:
        case ARES_ENODATA:
        case ARES_EBADNAME:
                return -ENOENT;
        case ARES_ETIMEOUT:
                return -ETIMEDOUT;
        case ARES_ENOMEM:
                return -ENOMEM;
        case ARES_EDESTRUCTION:
                return -ECANCELED;
        default:
                return -EIO;
        }
}

/* Take the addresses found, which c-ares has sorted as RFC 6724 says. returns  for how many seconds
 * they hold. */
static uint64_t read_addresses(const struct ares_addrinfo *found, struct host_answer *answer)
{
        int ttl_s = INT_MAX;

        for (const struct ares_addrinfo_cname *alias = found->cnames; alias != NULL;
             alias = alias->next)
                ttl_s = alias->ttl < ttl_s ? alias->ttl : ttl_s;
        for (const struct ares_addrinfo_node *node = found->nodes;
             node != NULL && answer->count < HOST_ADDRESSES_MAX; node = node->ai_next) {
                memcpy(&answer->addresses[answer->count++], node->ai_addr, node->ai_addrlen);
                ttl_s = node->ai_ttl < ttl_s ? node->ai_ttl : ttl_s;
        }
        host_answer_alternate(answer);
        return ttl_s > 0 ? (uint64_t)ttl_s : 0;
}

static void on_answer(void *arg, int status, int timeouts, struct ares_addrinfo *found)
{
        struct cares_query *query = arg;
        union {
                struct host_answer answer;
                uint8_t room[sizeof(struct host_answer) +
                             HOST_ADDRESSES_MAX * sizeof(union name_address)];
        } of = {.answer = {.error = error_of(status)}};
        uint64_t kept_ms = 0;

        (void)timeouts;
        // The settings have changed: ask again by the new ones.
        if (status == ARES_EDESTRUCTION && !query->cares->is_closing) {
                cares_ask(query->cares, query);
                return;
        }
        if (found != NULL) {
                kept_ms = 1000 * read_addresses(found, &of.answer);
                ares_freeaddrinfo(found);
                if (of.answer.count == 0)
                        of.answer.error = -ENOENT;
                else if (query->cares->is_asking)
                        kept_ms = FILE_MS;
        }
        if (of.answer.error == -ENOENT)
                kept_ms = NEGATIVE_MS;
        query->answered(query, &of.answer, kept_ms);
}

void cares_ask(struct cares *cares, struct cares_query *query)
{
        static const struct ares_addrinfo_hints hints = {.ai_family = AF_UNSPEC};
        static const struct host_answer no_resolver = {.error = -ENOMEM};

        query->cares = cares;
        if (cares->channel == NULL) {
                query->answered(query, &no_resolver, 0);
                return;
        }
        cares->is_asking = true;
        ares_getaddrinfo(cares->channel, query->name, NULL, &hints, on_answer, query);
        cares->is_asking = false;
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
        struct cares *cares = poll->data;
        ares_socket_t socket = ((struct cares_socket *)poll)->socket;

        ares_process_fd(cares->channel,
                        status < 0 || (events & UV_READABLE) ? socket : ARES_SOCKET_BAD,
                        status < 0 || (events & UV_WRITABLE) ? socket : ARES_SOCKET_BAD);
}

static void free_socket(uv_handle_t *handle)
{
        free(handle);
}

static void watch_socket(void *arg, ares_socket_t socket, int readable, int writable)
{
        struct cares *cares = arg;
        struct cares_socket **link = &cares->sockets, *watch;

        while (*link != NULL && (*link)->socket != socket)
                link = &(*link)->next;
        watch = *link;
        if (!readable && !writable) {
                if (watch != NULL) {
                        *link = watch->next;
                        uv_close((uv_handle_t *)&watch->poll, free_socket);
                }
                return;
        }
        if (watch == NULL) {
                watch = calloc(1, sizeof(*watch));
                // Queries on a socket that cannot be polled time out.
                if (watch == NULL || uv_poll_init_socket(cares->loop, &watch->poll, socket) < 0) {
                        free(watch);
                        return;
                }
                watch->poll.data = cares;
                watch->socket = socket;
                *link = watch;
        }
        uv_poll_start(&watch->poll, (readable ? UV_READABLE : 0) | (writable ? UV_WRITABLE : 0),
                      on_socket);
}

/* c-ares doubles the time for each attempt and does not read resolv.conf's timeout and attempts:
 * share out what they allow in all. */
static ares_channel open_channel(struct cares *cares)
{
        struct ares_options options = {.sock_state_cb = watch_socket, .sock_state_cb_data = cares};
        struct __res_state system = {0};
        int which = ARES_OPT_SOCK_STATE_CB;
        ares_channel channel = NULL;

        if (res_ninit(&system) == 0) {
                options.tries = system.retry > 0 ? system.retry : 1;
                options.timeout =
                    1000 * system.retrans * options.tries / ((1 << options.tries) - 1);
                which |= ARES_OPT_TRIES | ARES_OPT_TIMEOUTMS;
                res_nclose(&system);
        }
        return ares_init_options(&channel, &options, which) == ARES_SUCCESS ? channel : NULL;
}

bool cares_follow(struct cares *cares)
{
        int64_t seen[CARES_FILES][4] = {0};
        ares_channel old = cares->channel;
        struct stat file;

        for (size_t i = 0; i < CARES_FILES; i++) {
                if (stat(files[i], &file) < 0)
                        continue;
                seen[i][0] = (int64_t)file.st_ino;
                seen[i][1] = file.st_ctim.tv_sec;
                seen[i][2] = file.st_ctim.tv_nsec;
                // Several changes may have the same time.
                seen[i][3] = file.st_size;
        }
        if (cares->is_closing ||
            (old != NULL && memcmp(seen, cares->files_seen, sizeof(seen)) == 0))
                return false;
        memcpy(cares->files_seen, seen, sizeof(seen));
        cares->channel = open_channel(cares);
        if (old != NULL)
                ares_destroy(old);
        return true;
}

void cares_tick(struct cares *cares)
{
        if (cares->channel != NULL)
                ares_process_fd(cares->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
}

void cares_close(struct cares *cares)
{
        cares->is_closing = true;
        if (cares->channel != NULL)
                ares_destroy(cares->channel);
        cares->channel = NULL;
}
