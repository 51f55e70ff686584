#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/base/json/json_read.h"
#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "control/cli/capture/commands.h"
#include "control/cli/capture/format.h"
#include "control/cli/capture/terminal.h"
#include "control/cli/common/client_flags.h"
#include "dataplane/capture/filter.h"
#include "lictor/bytes.h"

#define TIMEOUT_S    (10L * 365 * 24 * 3600)
#define PREAMBLE_MAX 65536u
#define DNS_PORT     53u

struct session {
        struct client_options client;
        const char *path; // NULL: standard output
        const struct capture_format *format;
        uint64_t count_max, one_in;
        int64_t duration_ns;
        struct byte_buffer filter, received;
        uint64_t begun_ns;
        uint16_t server_port;
        bool has_failed;
        struct capture_output out; // its file is NULL until the agent has agreed
};

static const struct capture_format *format_named(const char *name)
{
        static const struct capture_format *const formats[] = {&format_text, &format_pcapng,
                                                               &format_dnstap};

        for (size_t i = 0; i < ARRAY_LEN(formats); i++)
                if (strcmp(formats[i]->name, name) == 0)
                        return formats[i];
        return NULL;
}

static int set_option(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct session *s = context;
        uint64_t *number = strcmp(flag->name, "sample") == 0 ? &s->one_in : &s->count_max;

        *why = "expected more than 0";
        if (flag->kind == FLAG_INT)
                return go_parse_uint(value, number) == NULL && *number > 0 ? 0 : -EINVAL;
        if (flag->kind == FLAG_DURATION)
                return duration_parse(value, &s->duration_ns) == 0 && s->duration_ns > 0 ? 0
                                                                                         : -EINVAL;
        if (strcmp(flag->name, "w") == 0) {
                s->path = value;
                return 0;
        }
        *why = "expected text, pcapng or dnstap";
        s->format = format_named(value);
        return s->format != NULL ? 0 : -EINVAL;
}

static const struct flag flags[] = {
    {"count", FLAG_INT, "<number>", "End after this many queries.", set_option, NULL},
    {"duration", FLAG_DURATION, "<duration>", "End after this time.", set_option, NULL},
    {"format", FLAG_STRING, "<format>",
     "text, pcapng or dnstap. Default: text; with -w pcapng, unless the file is *.txt or *.dnstap.",
     set_option, NULL},
    {"sample", FLAG_INT, "<number>", "Look at one in this many packets, at random.", set_option,
     NULL},
    {"w", FLAG_STRING, "<path>", "Write to this file; - is standard output.", set_option, NULL},
    CLIENT_FLAGS,
};

const struct flag_set capture_flag_set = {
    "Usage: lictor capture [options] [FILTER]",
    "  Shows the DNS queries that an agent gets, each with its answer or the reason\n"
    "  why it was dropped, also on ports that the kernel does not see.\n"
    "\n"
    "      $ lictor capture 'name ~ web and rcode = nxdomain' -w x.pcapng\n"
    "\n"
    "  A filter joins these with and, or, not and parentheses; != and !~ negate:\n"
    "\n"
    "      name = db.service.consul    name ~ db (contains)\n"
    "      type = SRV                  rcode = servfail\n"
    "      client = 10.0.0.0/8         server = fd00::2        port = 5353\n"
    "      size > 512                  answers = 0             drop = client_rate\n"
    "      dropped    truncated    slow    tcp    udp",
    flags,
    ARRAY_LEN(flags),
};

// Flags may stand before, among and behind the words of the filter.
static enum flags_outcome read_arguments(struct session *s, int argc, char *const argv[])
{
        for (int at = 0, rest = 0; at < argc; at++) {
                const enum flags_outcome outcome =
                    flags_parse(&capture_flag_set, argc - at, argv + at, s, &rest);

                if (outcome != FLAGS_OK)
                        return outcome;
                at += rest;
                if (at == argc)
                        break;
                if (s->filter.len > 0)
                        byte_buffer_append(&s->filter, " ", 1);
                byte_buffer_append(&s->filter, argv[at], strlen(argv[at]));
        }
        byte_buffer_append(&s->filter, "", 1);
        return FLAGS_OK;
}

