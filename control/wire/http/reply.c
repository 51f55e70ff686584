#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/strconv.h"
#include "control/wire/http/http_internal.h"

// Bytes of a refusal's text that are told to http_server_config.answered.
#define ERROR_LEN_MAX 300
// Bytes set aside for the first headers of an answer.
#define FIRST_HEADERS 256

void http_reply_header(struct http_request *request, const char *name, const char *value)
{
        size_t name_size = strlen(name) + 1, value_size = strlen(value) + 1;
        size_t len = request->headers_len + name_size + value_size;

        if (len > HTTP_HEADERS_MAX)
                return;
        if (request->headers == NULL || len > FIRST_HEADERS) {
                char *grown = realloc(request->headers, len > FIRST_HEADERS ? len : FIRST_HEADERS);

                if (grown == NULL)
                        return;
                request->headers = grown;
        }
        memcpy(request->headers + request->headers_len, name, name_size);
        memcpy(request->headers + request->headers_len + name_size, value, value_size);
        request->headers_len = len;
}

void http_reply_header_uint(struct http_request *request, const char *name, uint64_t value)
{
        char text[GO_UINT_DIGITS_MAX + 1];

        *go_put_uint(text, value) = '\0';
        http_reply_header(request, name, text);
}

static struct http_answer *create(unsigned status)
{
        struct http_answer *answer = calloc(1, sizeof(*answer));

        if (answer == NULL)
                return NULL;
        answer->ref_count = 1;
        answer->status = status;
        return answer;
}

// Adds a line. One that would end before its end, and lets who wrote it add others, is left out.
static bool add_header(struct http_answer *answer, const char *name, const char *value)
{
        const size_t name_len = strcspn(name, "\r\n"), value_len = strcspn(value, "\r\n");
        const size_t len = answer->headers_len + name_len + value_len + 4;
        char *to;

        if (name[name_len] != '\0' || value[value_len] != '\0')
                return true;
        if (len > answer->headers_capacity) {
                const size_t capacity = 2 * len + FIRST_HEADERS;
                char *grown = realloc(answer->headers, capacity);

                if (grown == NULL)
                        return false;
                answer->headers = grown;
                answer->headers_capacity = capacity;
        }
        to = answer->headers + answer->headers_len;
        memcpy(to, name, name_len);
        memcpy(to + name_len, ": ", 2);
        memcpy(to + name_len + 2, value, value_len);
        memcpy(to + name_len + 2 + value_len, "\r\n", 2);
        answer->headers_len = len;
        return true;
}

static bool add_headers(const struct http_request *request, struct http_answer *answer)
{
        const struct http_server_config *config = &request->server->config;
        bool ok = add_header(answer, "Vary", "Accept-Encoding");

        for (size_t i = 0; i < config->header_count; i++)
                ok = ok && add_header(answer, config->headers[i].name, config->headers[i].value);
        for (size_t i = 0; i < request->headers_len;) {
                const char *name = request->headers + i;
                const char *value = name + strlen(name) + 1;

                ok = ok && add_header(answer, name, value);
                i += (size_t)(value - name) + strlen(value) + 1;
        }
        return ok;
}

// Without memory the connection ends without an answer.
static void set_answer(struct http_request *request, struct http_answer *take_answer)
{
        assert(!request->is_answered);
        if (take_answer != NULL && !add_headers(request, take_answer)) {
                http_answer_release(take_answer);
                take_answer = NULL;
        }
        if (take_answer != NULL)
                take_answer->route = request->match.route;
        request->answer = take_answer;
        request->is_answered = true;
        request->cancel = NULL;
        http_request_resume(request);
}

struct http_answer *http_request_keep_answer(struct http_request *request)
{
        struct http_answer *answer = request->answer;

        // An internal error, such as a lack of memory, may be over the next time.
        if (answer == NULL || answer->status == 500 || answer->read != NULL)
                return NULL;
        answer->ref_count++;
        return answer;
}

