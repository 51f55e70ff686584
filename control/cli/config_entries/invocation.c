#include "control/cli/config_entries/invocation.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_read.h"
#include "control/cli/common/input.h"
#include "control/config/hcl/hcl.h"

int invocation_set(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct invocation *in = context;
        size_t key_len = strcspn(value, "=");

        (void)why;
        if (flag->kind == FLAG_PAIR)
                json_object_update_recursive(
                    in->flags, invocation_own(in, json_pack("{s{s%o}}", flag->name, value, key_len,
                                                            mesh_string(value + key_len +
                                                                        (value[key_len] == '=')))));
        else if (*value == '\0' || (flag->kind == FLAG_BOOL && strcmp(value, "false") == 0))
                json_object_del(in->flags, flag->name);
        else
                json_object_set_new(in->flags, flag->name,
                                    flag->kind == FLAG_BOOL ? json_true()
                                                            : json_string_nocheck(value));
        return 0;
}

int invocation_run(const struct flag_set *set, int argc, char *const argv[],
                   int (*run)(struct invocation *in), int bad_flags)
{
        struct invocation in = {.flags = json_object(), .owned = json_array()};
        int rest = 0;
        enum flags_outcome outcome = flags_parse(set, argc, argv, &in, &rest);
        int status = outcome == FLAGS_HELP ? 0 : bad_flags;

        in.args = argv + rest;
        in.arg_count = argc - rest;
        if (outcome == FLAGS_OK)
                status = run(&in);
        json_decref(in.flags);
        json_decref(in.owned);
        return status;
}

json_t *invocation_own(struct invocation *in, json_t *take_value)
{
        return json_array_append_new(in->owned, take_value) == 0 ? take_value : NULL;
}

static const char *own_text(struct invocation *in, char *take_text)
{
        const char *text = json_string_value(invocation_own(in, json_string_nocheck(take_text)));

        free(take_text);
        return text != NULL ? text : "";
}

const char *invocation_text(struct invocation *in, const char *format, ...)
{
        va_list values;
        char *text;

        va_start(values, format);
        if (vasprintf(&text, format, values) < 0)
                text = NULL;
        va_end(values);
        return own_text(in, text);
}

const char *invocation_escape(struct invocation *in, const char *text)
{
        return own_text(in, client_escape(text));
}

json_t *invocation_fetch(struct invocation *in, struct fetch fetch)
{
        return invocation_own(in, fetch_json(&in->client, &fetch));
}

static json_t *parse(const struct input *input, const char *malformed)
{
        struct hcl_error error;
        size_t at = 0;
        json_t *value;

        while (at < input->length && text_is_space(input->bytes[at]))
                at++;
        if (at < input->length && input->bytes[at] == '{') {
                value = json_read(input->bytes, input->length, JSON_DISABLE_EOF_CHECK, NULL);
                if (value == NULL)
                        invocation_fail("%s invalid JSON", malformed);
                return value;
        }
        value = hcl_read(input->bytes, input->length, &error);
        if (value == NULL)
                invocation_fail("%s At %u:%u: %s", malformed, error.line, error.column, error.text);
        return value;
}

json_t *invocation_load(struct invocation *in, const char *path, const char *unreadable,
                        const char *malformed)
{
        struct input input = {0};
        json_t *value =
            input_read_path(path, unreadable, &input) == 0 ? parse(&input, malformed) : NULL;

        free(input.bytes);
        return invocation_own(in, value);
}

int invocation_fail(const char *format, ...)
{
        va_list values;

        va_start(values, format);
        vfprintf(stderr, format, values);
        va_end(values);
        fputc('\n', stderr);
        return 1;
}
