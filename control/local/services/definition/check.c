#include "control/base/bytes/ascii.h"
#include "control/base/text/service_rules.h"
#include "control/local/probes/probes.h"
#include "control/local/services/definition/definition.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#define OBSTACLE_SIZE 256

#define refuse(refusal, code, ...)                                                                 \
        ((refusal)->status = (code),                                                               \
         error_set((refusal)->text, sizeof((refusal)->text), __VA_ARGS__))

static bool is_set(const json_t *definition, const char *name)
{
        return json_text(definition, name)[0] != '\0';
}

// Checks the rules for all kinds of checks. returns  Consul's error, or NULL.
static const char *find_contradiction(const json_t *definition)
{
        bool is_alias = definition_is_alias(definition);
        bool has_target = definition_has_target(definition);
        json_int_t interval = json_schema_int(definition, "Interval");
        json_int_t ttl = json_schema_int(definition, "TTL");
        json_int_t failures_before_warning = json_schema_int(definition, "FailuresBeforeWarning");
        json_int_t failures_before_critical = json_schema_int(definition, "FailuresBeforeCritical");

        if (interval > 0 && ttl > 0)
                return "Interval and TTL cannot both be specified";
        if (has_target && interval <= 0)
                return "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService "
                       "checks";
        if (is_alias && (has_target || interval > 0))
                return "Interval cannot be set for Alias checks";
        if (is_alias && ttl > 0)
                return "TTL must be not be set for Alias checks";
        if (!has_target && !is_alias && ttl <= 0)
                return "TTL must be > 0 for TTL checks";
        if (failures_before_warning > failures_before_critical)
                return "FailuresBeforeWarning can't be higher than FailuresBeforeCritical";
        if (json_schema_int(definition, "OutputMaxSize") < 0)
                return "MaxOutputMaxSize must be positive";
        return NULL;
}

// returns  why this agent cannot run a check, perhaps in text, or NULL.
static const char *find_obstacle(const json_t *definition, const struct probes *probes,
                                 char text[OBSTACLE_SIZE])
{
        const char *prober = json_text(definition, "Prober");
        struct check_spec spec;

        if (prober[0] == '\0' && definition_upkeep(definition) != DEFINITION_RUN)
                return NULL;
        definition_check_spec(definition, &spec);
        if (!spec.by_dataplane && prober[0] != '\0' && strcmp(prober, "agent") != 0)
                return "Prober must be \"agent\" or \"dataplane\"";
        if (spec.by_dataplane &&
            (spec.use_tls ||
             (spec.kind != CHECK_ICMP && spec.kind != CHECK_TCP && spec.kind != CHECK_UDP)))
                return "Prober \"dataplane\" is only for ICMP, TCP and UDP checks, without TLS";
        if (probes_wanted(probes, &spec))
                return probes_admit(probes, &spec, text, OBSTACLE_SIZE) < 0 ? text : NULL;
        return check_kind_missing(spec.kind);
}

static int check_kind(const json_t *definition, const struct definition_rules *rules,
                      bool names_sidecar, struct local_result *refusal)
{
        const char *contradiction = find_contradiction(definition), *missing;
        const char *invalid = names_sidecar ? "Invalid check in sidecar_service" : "Invalid check";
        char text[OBSTACLE_SIZE];

        if (contradiction != NULL)
                return refuse(refusal, 400, "%s: %s", invalid, contradiction);
        if (definition_is_script(definition) && !rules->scripts_enabled) {
                if (rules->source == DEFINITION_REMOTE)
                        return refuse(refusal, 500,
                                      "Scripts are disabled on this agent from remote calls; to "
                                      "enable, configure 'enable_script_checks' to true");
                return refuse(refusal, 500,
                              "Scripts are disabled on this agent; to enable, configure "
                              "'enable_script_checks' or 'enable_local_script_checks' to true");
        }
        missing = find_obstacle(definition, rules->probes, text);
        return missing != NULL ? refuse(refusal, 400, "%s: %s", invalid, missing) : 0;
}

static bool is_known_status(const char *status)
{
        return status[0] == '\0' || strcmp(status, "passing") == 0 ||
               strcmp(status, "warning") == 0 || strcmp(status, "critical") == 0;
}

int definition_check_check(const json_t *definition, const struct definition_rules *rules,
                           struct local_result *refusal)
{
        if (!is_set(definition, "Name"))
                return refuse(refusal, 400, "Missing check name");
        if (!is_known_status(json_text(definition, "Status")))
                return refuse(refusal, 400, "Bad check status");
        return check_kind(definition, rules, false, refusal);
}

static int check_meta(const json_t *definition, bool is_sidecar, struct local_result *refusal)
{
        const char *invalid = is_sidecar ? "Invalid SidecarService" : "Invalid Service Meta";
        const json_t *meta = json_object_get(definition, "Meta");
        const char *key;
        json_t *value;

        if (json_object_size(meta) > META_PAIRS_MAX)
                return refuse(refusal, 400, "%s: " META_TOO_MANY, invalid);
        json_object_foreach((json_t *)(uintptr_t)meta, key, value)
        {
                const char *fault =
                    meta_fault(json_text(definition, "Kind"), key, json_string_value(value));

                if (fault != NULL)
                        return refuse(refusal, 400,
                                      "%s: Couldn't load metadata pair ('%.40s', '%.40s'): %s",
                                      invalid, key, json_string_value(value), fault);
        }
        return 0;
}

