#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/config/internal.h"
#include "lictor/bytes.h"

// Values of settings that have no effect here, checked as Consul 1.16 does: a file must be valid
// for both or for neither.

static bool is_one_of(const char *text, const char *const list[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                if (strcmp(text, list[i]) == 0)
                        return true;
        }
        return false;
}

static int check_logstore(struct build *build)
{
        static const char *const backends[] = {"boltdb", "wal"};
        const json_t *merged = build->merged;
        int64_t segment = setting_int(merged, "raft_logstore.wal.segment_size_mb", 64);

        if (!build->config->server)
                return 0;
        if (!is_one_of(setting_string(merged, "raft_logstore.backend", "boltdb"), backends,
                       ARRAY_LEN(backends)))
                return lines_add(&build->errors,
                                 "raft_logstore.backend must be one of 'boltdb' or 'wal'");
        if (segment < 1 || segment > 1024)
                return lines_add(&build->errors, "raft_logstore.wal.segment_size_mb cannot be %s",
                                 segment < 1 ? "less than 1MB" : "greater than 1024 (1GiB)");
        return 0;
}

int build_features(struct build *build)
{
        return check_logstore(build);
}
