#include <math.h>
#include <stdarg.h>
#include <string.h>

#include "control/base/text/duration.h"
#include "control/cli/capture/terminal.h"
#include "control/cli/capture/top.h"
#include "control/config/settings.h"

#define LINE_SIZE 1200u
#define BAR       "##########"
#define MIB       1048576.0

enum style { PLAIN = 0, BOLD = 1, HEADING = 7, ALARM = 31 }; // SGR parameters

// Every line passes here, where it is made printable and cut to the screen.
__attribute__((format(printf, 3, 4))) static void line(struct top_screen *s, enum style style,
                                                       const char *format, ...)
{
        const int width = (int)s->columns - 1;
        char text[LINE_SIZE], safe[LINE_SIZE];
        va_list arguments;

        va_start(arguments, format);
        // NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): va_start is right above
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        terminal_safe(text, safe, sizeof(safe));
        s->row++;
        if (s->rows == 0)
                fprintf(s->file, "%s\n", safe);
        else if (s->row <= s->rows)
                fprintf(s->file, "\033[%uH\033[%dm%-*.*s\033[m\033[K", s->row, style,
                        style == HEADING ? width : 0, width, safe);
}

static double number(const json_t *object, const char *path)
{
        return json_number_value(setting_get(object, path));
}

static const char *string(const json_t *object, const char *path)
{
        const char *text = json_string_value(setting_get(object, path));

        return text != NULL ? text : "";
}

struct rate {
        char text[24];
};

static struct rate rate(const json_t *object, const char *path)
{
        const double value = number(object, path);
        struct rate out;

        if (value >= 1e6)
                snprintf(out.text, sizeof(out.text), "%.2fM", value / 1e6);
        else if (value >= 1e4)
                snprintf(out.text, sizeof(out.text), "%.1fk", value / 1e3);
        else
                snprintf(out.text, sizeof(out.text), "%.*f", value > 0 && value < 0.95, value);
        return out;
}

static void draw_breakdown(struct top_screen *s, enum style style, const char *title, json_t *rates)
{
        char text[LINE_SIZE] = "none";
        size_t length = 0;

        for (void *it = json_object_iter(rates); it != NULL && length < sizeof(text);
             it = json_object_iter_next(rates, it)) {
                const char *key = json_object_iter_key(it);

                length += (size_t)snprintf(text + length, sizeof(text) - length, "%s%s/s %s",
                                           length > 0 ? ", " : "", rate(rates, key).text, key);
        }
        line(s, length > 0 ? style : PLAIN, "%-7s %s", title, text);
}

static void draw_traffic(struct top_screen *s, const json_t *report)
{
        const json_t *total = json_object_get(report, "Total"),
                     *ports = json_object_get(report, "Ports");

        line(s, PLAIN, "UDP     %s/s received, %s/s answered, %s/s by the slow path",
             rate(total, "Received").text, rate(total, "Answered").text, rate(total, "Slow").text);
        draw_breakdown(s, PLAIN, "Rcodes", json_object_get(total, "Rcodes"));
        draw_breakdown(s, ALARM, "Drops", json_object_get(total, "Drops"));
        line(s, PLAIN, "TCP     %.0f connected, %.0f answered since the start",
             number(report, "TCP.Connections"), number(report, "TCP.Answered"));
        for (size_t i = 0; i < json_array_size(ports); i++) {
                const json_t *port = json_array_get(ports, i);

                if (!json_is_true(json_object_get(port, "Up")))
                        line(s, ALARM, "Port    %s is down. %s", string(port, "Name"),
                             string(port, "Problem"));
        }
}

