// The new process: an ordinary start that stops at four points for its predecessor.

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "control/base/json/json_text.h"
#include "control/dns/zones/zones.h"
#include "control/local/services/local.h"
#include "control/start/upgrade/upgrade_internal.h"
#include "control/start/validate.h"
#include "control/wire/tls/context.h"
#include "dataplane/runtime/runtime_handover.h"
#include "lictor/version.h"

#define DESCRIPTOR_ROOM 1000
// The other members may have died meanwhile.
#define REJOIN_MAX_MS 5000u

// It begins before the agent exists.
static struct {
        int channel; // -1 without a predecessor
        uv_poll_t *watch;
        json_t *offer, *state;
        struct zone_set *zones;        // until the agent takes them
        struct dns_resolver *resolver; // once it has caught up
        struct runtime *runtime;       // once it serves
        bool may_proceed;
} self = {.channel = -1};

static void keep_item(struct upgrade_packet *packet)
{
        struct fd_store_item item = {.descriptors = packet->descriptors,
                                     .length = packet->message.body_length};

        if (item.length > sizeof(item.bytes))
                return;
        memcpy(item.bytes, packet->message.body, item.length);
        packet->descriptors.count = 0;
        if (fd_store_add(packet->message.name, &item) < 0)
                successor_fail("out of memory");
}

// A predecessor that dies is no longer waited for: this process starts with what it has got.
static void receive(bool waits)
{
        struct upgrade_packet packet;
        const int ret = channel_receive(self.channel, waits, &packet);

        if (ret < 0) {
                if (ret != -EAGAIN)
                        channel_close(&self.watch, &self.channel);
                return;
        }
        if (packet.message.type == UPGRADE_OFFER && self.offer == NULL) {
                self.offer = channel_json(&packet);
        } else if (packet.message.type == UPGRADE_ITEM) {
                keep_item(&packet);
        } else if (packet.message.type == UPGRADE_QUESTION && self.resolver != NULL) {
                held_queries_answer(self.resolver, &self.channel, &packet.message);
        } else if (packet.message.type == UPGRADE_FRAME && self.runtime != NULL) {
                runtime_send_reply(self.runtime, packet.message.number, packet.message.body,
                                   packet.message.body_length);
        } else if (packet.message.type == UPGRADE_PROCEED) {
                self.may_proceed = true;
                if (self.state == NULL)
                        self.state = channel_json(&packet);
        }
        descriptors_close(&packet.descriptors);
}

static void on_readable(uv_poll_t *watch, int status, int events)
{
        (void)watch;
        (void)events;
        if (status < 0)
                channel_close(&self.watch, &self.channel);
        else
                receive(false);
}

// @loop  runs meanwhile; may be NULL.
static void report_and_wait(enum upgrade_type type, const char *name, uv_loop_t *loop)
{
        struct upgrade_message message = {.type = (uint8_t)type};

        snprintf(message.name, sizeof(message.name), "%s", name);
        self.may_proceed = false;
        if (self.channel >= 0)
                (void)channel_send(self.channel, &message, NULL);
        while (self.channel >= 0 && !self.may_proceed) {
                if (loop != NULL)
                        uv_run(loop, UV_RUN_ONCE);
                else
                        receive(true);
        }
}

static void claim(const char *device)
{
        report_and_wait(UPGRADE_CLAIM, device, NULL);
}

static void inherit_watchdog(void)
{
        const char *watched = getenv("WATCHDOG_PID");
        char pid[16];

        snprintf(pid, sizeof(pid), "%d", getpid());
        if (watched != NULL &&
            strtol(watched, NULL, 10) == json_integer_value(json_object_get(self.offer, "PID")))
                setenv("WATCHDOG_PID", pid, 1);
}

int successor_begin(char *const argv[])
{
        pid_t child;

        // A request that comes before the agent has started must not end it.
        signal(SIGUSR2, SIG_IGN);
        if (getenv(UPGRADE_VARIABLE) == NULL) {
                launch_remember(NULL, argv);
                return 0;
        }
        unsetenv(UPGRADE_VARIABLE);
        if (fcntl(UPGRADE_CHANNEL_FD, F_SETFD, FD_CLOEXEC) < 0)
                return -errno;
        self.channel = UPGRADE_CHANNEL_FD;
        receive(false);
        if (self.offer == NULL)
                return -EPROTO;
        // An orphan becomes the service manager's child, and only of a child does it see the end.
        child = fork();
        if (child < 0)
                return -errno;
        if (child > 0)
                _exit(0);
        launch_remember(self.offer, argv);
        // A rollback would be called "exe".
        (void)prctl(PR_SET_NAME, basename(launch_program()));
        inherit_watchdog();
        // Once there are threads the descriptor table takes a kernel grace period to grow, which
        // could fall into the ports' pause.
        (void)close(fcntl(self.channel, F_DUPFD, DESCRIPTOR_ROOM));
        return channel_say(self.channel, UPGRADE_HELLO, (uint32_t)getpid(), LICTOR_VERSION);
}

const json_t *successor_first_settings(const struct config *config)
{
        const json_t *settings = json_object_get(self.offer, "Settings");

        return settings != NULL ? settings : config->merged;
}

json_t *successor_reloaded(void)
{
        return json_object_get(self.offer, "Reloaded");
}