void http_answer_release(struct http_answer *take_answer)
{
        if (take_answer == NULL || --take_answer->ref_count > 0)
                return;
        if (take_answer->end != NULL)
                take_answer->end(take_answer->arg);
        free(take_answer->headers);
        http_body_release(take_answer->body);
        free(take_answer);
}

void http_reply_recalled(struct http_request *request, struct http_answer *answer)
{
        answer->ref_count++;
        request->answer = answer;
        request->is_answered = true;
        request->match.route = answer->route;
}

// A handler that sets Content-Encoding has compressed the body itself.
static bool is_encoded(const struct http_request *request)
{
        static const char name[] = "Content-Encoding";

        return request->headers != NULL &&
               memmem(request->headers, request->headers_len, name, sizeof(name)) != NULL;
}

void http_reply_body(struct http_request *request, unsigned status, const char *content_type,
                     struct http_body *body)
{
        struct http_answer *answer;

        if (request->injected != NULL) {
                http_injected_answer(request, status, content_type, body);
                return;
        }
        if (status >= 400 && strncmp(content_type, "text/", 5) == 0)
                request->error =
                    strndup(body->data, body->len < ERROR_LEN_MAX ? body->len : ERROR_LEN_MAX);
        answer = create(status);
        if (answer != NULL) {
                body->ref_count++;
                answer->body = body;
                answer->is_encoded = is_encoded(request);
        }
        if (answer != NULL && !add_header(answer, "Content-Type", content_type)) {
                http_answer_release(answer);
                answer = NULL;
        }
        set_answer(request, answer);
}

void http_reply_bytes(struct http_request *request, unsigned status, const char *content_type,
                      char *take_data, size_t len)
{
        struct http_body *body = http_body_create(take_data, len);

        if (body != NULL)
                http_reply_body(request, status, content_type, body);
        else
                http_reply_empty(request, 500);
        http_body_release(body);
}

void http_reply_stream(struct http_request *request, unsigned status, const char *content_type,
                       http_stream_fn read, void (*end)(void *arg), void *arg)
{
        struct http_answer *answer;

        if (request->injected != NULL) {
                http_injected_stream(request, status, content_type, read, end, arg);
                return;
        }
        answer = create(status);
        if (answer == NULL) {
                end(arg);
                set_answer(request, NULL);
                return;
        }
        answer->read = read;
        answer->end = end;
        answer->arg = arg;
        request->is_stream = true;
        if (!add_header(answer, "Content-Type", content_type)) {
                http_answer_release(answer);
                answer = NULL;
        }
        set_answer(request, answer);
}

void http_request_promise_end(struct http_request *request)
{
        request->will_end = true;
}

void http_reply_stream_continue(struct http_request *request)
{
        if (request->injected != NULL)
                http_injected_continue(request);
        else
                http_request_resume(request);
}

void http_reply_empty(struct http_request *request, unsigned status)
{
        if (request->injected != NULL)
                http_injected_answer(request, status, "", NULL);
        else
                set_answer(request, create(status));
}

void http_reply_text(struct http_request *request, unsigned status, const char *format, ...)
{
        va_list arguments;
        char *text;
        int len;

        va_start(arguments, format);
        len = vasprintf(&text, format, arguments);
        va_end(arguments);
        if (len < 0)
                http_reply_empty(request, 500);
        else
                http_reply_bytes(request, status, HTTP_TEXT, text, (size_t)len);
}

void http_reply_json(struct http_request *request, unsigned status, struct json_writer *take_json)
{
        size_t len;
        char *data;

        json_writer_finish(take_json);
        data = json_writer_take(take_json, &len);
        if (data == NULL)
                http_reply_empty(request, 500);
        else
                http_reply_bytes(request, status, HTTP_JSON, data, len);
}

void http_reply_tell(const struct http_request *request)
{
        const struct http_server_config *config = &request->server->config;
        const struct http_outcome outcome = {.status = request->answer->status,
                                             .error = request->error != NULL ? request->error : "",
                                             .took_ns = uv_hrtime() - request->begun_ns,
                                             .is_cut_short = request->is_cut_short};

        if (config->answered != NULL)
                config->answered(config->app, request, &outcome);
}
