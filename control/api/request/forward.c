#include "control/api/request/forward.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/acl/local_tokens.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/answer/from_copy.h"
#include "control/api/request/context.h"
#include "control/api/request/limits.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/wire/relay/relay.h"

// The headers that an answer may depend on.
static const char *const passed_on[] = {"Accept", "Cache-Control"};

static struct relay_text text_of(const char *text)
{
        return (struct relay_text){text, strlen(text)};
}

// An answer whose addresses are to be translated is wanted whole.
static enum relay_pieces pieces_for(const struct http_request *request, bool translate)
{
        if (translate || !http_request_takes_stream(request))
                return RELAY_WHOLE;
        return http_request_takes_split(request) ? RELAY_LONG_ONES : RELAY_STREAMS;
}

static struct relay_text without_token(const char *target, struct byte_buffer *copy)
{
        size_t length = strcspn(target, "?");

        do {
                length += target[length] != '\0';
                if (strncmp(target, "token=", strlen("token=")) != 0)
                        byte_buffer_append(copy, target, length);
                target += length;
                length = strcspn(target, "&");
        } while (*target != '\0');
        return (struct relay_text){(const char *)copy->bytes, copy->len};
}

// Of a repeated parameter the first counts.
static struct relay_text with_wait(struct relay_text target, uint64_t wait_ms,
                                   struct byte_buffer *copy)
{
        const char *query = memchr(target.text, '?', target.len);
        const size_t path_len = query != NULL ? (size_t)(query + 1 - target.text) : 0;
        char wait[32];

        if (wait_ms == 0 || query == NULL)
                return target;
        snprintf(wait, sizeof(wait), "wait=%llums&", (unsigned long long)wait_ms);
        byte_buffer_append(copy, target.text, path_len);
        byte_buffer_append(copy, wait, strlen(wait));
        byte_buffer_append(copy, query + 1, target.len - path_len);
        return (struct relay_text){(const char *)copy->bytes, copy->len};
}

static void encode_request(const struct api *api, const struct http_request *request,
                           enum relay_pieces pieces, uint64_t wait_ms, struct byte_buffer *out)
{
        const char *origin = http_request_origin(request);
        const char *secret = api_secret(api, request);
        struct byte_buffer target = BYTE_BUFFER_INIT, waiting = BYTE_BUFFER_INIT;
        struct relay_request message = {
            .method = http_request_method(request),
            .hops = http_request_hops(request) + 1,
            .pieces = pieces,
            .target = text_of(http_request_target(request)),
            .origin = text_of(origin != NULL ? origin : api->agent->config->node_name),
        };

        message.body.text = http_request_body(request, &message.body.len);
        for (size_t i = 0; i < sizeof(passed_on) / sizeof(passed_on[0]); i++) {
                const char *value = http_request_header(request, passed_on[i]);

                if (value != NULL)
                        message.headers[message.header_count++] =
                            (struct relay_header){text_of(passed_on[i]), text_of(value)};
        }
        if (pieces != RELAY_WHOLE && http_request_takes_gzip(request))
                message.headers[message.header_count++] =
                    (struct relay_header){text_of("Accept-Encoding"), text_of("gzip")};
        if (acl_remote_secret(api->agent->acl_resolver, secret) == secret)
                relay_request_add_token(&message, secret);
        else
                message.target = without_token(message.target.text, &target);
        message.target = with_wait(message.target, wait_ms, &waiting);
        relay_request_encode(&message, out);
        byte_buffer_fini(&waiting);
        byte_buffer_fini(&target);
}

struct relaying {
        const struct api *api;
        struct http_request *request;
        struct relay_call *call; // NULL once it has ended
        bool own_datacenter;
        bool translate;
        bool in_pieces;
        bool is_broken;         // the answer ended early
        struct byte_buffer got; // pieces, up to got_at sent on
        size_t got_at;
        uint32_t dealt_with; // bytes sent on that the server has not been told of
};

static void on_cancel(void *arg)
{
        struct relaying *relaying = arg;

        relay_cancel(relaying->call);
        free(relaying);
}

static char *copy_text(const struct relay_text *text)
{
        return strndup(text->len > 0 ? text->text : "", text->len);
}

// returns  false when the answer is to be passed on unchanged.
static bool reply_translated(const struct relaying *relaying, const struct relay_answer *answer)
{
        json_t *value;

        if (!relaying->translate || answer->status != 200)
                return false;
        value = json_read(answer->body.text, answer->body.len, 0, NULL);
        if (value == NULL)
                return false;
        api_translate(relaying->api, value);
        api_reply_value(relaying->request, value);
        return true;
}