static int check_weights(const json_t *weights, struct local_result *refusal)
{
        json_int_t passing = json_schema_int(weights, "Passing");
        json_int_t warning = json_schema_int(weights, "Warning");
        const char *fault = weights_fault(passing, warning);

        if (weights == NULL || fault == NULL)
                return 0;
        return refuse(refusal, 400, "Invalid Weights: %s", fault);
}

static bool is_any_address(const char *address)
{
        return strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0 ||
               strcmp(address, "[::]") == 0;
}

// Whether an address is of the family that its tag names.
static bool is_of_family(const char *address, int family)
{
        uint8_t bytes[16];

        return inet_pton(family, address, bytes) == 1;
}

static int check_tagged_addresses(const json_t *addresses, struct local_result *refusal)
{
        static const struct {
                const char *key;
                int family;
        } promises[] = {{"lan_ipv4", AF_INET}, {"wan_ipv4", AF_INET}, {"lan_ipv6", AF_INET6}};

        for (size_t i = 0; i < sizeof(promises) / sizeof(promises[0]); i++) {
                const json_t *address = json_object_get(addresses, promises[i].key);

                if (address != NULL &&
                    !is_of_family(json_text(address, "Address"), promises[i].family))
                        return refuse(refusal, 500,
                                      "Service tagged address \"%s\" must be a valid %s address",
                                      promises[i].key,
                                      promises[i].family == AF_INET ? "ipv4" : "ipv6");
        }
        return 0;
}

static int check_one_of_service(const json_t *check, const struct definition_rules *rules,
                                const char *service, bool is_sidecar, struct local_result *refusal)
{
        const bool in_file = rules->source == DEFINITION_FILE;
        struct local_result problem = {0};

        if (check_kind(check, rules, is_sidecar && !in_file, &problem) < 0 && in_file)
                return refuse(refusal, problem.status,
                              "Failed to validate checks for service \"%.80s\": %.380s", service,
                              problem.text);
        if (problem.status != 0) {
                *refusal = problem;
                return -EINVAL;
        }
        if (!is_known_status(json_text(check, "Status")))
                return refuse(refusal, 400,
                              "Status for checks must 'passing', 'warning', 'critical'");
        return 0;
}

static int check_service(const json_t *definition, const struct definition_rules *rules,
                         bool is_sidecar, struct local_result *refusal)
{
        const json_t *single = json_object_get(definition, "Check");
        const char *name = json_text(definition, "Name");
        const json_t *check;
        size_t i;

        if (!is_set(definition, "Name"))
                return refuse(refusal, 400, "%s",
                              rules->source == DEFINITION_FILE ? "Service name missing"
                                                               : "Missing service name");
        if (json_schema_int(definition, "Port") > INT32_MAX ||
            json_schema_int(definition, "Port") < INT32_MIN)
                return refuse(refusal, 400,
                              "Request decode failed: json: cannot unmarshal number "
                              "into field Port of type int");
        if (is_any_address(json_text(definition, "Address")))
                return refuse(refusal, 400, "Invalid service address");
        if (check_weights(json_object_get(definition, "Weights"), refusal) < 0 ||
            check_meta(definition, is_sidecar, refusal) < 0)
                return -EINVAL;
        if (json_object_size(single) > 0 &&
            check_one_of_service(single, rules, name, is_sidecar, refusal) < 0)
                return -EINVAL;
        json_array_foreach(json_object_get(definition, "Checks"), i, check)
        {
                if (check_one_of_service(check, rules, name, is_sidecar, refusal) < 0)
                        return -EINVAL;
        }
        return check_tagged_addresses(json_object_get(definition, "TaggedAddresses"), refusal);
}

int definition_check_service(const json_t *definition, const struct definition_rules *rules,
                             struct local_result *refusal)
{
        return check_service(definition, rules, false, refusal);
}

int definition_check_sidecar(const json_t *definition, const struct definition_rules *rules,
                             struct local_result *refusal)
{
        return check_service(definition, rules, true, refusal);
}

// @service  the check's, or NULL. Both are spelled as in files.
static int check_in_file(const json_t *service, const json_t *check, char *error, size_t error_size)
{
        const char *name = json_text(check, "name"), *fault;
        char problem[SCHEMA_ERROR_MAX];
        json_t *definition;

        if (json_object_size(check) == 0 || schema_apply(check_definition_schema, SCHEMA_SNAKE_CASE,
                                                         check, &definition, problem) < 0)
                return 0;
        fault = find_contradiction(definition);
        json_decref(definition);
        if (fault == NULL)
                return 0;
        if (service == NULL)
                return error_set(error, error_size, "check \"%s\": %s", name, fault);
        return error_set(error, error_size, "service \"%s\": check \"%s\": %s",
                         json_text(service, "name"), name, fault);
}

static int check_all_in_file(const json_t *service, const json_t *checks, char *error,
                             size_t error_size)
{
        for (size_t i = 0; i < json_array_size(checks); i++) {
                if (check_in_file(service, json_array_get(checks, i), error, error_size) < 0)
                        return -EINVAL;
        }
        return 0;
}

int definition_check_files(const json_t *services, const json_t *checks, char *error,
                           size_t error_size)
{
        for (size_t i = 0; i < json_array_size(services); i++) {
                const json_t *service = json_array_get(services, i);

                if (check_all_in_file(service, json_object_get(service, "checks"), error,
                                      error_size) < 0 ||
                    check_in_file(service, json_object_get(service, "check"), error, error_size) <
                        0)
                        return -EINVAL;
        }
        return check_all_in_file(NULL, checks, error, error_size);
}
