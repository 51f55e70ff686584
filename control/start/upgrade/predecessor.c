// The old process leads an upgrade through the phases of upgrade_internal.h.

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "control/agent/lb_health/bfd_sessions.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/agent/rpc_client.h"
#include "control/dns/dns_tcp.h"
#include "control/start/notify.h"
#include "control/start/start.h"
#include "control/start/upgrade/upgrade_internal.h"
#include "dataplane/runtime/runtime_handover.h"
#include "lictor/version.h"

#define TICK_MS      2u
#define NO_LIMIT     UINT64_MAX
#define FLUSH_MAX_MS 500u
// Ports that have yielded are silent for this long if the successor hangs.
#define YIELD_MAX_MS          5000u
#define DEATH_MAX_MS          1000u
#define LINGER_MIN_MS         100u
#define LINGER_MAX_MS         5000u
#define ROLLBACK_PAUSE_MS     1000u
#define ROLLBACK_PAUSE_MAX_MS 30000u

static void on_tick(uv_timer_t *tick);

static void enter(struct upgrade *u, enum upgrade_phase phase, uint64_t limit_ms)
{
        uv_update_time(&u->agent->loop);
        u->phase = phase;
        u->entered_ms = uv_now(&u->agent->loop);
        u->limit_ms = limit_ms;
        if (phase == PHASE_IDLE)
                uv_timer_stop(&u->tick);
        else
                uv_timer_start(&u->tick, on_tick, TICK_MS, TICK_MS);
}

static bool has_handed_over(const struct upgrade *u)
{
        return u->phase == PHASE_LEAVING || u->phase == PHASE_LINGERING;
}

static void on_child_ended(void *arg, int status)
{
        struct upgrade *u = arg;

        (void)status;
        reaper_release(u->reaper);
        u->reaper = NULL;
}

static void kill_successor(const struct upgrade *u)
{
        if (u->reaper != NULL)
                kill(u->child.pid, SIGKILL);
        if (u->successor > 0)
                kill(u->successor, SIGKILL);
}

static void hang_up(struct upgrade *u)
{
        held_queries_connect(&u->held_queries, -1);
        channel_close(&u->watch, &u->channel);
        u->successor = 0;
}

static void forget_successor(struct upgrade *u)
{
        hang_up(u);
        if (u->reaper != NULL) {
                reaper_forget(&u->child);
                on_child_ended(u, 0);
        }
}

static void fail(struct upgrade *u, const char *reason)
{
        if (u->phase == PHASE_KILLING || has_handed_over(u))
                return;
        if (u->launch.is_rollback)
                requests_answer(u, UPGRADE_NOT_DONE,
                                "%s; the rollback failed, too, and is repeated while DNS answers "
                                "from its last table: %s",
                                u->failure, reason);
        else
                snprintf(u->failure, sizeof(u->failure), "%s", reason);
        kill_successor(u);
        enter(u, PHASE_KILLING, DEATH_MAX_MS);
}

static void recover(struct upgrade *u)
{
        forget_successor(u);
        if (u->retirement.step == RETIRE_NOT) {
                enter(u, PHASE_IDLE, NO_LIMIT);
                requests_answer(u, UPGRADE_NOT_DONE, "%s; the agent runs on unchanged", u->failure);
                return;
        }
        runtime_resume(u->agent->runtime);
        bfd_sessions_resume(u->agent);
        log_warn(u->agent->log, "agent.upgrade", "Rolling back: reason=\"%s\"", u->failure);
        u->timeout_ms = MAX(u->timeout_ms, UPGRADE_TIMEOUT_MS * (u->rollback_count + UINT64_C(1)));
        enter(u, PHASE_RECOVERING,
              MIN(u->rollback_count * ROLLBACK_PAUSE_MS, ROLLBACK_PAUSE_MAX_MS));
        u->rollback_count++;
}

static void send_item(void *arg, const char *name, const struct fd_store_item *item)
{
        struct upgrade_message message = {
            .type = UPGRADE_ITEM, .body = item->bytes, .body_length = item->length};
        struct upgrade *u = arg;

        snprintf(message.name, sizeof(message.name), "%s", name);
        if (u->send_error == 0)
                u->send_error = channel_send(u->channel, &message, &item->descriptors);
}