static void reply_headers(struct http_request *request, const struct relay_answer *answer)
{
        for (uint32_t i = 0; i < answer->header_count; i++) {
                char *name = copy_text(&answer->headers[i].name);
                char *value = copy_text(&answer->headers[i].value);

                if (name != NULL && value != NULL)
                        http_reply_header(request, name, value);
                free(name);
                free(value);
        }
}

static void reply(const struct relaying *relaying, const struct relay_answer *answer)
{
        struct http_request *request = relaying->request;
        char *type = copy_text(&answer->content_type);
        char *body = malloc(answer->body.len + 1);

        reply_headers(request, answer);
        if (type == NULL || body == NULL) {
                free(body);
                http_reply_text(request, 500, "out of memory");
        } else if (reply_translated(relaying, answer)) {
                free(body);
        } else if (*type == '\0') {
                free(body);
                http_reply_empty(request, (unsigned)answer->status);
        } else {
                if (answer->body.len > 0)
                        memcpy(body, answer->body.text, answer->body.len);
                http_reply_bytes(request, (unsigned)answer->status, type, body, answer->body.len);
        }
        free(type);
}

// --- Answers in pieces: the server sends RELAY_WINDOW bytes ahead of what the client has taken.

static long read_pieces(void *arg, char *out, size_t size)
{
        struct relaying *relaying = arg;
        size_t len = relaying->got.len - relaying->got_at;

        if (len == 0 && relaying->call != NULL)
                return HTTP_STREAM_WAIT;
        if (len == 0)
                return relaying->is_broken ? -1 : 0;
        if (len > size)
                len = size;
        memcpy(out, relaying->got.bytes + relaying->got_at, len);
        relaying->got_at += len;
        relaying->dealt_with += (uint32_t)len;
        if (relaying->got_at == relaying->got.len) {
                byte_buffer_fini(&relaying->got);
                relaying->got_at = 0;
        }
        if (relaying->dealt_with >= RELAY_WINDOW / 2 && relaying->call != NULL) {
                relay_more(relaying->call, relaying->dealt_with);
                relaying->dealt_with = 0;
        }
        return (long)len;
}

static void end_pieces(void *arg)
{
        struct relaying *relaying = arg;

        if (relaying->call != NULL)
                relay_cancel(relaying->call);
        byte_buffer_fini(&relaying->got);
        free(relaying);
}

static void begin_pieces(struct relaying *relaying, const uint8_t *bytes, size_t len)
{
        struct http_request *request = relaying->request;
        struct relay_answer head;
        char *type = NULL;

        if (relay_answer_decode(bytes, len, &head) == 0)
                type = copy_text(&head.content_type);
        http_request_on_cancel(request, NULL, NULL);
        if (type == NULL) {
                end_pieces(relaying);
                http_reply_text(request, 500, ERROR_UNREADABLE_TEXT);
                return;
        }
        reply_headers(request, &head);
        relaying->in_pieces = true;
        http_reply_stream(request, (unsigned)head.status, type, read_pieces, end_pieces, relaying);
        free(type);
}

// Appends a piece. When there is no room behind them, bytes that were sent on are dropped.
static void put_piece(struct byte_buffer *got, size_t *got_at, const uint8_t *bytes, size_t len)
{
        if (*got_at > 0 && len > got->capacity - got->len) {
                memmove(got->bytes, got->bytes + *got_at, got->len - *got_at);
                got->len -= *got_at;
                *got_at = 0;
        }
        byte_buffer_append(got, bytes, len);
}

static void on_piece(void *arg, const uint8_t *bytes, size_t len)
{
        struct relaying *relaying = arg;

        if (!relaying->in_pieces) {
                begin_pieces(relaying, bytes, len);
                return;
        }
        if (relaying->got.len - relaying->got_at + len > RELAY_WINDOW) {
                relay_cancel(relaying->call);
                relaying->call = NULL;
                relaying->is_broken = true;
        } else {
                put_piece(&relaying->got, &relaying->got_at, bytes, len);
        }
        http_reply_stream_continue(relaying->request);
}

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct relaying *relaying = arg;
        struct http_request *request = relaying->request;
        struct relay_answer answer;

        relaying->call = NULL;
        if (relaying->in_pieces) {
                relaying->is_broken = error != RELAY_OK || len > 0;
                http_reply_stream_continue(request);
                return;
        }
        http_request_on_cancel(request, NULL, NULL);
        if (error != RELAY_OK)
                http_reply_text(request, error == RELAY_LIMITED ? 429 : 500, "%s",
                                relay_error_of(error, relaying->own_datacenter)->text);
        else if (relay_answer_decode(bytes, len, &answer) < 0)
                http_reply_text(request, 500, ERROR_UNREADABLE_TEXT);
        else
                reply(relaying, &answer);
        free(relaying);
}

