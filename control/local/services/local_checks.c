#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/local/services/local_edges.h"
#include "control/local/services/local_internal.h"

static void on_result(void *arg, void *owner, enum check_health health, const char *output)
{
        struct local_state *local = arg;
        struct local_check_entry *entry = owner;

        local->now_ms = uv_now(local->options.loop);
        local_note_state(local, entry, check_health_text(health), output, NULL, NULL);
}

static void on_edge(void *arg, void *owner, enum check_health health, const char *output,
                    uint64_t stamp_ns)
{
        local_report_edge(arg, owner, health, output, stamp_ns);
}

static void stop_running(struct local_check_entry *entry)
{
        check_stop(entry->runner);
        probes_stop(entry->probe);
        entry->runner = NULL;
        entry->probe = NULL;
}

int local_checks_open(struct local_state *local)
{
        const struct check_engine_options options = {
            .loop = local->options.loop,
            .hosts = local->options.hosts,
            .log = local->options.log,
            .on_result = on_result,
            .arg = local,
            .seed = uv_hrtime() ^ (uint64_t)(uintptr_t)local,
            .tls = local->options.check_tls,
            .tls_server_name = local->options.check_server_name,
        };

        return check_engine_create(&local->engine, &options);
}

void local_checks_close(struct local_state *local)
{
        for (size_t i = 0; i < local->check_count; i++)
                stop_running(local->checks[i]);
        check_engine_destroy(local->engine);
        local->engine = NULL;
}

// The smaller of the agent's and the check's own limit.
static size_t output_max(const struct local_state *local, const json_t *definition)
{
        json_int_t own = json_schema_int(definition, "OutputMaxSize");

        return own > 0 && (size_t)own < local->output_max ? (size_t)own : local->output_max;
}

void local_start_check(struct local_state *local, struct local_check_entry *entry)
{
        struct check_spec spec;
        int ret;

        entry->output_max = output_max(local, entry->definition);
        switch (definition_upkeep(entry->definition)) {
        case DEFINITION_RUN:
                definition_check_spec(entry->definition, &spec);
                spec.output_max = entry->output_max;
                if (probes_wanted(local->options.probes, &spec)) {
                        const struct probe_listener listener = {on_edge, local, entry};

                        entry->probe = probes_start(local->options.probes, &spec, &listener);
                        break;
                }
                ret = check_start(local->engine, &spec, entry, &entry->runner);
                if (ret < 0)
                        log_error(local->options.log, "agent",
                                  "cannot run check: check=%s error=\"%s\"", spec.id,
                                  strerror(-ret));
                break;
        case DEFINITION_ALIAS:
                local_start_alias(local, entry);
                break;
        case DEFINITION_TTL:
        case DEFINITION_NONE:
                break;
        }
}

void local_stop_check(struct local_state *local, struct local_check_entry *entry)
{
        stop_running(entry);
        local_stop_alias(local, entry);
}
