#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/base/text/duration.h"
#include "control/cli/cli.h"
#include "control/start/upgrade/channel.h"
#include "lictor/bytes.h"

#define TIMEOUT_MAX_MS (24 * 3600 * 1000)

struct upgrade_options {
        pid_t pid;
        uint32_t timeout_ms;
};

static int set_pid(void *context, const struct flag *flag, const char *value, const char **why)
{
        const long pid = strtol(value, NULL, 10);

        (void)flag;
        *why = "not a process ID";
        ((struct upgrade_options *)context)->pid = (pid_t)pid;
        return pid > 0 && pid <= INT32_MAX ? 0 : -EINVAL;
}

static int set_timeout(void *context, const struct flag *flag, const char *value, const char **why)
{
        int64_t ns = 0;

        (void)flag;
        *why = "must be between 1ms and 24h";
        if (duration_parse(value, &ns) < 0 || ns < 1000000 || ns / 1000000 > TIMEOUT_MAX_MS)
                return -EINVAL;
        ((struct upgrade_options *)context)->timeout_ms = (uint32_t)(ns / 1000000);
        return 0;
}

static const struct flag flags[] = {
    {"pid", FLAG_INT, "<pid>", "The agent's process, if several run on this host.", set_pid, ""},
    {"timeout", FLAG_DURATION, "<duration>",
     "How long the new process may take for each step. The default is 60s.", set_timeout, ""},
};

const struct flag_set upgrade_flag_set = {
    "Usage: lictor upgrade [options]",
    "  Has the agent of this host start its program and read its configuration anew, and hand\n"
    "  its sockets and ports to the new process. DNS answers throughout. Install the new release\n"
    "  first, and run this as root or as the agent's user. SIGUSR2 does the same.\n"
    "\n"
    "  The exit status is 1 if the upgrade failed and the former release serves on, and 2 if\n"
    "  the agent cannot hand over and has to be restarted.\n"
    "\n"
    "      $ lictor upgrade",
    flags,
    ARRAY_LEN(flags),
};

// returns  the only agent of this network namespace, 0 without any, or -1 with several.
static pid_t find_agent(void)
{
        static const char prefix[] = " @" UPGRADE_SOCKET_PREFIX;
        FILE *sockets = fopen("/proc/net/unix", "re");
        char line[512];
        pid_t found = 0;

        if (sockets == NULL)
                return 0;
        while (fgets(line, sizeof(line), sockets) != NULL) {
                const char *name = strstr(line, prefix);
                const pid_t pid = name != NULL ? (pid_t)strtol(name + strlen(prefix), NULL, 10) : 0;

                if (pid > 0 && pid != found)
                        found = found == 0 ? pid : -1;
        }
        fclose(sockets);
        return found;
}

// Any process can take an abstract name, so the listener has to be the one that it names.
static bool connect_to(int fd, pid_t pid)
{
        struct sockaddr_un address;
        const socklen_t length = channel_address(pid, &address);
        struct ucred peer;

        return pid > 0 && connect(fd, (struct sockaddr *)&address, length) == 0 &&
               getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)}) == 0 &&
               peer.pid == pid;
}

static int request(int fd, const struct upgrade_options *options)
{
        struct upgrade_packet packet;
        const struct upgrade_message *result = &packet.message;

        if (fd < 0 || !connect_to(fd, options->pid)) {
                fputs("Error upgrading: found no agent that can hand over; one of an older release "
                      "has to be restarted\n",
                      stderr);
                return UPGRADE_NEEDS_RESTART;
        }
        // An agent that refuses may have answered and hung up already.
        (void)channel_say(fd, UPGRADE_REQUEST, options->timeout_ms, "");
        if (channel_receive(fd, true, &packet) < 0 || result->type != UPGRADE_RESULT) {
                fputs("Error upgrading: the agent gave no result; see its log\n", stderr);
                return UPGRADE_NOT_DONE;
        }
        if (result->number == UPGRADE_DONE) {
                printf("%.*s\n", (int)result->body_length, (const char *)result->body);
                return UPGRADE_DONE;
        }
        fprintf(stderr, "Error upgrading: %.*s\n", (int)result->body_length,
                (const char *)result->body);
        return result->number == UPGRADE_NEEDS_RESTART ? UPGRADE_NEEDS_RESTART : UPGRADE_NOT_DONE;
}

int command_upgrade(int argc, char *const argv[])
{
        struct upgrade_options options = {0};
        int rest = 0, fd, status;
        const enum flags_outcome outcome =
            flags_parse(&upgrade_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (rest < argc) {
                fprintf(stderr, "Error upgrading: unexpected argument \"%s\"\n", argv[rest]);
                return 1;
        }
        if (options.pid == 0)
                options.pid = find_agent();
        if (options.pid < 0) {
                fputs("Error upgrading: several agents run here; choose one with -pid\n", stderr);
                return 1;
        }
        fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
        status = request(fd, &options);
        if (fd >= 0)
                close(fd);
        return status;
}