// @state  may be NULL.
static void let_proceed(struct upgrade *u, const json_t *state)
{
        if (u->send_error == 0)
                u->send_error = state != NULL
                                    ? channel_send_json(u->channel, UPGRADE_PROCEED, state)
                                    : channel_say(u->channel, UPGRADE_PROCEED, 0, "");
        if (u->send_error < 0)
                fail(u, "the new process does not take messages");
}

static void let_start(struct upgrade *u)
{
        const struct fd_store_sink sink = {send_item, u};

        enter(u, PHASE_STARTING, u->timeout_ms);
        for (size_t i = 0; i < u->retirement.socket_count; i++)
                fd_store_give(&sink, FD_STORE_SOCKET, NULL, 0, u->retirement.sockets[i]);
        handover_describe(&sink);
        let_proceed(u, u->retirement.state);
}

static void yield(struct upgrade *u, const char *device)
{
        const bool is_silent = *device == '\0' && u->agent->config->dataplane.port_count > 0;

        if (runtime_yield(u->agent->runtime, device, &(struct fd_store_sink){send_item, u}) < 0) {
                fail(u, "a port's driver hangs");
                return;
        }
        enter(u, PHASE_SWITCHING, is_silent ? MIN(u->timeout_ms, YIELD_MAX_MS) : u->timeout_ms);
        let_proceed(u, NULL);
}

// A device that is claimed by name is closed and opened, so the routers have to move first.
static void yield_when_withdrawn(struct upgrade *u)
{
        if (*u->claimed == '\0' || u->agent->config->dataplane.port_count == 0 ||
            bfd_sessions_withdraw(u->agent, BFD_WITHDRAWAL_REOPENING))
                yield(u, u->claimed);
}

static void finish(struct upgrade *u)
{
        enter(u, PHASE_LINGERING, LINGER_MAX_MS);
        (void)dns_tcp_drain(u->agent->dns_tcp);
        (void)health_answers_leave(u->agent->health_answers);
        let_proceed(u, NULL);
        channel_close(&u->requests.listener_watch, &u->requests.listener);
        if (u->must_reload && u->successor > 0)
                kill(u->successor, SIGHUP);
        if (u->successor == 0)
                requests_answer(u, UPGRADE_NOT_DONE, "the new process took over and ended");
        else if (u->launch.is_rollback)
                requests_answer(u, UPGRADE_NOT_DONE,
                                "%s; rolled back to the former program and settings: pid=%d",
                                u->failure, u->successor);
        else
                requests_answer(u, UPGRADE_DONE, "Upgraded: from=%s to=%s pid=%d", LICTOR_VERSION,
                                u->version, u->successor);
}

// Messages out of turn and those of later releases are passed over.
static void take_message(struct upgrade *u, const struct upgrade_message *m)
{
        char text[sizeof(u->failure)];

        snprintf(text, sizeof(text), "%.*s", (int)m->body_length, (const char *)m->body);
        if (m->type == UPGRADE_ANSWER) {
                held_queries_take_answer(&u->held_queries, m);
        } else if (m->type == UPGRADE_FAILED) {
                fail(u, text);
        } else if (m->type == UPGRADE_HELLO && u->phase == PHASE_PREPARING) {
                u->successor = (pid_t)m->number;
                snprintf(u->version, sizeof(u->version), "%.63s", text);
        } else if (m->type == UPGRADE_PREPARED && u->phase == PHASE_PREPARING && u->successor > 0) {
                enter(u, PHASE_RETIRING, NO_LIMIT);
        } else if (m->type == UPGRADE_CAUGHT_UP && u->phase == PHASE_STARTING) {
                enter(u, PHASE_FLUSHING, FLUSH_MAX_MS);
                held_queries_connect(&u->held_queries, u->channel);
        } else if (m->type == UPGRADE_CLAIM && u->phase == PHASE_SWITCHING) {
                enter(u, PHASE_WITHDRAWING, NO_LIMIT);
                memcpy(u->claimed, m->name, sizeof(u->claimed));
                yield_when_withdrawn(u);
        } else if (m->type == UPGRADE_SERVING && u->phase == PHASE_SWITCHING) {
                enter(u, PHASE_LEAVING, NO_LIMIT);
                notifier_hand_over(u->agent->notifier, u->successor);
        }
}