static void draw_agent(struct top_screen *s, const json_t *report)
{
        const json_t *raft = json_object_get(report, "Raft"),
                     *gossip = json_object_get(report, "Gossip");
        const char *leader = string(raft, "Leader");
        char resident[48] = "";

        if (raft != NULL)
                line(s, *leader != '\0' ? PLAIN : ALARM,
                     "Raft    %s, term %.0f, index %.0f, %.0f to apply, led by %s",
                     string(raft, "State"), number(raft, "Term"), number(raft, "CommitIndex"),
                     number(raft, "CommitIndex") - number(raft, "AppliedIndex"),
                     *leader != '\0' ? leader : "nobody");
        if (json_object_get(report, "CatalogAgeMilliseconds") != NULL)
                line(s, PLAIN, "Catalog a copy, at most %.1f s old",
                     number(report, "CatalogAgeMilliseconds") / 1000);
        if (gossip != NULL)
                line(s, number(gossip, "Failed") > 0 ? ALARM : PLAIN,
                     "Gossip  %.0f known, %.0f failed, %.0f left, health score %.0f",
                     number(gossip, "Members"), number(gossip, "Failed"), number(gossip, "Left"),
                     number(gossip, "HealthScore"));
        // telemetry.prefix_filter may hide the gauge.
        if (json_object_get(report, "ResidentBytes") != NULL)
                snprintf(resident, sizeof(resident), "%.1f MiB resident, ",
                         number(report, "ResidentBytes") / MIB);
        line(s, PLAIN, "Memory  %s%.1f MiB for %.0f names", resident,
             number(report, "Table.MemoryBytes") / MIB, number(report, "Table.Entries"));
}

// How many of a table's rows to show, when it shares the rest of the screen with others.
static size_t rows_for(const struct top_screen *s, const json_t *table, unsigned table_count)
{
        const unsigned used = s->row + 2 * table_count;
        const size_t room = s->rows > used ? (s->rows - used + table_count - 1) / table_count : 1;

        return s->rows == 0 || json_array_size(table) < room ? json_array_size(table) : room;
}

static void draw_workers(struct top_screen *s, const json_t *workers)
{
        const size_t count = rows_for(s, workers, 2);

        line(s, PLAIN, "%s", "");
        line(s, HEADING, "%-26s %8s %8s %7s %7s %5s", "WORKER", "RECV/s", "ANSWER/s", "SLOW/s",
             "DROP/s", "BUSY");
        for (size_t i = 0; i < count; i++) {
                const json_t *w = json_array_get(workers, i);
                const double busy = number(w, "Busy");

                line(s, PLAIN, "%-26s %8s %8s %7s %7s %4.0f%% [%-10.*s]", string(w, "Name"),
                     rate(w, "Received").text, rate(w, "Answered").text, rate(w, "Slow").text,
                     rate(w, "Dropped").text, 100 * busy, (int)lround(10 * busy), BAR);
        }
        if (count < json_array_size(workers))
                line(s, PLAIN, "and %zu more, which -once lists", json_array_size(workers) - count);
}

static void draw_ranking(struct top_screen *s, const char *title, const json_t *rows,
                         unsigned table_count)
{
        const size_t count = rows_for(s, rows, table_count);

        line(s, PLAIN, "%s", "");
        line(s, HEADING, "%8s %6s  %s (sampled)", "QUERY/s", "SHARE", title);
        for (size_t i = 0; i < count; i++) {
                const json_t *row = json_array_get(rows, i);

                line(s, PLAIN, "%8s %5.1f%%  %s", rate(row, "Rate").text,
                     100 * number(row, "Share"), string(row, "Name"));
        }
}

void top_draw(struct top_screen screen, json_t *report, const char *problem)
{
        const uint32_t uptime_s = (uint32_t)setting_int(report, "UptimeSeconds", 0);
        char uptime[DURATION_TEXT_MAX] = "";
        struct top_screen *s = &screen;

        if (uptime_s > 0)
                duration_format(uptime_s * INT64_C(1000000000), uptime);
        line(s, BOLD, "%s, driver %s%s%s%s", string(report, "Node"), string(report, "Driver"),
             uptime_s > 0 ? ", up " : "", uptime, s->rows > 0 ? "    (q quits)" : "");
        if (*problem != '\0')
                line(s, ALARM, "Not current: %s", problem);
        draw_traffic(s, report);
        draw_agent(s, report);
        draw_workers(s, json_object_get(report, "Workers"));
        if (json_object_get(report, "NotSampled") != NULL) {
                line(s, PLAIN, "%s", "");
                line(s, PLAIN, "No names and clients: %s", string(report, "NotSampled"));
        } else {
                draw_ranking(s, "NAME", json_object_get(report, "Names"), 2);
                draw_ranking(s, "CLIENT", json_object_get(report, "Clients"), 1);
        }
        fputs(s->rows > 0 ? "\033[J" : "\n", s->file);
}