static bool choose_format(struct session *s)
{
        const char *dot = s->path != NULL ? strrchr(s->path, '.') : NULL;

        if (s->format == NULL && dot != NULL)
                s->format = strcmp(dot, ".txt") == 0 ? &format_text : format_named(dot + 1);
        if (s->format == NULL)
                s->format = s->path != NULL ? &format_pcapng : &format_text;
        if (s->path != NULL && strcmp(s->path, "-") == 0)
                s->path = NULL;
        if (s->path != NULL || s->format == &format_text || !isatty(STDOUT_FILENO))
                return true;
        fprintf(stderr, "Not writing %s to a terminal: use -w FILE or a pipe.\n", s->format->name);
        return false;
}

static bool check_filter(const char *text)
{
        struct capture_filter_error error;
        struct capture_filter filter;

        if (capture_filter_compile(text, &filter, &error) == 0)
                return true;
        fprintf(stderr, "Invalid filter at column %zu: %s\n    %s\n    %*s^\n", error.offset + 1,
                error.message, text, (int)error.offset, "");
        return false;
}

static void fail_stream(struct session *s)
{
        fputs("Error: the agent's capture cannot be read; use the lictor of its version.\n",
              stderr);
        s->has_failed = true;
}

static void fail_file(struct session *s)
{
        if (!s->has_failed)
                fprintf(stderr, "Error writing %s: %s\n", s->path != NULL ? s->path : "the capture",
                        strerror(errno));
        s->has_failed = true;
}

// As open(). Pipes and devices keep their mode.
static int open_private(const char *path)
{
        const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        struct stat info;

        if (fd < 0 || (fstat(fd, &info) == 0 && !S_ISREG(info.st_mode)))
                return fd;
        if (fchmod(fd, 0600) == 0 && ftruncate(fd, 0) == 0)
                return fd;
        close(fd);
        return -1;
}

// Opened only now, so that a refused capture leaves an older file as it is.
static void open_output(struct session *s)
{
        const int fd = s->path != NULL ? open_private(s->path) : dup(STDOUT_FILENO);

        s->out.file = fd >= 0 ? fdopen(fd, "w") : NULL;
        if (s->out.file == NULL) {
                fail_file(s);
                return;
        }
        if (s->format->begin != NULL)
                s->format->begin(&s->out);
        s->begun_ns = uv_hrtime();
        fprintf(stderr, "Capturing on %s; Ctrl-C ends it.\n", s->out.node);
}

// returns  the bytes used.
static size_t read_preamble(struct session *s)
{
        const char *text = (const char *)s->received.bytes;
        const char *end = memchr(text, '\n', s->received.len), *node;
        json_t *preamble, *workers;
        int version;

        if (end == NULL) {
                if (s->received.len > PREAMBLE_MAX)
                        fail_stream(s);
                return 0;
        }
        preamble = json_read(text, (size_t)(end - text), 0, NULL);
        if (json_unpack(preamble, "{s:i, s:s, s:o}", "Format", &version, "Node", &node, "Workers",
                        &workers) < 0 ||
            version != CAPTURE_FORMAT) {
                fail_stream(s);
        } else {
                terminal_safe(node, s->out.node, sizeof(s->out.node));
                for (size_t i = 0; i < ARRAY_LEN(s->out.workers); i++)
                        terminal_safe(json_string_value(json_array_get(workers, i)),
                                      s->out.workers[i], sizeof(s->out.workers[i]));
                open_output(s);
        }
        json_decref(preamble);
        return (size_t)(end + 1 - text);
}

static bool is_over(const struct session *s)
{
        return s->has_failed || s->out.count == s->count_max || terminal_wants_end() ||
               (s->duration_ns > 0 && s->out.file != NULL &&
                uv_hrtime() - s->begun_ns >= (uint64_t)s->duration_ns);
}