static void on_readable(uv_poll_t *watch, int status, int events)
{
        struct upgrade *u = watch->data;
        struct upgrade_packet packet;
        int ret;

        (void)events;
        // After an error libuv does not call again.
        do {
                ret = channel_receive(u->channel, false, &packet);
                descriptors_close(&packet.descriptors);
                if (ret == 0)
                        take_message(u, &packet.message);
        } while (ret == 0 && status < 0);
        if (ret == -EPIPE) {
                hang_up(u);
                fail(u, "the new process ended");
        } else if (ret < 0 && ret != -EAGAIN) {
                fail(u, "the new process speaks another protocol");
        }
}

static void fail_to_launch(struct upgrade *u, int code)
{
        char text[sizeof(u->failure)];

        snprintf(text, sizeof(text), "cannot start %s: %s", launch_program(), strerror(-code));
        hang_up(u);
        fail(u, text);
}

static void on_launched(uv_work_t *work, int status)
{
        struct upgrade *u = work->data;

        (void)status;
        close(u->launch.channel);
        if (u->is_stopped)
                return;
        if (u->launch.result < 0) {
                fail_to_launch(u, u->launch.result);
                return;
        }
        enter(u, PHASE_PREPARING, u->timeout_ms);
        u->child = (struct reaped){.pid = u->launch.pid, .ended = on_child_ended, .arg = u};
        u->reaper = reaper_hold(work->loop);
        if (u->reaper != NULL)
                reaper_watch(u->reaper, &u->child);
        u->watch = channel_watch(work->loop, u->channel, on_readable, u);
        if (u->watch == NULL)
                fail_to_launch(u, -ENOMEM);
}

static int send_offer(const struct upgrade *u)
{
        const struct config *config = u->agent->config;
        json_t *offer = json_pack(
            "{s:s, s:i, s:o, s:s, s:b, s:s, s:s, s:O*, s:O*}", "Program", launch_program(), "PID",
            getpid(), "CPUs", launch_cpus(), "DataDir", config->data_dir, "Server", config->server,
            "Address", config->advertise_address, "IOVAMode", runtime_iova_mode(u->agent->runtime),
            "Settings", u->launch.is_rollback ? u->first_settings : NULL, "Reloaded",
            u->launch.is_rollback ? u->reloaded : NULL);
        const int ret = channel_send_json(u->channel, UPGRADE_OFFER, offer);

        json_decref(offer);
        return ret;
}

static void launch(struct upgrade *u, bool is_rollback)
{
        int ends[2];

        enter(u, PHASE_LAUNCHING, NO_LIMIT);
        u->launch = (struct upgrade_launch){.work.data = u, .is_rollback = is_rollback};
        u->send_error = 0;
        if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0) {
                fail_to_launch(u, -errno);
                return;
        }
        u->channel = ends[0];
        u->launch.channel = ends[1];
        u->launch.result = send_offer(u);
        if (u->launch.result < 0)
                on_launched(&u->launch.work, 0);
        else
                uv_queue_work(&u->agent->loop, &u->launch.work, launch_in_pool, on_launched);
}

static void send_frame(void *arg, unsigned port_index, const void *frame, size_t length)
{
        const struct upgrade_message message = {
            .type = UPGRADE_FRAME, .number = port_index, .body = frame, .body_length = length};
        struct upgrade *u = arg;

        if (u->send_error == 0)
                u->send_error = channel_send(u->channel, &message, NULL);
}

static void on_tick(uv_timer_t *tick)
{
        struct upgrade *u = tick->data;
        struct agent *agent = u->agent;
        const uint64_t waited_ms = uv_now(tick->loop) - u->entered_ms;
        const bool is_late = waited_ms >= u->limit_ms;

        switch (u->phase) {
        case PHASE_RETIRING:
                if (!agent->leaving && retire_step(u))
                        let_start(u);
                break;
        case PHASE_FLUSHING:
                if (!(bfd_sessions_stretch(agent) && TAILQ_EMPTY(&u->held_queries.questions)) &&
                    !is_late)
                        break;
                enter(u, PHASE_SWITCHING, u->timeout_ms);
                let_proceed(u, NULL);
                break;
        case PHASE_WITHDRAWING:
                yield_when_withdrawn(u);
                break;
        case PHASE_LEAVING:
                if (runtime_leave_sockets(agent->runtime))
                        finish(u);
                break;
        case PHASE_LINGERING:
                runtime_give_replies(agent->runtime, send_frame, u);
                if (is_late || (waited_ms >= LINGER_MIN_MS && dns_tcp_drain(agent->dns_tcp) &&
                                health_answers_leave(agent->health_answers) &&
                                dns_resolver_is_idle(agent->dns_resolver)))
                        agent_shutdown(agent, 0);
                break;
        case PHASE_KILLING:
                if (is_late || (u->channel < 0 && u->reaper == NULL))
                        recover(u);
                break;
        case PHASE_RECOVERING:
                if (is_late)
                        launch(u, true);
                break;
        default:
                if (is_late)
                        fail(u, u->phase == PHASE_CHECKING
                                    ? "the servers did not answer in time"
                                    : "the new process was not ready in time");
        }
}

