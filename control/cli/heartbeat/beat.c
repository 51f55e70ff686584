#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/dlopen/dlopen.h"
#include "control/base/text/duration.h"
#include "control/cli/common/child.h"
#include "control/cli/common/client_flags.h"
#include "control/cli/common/http_multi.h"
#include "control/cli/heartbeat/beat_sender.h"
#include "lictor/bytes.h"

// Datagrams are not answered, so only asking again shows that a check has got a new key.
#define REFRESH_US 5000000u
#define RETRY_US   250000u
// The waits for a single heartbeat to be accepted double up to this.
#define CONFIRM_WAIT_MAX_US 2048000u
#define GRANT_ERROR         "Error getting the heartbeat key"
// An agent that hangs must not hold back the exit status of -exec for long.
#define LAST_CALL_TIMEOUT_S 5

struct options {
        struct client_options client;
        const char *checks[LICTOR_BEAT_HOST_CHECKS];
        size_t check_count;
        const char *address, *exec;
        uint64_t interval_us;
        enum lictor_beat_status status;
        uint8_t load;
};

struct run {
        const struct options *options;
        struct client_call grant_call;
        struct beat_sender sender;
        struct child child;
        struct http_multi *calls;
        struct pending refresh;
        uint64_t refreshed_us;
        bool is_in_doubt; // the agent may have lost the grant
        bool has_complained;
};

static int set_check(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;

        (void)flag;
        *why = value[0] == '\0' ? "must not be empty" : "at most 1024 checks fit a datagram";
        if (value[0] == '\0' || options->check_count == ARRAY_LEN(options->checks))
                return -EINVAL;
        options->checks[options->check_count++] = value;
        return 0;
}

static int set_text(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;

        *(strcmp(flag->name, "exec") == 0 ? &options->exec : &options->address) = value;
        *why = "must not be empty";
        return value[0] != '\0' ? 0 : -EINVAL;
}

static int set_interval(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;
        int64_t interval_ns;

        (void)flag;
        *why = "must be at least 1ms";
        if (duration_parse(value, &interval_ns) < 0 || interval_ns < 1000000)
                return -EINVAL;
        options->interval_us = (uint64_t)interval_ns / 1000;
        return 0;
}

static int set_load(void *context, const struct flag *flag, const char *value, const char **why)
{
        const long load = strtol(value, NULL, 0);
        struct options *options = context;

        (void)flag;
        *why = "must be from 0 to 255";
        options->load = (uint8_t)load;
        return load >= 0 && load <= UINT8_MAX ? 0 : -EINVAL;
}

static int set_status(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct options *options = context;

        (void)flag;
        *why = "must be passing, warning or critical";
        if (strcmp(value, "passing") == 0)
                options->status = LICTOR_BEAT_PASSING;
        else if (strcmp(value, "warning") == 0)
                options->status = LICTOR_BEAT_WARNING;
        else if (strcmp(value, "critical") == 0)
                options->status = LICTOR_BEAT_CRITICAL;
        else
                return -EINVAL;
        return 0;
}

static const struct flag flags[] = {
    {"address", FLAG_STRING, "<ip>", "Send to this address of the agent, such as a DPDK port's.",
     set_text, NULL},
    {"check", FLAG_STRING, "<id>", "The TTL check. May be repeated: all share one datagram.",
     set_check, NULL},
    {"exec", FLAG_STRING, "<command>",
     "Run a shell command, or a program with the arguments that follow. Renew while it lives, then "
     "report critical and end with its status.",
     set_text, NULL},
    {"interval", FLAG_DURATION, "<duration>",
     "Renew this often until interrupted. Default with -exec: a third of the TTL.", set_interval,
     NULL},
    {"load", FLAG_INT, "<0-255>", "Load to report; it lowers the SRV weight.", set_load, NULL},
    {"status", FLAG_STRING, "<status>", "passing (the default), warning or critical.", set_status,
     NULL},
    CLIENT_FLAGS,
};

const struct flag_set beat_flag_set = {
    "Usage: lictor beat -check=<id> [options] [-- arguments of -exec]",
    "  Renews a TTL check of the local agent by authenticated UDP datagrams: once, at an\n"
    "  interval, or for as long as a command lives.\n"
    "\n"
    "      $ lictor beat -check=service:web\n"
    "      $ lictor beat -check=service:web -interval=100ms -exec='./web --port 8080'",
    flags,
    ARRAY_LEN(flags),
};

