#include "control/base/log/log_entry.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/json/json_writer.h"
#include "lictor/bytes.h"

static const char *const level_names[] = {
    [LOG_LEVEL_TRACE] = "TRACE", [LOG_LEVEL_DEBUG] = "DEBUG", [LOG_LEVEL_INFO] = "INFO",
    [LOG_LEVEL_WARN] = "WARN",   [LOG_LEVEL_ERROR] = "ERROR",
};

int log_level_parse(const char *text, enum log_level *out)
{
        for (size_t i = 0; i < ARRAY_LEN(level_names); i++) {
                if (strcasecmp(text, level_names[i]) == 0) {
                        *out = (enum log_level)i;
                        return 0;
                }
        }
        if (strcasecmp(text, "err") == 0) {
                *out = LOG_LEVEL_ERROR;
                return 0;
        }
        return -EINVAL;
}

static void format_time(const struct timespec *time, char out[static 40])
{
        struct tm utc;
        char seconds[24];

        gmtime_r(&time->tv_sec, &utc);
        strftime(seconds, sizeof(seconds), "%Y-%m-%dT%H:%M:%S", &utc);
        snprintf(out, 40, "%s.%03ldZ", seconds, time->tv_nsec / 1000000);
}

static char *format_json(const struct log_entry *entry, const char *time_text)
{
        struct json_writer w;
        size_t len = 0;
        char *text, *line = NULL;

        json_writer_init(&w, false);
        json_writer_begin_object(&w);
        json_writer_put_string(&w, "@level", level_names[entry->level]);
        json_writer_put_string(&w, "@module", entry->module);
        json_writer_put_string(&w, "@timestamp", time_text);
        json_writer_put_string(&w, "@message", entry->message);
        json_writer_end_object(&w);
        text = json_writer_take(&w, &len);
        if (text != NULL && asprintf(&line, "%s\n", text) < 0)
                line = NULL;
        free(text);
        return line;
}

char *log_entry_line(const struct log_entry *entry, bool json)
{
        const char *level = level_names[entry->level];
        char time_text[40], *line;

        if (entry->module == NULL)
                return strdup(entry->message);
        format_time(&entry->time, time_text);
        if (json)
                return format_json(entry, time_text);
        if (asprintf(&line, "%s [%s]%s %s: %s\n", time_text, level, strlen(level) < 5 ? " " : "",
                     entry->module, entry->message) < 0)
                return NULL;
        return line;
}