static bool is_refusal(const uint8_t *bytes, size_t len)
{
        struct relay_answer answer;

        return relay_answer_decode(bytes, len, &answer) == 0 && answer.status == 429 &&
               relay_says_elsewhere(answer.body.text, answer.body.len);
}

static void relay_request(const struct api *api, struct http_request *request,
                          const char *datacenter, bool translate, uint64_t wait_ms)
{
        struct relaying *relaying = malloc(sizeof(*relaying));
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct relay_question question = {.kind = RELAY_REQUEST,
                                          .timeout_ms = api_call_timeout_ms(api, request),
                                          .datacenter = datacenter,
                                          .repeatable = http_request_method(request) == HTTP_GET};

        if (http_request_hops(request) >= RELAY_HOP_MAX) {
                http_reply_text(request, 500, "%s", error_of(ERROR_NO_PATH)->text);
                free(relaying);
                return;
        }
        encode_request(api, request, pieces_for(request, translate), wait_ms, &bytes);
        question.bytes = bytes.bytes;
        question.len = bytes.len;
        if (relaying != NULL && bytes.len <= RELAY_REQUEST_MAX) {
                *relaying = (struct relaying){.api = api,
                                              .request = request,
                                              .own_datacenter = *datacenter == '\0',
                                              .translate = translate};
                relaying->call = relay_start(api->agent->relay, &question,
                                             &(struct relay_events){.arg = relaying,
                                                                    .done = on_done,
                                                                    .item = on_piece,
                                                                    .is_refusal = is_refusal});
        }
        byte_buffer_fini(&bytes);
        if (question.len <= RELAY_REQUEST_MAX && relaying != NULL && relaying->call != NULL) {
                http_request_on_cancel(request, on_cancel, relaying);
                return;
        }
        free(relaying);
        if (question.len > RELAY_REQUEST_MAX)
                http_reply_text(request, 413, "Request body(%zu bytes) too large to be passed on",
                                question.len);
        else
                http_reply_text(request, 500, "out of memory");
}

static bool knows_datacenter(const struct api *api, const char *datacenter)
{
        return api->agent->relay != NULL && agent_knows_datacenter(api->agent, datacenter);
}

bool api_is_own_datacenter(const struct api *api, struct http_request *request, const json_t *body)
{
        const char *datacenter = json_text(body, "Datacenter");

        if (!api_is_elsewhere(api, datacenter) || agent_asks_consul(api->agent, datacenter))
                return true;
        if (knows_datacenter(api, datacenter))
                relay_request(api, request, datacenter, false, 0);
        else
                http_reply_text(request, 500, "%s", error_of(ERROR_NO_PATH)->text);
        return false;
}

bool api_forward(struct api *api, struct http_request *request)
{
        const char *datacenter = api_options(request)->datacenter;
        bool is_elsewhere = api_is_elsewhere(api, datacenter);
        unsigned rules = api_route_of(request)->rules;

        if ((rules & HERE) || ((rules & HERE_IN_DC) && !is_elsewhere))
                return false;
        if (api_asks_consul(api, request))
                return api_via_consul(api, request);
        if (api->agent->server == NULL && !is_elsewhere && api_try_copy(api, request))
                return true;
        if (api->agent->server == NULL)
                datacenter = "";
        // The handler refuses an unknown datacenter, after other mistakes in the request.
        else if (!is_elsewhere || (rules & ANY_DC) || !knows_datacenter(api, datacenter))
                return false;
        relay_request(api, request, datacenter, api_may_translate(api, request), 0);
        return true;
}

void api_forward_read(const struct api *api, struct http_request *request, uint64_t wait_ms)
{
        relay_request(api, request, "", false, wait_ms);
}

bool api_is_elsewhere(const struct api *api, const char *datacenter)
{
        return datacenter != NULL && *datacenter != '\0' &&
               strcasecmp(datacenter, api->agent->config->datacenter) != 0;
}

const char *api_datacenter(const struct api *api, const struct http_request *request)
{
        const char *datacenter = api_options(request)->datacenter;

        return *datacenter != '\0' ? datacenter : api->agent->config->datacenter;
}

bool api_asks_consul(const struct api *api, const struct http_request *request)
{
        bool is_for_any = api_route_of(request)->rules & ANY_DC;

        return agent_asks_consul(api->agent, is_for_any ? "" : api_options(request)->datacenter);
}

const char *api_asking_node(const struct api *api, const struct http_request *request)
{
        const char *origin = http_request_origin(request);

        return origin != NULL ? origin : api->agent->config->node_name;
}