static bool fetch_grant(struct run *run)
{
        struct client_reply reply;
        bool is_adopted;

        if (client_ask(&run->options->client, &run->grant_call, GRANT_ERROR, false, &reply) != 0)
                return false;
        is_adopted = beat_sender_adopt(&run->sender, &reply);
        free(reply.body);
        run->refreshed_us = beat_sender_now_us();
        return is_adopted;
}

// No later datagram makes up for the loss of a single one, so the agent is asked whether it came.
static int beat_once(struct run *run, enum lictor_beat_status status)
{
        uint64_t first = 0;

        for (unsigned wait_us = 1000; wait_us <= CONFIRM_WAIT_MAX_US; wait_us *= 2) {
                (void)beat_sender_send(&run->sender, status);
                if (first == 0)
                        first = run->sender.beat.sequence;
                usleep(wait_us);
                if (!fetch_grant(run))
                        return 1;
                if (run->sender.accepted >= first)
                        return 0;
        }
        fputs("Error: no heartbeat reached the agent's UDP port\n", stderr);
        return 1;
}

// Never waits: heartbeats go on while the agent's HTTP is slow or away.
static void refresh_grant(struct run *run, uint64_t now_us)
{
        struct pending *p = &run->refresh;

        if (p->done) {
                const bool has_failed = p->result < 0 || p->reply.status != 200;

                if (has_failed && !run->has_complained)
                        fprintf(stderr, GRANT_ERROR "; going on with the old one: %s\n",
                                p->result < 0 ? p->error : p->reply.body);
                if (!has_failed)
                        (void)beat_sender_adopt(&run->sender, &p->reply);
                run->is_in_doubt = run->has_complained = has_failed;
                run->refreshed_us = now_us;
                http_multi_forget(run->calls, p);
        } else if (p->exchange == NULL &&
                   now_us - run->refreshed_us >= (run->is_in_doubt ? RETRY_US : REFRESH_US)) {
                http_multi_begin(run->calls, &run->options->client, &run->grant_call, p);
        }
}

// Returns when the child has ended or, without one, at a signal.
static void beat_until_end(struct run *run, int signals)
{
        const uint64_t interval_us = run->options->interval_us;
        const int fds[] = {signals, run->child.fd};
        bool readable[] = {false, false};
        uint64_t due_us = 0;

        while (!readable[1]) {
                const uint64_t now_us = beat_sender_now_us();
                struct signalfd_siginfo info;
                uint64_t wait_us;

                refresh_grant(run, now_us);
                if (now_us >= due_us || run->sender.has_changed) {
                        if (!beat_sender_send(&run->sender, run->options->status))
                                run->is_in_doubt = true;
                        due_us = now_us + (interval_us != 0 ? interval_us : run->sender.ttl_us / 3);
                }
                wait_us = due_us - now_us < RETRY_US ? due_us - now_us : RETRY_US;
                http_multi_poll(run->calls, fds, readable, ARRAY_LEN(fds),
                                (int)((wait_us + 999) / 1000));
                if (!readable[0] || read(signals, &info, sizeof(info)) != sizeof(info))
                        continue;
                if (run->child.fd < 0)
                        return;
                // A terminal signals its whole foreground group by itself.
                if (run->child.own_group || info.ssi_code != SI_KERNEL)
                        child_signal(&run->child, (int)info.ssi_signo);
        }
}

