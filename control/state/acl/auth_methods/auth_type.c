#include <errno.h>
#include <gnutls/x509.h>
#include <stdarg.h>
#include <stdio.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/base/filter/filter.h"
#include "control/base/text/strconv.h"
#include "control/state/acl/auth_methods/auth_internal.h"

bool auth_invalid(struct error *error, const char *format, ...)
{
        va_list args;

        va_start(args, format);
        vsnprintf(error->text, sizeof(error->text), format, args);
        va_end(args);
        return false;
}

enum auth_step auth_ask(struct auth_attempt *attempt, size_t n, json_t *take_request,
                        const char *context, const char **body)
{
        const json_t *reply = json_array_get(attempt->replies, n);
        int status = (int)json_schema_int(reply, "Status");

        *body = json_text(reply, "Body");
        if (take_request == NULL)
                return auth_refuse(attempt, "%s: the request cannot be made", context);
        if (reply == NULL) {
                attempt->request = take_request;
                return AUTH_ASKS;
        }
        json_decref(take_request);
        if (status == 0)
                return auth_refuse(attempt, "%s: %s", context, *body);
        return status / 100 == 2 ? AUTH_ACCEPTED
                                 : auth_refuse(attempt, "%s: received error code %d: %.512s",
                                               context, status, *body);
}

bool auth_contains(const json_t *text_or_list, const char *text)
{
        size_t count = json_is_array(text_or_list) ? json_array_size(text_or_list) : 1;

        for (size_t i = 0; i < count; i++) {
                const char *item = json_string_value(
                    json_is_array(text_or_list) ? json_array_get(text_or_list, i) : text_or_list);

                if (item != NULL && strcmp(item, text) == 0)
                        return true;
        }
        return false;
}

bool auth_is_ca(const char *pem)
{
        const gnutls_datum_t data = {(unsigned char *)pem, (unsigned)strlen(pem)};
        gnutls_x509_crt_t first;
        bool is_valid;

        if (gnutls_x509_crt_init(&first) < 0)
                return false;
        is_valid = gnutls_x509_crt_import(first, &data, GNUTLS_X509_FMT_PEM) == 0;
        gnutls_x509_crt_deinit(first);
        return is_valid;
}

json_t *auth_url(const char *base, const char *path)
{
        size_t length = strlen(base);

        length -= length > 0 && base[length - 1] == '/';
        return json_sprintf("%s%.*s%s", strstr(base, "://") == NULL ? "https://" : "", (int)length,
                            base, path);
}

const struct auth_type *auth_type_of(const json_t *method)
{
        static const struct auth_type *const types[] = {&auth_jwt, &auth_kubernetes, &auth_aws_iam,
                                                        NULL};
        const struct auth_type *const *type = types;

        while (*type != NULL && strcmp((*type)->name, json_text(method, "Type")) != 0)
                type++;
        return *type;
}

// returns  a new reference: to the list itself, unless all its items are objects.
static json_t *merge_objects(json_t *list)
{
        json_t *merged = json_object();

        for (size_t i = 0; i < json_array_size(list); i++) {
                if (json_object_update(merged, json_array_get(list, i)) < 0) {
                        json_decref(merged);
                        return json_incref(list);
                }
        }
        return merged;
}

// Consul also takes a text for a list of one, a boolean or a number, and a list of maps, as HCL
// gives it, for a map. returns  a new reference.
static json_t *convert_loose(const struct schema_field *schema, const char *name, json_t *value)
{
        const char *text = json_string_value(value);
        int64_t number;
        bool flag;

        for (const struct schema_field *field = schema; field->name != NULL; field++) {
                if (!text_equal_fold(field->name, name))
                        continue;
                if ((field->flags & SCHEMA_MAP) && json_is_array(value))
                        return merge_objects(value);
                if (text == NULL)
                        break;
                if (field->flags & SCHEMA_LIST)
                        return json_pack("[O]", value);
                if (field->type == SCHEMA_BOOL && go_parse_bool(text, &flag))
                        return json_boolean(flag);
                if (field->type == SCHEMA_INT && go_parse_int(text, &number) == NULL)
                        return json_integer(number);
        }
        // Its agents pass JSON's numbers on as floats.
        if (json_is_real(value) && json_real_value(value) > -9e18 && json_real_value(value) < 9e18)
                return json_integer((json_int_t)json_real_value(value));
        return json_incref(value);
}