static void on_checked(void *arg, const char *error)
{
        struct upgrade *u = arg;
        char text[sizeof(u->failure)];

        if (u->is_stopped || u->phase != PHASE_CHECKING)
                return;
        if (error == NULL) {
                launch(u, false);
                return;
        }
        snprintf(text, sizeof(text), "a new process could not fill its table now: %s", error);
        fail(u, text);
}

void upgrade_begin(struct upgrade *u, uint64_t timeout_ms)
{
        struct agent *agent = u->agent;
        const char *obstacle = agent->config->dev_mode ? "a -dev agent has its state only in memory"
                                                       : launch_obstacle();

        if (obstacle != NULL) {
                requests_answer(u, UPGRADE_NEEDS_RESTART, "%s; restart the agent instead",
                                obstacle);
        } else if (agent->leaving) {
                requests_answer(u, UPGRADE_NOT_DONE, "the agent is leaving the cluster");
        } else {
                log_info(agent->log, "agent.upgrade", "Upgrading: program=%s", launch_program());
                u->timeout_ms = timeout_ms;
                enter(u, PHASE_CHECKING, timeout_ms);
                if (agent->retired || !upgrade_dns_is_ready(agent))
                        launch(u, false);
                else
                        rpc_client_wait(agent, on_checked, u);
        }
}

int upgrade_listen(struct agent *agent, char *error, size_t error_size)
{
        struct upgrade *u = calloc(1, sizeof(*u));

        snprintf(error, error_size, "out of memory");
        if (u == NULL)
                return -ENOMEM;
        agent->upgrade = u;
        u->agent = agent;
        u->channel = -1;
        uv_timer_init(&agent->loop, &u->tick);
        u->tick.data = u;
        upgrade_note_reload(u, successor_reloaded());
        requests_open(u);
        u->first_settings = json_deep_copy(successor_first_settings(agent->config));
        return u->first_settings != NULL ? 0 : -ENOMEM;
}

bool upgrade_takes_signal(struct upgrade *u, int number)
{
        if (u == NULL || u->phase == PHASE_IDLE)
                return false;
        // The successor may have read the files before they changed.
        u->must_reload |= number == SIGHUP;
        if (has_handed_over(u) && u->successor > 0)
                kill(u->successor, number);
        else if (u->agent->retired && (number == SIGTERM || number == SIGINT))
                agent_shutdown(u->agent, 0);
        return u->agent->retired;
}

void upgrade_note_reload(struct upgrade *u, json_t *settings)
{
        if (u == NULL)
                return;
        u->must_reload |= u->phase != PHASE_IDLE;
        json_decref(u->reloaded);
        u->reloaded = json_incref(settings);
        // Building this block reads its files, and the first ones may be gone.
        json_object_set(u->first_settings, "follow", json_object_get(settings, "follow"));
}

void upgrade_stop(struct upgrade *u)
{
        if (u == NULL)
                return;
        u->is_stopped = true;
        if (!has_handed_over(u)) {
                kill_successor(u);
                fd_store_set_shared(false);
        }
        forget_successor(u);
        requests_close(u);
        uv_close((uv_handle_t *)&u->tick, NULL);
}

void upgrade_free(struct upgrade *take_upgrade)
{
        if (take_upgrade == NULL)
                return;
        json_decref(take_upgrade->first_settings);
        json_decref(take_upgrade->reloaded);
        retire_fini(&take_upgrade->retirement);
        free(take_upgrade);
}
