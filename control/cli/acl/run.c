#include <errno.h>
#include <stdarg.h>

#include "control/base/bytes/ascii.h"
#include "control/base/json/json_read.h"
#include "control/base/text/encoding.h"
#include "control/base/text/uri.h"
#include "control/cli/acl/acl_internal.h"

int acl_run_set_flag(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct acl_run *run = context;

        *why = "it is not UTF-8";
        if (run_values(run, flag->name) == NULL)
                json_object_set_new(run->flags, flag->name, json_array());
        return json_array_append_new(run_values(run, flag->name), json_string(value)) == 0
                   ? 0
                   : -EINVAL;
}

int acl_run_command(const struct flag_set *set, enum acl_kind kind, acl_action_fn *action, int argc,
                    char *const argv[])
{
        struct acl_run run = {.kind = kind, .flags = json_object(), .kept = json_array()};
        int rest = 0;
        enum flags_outcome outcome = flags_parse(set, argc, argv, &run, &rest);
        const char *format = run_flag(&run, "format");
        bool succeeded = outcome == FLAGS_HELP;

        run.args = argv + rest;
        run.arg_count = argc - rest;
        // Checked first: a new secret that cannot be printed is lost.
        if (*format != '\0' && strcmp(format, "pretty") != 0 && strcmp(format, "json") != 0)
                run_fail("Unknown format: %s", format);
        else if (outcome == FLAGS_OK)
                succeeded = action(&run);
        json_decref(run.flags);
        json_decref(run.kept);
        return succeeded ? run.status : 1;
}

json_t *run_values(const struct acl_run *run, const char *name)
{
        return json_object_get(run->flags, name);
}

const char *run_flag(const struct acl_run *run, const char *name)
{
        const json_t *values = run_values(run, name);
        size_t count = json_array_size(values);

        return count > 0 ? json_string_value(json_array_get(values, count - 1)) : "";
}

bool run_has(const struct acl_run *run, const char *name)
{
        return strcmp(run_flag(run, name), "true") == 0;
}

bool run_require(const struct acl_run *run, const char *name)
{
        return *run_flag(run, name) != '\0' || run_fail("Missing required '-%s' flag", name);
}

bool run_fail(const char *format, ...)
{
        va_list args;

        va_start(args, format);
        vfprintf(stderr, format, args);
        va_end(args);
        fputc('\n', stderr);
        return false;
}

json_t *run_keep(struct acl_run *run, json_t *take_value)
{
        return json_array_append_new(run->kept, take_value) == 0 ? take_value : NULL;
}

static const char *keep_text(struct acl_run *run, char *take_text)
{
        const char *kept = json_string_value(run_keep(run, json_string_nocheck(take_text)));

        free(take_text);
        return kept != NULL ? kept : "";
}

const char *run_format(struct acl_run *run, const char *format, ...)
{
        va_list args;
        char *text;

        va_start(args, format);
        if (vasprintf(&text, format, args) < 0)
                text = NULL;
        va_end(args);
        return keep_text(run, text);
}

const char *run_escape(struct acl_run *run, const char *text)
{
        return keep_text(run, uri_escape(text, URI_WORD));
}

// returns  0 or an errno.
static int read_whole(const char *path, char **bytes, size_t *length)
{
        FILE *in = path != NULL ? fopen(path, "re") : stdin;
        FILE *out = in != NULL ? open_memstream(bytes, length) : NULL;
        char piece[4096];
        int error = out == NULL ? errno : 0;

        while (out != NULL && error == 0 && !feof(in)) {
                fwrite(piece, 1, fread(piece, 1, sizeof(piece), in), out);
                if (ferror(in) || ferror(out))
                        error = errno;
                else if (ftell(out) > DOCUMENT_JSON_MAX)
                        error = EFBIG;
        }
        if (out != NULL)
                fclose(out);
        if (in != NULL && path != NULL)
                fclose(in);
        return error;
}

const char *run_load(struct acl_run *run, const char *source, const char *what)
{
        struct encoded_text text = {0};
        json_t *value = NULL;
        char *bytes = NULL;
        size_t length = 0;
        int error;

        if (*source != '@' && strcmp(source, "-") != 0)
                return source;
        error = read_whole(*source == '@' ? source + 1 : NULL, &bytes, &length);
        if (error == 0 && encoding_open(bytes, length, &text) == 0 &&
            memchr(text.bytes, '\0', text.length) == NULL)
                value = run_keep(run, json_stringn(text.bytes, text.length));
        if (value == NULL) {
                const char *reason = error != 0 ? strerror(error) : "it is not UTF-8";

                run_fail("%s%sopen %s: %c%s", what, *what != '\0' ? "Failed to read file: " : "",
                         source + (*source == '@'), text_lower_byte((uint8_t)*reason), reason + 1);
        }
        free(text.owned);
        free(bytes);
        return json_string_value(value);
}

const char *run_load_secret(struct acl_run *run, const char *path, const char *what)
{
        const char *text =
            run_load(run, strcmp(path, "-") == 0 ? path : run_format(run, "@%s", path), what);
        size_t length;

        if (text == NULL)
                return NULL;
        text += strspn(text, " \t\r\n");
        for (length = strlen(text); length > 0 && text_is_space(text[length - 1]);)
                length--;
        return keep_text(run, strndup(text, length));
}

json_t *run_ask(struct acl_run *run, const char *method, const char *path, const json_t *body,
                const char *what)
{
        const char *text = body != NULL ? keep_text(run, json_dumps(body, JSON_COMPACT)) : NULL;
        const struct client_call call = {.method = method,
                                         .path = path,
                                         .body = text,
                                         .body_length = text != NULL ? strlen(text) : 0};
        struct client_reply reply;
        json_t *answer;

        if (client_ask(&run->client, &call, what, strcmp(method, "GET") == 0, &reply) != 0)
                return NULL;
        answer = reply.status == 404 || reply.length == 0
                     ? json_null()
                     : json_read(reply.body, reply.length, JSON_DECODE_ANY, NULL);
        free(reply.body);
        if (answer == NULL)
                run_fail("%s: the answer is not JSON", what);
        return run_keep(run, answer);
}
