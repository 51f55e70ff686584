#include "control/cluster/ca/ca_settings.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

#define YEAR_S (8760 * S_PER_HOUR)

static bool read_text(const json_t *value, void *out)
{
        *(const char **)out = json_string_value(value);
        return json_is_string(value);
}

static bool read_number(const json_t *value, void *out)
{
        double *number = out;
        char *end = NULL;

        *number = json_is_string(value) ? strtod(json_string_value(value), &end)
                                        : json_number_value(value);
        return end != NULL ? *end == '\0' && isfinite(*number) : json_is_number(value);
}

static bool read_flag(const json_t *value, void *out)
{
        if (json_is_string(value))
                return go_parse_bool(json_string_value(value), out);
        *(bool *)out = json_is_true(value) || json_number_value(value) != 0;
        return json_is_boolean(value) || json_is_number(value);
}

static bool read_duration(const json_t *value, void *out)
{
        int64_t ns = 0;

        if (json_is_number(value) && fabs(json_number_value(value)) < (double)INT64_MAX)
                ns = (int64_t)json_number_value(value);
        else if (!json_is_string(value) || duration_parse(json_string_value(value), &ns) < 0)
                return false;
        *(int64_t *)out = ns / NS_PER_S;
        return true;
}

#define AT(member) offsetof(struct ca_settings, member)

static const struct setting {
        const char *name, *name_in_file;
        bool (*read)(const json_t *value, void *out);
        size_t offset;
} known[] = {
    {"LeafCertTTL", "leaf_cert_ttl", read_duration, AT(leaf_ttl_s)},
    {"IntermediateCertTTL", "intermediate_cert_ttl", read_duration, AT(intermediate_ttl_s)},
    {"RootCertTTL", "root_cert_ttl", read_duration, AT(root_ttl_s)},
    {"CSRMaxPerSecond", "csr_max_per_second", read_number, AT(requests_per_s)},
    {"CSRMaxConcurrent", "csr_max_concurrent", read_number, AT(concurrent_requests)},
    {"PrivateKeyType", "private_key_type", read_text, AT(key_type)},
    {"PrivateKeyBits", "private_key_bits", read_number, AT(key_bits)},
    {"PrivateKey", "private_key", read_text, AT(private_key)},
    {"RootCert", "root_cert", read_text, AT(root_certificate)},
    {"SkipValidate", "skip_validate", read_flag, AT(skips_validation)},
    {"DisableCrossSigning", "disable_cross_signing", read_flag, AT(refuses_cross_signing)},
};

static const struct setting *find(const char *key)
{
        for (size_t i = 0; i < ARRAY_LEN(known); i++) {
                if (strcasecmp(key, known[i].name) == 0 ||
                    strcasecmp(key, known[i].name_in_file) == 0)
                        return &known[i];
        }
        return NULL;
}

static int check_ttls(const struct ca_settings *s, struct error *error)
{
        char first[DURATION_TEXT_MAX], second[DURATION_TEXT_MAX];

        if (s->root_ttl_s < s->intermediate_ttl_s)
                return error_format(error,
                                    "root cert TTL is set and is not greater than intermediate "
                                    "cert ttl. root cert ttl: %s, intermediate cert ttl: %s",
                                    duration_format(s->root_ttl_s * NS_PER_S, first),
                                    duration_format(s->intermediate_ttl_s * NS_PER_S, second));
        if (s->leaf_ttl_s < S_PER_HOUR)
                return error_format(error, "leaf cert TTL must be greater or equal than 1h0m0s");
        if (s->leaf_ttl_s > YEAR_S)
                return error_format(error, "leaf cert TTL must be less than 8760h0m0s");
        if (s->intermediate_ttl_s < 3 * S_PER_HOUR)
                return error_format(error,
                                    "Intermediate Cert TTL must be greater or equal than 3h");
        if (s->intermediate_ttl_s < 3 * s->leaf_ttl_s)
                return error_format(
                    error,
                    "Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>=%s).",
                    duration_format(3 * s->leaf_ttl_s * NS_PER_S, first));
        return 0;
}

static int check_key(const char *type, double bits, struct error *error)
{
        bool is_rsa = strcmp(type, "rsa") == 0;

        if (!is_rsa && strcmp(type, "ec") != 0)
                return error_format(error, "private key type must be either 'ec' or 'rsa'");
        if (is_rsa && bits != 2048 && bits != 4096)
                return error_format(error, "RSA key length must be 2048 or 4096 bits");
        if (!is_rsa && bits != 224 && bits != 256 && bits != 384 && bits != 521)
                return error_format(error,
                                    "EC key length must be one of (224, 256, 384, 521) bits");
        return 0;
}

static int refuse_value(const struct setting *setting, const json_t *value, struct error *error)
{
        char why[160] = "unconvertible type";

        if (setting->read == read_duration && json_is_string(value))
                duration_explain(json_string_value(value), why, sizeof(why));
        return error_format(
            error, "error decoding config: 1 error(s) decoding:\n\n* error decoding '%s': %s",
            setting->name, why);
}

int ca_settings_read(const json_t *config, struct ca_settings *out, struct error *error)
{
        const char *key;
        json_t *value;

        *out = (struct ca_settings){.leaf_ttl_s = 72 * S_PER_HOUR,
                                    .intermediate_ttl_s = YEAR_S,
                                    .root_ttl_s = 10 * YEAR_S,
                                    .requests_per_s = 50,
                                    .key_type = "ec",
                                    .key_bits = 256,
                                    .private_key = "",
                                    .root_certificate = ""};
        json_object_foreach((json_t *)(uintptr_t)config, key, value)
        {
                const struct setting *setting = find(key);

                if (setting != NULL && !json_is_null(value) &&
                    !setting->read(value, (char *)out + setting->offset))
                        return refuse_value(setting, value, error);
        }
        if (*out->private_key == '\0' && *out->root_certificate != '\0')
                return error_format(error, "must provide a private key when providing a root cert");
        if (!out->skips_validation && check_ttls(out, error) < 0)
                return -EINVAL;
        return check_key(out->key_type, out->key_bits, error);
}

bool ca_settings_same_key(const struct ca_settings *a, const struct ca_settings *b)
{
        return strcmp(a->private_key, b->private_key) == 0 &&
               strcmp(a->root_certificate, b->root_certificate) == 0 &&
               strcmp(a->key_type, b->key_type) == 0 && a->key_bits == b->key_bits;
}

json_t *ca_settings_of_file(const json_t *ca_config)
{
        json_t *config = json_pack("{ssssss}", "IntermediateCertTTL", "8760h", "LeafCertTTL", "72h",
                                   "RootCertTTL", "87600h");
        const char *key;
        json_t *value;

        json_object_foreach((json_t *)(uintptr_t)ca_config, key, value)
        {
                const struct setting *setting = find(key);

                json_object_set(config, setting != NULL ? setting->name : key, value);
        }
        return config;
}
