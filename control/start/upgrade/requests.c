// How an operator asks for an upgrade: by `lictor upgrade`, or by SIGUSR2.

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "control/start/upgrade/upgrade_internal.h"

#define BACKLOG 8
#define BUSY    "another upgrade is under way"

static void hang_up(struct upgrade_requests *requests)
{
        channel_close(&requests->client_watch, &requests->client);
        requests->has_asked = false;
}

void requests_answer(struct upgrade *upgrade, enum upgrade_outcome outcome, const char *format, ...)
{
        char text[1400];
        va_list arguments;

        va_start(arguments, format);
        // NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): va_start is right above
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        if (outcome == UPGRADE_DONE)
                log_info(upgrade->agent->log, "agent.upgrade", "%s", text);
        else
                log_error(upgrade->agent->log, "agent.upgrade", "Not upgraded: %s", text);
        if (!upgrade->requests.has_asked)
                return;
        (void)channel_say(upgrade->requests.client, UPGRADE_RESULT, outcome, text);
        hang_up(&upgrade->requests);
}

// Between two rollbacks that fail, the installed program may be tried again.
static bool is_busy(const struct upgrade *upgrade)
{
        return upgrade->requests.has_asked ||
               (upgrade->phase != PHASE_IDLE && upgrade->phase != PHASE_RECOVERING);
}

static void on_request(uv_poll_t *watch, int status, int events)
{
        struct upgrade *upgrade = watch->data;
        struct upgrade_requests *requests = &upgrade->requests;
        struct upgrade_packet packet;
        const int ret = channel_receive(requests->client, false, &packet);

        (void)status;
        (void)events;
        descriptors_close(&packet.descriptors);
        if (ret == -EAGAIN)
                return;
        if (ret < 0 || packet.message.type != UPGRADE_REQUEST || is_busy(upgrade)) {
                (void)channel_say(requests->client, UPGRADE_RESULT, UPGRADE_NOT_DONE,
                                  is_busy(upgrade) ? BUSY : "the request was not understood");
                hang_up(requests);
                return;
        }
        requests->has_asked = true;
        upgrade_begin(upgrade,
                      packet.message.number > 0 ? packet.message.number : UPGRADE_TIMEOUT_MS);
}

// Every process of the network namespace can connect to an abstract socket.
static bool may_ask(int client)
{
        struct ucred peer;

        return getsockopt(client, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)}) ==
                   0 &&
               (peer.uid == 0 || peer.uid == geteuid());
}

static void listen_anew(struct upgrade *upgrade);

static void on_connection(uv_poll_t *watch, int status, int events)
{
        struct upgrade *upgrade = watch->data;
        struct upgrade_requests *requests = &upgrade->requests;
        const int client = accept4(requests->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

        (void)status;
        (void)events;
        // Without a free descriptor the connection would stay pending, and the loop spin.
        if (client < 0 && errno != EAGAIN)
                listen_anew(upgrade);
        if (client < 0)
                return;
        if (!may_ask(client) || is_busy(upgrade)) {
                (void)channel_say(
                    client, UPGRADE_RESULT, UPGRADE_NOT_DONE,
                    may_ask(client) ? BUSY : "only root and the agent's user may upgrade it");
                close(client);
                return;
        }
        hang_up(requests);
        requests->client = client;
        requests->client_watch = channel_watch(watch->loop, client, on_request, upgrade);
        if (requests->client_watch == NULL)
                hang_up(requests);
}

static void listen_anew(struct upgrade *upgrade)
{
        struct upgrade_requests *requests = &upgrade->requests;
        struct sockaddr_un address;
        const socklen_t length = channel_address(getpid(), &address);
        int fd;

        channel_close(&requests->listener_watch, &requests->listener);
        fd = requests->listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (fd >= 0 && bind(fd, (struct sockaddr *)&address, length) == 0 &&
            listen(fd, BACKLOG) == 0)
                requests->listener_watch =
                    channel_watch(&upgrade->agent->loop, fd, on_connection, upgrade);
        if (requests->listener_watch == NULL)
                log_warn(upgrade->agent->log, "agent.upgrade",
                         "Only SIGUSR2 can upgrade this agent: socket=@%s error=\"%s\"",
                         address.sun_path + 1, strerror(errno));
}

static void on_signal(uv_signal_t *handle, int number)
{
        struct upgrade *upgrade = handle->data;

        (void)number;
        if (is_busy(upgrade))
                log_warn(upgrade->agent->log, "agent.upgrade", "Not upgraded: " BUSY);
        else
                upgrade_begin(upgrade, UPGRADE_TIMEOUT_MS);
}

void requests_open(struct upgrade *upgrade)
{
        struct upgrade_requests *requests = &upgrade->requests;

        requests->listener = requests->client = -1;
        uv_signal_init(&upgrade->agent->loop, &requests->signal);
        requests->signal.data = upgrade;
        uv_signal_start(&requests->signal, on_signal, SIGUSR2);
        listen_anew(upgrade);
}

void requests_close(struct upgrade *upgrade)
{
        hang_up(&upgrade->requests);
        channel_close(&upgrade->requests.listener_watch, &upgrade->requests.listener);
        uv_close((uv_handle_t *)&upgrade->requests.signal, NULL);
        // libuv has restored the default, which would kill the process while it writes its last
        // files.
        signal(SIGUSR2, SIG_IGN);
}