static void take_record(struct session *s, const struct capture_record *record)
{
        if (record->path == CAPTURE_LOSS) {
                s->out.lost += record->weight;
                if (record->weight > 0 && s->format == &format_text)
                        fprintf(s->out.file, "(%" PRIu32 " lost)\n", record->weight);
                return;
        }
        s->out.count++;
        s->out.last_ns = record->ended_ns;
        if (record->query.message_length > 0)
                s->server_port = record->flow.server.port;
        s->format->write(&s->out, record);
}

static bool on_bytes(void *arg, const char *bytes, size_t length)
{
        struct session *s = arg;
        struct byte_buffer *in = &s->received;
        size_t used;

        if (length == 0)
                return true;
        byte_buffer_append(in, bytes, length);
        used = s->out.file == NULL ? read_preamble(s) : 0;
        while (s->out.file != NULL && !is_over(s)) {
                struct capture_record record;
                const int size = capture_record_decode(in->bytes + used, in->len - used, &record);

                if (size < 0)
                        fail_stream(s);
                if (size <= 0)
                        break;
                take_record(s, &record);
                used += (size_t)size;
        }
        in->len -= used;
        memmove(in->bytes, in->bytes + used, in->len);
        if (s->out.file != NULL && (fflush(s->out.file) != 0 || ferror(s->out.file)))
                fail_file(s);
        return !is_over(s);
}

static void close_output(struct session *s)
{
        if (s->format->end != NULL && !ferror(s->out.file))
                s->format->end(&s->out);
        if (fclose(s->out.file) != 0)
                fail_file(s);
        fprintf(stderr, "%" PRIu64 " captured, %" PRIu64 " lost%s\n", s->out.count, s->out.lost,
                s->out.lost > 0 ? " by the capture: narrow the filter or use -sample" : "");
        if (s->format == &format_pcapng && s->path != NULL && s->server_port != DNS_PORT)
                fprintf(stderr,
                        "To read it: wireshark -d udp.port==%u,dns -d tcp.port==%u,dns -r %s\n",
                        s->server_port, s->server_port, s->path);
}

static void receive(struct session *s, struct http_multi *calls, const char *path)
{
        const struct client_call call = {.method = "GET",
                                         .path = path,
                                         .timeout_s = TIMEOUT_S,
                                         .on_body = on_bytes,
                                         .on_body_arg = s};
        struct pending pending = {0};

        terminal_catch_signals();
        http_multi_begin(calls, &s->client, &call, &pending);
        while (!pending.done && !is_over(s))
                terminal_poll(calls);
        if (!is_over(s)) {
                s->has_failed = true;
                if (s->out.file != NULL)
                        fputs("The agent ended the capture: it has stopped, or the token has lost "
                              "its rights.\n",
                              stderr);
                else if (client_judge(pending.result, pending.error, "Error starting the capture",
                                      false, &pending.reply) == 0)
                        fail_stream(s);
        }
        http_multi_forget(calls, &pending);
        if (s->out.file != NULL)
                close_output(s);
}

static int run(struct session *s)
{
        char *filter = client_escape((const char *)s->filter.bytes), *path;
        struct http_multi *calls = http_multi_create();

        if (filter == NULL || calls == NULL ||
            asprintf(&path, "/v1/lictor/capture?filter=%s&sample=%" PRIu64, filter, s->one_in) <
                0) {
                fputs("Error: out of memory\n", stderr);
                s->has_failed = true;
        } else {
                receive(s, calls, path);
                free(path);
        }
        if (calls != NULL)
                http_multi_destroy(calls);
        free(filter);
        return s->has_failed;
}

int command_capture(int argc, char *const argv[])
{
        struct session s = {.count_max = UINT64_MAX, .one_in = 1, .server_port = DNS_PORT};
        const enum flags_outcome outcome = read_arguments(&s, argc, argv);
        int status = outcome != FLAGS_HELP;

        if (outcome == FLAGS_OK && check_filter((const char *)s.filter.bytes) && choose_format(&s))
                status = run(&s);
        byte_buffer_fini(&s.filter);
        byte_buffer_fini(&s.received);
        return status;
}
