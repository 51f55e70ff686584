#include "control/agent/lb_health/bfd_sessions.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <string.h>

#include "control/agent/dns/max_stale.h"
#include "control/agent/lb_health/internal.h"
#include "control/config/settings.h"
#include "control/local/services/local.h"

#define LOOK_INTERVAL_MS 50u
// How long a router may take to confirm that its session is down.
#define CONFIRM_MAX_MS 5000u

static const struct {
        const char *name; // for the log
        enum bfd_diagnostic diagnostic;
} holds[] = {
    [BFD_HOLD_NONE] = {"none", BFD_NO_DIAGNOSTIC},
    [BFD_HOLD_LEAVING] = {"leaving", BFD_PATH_DOWN},
    [BFD_HOLD_REOPENING] = {"port_reopens", BFD_FORWARDING_RESET},
    [BFD_HOLD_MAINTENANCE] = {"maintenance", BFD_PATH_DOWN},
    [BFD_HOLD_DRAINED] = {"drained", BFD_PATH_DOWN},
    [BFD_HOLD_UNREADY] = {"not_caught_up", BFD_CONCATENATED_PATH_DOWN},
    [BFD_HOLD_STALE] = {"beyond_max_stale", BFD_CONCATENATED_PATH_DOWN},
    [BFD_HOLD_UNHEALTHY] = {"service_down", BFD_CONCATENATED_PATH_DOWN},
};

// GnuTLS hashes on the stack, without a lock or an allocation.
static bool sha1(const uint8_t *data, size_t length, uint8_t digest[BFD_SECRET_SIZE])
{
        return gnutls_hash_fast(GNUTLS_DIG_SHA1, data, length, digest) == 0;
}

// Maintenance is read from the agent's own state, so that it drains without a majority, too. A
// retired agent has neither that state nor contact with servers, and goes by what it last knew.
static void look_at_agent(struct bfd_sessions *sessions)
{
        const struct agent *agent = sessions->agent;

        if (agent->stopping)
                return;
        sessions->is_in_maintenance = local_check(agent->local, "_node_maintenance") != NULL;
        sessions->is_stale = dns_max_stale_is_exceeded(agent->dns_max_stale);
}

static enum bfd_hold hold_of(const struct bfd_sessions *sessions, struct health_view *service)
{
        static const enum bfd_hold by_health[REFLECT_STATE_COUNT] = {
            [REFLECT_UNKNOWN] = BFD_HOLD_UNREADY, [REFLECT_UP] = BFD_HOLD_NONE,
            [REFLECT_DRAIN] = BFD_HOLD_DRAINED,   [REFLECT_MAINT] = BFD_HOLD_MAINTENANCE,
            [REFLECT_DOWN] = BFD_HOLD_UNHEALTHY,
        };

        if (sessions->withdrawal != BFD_HOLD_NONE)
                return sessions->withdrawal;
        if (sessions->is_in_maintenance)
                return BFD_HOLD_MAINTENANCE;
        if (!health_source_is_known(sessions->source))
                return BFD_HOLD_UNREADY;
        if (sessions->is_stale)
                return BFD_HOLD_STALE;
        return service != NULL
                   ? by_health[health_view_read(service, uv_now(sessions->timer.loop)).state]
                   : BFD_HOLD_NONE;
}

static void log_changes(const struct bfd_sessions *sessions, struct bfd_binding *binding,
                        const struct bfd_report *report, enum bfd_hold hold)
{
        struct log *log = sessions->agent->log;
        char router[INET6_ADDRSTRLEN];

        bfd_address_text(&report->link, report->link.remote, router);
        if (hold != binding->hold && hold != BFD_HOLD_NONE)
                log_info(log, "agent.bfd", "Holding the session down: router=%s reason=%s", router,
                         holds[hold].name);
        if (report->falls != binding->falls) {
                binding->is_up = false;
                if (binding->hold == BFD_HOLD_NONE)
                        log_warn(log, "agent.bfd",
                                 "Session went down: router=%s diagnostic=%s router_diagnostic=%s",
                                 router, bfd_diagnostic_name(report->status.fall_diagnostic),
                                 bfd_diagnostic_name(report->status.remote_diagnostic));
        }
        if (report->status.state == BFD_UP && !binding->is_up) {
                binding->is_up = true;
                log_info(log, "agent.bfd", "Session is up: router=%s", router);
        }
        binding->hold = hold;
        binding->falls = report->falls;
}

static void look(struct bfd_sessions *sessions)
{
        struct bfd_report report;

        look_at_agent(sessions);
        for (size_t i = 0; bfd_speaker_report(sessions->speaker, i, &report); i++) {
                struct bfd_binding *binding = &sessions->bindings[i];
                const enum bfd_hold hold = hold_of(sessions, binding->service);

                bfd_speaker_hold(sessions->speaker, i, holds[hold].diagnostic);
                log_changes(sessions, binding, &report, hold);
                // A router that has heard Init is Up before this side knows.
                if (report.status.state != BFD_DOWN || report.status.remote_state == BFD_UP)
                        sessions->routed_ms = uv_now(sessions->timer.loop);
        }
}

static void on_timer(uv_timer_t *timer)
{
        look(timer->data);
}

void bfd_sessions_start(struct bfd_sessions *sessions, struct agent *agent,
                        const struct health_source *source)
{
        sessions->agent = agent;
        sessions->source = source;
        uv_timer_init(&agent->loop, &sessions->timer);
        sessions->timer.data = sessions;
}

