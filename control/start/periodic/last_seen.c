#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "control/agent/agent.h"
#include "control/base/json/json_file.h"
#include "control/base/text/duration.h"
#include "control/config/settings.h"
#include "control/start/periodic/periodic.h"
#include "lictor/units.h"
#include "raft/files/files.h"

// server_rejoin_age_max: a server notes every hour that it runs, and does not come back with state
// that is older than the limit.

#define KEY            "server_rejoin_age_max"
#define HOUR_NS        (3600 * NS_PER_S)
#define AGE_DEFAULT_NS (168 * HOUR_NS)

struct last_seen {
        char path[PATH_MAX];
        int result; // of the last write
};

static bool is_older(const char *path, int64_t age_ns)
{
        const json_t *seen;
        json_t *metadata;
        bool older;

        json_file_read(path, &metadata, NULL);
        seen = json_object_get(metadata, "last_seen_unix");
        older = json_is_integer(seen) && json_integer_value(seen) < time(NULL) - age_ns / NS_PER_S;
        json_decref(metadata);
        return older;
}

static int init(void *state, const struct agent *agent, char *error, size_t error_size)
{
        const struct config *config = agent->config;
        int64_t age_ns = setting_duration_ns(config->merged, KEY, AGE_DEFAULT_NS);
        struct last_seen *last_seen = state;
        char age[DURATION_TEXT_MAX];

        if (!config->server || config->dev_mode || *config->data_dir == '\0')
                return 0;
        snprintf(last_seen->path, sizeof(last_seen->path), "%s/server_metadata.json",
                 config->data_dir);
        if (!is_older(last_seen->path, age_ns))
                return 1;
        // Servers of earlier releases came back at any age, so the default only warns.
        if (setting_get(config->merged, KEY) == NULL) {
                log_warn(agent->log, "agent",
                         "this server has been offline for more than %s; set " KEY
                         " to refuse such a start",
                         duration_format(age_ns, age));
                return 1;
        }
        snprintf(error, error_size,
                 "refusing to rejoin cluster because server has been offline for more than the "
                 "configured " KEY " (%s) - consider wiping your data dir",
                 duration_format(age_ns, age));
        return -ESTALE;
}

static void write_time(void *state)
{
        struct last_seen *last_seen = state;
        char text[48];

        snprintf(text, sizeof(text), "{\"last_seen_unix\":%lld}", (long long)time(NULL));
        last_seen->result =
            raft_files_replace(&raft_posix_files, last_seen->path, text, strlen(text));
}

static void log_failure(void *state, struct agent *agent)
{
        const struct last_seen *last_seen = state;

        if (last_seen->result < 0)
                log_error(agent->log, "agent", "cannot write %s: %s", last_seen->path,
                          strerror(-last_seen->result));
}

const struct periodic_job_kind periodic_job_last_seen = {.interval_ms = HOUR_NS / 1000000,
                                                         .state_size = sizeof(struct last_seen),
                                                         .init = init,
                                                         .work = write_time,
                                                         .done = log_failure};
