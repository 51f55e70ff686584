#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/strconv.h"
#include "control/base/text/uri.h"
#include "control/cluster/leader/leader.h"

static bool parse_uint(struct http_request *request, const char *text, uint64_t *out)
{
        const char *fault = go_parse_uint(text, out);

        if (fault != NULL)
                http_reply_text(request, 500, "strconv.ParseUint: parsing \"%.60s\": %s", text,
                                fault);
        return fault == NULL;
}

struct pair {
        const char *key;
        const char *value;
        size_t position;
};

static int order_pairs(const void *a, const void *b)
{
        const struct pair *x = a, *y = b;
        int order = strcmp(x->key, y->key);

        return order != 0 ? order : (x->position > y->position) - (x->position < y->position);
}

static char *put_pairs(char *to, const struct pair *pairs, size_t count)
{
        for (size_t i = 0; i < count; i++) {
                if (i > 0)
                        *to++ = '&';
                to = uri_put_escaped(to, pairs[i].key, URI_FORM);
                *to++ = '=';
                to = uri_put_escaped(to, pairs[i].value, URI_FORM);
        }
        return to;
}

// The refusal repeats the query as Go writes it: sorted by key, and escaped.
static void refuse_conflict(struct http_request *request)
{
        static const char begin[] = "Conflicting flags: ";
        const size_t count = http_request_param_count(request);
        struct pair *pairs = memory_get(count * sizeof(*pairs));
        size_t size = sizeof(begin);
        char *text, *end;

        for (size_t i = 0; i < count; i++) {
                http_request_param_next(request, i, &pairs[i].key, &pairs[i].value);
                size += 3 * (strlen(pairs[i].key) + strlen(pairs[i].value)) + 2;
                pairs[i].position = i;
        }
        qsort(pairs, count, sizeof(pairs[0]), order_pairs);
        text = memory_get(size);
        end = put_pairs(stpcpy(text, begin), pairs, count);
        free(pairs);
        http_reply_bytes(request, 400, HTTP_TEXT, text, (size_t)(end - text));
}

static bool check_conflicts(struct http_request *request, const char *const flags[], size_t count)
{
        unsigned found = 0;

        for (size_t i = 0; i < count; i++)
                found += http_request_param(request, flags[i]) != NULL;
        if (found > 1)
                refuse_conflict(request);
        return found <= 1;
}

static void answer_applied(const struct api *api, struct http_request *request,
                           const struct fsm_result *result)
{
        struct json_writer w;

        (void)api;
        json_writer_init(&w, http_request_pretty(request));
        json_writer_bool(&w, !result->refused);
        http_reply_json(request, 200, &w);
}

static void answer_false(struct http_request *request)
{
        static const struct fsm_result refused = {.refused = true};

        answer_applied(NULL, request, &refused);
}

static void start_op(struct command *command, const char *key)
{
        *command = (struct command){.type = COMMAND_KV};
        command->kv = (struct txn_op){.kind = TXN_KV, .kv = KV_ENTRY_INIT};
        command->kv.kv.key = key;
}

// Sets the operation's verb, session and index. returns  false when the request has been refused.
static bool parse_put(struct http_request *request, struct txn_op *op)
{
        const char *flags = http_request_param(request, "flags");
        const char *cas = http_request_param(request, "cas");
        const char *acquire = http_request_param(request, "acquire");
        const char *release = http_request_param(request, "release");

        op->verb = TXN_SET;
        if (flags != NULL && !parse_uint(request, flags, &op->kv.flags))
                return false;
        if (cas != NULL) {
                op->verb = TXN_CAS;
                return parse_uint(request, cas, &op->index);
        }
        if (acquire != NULL) {
                op->verb = TXN_LOCK;
                op->kv.session = acquire;
        } else if (release != NULL) {
                op->verb = TXN_UNLOCK;
                op->kv.session = release;
        }
        return true;
}

void api_kv_put(struct http_request *request, void *app)
{
        static const char *const flags[] = {"cas", "acquire", "release"};
        struct api *api = app;
        struct command command;
        size_t len;

        start_op(&command, http_request_rest(request));
        if (!api_check_read(api, request))
                return;
        if (*command.kv.kv.key == '\0') {
                http_reply_text(request, 400, "Missing key name");
                return;
        }
        if (!check_conflicts(request, flags, sizeof(flags) / sizeof(flags[0])) ||
            !parse_put(request, &command.kv))
                return;
        if (command.kv.verb == TXN_LOCK && !api_asks_consul(api, request) &&
            leader_delays_lock(api->agent->leader, command.kv.kv.key)) {
                if (api_require(request, ACL_KEY, ACL_WRITE, command.kv.kv.key))
                        answer_false(request);
                return;
        }
        command.kv.kv.value = (const uint8_t *)http_request_body(request, &len);
        command.kv.kv.value_len = (uint32_t)len;
        api_propose(api, request, &command, answer_applied);
}

void api_kv_delete(struct http_request *request, void *app)
{
        static const char *const flags[] = {"recurse", "cas"};
        const char *cas = http_request_param(request, "cas");
        struct api *api = app;
        struct command command;

        start_op(&command, http_request_rest(request));
        if (!api_check_read(api, request) ||
            !check_conflicts(request, flags, sizeof(flags) / sizeof(flags[0])))
                return;
        command.kv.verb = TXN_DELETE;
        if (http_request_param(request, "recurse") != NULL) {
                command.kv.verb = TXN_DELETE_TREE;
        } else if (*command.kv.kv.key == '\0') {
                http_reply_text(request, 400, "Missing key name");
                return;
        }
        if (cas != NULL) {
                command.kv.verb = TXN_DELETE_CAS;
                if (!parse_uint(request, cas, &command.kv.index))
                        return;
        }
        api_propose(api, request, &command, answer_applied);
}