static void destroy_bindings(struct bfd_binding bindings[BFD_SESSION_MAX])
{
        for (size_t i = 0; i < BFD_SESSION_MAX; i++) {
                health_view_destroy(bindings[i].service);
                bindings[i].service = NULL;
        }
}

static struct health_view *view_service(const struct bfd_sessions *sessions, const json_t *entry)
{
        const struct health_selector selector = {
            .service = setting_string(entry, "service", ""),
            .node = setting_string(entry, "node", sessions->agent->config->node_name),
            .id = setting_string(entry, "service_id", "")};

        return *selector.service != '\0' ? health_view_create(sessions->source, &selector) : NULL;
}

// The log has told of sessions that go on.
static void take_bindings(struct bfd_sessions *sessions, struct bfd_binding fresh[BFD_SESSION_MAX])
{
        struct bfd_report report;

        for (size_t i = 0; bfd_speaker_report(sessions->speaker, i, &report); i++) {
                fresh[i].discriminator = report.discriminator;
                for (size_t k = 0; k < sessions->count; k++) {
                        struct health_view *service = fresh[i].service;

                        if (sessions->bindings[k].discriminator != report.discriminator)
                                continue;
                        fresh[i] = sessions->bindings[k];
                        fresh[i].service = service;
                }
        }
        destroy_bindings(sessions->bindings);
        memcpy(sessions->bindings, fresh, sizeof(sessions->bindings));
        sessions->count = sessions->agent->config->bfd.count;
}

// Sessions have their holds before they run: a reload or an upgrade changes no state in passing.
int bfd_sessions_configure(struct bfd_sessions *sessions, char *error, size_t error_size)
{
        const struct config *config = sessions->agent->config;
        struct bfd_binding fresh[BFD_SESSION_MAX] = {0};
        struct bfd_settings settings[BFD_SESSION_MAX];
        enum bfd_diagnostic diagnostics[BFD_SESSION_MAX];
        int ret = 0;

        if (config->bfd.count == 0 && sessions->count == 0)
                return 0;
        if (sessions->speaker == NULL)
                ret = bfd_speaker_create(sessions->agent->runtime, &sessions->speaker);
        if (ret < 0)
                snprintf(error, error_size, "cannot start dataplane.bfd: %s", strerror(-ret));
        look_at_agent(sessions);
        for (size_t i = 0; ret == 0 && i < config->bfd.count; i++) {
                ret = config_bfd_session(config, i, &settings[i], error, error_size);
                settings[i].auth.sha1 = sha1;
                fresh[i].service = view_service(sessions, json_array_get(config->bfd.sessions, i));
                diagnostics[i] = holds[hold_of(sessions, fresh[i].service)].diagnostic;
        }
        if (ret == 0)
                ret = bfd_speaker_configure(sessions->speaker, settings, diagnostics,
                                            config->bfd.count,
                                            &(struct port_error){error, error_size});
        if (ret < 0) {
                destroy_bindings(fresh);
                return ret;
        }
        take_bindings(sessions, fresh);
        uv_timer_start(&sessions->timer, on_timer, 0, sessions->count > 0 ? LOOK_INTERVAL_MS : 0);
        return 0;
}

void bfd_sessions_stop(struct bfd_sessions *sessions)
{
        bfd_speaker_stop(sessions->speaker);
        destroy_bindings(sessions->bindings);
        uv_close((uv_handle_t *)&sessions->timer, NULL);
}

static struct bfd_sessions *sessions_of(const struct agent *agent)
{
        struct health_answers *answers = agent->health_answers;

        return answers != NULL && answers->bfd.speaker != NULL ? &answers->bfd : NULL;
}

bool bfd_sessions_withdraw(const struct agent *agent, enum bfd_withdrawal reason)
{
        struct bfd_sessions *sessions = sessions_of(agent);
        const uint64_t now_ms = uv_now(&agent->loop), drain_ms = agent->config->bfd.drain_ms;

        if (sessions == NULL)
                return true;
        if (sessions->withdrawal == BFD_HOLD_NONE)
                sessions->withdrawn_ms = now_ms;
        if (sessions->withdrawal != BFD_HOLD_LEAVING)
                sessions->withdrawal =
                    reason == BFD_WITHDRAWAL_LEAVING ? BFD_HOLD_LEAVING : BFD_HOLD_REOPENING;
        look(sessions);
        return sessions->routed_ms == 0 || now_ms > sessions->routed_ms + drain_ms ||
               now_ms >= sessions->withdrawn_ms + CONFIRM_MAX_MS + drain_ms;
}

bool bfd_sessions_stretch(const struct agent *agent)
{
        struct bfd_sessions *sessions = sessions_of(agent);
        struct bfd_report report;

        if (sessions == NULL)
                return true;
        bfd_speaker_stretch(sessions->speaker, true);
        for (size_t i = 0; bfd_speaker_report(sessions->speaker, i, &report); i++)
                if (!report.status.is_stretched)
                        return false;
        return true;
}

void bfd_sessions_resume(const struct agent *agent)
{
        struct bfd_sessions *sessions = sessions_of(agent);

        if (sessions == NULL)
                return;
        bfd_speaker_stretch(sessions->speaker, false);
        if (sessions->withdrawal == BFD_HOLD_REOPENING)
                sessions->withdrawal = BFD_HOLD_NONE;
}

const struct bfd_speaker *bfd_sessions_speaker(const struct agent *agent)
{
        const struct bfd_sessions *sessions = sessions_of(agent);

        return sessions != NULL ? sessions->speaker : NULL;
}
