#include "control/config/query_time.h"

#include "control/config/config.h"
#include "control/config/settings.h"
#include "lictor/units.h"

#define DEFAULT_NS (300000 * NS_PER_MS)
#define MAX_NS     (600000 * NS_PER_MS)

static int64_t positive_ns(const struct config *config, const char *key, int64_t fallback_ns)
{
        int64_t ns = setting_duration_ns(config->merged, key, 0);

        return ns > 0 ? ns : fallback_ns;
}

uint64_t query_time_ms(const struct config *config, int64_t asked_ns)
{
        int64_t max_ns = positive_ns(config, "max_query_time", MAX_NS);
        int64_t ns =
            asked_ns > 0 ? asked_ns : positive_ns(config, "default_query_time", DEFAULT_NS);

        return (uint64_t)((ns < max_ns ? ns : max_ns) / NS_PER_MS);
}
