#include "control/start/metrics/telemetry/naming.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/config/settings.h"

#define CONSUL    "consul."
#define NAME_SIZE 256u

// The longest rule decides; of two equal ones that which blocks.
static bool passes(const json_t *telemetry, const char *name)
{
        const json_t *rules = json_object_get(telemetry, "prefix_filter");
        bool is_allowed = setting_bool(telemetry, "filter_default", true);
        size_t longest = 0;

        for (size_t i = 0; i < json_array_size(rules); i++) {
                const char *rule = json_string_value(json_array_get(rules, i));
                const size_t length =
                    rule != NULL && (*rule == '+' || *rule == '-') ? strlen(rule) : 0;

                if (length == 0 || length < longest || strncmp(name, rule + 1, length - 1) != 0)
                        continue;
                is_allowed = *rule == '+' && (length > longest || is_allowed);
                longest = length;
        }
        return is_allowed;
}

static void rename_metric(struct metric *metric, const char *prefix, char name[NAME_SIZE])
{
        const bool is_consuls = strncmp(metric->name, CONSUL, strlen(CONSUL)) == 0;

        if (is_consuls)
                snprintf(name, NAME_SIZE, "%.128s%s%s", prefix, *prefix != '\0' ? "." : "",
                         metric->name + strlen(CONSUL));
        else
                snprintf(name, NAME_SIZE, "%s", metric->name);
        metric->prefix_length = is_consuls ? strlen(name) - strlen(metric->name + strlen(CONSUL))
                                           : strcspn(name, ".") + 1;
        metric->name = name;
        if (!metric->has_labels_in_name)
                return;
        for (unsigned i = 0; i < metric->label_count; i++) {
                const struct metric_label label = metric->labels[i];

                snprintf(name + strlen(name), NAME_SIZE - strlen(name), ".%s", label.value);
        }
        metric->label_count = 0;
}

struct metric *metrics_name(const json_t *telemetry, const struct metric metrics[], size_t *count)
{
        const char *prefix = setting_string(telemetry, "metrics_prefix", "consul");
        struct metric *named = malloc((*count + 1) * (sizeof(*named) + NAME_SIZE));
        size_t kept = 0;

        if (named == NULL)
                return NULL;
        for (size_t i = 0; i < *count; i++) {
                char *name = (char *)&named[*count] + kept * NAME_SIZE;

                named[kept] = metrics[i];
                rename_metric(&named[kept], prefix, name);
                kept += passes(telemetry, name);
        }
        qsort(named, kept, sizeof(*named), metric_order);
        *count = kept;
        return named;
}
