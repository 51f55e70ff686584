#include <stdio.h>
#include <string.h>

#include "control/base/text/uri.h"
#include "control/local/services/local_internal.h"

// Lines of the log about checks and the catalog. Thousands of services that cannot be
// registered have one cause and get one line; a check that changes all the time is named once.

#define FAILURE_INTERVAL_MS 10000u
// Changes closer together than this are a series, of which the first few are told one by one.
#define SETTLE_MS    60000u
#define CHANGES_TOLD 4u
#define OUTPUT_TOLD  200

void local_report_failure(struct local_state *local, const char *what, const char *error)
{
        uint64_t others;

        local->figures.sync_failures++;
        local->failures_told.interval_ms = FAILURE_INTERVAL_MS;
        if (log_limit_allow(&local->failures_told, uv_now(local->options.loop), &others))
                log_warn(local->options.log, "agent", "%s: error=\"%s\" others=%llu", what, error,
                         (unsigned long long)others);
}

// The log would not recognise a password that is cut short.
static const char *shorten(const char *output, char out[OUTPUT_TOLD + 1])
{
        return uri_hide(output, URI_USER_AND_QUERY, out, OUTPUT_TOLD + 1);
}

static enum log_level level_of(const char *status)
{
        return strcmp(status, "passing") == 0 ? LOG_LEVEL_INFO : LOG_LEVEL_WARN;
}

bool local_count_change(struct local_state *local, struct local_check_entry *entry)
{
        local->figures.check_changes++;
        if (local->now_ms >= entry->changes_until_ms && entry->settle.slot == 0)
                entry->changes = 0;
        entry->changes_until_ms = local->now_ms + SETTLE_MS;
        entry->changes++;
        return entry->settle.slot == 0;
}

static void await_settling(struct local_state *local, struct local_check_entry *entry)
{
        timer_heap_set(&local->deadlines, &entry->settle, entry->changes_until_ms);
        local_rearm_timer(local);
}

void local_report_change(struct local_state *local, struct local_check_entry *entry,
                         const char *how, const char *status, const char *output)
{
        const struct log *log = local->options.log;
        const char *id = entry->record->check.id;
        char told[OUTPUT_TOLD + 1];

        if (!local_count_change(local, entry))
                return;
        if (entry->changes <= CHANGES_TOLD) {
                log_write(log, level_of(status), "agent", "Check %s now %s: check=%s output=\"%s\"",
                          how, status, id, shorten(output, told));
                return;
        }
        log_warn(log, "agent",
                 "Check is flapping, no more is logged until it has settled for a minute: check=%s "
                 "output=\"%s\"",
                 id, shorten(output, told));
        await_settling(local, entry);
}

void local_report_settled(struct local_state *local, struct local_check_entry *entry)
{
        const struct catalog_check *check = &entry->record->check;
        char told[OUTPUT_TOLD + 1];

        if (local->now_ms < entry->changes_until_ms)
                await_settling(local, entry);
        else
                log_write(local->options.log, level_of(check->status), "agent",
                          "Check is now %s: check=%s flaps=%u output=\"%s\"", check->status,
                          check->id, entry->changes, shorten(check->output, told));
}

void local_metrics(const struct local_state *local, struct local_metrics *out)
{
        *out = local->figures;
}