int successor_build_config(const struct config_input *input, struct config **out,
                           struct config_report *report)
{
        struct config_input own = *input;
        struct config *reloaded;
        int ret;

        if (self.offer != NULL) {
                own.merged = json_object_get(self.offer, "Settings");
                own.advertise_address = json_text(self.offer, "Address");
                own.salvage_log = false;
        }
        ret = config_build(&own, out, report);
        own.merged = successor_reloaded();
        if (ret < 0 || own.merged == NULL)
                return ret;
        config_report_fini(report);
        ret = config_build(&own, &reloaded, report);
        if (ret == 0)
                config_swap_reloadable(*out, reloaded);
        config_destroy(ret == 0 ? reloaded : *out);
        return ret;
}

struct zone_set *successor_take_zones(void)
{
        struct zone_set *zones = self.zones;

        self.zones = NULL;
        return zones;
}

// A rollback reads the same certificates and zone files, so it could not make up for faulty ones.
static int check(const struct config *config, const struct port_error *error)
{
        struct tls_files *files = NULL;
        int ret;

        if (strcmp(config->data_dir, json_text(self.offer, "DataDir")) != 0 ||
            config->server != json_is_true(json_object_get(self.offer, "Server")))
                return port_fail(error, -EINVAL, "a change of data_dir or server needs a restart");
        ret = tls_files_read(&config->tls, &files, error->text, error->size);
        if (ret < 0)
                return ret;
        tls_files_free(files);
        ret = zone_set_load(config, &self.zones, error->text, error->size);
        // auto_config has yet to complete the settings.
        if (config->tls.is_automatic)
                zone_set_destroy(successor_take_zones());
        else if (ret == 0)
                ret = start_validate(config, error->text, error->size);
        return ret < 0
                   ? ret
                   : runtime_prepare(&config->dataplane, json_text(self.offer, "IOVAMode"), error);
}

int successor_prepare(const struct config *config, char *error, size_t error_size)
{
        int ret;

        if (self.offer == NULL)
                return 0;
        ret = check(config, &(struct port_error){error, error_size});
        if (ret < 0)
                return ret;
        fd_store_set_shared(true);
        handover_expect(claim);
        report_and_wait(UPGRADE_PREPARED, "", NULL);
        snprintf(error, error_size, "the old process did not hand over");
        return self.state != NULL ? 0 : -EPIPE;
}

json_t *successor_state(const char *name)
{
        return json_object_get(self.state, name);
}

// A turn of the loop runs its timers before it sleeps, and one of them may end the wait.
static void wake(uv_timer_t *timer)
{
        (void)timer;
}

// Names of other datacenters would fail until gossip has found their servers again.
static bool has_caught_up(const struct agent *agent, uint64_t began_ms)
{
        if (json_is_true(successor_state("Ready")) && !upgrade_dns_is_ready(agent))
                return false;
        return uv_now(&agent->loop) >= began_ms + REJOIN_MAX_MS ||
               (json_integer_value(successor_state("Pools")) & ~upgrade_joined_pools(agent)) == 0;
}

int successor_catch_up(struct agent *agent, char *error, size_t error_size)
{
        const uint64_t began_ms = uv_hrtime() / 1000000;
        uv_timer_t timer;

        if (self.channel < 0)
                return 0;
        snprintf(error, error_size, "the new process stopped before its table was filled");
        self.watch = channel_watch(&agent->loop, self.channel, on_readable, NULL);
        if (self.watch == NULL)
                return -ENOMEM;
        uv_timer_init(&agent->loop, &timer);
        uv_timer_start(&timer, wake, 1, 1);
        while (self.channel >= 0 && !agent->stopping && !has_caught_up(agent, began_ms))
                uv_run(&agent->loop, UV_RUN_ONCE);
        uv_close((uv_handle_t *)&timer, NULL);
        uv_run(&agent->loop, UV_RUN_NOWAIT);
        self.resolver = agent->dns_resolver;
        if (!agent->stopping)
                report_and_wait(UPGRADE_CAUGHT_UP, "", &agent->loop);
        launch_take_all_cpus();
        return agent->stopping ? -ECANCELED : 0;
}

static void free_fd_store(void)
{
        fd_store_clear();
        zone_set_destroy(successor_take_zones());
        json_decref(self.offer);
        json_decref(self.state);
        self.offer = self.state = NULL;
}

int successor_serve(struct agent *agent, char *error, size_t error_size)
{
        (void)error;
        (void)error_size;
        if (self.offer == NULL)
                return 0;
        self.runtime = agent->runtime;
        // The loop stands still, so no write is acknowledged while the old table still answers.
        report_and_wait(UPGRADE_SERVING, "", NULL);
        fd_store_set_shared(false);
        free_fd_store();
        local_hold_deadlines(agent->local, false);
        return 0;
}

void successor_withdraw(const struct agent *agent)
{
        if (self.channel < 0 || agent->runtime == NULL)
                return;
        runtime_pause_lcores(agent->runtime, true);
        while (!runtime_leave_sockets(agent->runtime))
                usleep(1000);
}

void successor_fail(const char *error)
{
        if (self.channel >= 0)
                (void)channel_say(self.channel, UPGRADE_FAILED, 0, error);
}

void successor_end(void)
{
        // The predecessor takes the channel's end for this process's, and resumes its ports.
        if (self.offer != NULL)
                self.channel = -1;
        channel_close(&self.watch, &self.channel);
        free_fd_store();
}