static int supervise(struct run *run, int signals, size_t argc, char *const argv[])
{
        char **words = memory_get_zeroed(argc + 2, sizeof(*words));
        // Outside the foreground group, the child could not read a terminal.
        const struct child_spec spec = {.argv = words,
                                        .shell = argc == 0,
                                        .pass_stdin = true,
                                        .own_group = !isatty(STDIN_FILENO)};
        char error[512];
        int ret, status;

        words[0] = (char *)(uintptr_t)run->options->exec;
        memcpy(words + 1, argv, argc * sizeof(*words));
        ret = child_start(&spec, &run->child, error, sizeof(error));
        free(words);
        if (ret < 0) {
                fprintf(stderr, "Error running the command: %s\n", error);
                return 1;
        }
        beat_until_end(run, signals);
        run->grant_call.timeout_s = LAST_CALL_TIMEOUT_S;
        if (beat_once(run, LICTOR_BEAT_CRITICAL) != 0)
                fputs("Warning: the agent has not confirmed the critical status\n", stderr);
        close(run->child.fd);
        if (waitpid(run->child.pid, &status, 0) < 0)
                return 1;
        return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static int keep_beating(struct run *run, size_t argc, char *const argv[])
{
        int signals, status = 0;
        sigset_t set;

        if (run->options->interval_us >= run->sender.ttl_us)
                fputs("Warning: -interval is not shorter than the TTL\n", stderr);
        else if (run->options->interval_us >= run->sender.ttl_us / 2)
                fputs("Warning: -interval is half the TTL or more; one lost heartbeat or a clock "
                      "jump expires the check\n",
                      stderr);
        sigemptyset(&set);
        sigaddset(&set, SIGINT);
        sigaddset(&set, SIGTERM);
        if (run->options->exec != NULL)
                sigaddset(&set, SIGHUP);
        sigprocmask(SIG_BLOCK, &set, NULL);
        signals = signalfd(-1, &set, SFD_CLOEXEC);
        if (signals < 0) {
                perror("Error watching signals");
                return 1;
        }
        run->calls = http_multi_create();
        if (run->calls == NULL) {
                fprintf(stderr, "Error: %s\n", dlopen_curl_error());
                close(signals);
                return 1;
        }
        if (run->options->exec != NULL)
                status = supervise(run, signals, argc, argv);
        else
                beat_until_end(run, signals);
        http_multi_forget(run->calls, &run->refresh);
        http_multi_destroy(run->calls);
        close(signals);
        return status;
}

// Several checks form a host, named after the list so that the same command gets the same slot.
// returns  the path, from malloc like the body; NULL without memory.
static char *make_request(const struct options *options, char **body)
{
        static const uint8_t no_key[LICTOR_SIPHASH_KEY_SIZE];
        json_t *ids, *object;
        char *path = NULL;

        if (options->check_count == 1) {
                char *id = client_escape(options->checks[0]);

                if (id == NULL || asprintf(&path, "/v1/agent/check/beat/%s", id) < 0)
                        path = NULL;
                free(id);
                return path;
        }
        ids = json_array();
        for (size_t i = 0; i < options->check_count; i++)
                json_array_append_new(ids, json_string_nocheck(options->checks[i]));
        object = json_pack("{so}", "Checks", ids);
        *body = json_dumps(object, JSON_COMPACT);
        json_decref(object);
        if (*body == NULL || asprintf(&path, "/v1/agent/beat/host/cli-%016" PRIx64,
                                      lictor_siphash64(no_key, *body, strlen(*body))) < 0)
                return NULL;
        return path;
}

static int beat(const struct options *options, size_t argc, char *const argv[])
{
        char *body = NULL, *path = make_request(options, &body);
        struct run run = {
            .options = options,
            .grant_call = {.method = "PUT",
                           .path = path,
                           .body = body,
                           .body_length = body != NULL ? strlen(body) : 0},
            .sender = {.address = options->address,
                       .check_count = options->check_count,
                       .load = options->load,
                       .fd = -1},
            .child.fd = -1,
        };
        const bool is_once = options->interval_us == 0 && options->exec == NULL;
        int status = 1;

        if (path == NULL) {
                fputs("Error: cannot encode the check IDs\n", stderr);
        } else if (fetch_grant(&run)) {
                if (run.sender.missing_count > 0)
                        fprintf(stderr, "Error: %d of the checks are unknown or have no TTL\n",
                                run.sender.missing_count);
                else
                        status = is_once ? beat_once(&run, options->status)
                                         : keep_beating(&run, argc, argv);
                close(run.sender.fd);
        }
        free(path);
        free(body);
        return status;
}

int command_beat(int argc, char *const argv[])
{
        struct options options = {.status = LICTOR_BEAT_PASSING};
        int rest = 0;
        const enum flags_outcome outcome = flags_parse(&beat_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (options.check_count == 0) {
                fputs("Must specify -check\n", stderr);
                return 1;
        }
        if (rest < argc && options.exec == NULL)
                return client_too_many(0, argc - rest);
        return beat(&options, (size_t)(argc - rest), argv + rest);
}
