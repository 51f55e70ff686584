#include <stdlib.h>
#include <string.h>

#include "control/cli/capture/top.h"
#include "control/config/settings.h"
#include "lictor/bytes.h"

static double mean_of(const json_t *series)
{
        const size_t count = json_array_size(series);
        double sum = 0;

        for (size_t i = 0; i < count; i++)
                sum += json_number_value(json_array_get(series, i));
        return count > 0 ? sum / (double)count : 0;
}

static void add(json_t *object, const char *key, double amount)
{
        json_object_set_new(object, key,
                            json_real(json_number_value(json_object_get(object, key)) + amount));
}

static json_t *new_rates(void)
{
        return json_pack("{s:f, s:f, s:f, s:f, s:{}, s:{}}", "Received", 0., "Answered", 0., "Slow",
                         0., "Dropped", 0., "Rcodes", "Drops");
}

static void add_rates(json_t *rates, const json_t *worker)
{
        static const char *const plain[] = {"Received", "Answered", "Slow"};
        const char *key;
        json_t *series;

        for (size_t i = 0; i < ARRAY_LEN(plain); i++)
                add(rates, plain[i], mean_of(json_object_get(worker, plain[i])));
        json_object_foreach(json_object_get(worker, "Rcodes"), key, series)
        {
                add(json_object_get(rates, "Rcodes"), key, mean_of(series));
        }
        json_object_foreach(json_object_get(worker, "Drops"), key, series)
        {
                add(json_object_get(rates, "Drops"), key, mean_of(series));
                add(rates, "Dropped", mean_of(series));
        }
}

static void put_workers(json_t *report, const json_t *workers)
{
        json_t *total = new_rates(), *rows = json_array();

        for (size_t i = 0; i < json_array_size(workers); i++) {
                const json_t *worker = json_array_get(workers, i);
                json_t *row = new_rates();

                json_object_set(row, "Name", json_object_get(worker, "Name"));
                add(row, "Busy", mean_of(json_object_get(worker, "Busy")));
                add_rates(row, worker);
                add_rates(total, worker);
                json_array_append_new(rows, row);
        }
        json_object_set_new(report, "Total", total);
        json_object_set_new(report, "Workers", rows);
}

static void put_ranking(json_t *report, const json_t *survey, const char *key)
{
        const double seconds = (double)setting_int(survey, "Milliseconds", 0) / 1000;
        const double all = (double)setting_int(survey, "Queries", 0);
        const json_t *entries = json_object_get(survey, key);
        json_t *rows = json_array();

        for (size_t i = 0; seconds > 0 && all > 0 && i < json_array_size(entries); i++) {
                const json_t *entry = json_array_get(entries, i);
                const double queries = (double)setting_int(entry, "Queries", 0);

                json_array_append_new(rows, json_pack("{s:O, s:f, s:f}", "Name",
                                                      json_object_get(entry, "Name"), "Rate",
                                                      queries / seconds, "Share", queries / all));
        }
        json_object_set_new(report, key, rows);
}

// The agent's statistics are all strings.
static json_int_t statistic(const json_t *stats, const char *path)
{
        const char *text = json_string_value(setting_get(stats, path));

        return text != NULL ? strtoll(text, NULL, 10) : 0;
}

static void put_cluster(json_t *report, const json_t *stats)
{
        if (json_object_get(stats, "raft") != NULL)
                json_object_set_new(report, "Raft",
                                    json_pack("{s:s, s:s, s:I, s:I, s:I}", "State",
                                              setting_string(stats, "raft.state", ""), "Leader",
                                              setting_string(stats, "consul.leader_addr", ""),
                                              "Term", statistic(stats, "raft.term"), "CommitIndex",
                                              statistic(stats, "raft.commit_index"), "AppliedIndex",
                                              statistic(stats, "raft.applied_index")));
        if (json_object_get(stats, "serf_lan") != NULL)
                json_object_set_new(report, "Gossip",
                                    json_pack("{s:I, s:I, s:I, s:I}", "Members",
                                              statistic(stats, "serf_lan.members"), "Failed",
                                              statistic(stats, "serf_lan.failed"), "Left",
                                              statistic(stats, "serf_lan.left"), "HealthScore",
                                              statistic(stats, "serf_lan.health_score")));
}

static void put_gauges(json_t *report, const json_t *gauges)
{
        static const struct {
                const char *name, *key;
        } wanted[] = {
            {"lictor.runtime.resident_bytes", "ResidentBytes"},
            {"lictor.runtime.uptime_seconds", "UptimeSeconds"},
            {"lictor.follower.age_milliseconds", "CatalogAgeMilliseconds"},
        };

        for (size_t i = 0; i < json_array_size(gauges); i++) {
                const json_t *gauge = json_array_get(gauges, i);
                const char *name = json_string_value(json_object_get(gauge, "Name"));

                for (size_t k = 0; name != NULL && k < ARRAY_LEN(wanted); k++)
                        if (strcmp(name, wanted[k].name) == 0)
                                json_object_set(report, wanted[k].key,
                                                json_object_get(gauge, "Value"));
        }
}

json_t *top_report(const struct top_sources *sources)
{
        static const char *const copied[] = {"Now", "Node", "Driver", "Ports", "TCP", "Table"};
        json_t *report = json_object();

        for (size_t i = 0; i < ARRAY_LEN(copied); i++)
                json_object_set(report, copied[i], json_object_get(sources->workers, copied[i]));
        put_workers(report, json_object_get(sources->workers, "Workers"));
        put_cluster(report, json_object_get(sources->self, "Stats"));
        put_gauges(report, json_object_get(sources->metrics, "Gauges"));
        put_ranking(report, sources->survey, "Names");
        put_ranking(report, sources->survey, "Clients");
        if (sources->survey == NULL)
                json_object_set_new(report, "NotSampled", json_string(sources->no_survey));
        return report;
}