json_t *auth_config_of(const json_t *method, struct error *error)
{
        const struct auth_type *type = auth_type_of(method);
        char text[SCHEMA_ERROR_MAX];
        json_t *given, *config, *value;
        const char *name;

        if (type == NULL) {
                auth_invalid(error, "no auth method registered with type: %s",
                             json_text(method, "Type"));
                return NULL;
        }
        given = json_object();
        json_object_foreach(json_object_get(method, "Config"), name, value)
        {
                json_object_set_new(given, name, convert_loose(type->schema, name, value));
        }
        if (schema_apply(type->schema, SCHEMA_INVALID_KEYS, given, &config, text) < 0) {
                auth_invalid(error, "error decoding config: %s", text);
                config = NULL;
        }
        json_decref(given);
        return config;
}

bool auth_method_check(const json_t *method, struct error *error)
{
        const struct auth_type *type = auth_type_of(method);
        json_t *config = auth_config_of(method, error);
        bool is_valid = type != NULL && config != NULL && type->check(config, error);

        json_decref(config);
        return is_valid;
}

json_t *auth_complete_fields(const json_t *method, const json_t *fields, const char *value)
{
        const struct auth_type *type = auth_type_of(method);
        struct error error;
        json_t *config = auth_config_of(method, &error);
        json_t *all = type != NULL ? type->variables(config, value) : NULL;

        json_object_update_recursive(all, (json_t *)fields);
        json_decref(config);
        return all;
}

int auth_selects_within(const json_t *method, const char *selector, const json_t *fields,
                        struct pattern_budget *budget, struct error *error)
{
        const struct auth_type *type = auth_type_of(method);
        struct filter *filter;
        int matches;

        if (type == NULL)
                return error_set(error->text, sizeof(error->text), "unknown type of auth method");
        if (*selector == '\0')
                return 1;
        if (filter_compile_within(selector, type->selectors, budget, &filter, error->text) < 0)
                return budget->compile_steps == 0 ? -E2BIG : -EINVAL;
        matches = filter_matches(filter, fields);
        if (filter_failure(filter) != NULL) {
                error_set(error->text, sizeof(error->text), "%s", filter_failure(filter));
                matches = -E2BIG;
        }
        filter_destroy(filter);
        return matches;
}

int auth_selects(const json_t *method, const char *selector, const json_t *fields,
                 struct error *error)
{
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_REQUEST_STEPS);

        return auth_selects_within(method, selector, fields, &budget, error);
}

// "group.name" or "name", with blanks around it. returns  NULL for an unknown one.
static const char *find_variable(const json_t *fields, const char *name, const char *end)
{
        const char *dot;

        name += strspn(name, " \t");
        while (end > name && text_is_space(end[-1]))
                end--;
        dot = memchr(name, '.', (size_t)(end - name));
        if (dot != NULL) {
                fields = json_object_getn(fields, name, (size_t)(dot - name));
                name = dot + 1;
        }
        return json_string_value(json_object_getn(fields, name, (size_t)(end - name)));
}

const char *auth_interpolate(const char *text, const json_t *fields, bool lower_case,
                             struct arena *arena, struct error *error)
{
        struct byte_buffer out = BYTE_BUFFER_INIT;
        const char *start = text, *mark, *result = NULL;

        while ((mark = strstr(text, "${")) != NULL && out.len < AUTH_BEARER_MAX) {
                const char *end = strchr(mark, '}');
                const char *value = end != NULL ? find_variable(fields, mark + 2, end) : NULL;

                if (end == NULL)
                        auth_invalid(error,
                                     "parse error at 1:%zu: expected %s but found end of string",
                                     strlen(start) + 1, mark[2] == '\0' ? "expression" : "\"}\"");
                else if (value == NULL)
                        auth_invalid(error, "1:%td: unknown variable accessed: %.*s",
                                     mark - start + 3, (int)(end - mark - 2), mark + 2);
                if (value == NULL)
                        break;
                byte_buffer_append(&out, text, (size_t)(mark - text));
                for (; *value != '\0'; value++) {
                        uint8_t byte =
                            lower_case ? text_lower_byte((uint8_t)*value) : (uint8_t)*value;

                        byte_buffer_append(&out, &byte, 1);
                }
                text = end + 1;
        }
        if (out.len >= AUTH_BEARER_MAX)
                auth_invalid(error, "the result is too long");
        byte_buffer_append(&out, text, strlen(text) + 1);
        if (mark == NULL)
                result = arena_text(arena, out.bytes, out.len);
        byte_buffer_fini(&out);
        return result;
}
