#include "control/start/metrics/telemetry/telemetry.h"

#include <math.h>
#include <stdlib.h>
#include <unistd.h>

#include "control/agent/agent.h"
#include "control/cluster/server/server.h"
#include "control/config/settings.h"
#include "control/start/metrics/metrics.h"
#include "control/start/metrics/telemetry/sink.h"
#include "control/start/metrics/telemetry/statsd.h"
#include "control/state/store/store.h"
#include "lictor/bytes.h"

// Well below the ten seconds over which statsd servers add up, or their rates would beat with ours.
#define TICK_MS 2000u

static const struct {
        const char *key;
        int socket_type;
        bool has_tags;
} kinds[] = {
    {"statsd_address", SOCK_DGRAM, false},
    {"statsite_address", SOCK_STREAM, false},
    {"dogstatsd_addr", SOCK_DGRAM, true},
};

struct telemetry {
        const struct agent *agent;
        uv_timer_t timer;
        json_t *settings; // the block that the sinks were made from, or NULL
        struct sink *sinks[ARRAY_LEN(kinds)];
        bool has_sinks;
        struct metric_reading sent;
        struct dns_work dns; // at the last tick
        struct telemetry_metrics figures;
        char hostname[HOST_NAME_MAX + 1];
};

// Less the time between heartbeats, which alone exceeds the 200 ms at which alerts made for Consul
// fire: its leader calls idle followers more often.
static void sample_followers(struct telemetry *t)
{
        struct raft_node_peer peers[RAFT_SERVER_MAX];
        const unsigned count = raft_node_peers(server_raft_node(t->agent->server), peers);
        struct raft_node_options timing = {0};

        raft_node_options_init(&timing, t->agent->config->cluster.raft_multiplier);
        for (unsigned i = 0; i < count; i++)
                if (!peers[i].leader && peers[i].last_contact_ms != UINT64_MAX)
                        summary_add(&t->figures.feed_client_contact,
                                    fmax(0, (double)peers[i].last_contact_ms - timing.heartbeat_ms),
                                    time(NULL));
}

// Workers count the cycles of bursts, not the time of each question.
static void sample_dns(struct telemetry *t)
{
        struct dns_work now;

        if (metrics_dns_work(t->agent, &now) < 0)
                return;
        if (t->dns.at_ns != 0 && now.answered > t->dns.answered && now.cycles > t->dns.cycles) {
                const double cycle_ms =
                    (double)(now.at_ns - t->dns.at_ns) / 1e6 / (double)(now.cycles - t->dns.cycles);
                const double busy_ms = (double)(now.busy_cycles - t->dns.busy_cycles) * cycle_ms;

                t->figures.dns_busy_ms += busy_ms;
                summary_add(&t->figures.dns_answer,
                            busy_ms / (double)(now.answered - t->dns.answered), time(NULL));
        }
        t->dns = now;
}

static void send_reading(const struct telemetry *t, size_t kind, const struct metric_reading *now)
{
        struct statsd_dialect dialect = {.has_tags = kinds[kind].has_tags};
        struct byte_buffer lines = BYTE_BUFFER_INIT;

        if (dialect.has_tags)
                dialect.tags = json_object_get(t->settings, "dogstatsd_tags");
        else if (!setting_bool(t->settings, "disable_hostname", false))
                dialect.hostname = t->hostname;
        statsd_write(&lines, &dialect, &t->sent, now);
        sink_send(t->sinks[kind], &lines);
        byte_buffer_fini(&lines);
}

static void take_reading(struct telemetry *t, bool sends)
{
        struct metric_reading now = {.at_s = time(NULL)};

        if (!t->has_sinks || metrics_gather(t->agent, &now.metrics, &now.count) < 0)
                return;
        for (size_t i = 0; sends && i < ARRAY_LEN(kinds); i++)
                if (t->sinks[i] != NULL)
                        send_reading(t, i, &now);
        free(t->sent.metrics);
        t->sent = now;
}

static void warn_of_rules(const struct log *log, const json_t *rules)
{
        for (size_t i = 0; i < json_array_size(rules); i++) {
                const char *rule = json_string_value(json_array_get(rules, i));

                if (rule != NULL && *rule != '+' && *rule != '-')
                        log_warn(
                            log, "agent.telemetry",
                            "Ignoring a prefix_filter rule without + or - in front: rule=\"%s\"",
                            rule);
        }
}

static void configure(struct telemetry *t, json_t *settings)
{
        t->has_sinks = false;
        for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
                const struct sink_options options = {
                    .loop = t->timer.loop,
                    .hosts = t->agent->hosts,
                    .log = t->agent->log,
                    .address = setting_string(settings, kinds[i].key, ""),
                    .socket_type = kinds[i].socket_type,
                    .retries_lookup = setting_bool(settings, "retry_failed_connection", true),
                    .failures = &t->figures.sink_failures,
                };

                sink_destroy(t->sinks[i]);
                t->sinks[i] = *options.address != '\0' ? sink_create(&options) : NULL;
                t->has_sinks |= t->sinks[i] != NULL;
        }
        warn_of_rules(t->agent->log, json_object_get(settings, "prefix_filter"));
        json_decref(t->settings);
        t->settings = json_incref(settings);
}

static void on_tick(uv_timer_t *timer)
{
        struct telemetry *t = timer->data;
        json_t *settings = json_object_get(t->agent->config->merged, "telemetry");
        const bool is_unchanged = settings == t->settings || json_equal(settings, t->settings);

        if (t->agent->server != NULL)
                sample_followers(t);
        if (t->agent->runtime != NULL)
                sample_dns(t);
        if (!is_unchanged)
                configure(t, settings);
        // A new sink, name or filter starts from this reading, not with all that was ever counted.
        take_reading(t, is_unchanged);
}

int telemetry_start(struct agent *agent, char *error, size_t error_size)
{
        struct telemetry *t = calloc(1, sizeof(*t));

        if (t == NULL) {
                snprintf(error, error_size, "out of memory");
                return -ENOMEM;
        }
        t->agent = agent;
        (void)gethostname(t->hostname, sizeof(t->hostname) - 1);
        uv_timer_init(&agent->loop, &t->timer);
        t->timer.data = agent->telemetry = t;
        configure(t, json_object_get(agent->config->merged, "telemetry"));
        return uv_timer_start(&t->timer, on_tick, 0, TICK_MS);
}

static void free_telemetry(uv_handle_t *timer)
{
        struct telemetry *t = timer->data;

        free(t->sent.metrics);
        free(t);
}

void telemetry_stop(struct agent *agent)
{
        struct telemetry *t = agent->telemetry;

        if (t == NULL)
                return;
        if (t->has_sinks)
                on_tick(&t->timer);
        configure(t, NULL);
        agent->telemetry = NULL;
        uv_close((uv_handle_t *)&t->timer, free_telemetry);
}

const struct telemetry_metrics *telemetry_metrics(const struct agent *agent)
{
        static const struct telemetry_metrics none;

        return agent->telemetry != NULL ? &agent->telemetry->figures : &none;
}
