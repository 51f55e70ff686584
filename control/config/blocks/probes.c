#include "control/config/internal.h"

#define RATE_MAX           10000000
#define BACKOFF_DEFAULT_NS INT64_C(10000000000)
#define BACKOFF_MAX_MS     86400000

static int set_rate(struct build *build, const char *key, int64_t fallback, uint32_t *out)
{
        const int64_t rate = setting_int(build->merged, key, fallback);

        if (rate < 1 || rate > RATE_MAX)
                return lines_add(&build->errors, "%s cannot be %lld. Must be between 1 and %d", key,
                                 (long long)rate, RATE_MAX);
        *out = (uint32_t)rate;
        return 0;
}

static int set_allowed(struct build *build, struct config_probes *probes)
{
        static const char key[] = "dataplane.probes.allowed_prefixes";
        const json_t *list = setting_get(build->merged, key);

        if (json_array_size(list) > CONFIG_PROBE_PREFIX_MAX)
                return lines_add(&build->errors, "%s: at most %u are supported", key,
                                 CONFIG_PROBE_PREFIX_MAX);
        probes->has_allowed = json_is_array(list);
        probes->allowed_count = json_array_size(list);
        for (size_t i = 0; i < probes->allowed_count; i++) {
                const char *text = json_string_value(json_array_get(list, i));

                if (!cidr_read(text, &probes->allowed[i]))
                        return lines_add(
                            &build->errors,
                            "%s[%zu]: invalid prefix: \"%s\"; write it as \"10.0.0.0/8\"", key, i,
                            text);
        }
        return 0;
}

int build_probes(struct build *build)
{
        struct config_probes *probes = &build->config->probes;
        const int64_t backoff_ms =
            setting_duration_ns(build->merged, "dataplane.probes.max_backoff", BACKOFF_DEFAULT_NS) /
            1000000;
        int ret = set_allowed(build, probes);

        if (ret == 0)
                ret = set_rate(build, "dataplane.probes.rate", 200000, &probes->rate);
        if (ret == 0)
                ret = set_rate(build, "dataplane.probes.target_rate", 1000, &probes->target_rate);
        if (ret == 0 && (backoff_ms < 0 || backoff_ms > BACKOFF_MAX_MS))
                ret = lines_add(&build->errors,
                                "dataplane.probes.max_backoff must be between 0s and 24h");
        probes->max_backoff_ms = (uint32_t)backoff_ms;
        return ret;
}
