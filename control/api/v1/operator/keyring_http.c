// GET, POST, PUT and DELETE of /v1/operator/keyring: the keys that encrypt gossip.

#include "control/api/request/acl/require.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/operator/keyring.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/schema_fields.h"
#include "control/base/text/strconv.h"

static SCHEMA(key_schema, TEXT("Key"));

// The body that servers send to those of another datacenter.
static SCHEMA(remote_schema, NUMBER("Action"), TEXT("Key"), NUMBER("RelayFactor"));

static bool read_relay_factor(struct http_request *request, int64_t *out)
{
        const char *text = http_request_param(request, "relay-factor");
        const char *fault;

        *out = 0;
        if (text == NULL || *text == '\0')
                return true;
        fault = go_parse_int(text, out);
        if (fault != NULL)
                http_reply_text(request, 400,
                                "Error parsing relay factor: strconv.Atoi: parsing "
                                "\"%.60s\": %s",
                                text, fault);
        return fault == NULL;
}

static bool read_local_only(struct http_request *request, bool *out)
{
        const char *text = http_request_param(request, "local-only");

        *out = false;
        if (text == NULL || *text == '\0' || go_parse_bool(text, out))
                return true;
        http_reply_text(request, 400,
                        "Error parsing local-only: strconv.ParseBool: parsing "
                        "\"%.60s\": invalid syntax",
                        text);
        return false;
}

static bool check_wish(struct http_request *request, const struct keyring_wish *wish)
{
        const char *wrong = keyring_check(wish);

        if (wrong != NULL)
                http_reply_text(request, 400, "%s", wrong);
        return wrong == NULL;
}

static void ask_keyring(struct api *api, struct http_request *request,
                        const struct keyring_wish *wish, keyring_done_fn *done)
{
        struct api_pending *pending = api_pending_create(api, request);

        if (pending != NULL)
                keyring_ask(api->agent, wish, done, pending);
}

static void on_keys(void *arg, const struct keyring_outcome *outcome)
{
        struct http_request *request = api_pending_end(arg, NULL);

        if (request == NULL)
                return;
        if (outcome->error != NULL)
                http_reply_text(request, outcome->is_denied ? 403 : 500, "%s", outcome->error);
        else if (!outcome->is_list)
                http_reply_empty(request, 200);
        else
                api_reply_value(request, json_incref((json_t *)(uintptr_t)outcome->pools));
}

static void answer_keyring(struct api *api, struct http_request *request, struct keyring_wish *wish)
{
        wish->token = api_secret(api, request);
        if (read_relay_factor(request, &wish->relay_factor) && check_wish(request, wish) &&
            read_local_only(request, &wish->local_only) && check_wish(request, wish))
                ask_keyring(api, request, wish, on_keys);
}

void api_operator_keyring(struct http_request *request, void *app)
{
        answer_keyring(app, request, &(struct keyring_wish){.action = KEY_LIST, .key = ""});
}

static bool parse_body(struct http_request *request, const struct schema_field *schema,
                       json_t **out)
{
        char error[SCHEMA_ERROR_MAX];
        size_t len;
        const char *body = http_request_body(request, &len);

        if (schema_parse(schema, 0, body, len, false, out, error) == 0)
                return true;
        http_reply_text(request, 400, "Request decode failed: %s", error);
        return false;
}

void api_operator_keyring_change(struct http_request *request, void *app)
{
        enum http_method method = http_request_method(request);
        struct keyring_wish wish = {.action = method == HTTP_POST  ? KEY_INSTALL
                                              : method == HTTP_PUT ? KEY_USE
                                                                   : KEY_REMOVE};
        json_t *parsed;

        if (!parse_body(request, key_schema, &parsed))
                return;
        wish.key = json_text(parsed, "Key");
        answer_keyring(app, request, &wish);
        json_decref(parsed);
}

static void on_remote_keys(void *arg, const struct keyring_outcome *outcome)
{
        struct http_request *request = api_pending_end(arg, NULL);

        if (request == NULL)
                return;
        if (outcome->failures == NULL)
                http_reply_text(request, 500, "%s", outcome->error);
        else
                api_reply_value(request, json_pack("{s:O, s:O}", "Pools", outcome->pools,
                                                   "Failures", outcome->failures));
}

void api_keyring_remote(struct http_request *request, void *app)
{
        struct keyring_wish wish = {0};
        json_int_t action;
        json_t *parsed;

        // Only agents ask here: clients of this agent have another path.
        if (http_request_origin(request) == NULL) {
                http_reply_empty(request, 404);
                return;
        }
        if (!parse_body(request, remote_schema, &parsed))
                return;
        action = json_schema_int(parsed, "Action");
        wish.action = (enum key_action)action;
        wish.key = json_text(parsed, "Key");
        wish.relay_factor = json_schema_int(parsed, "RelayFactor");
        if (action < KEY_LIST || action > KEY_REMOVE || keyring_check(&wish) != NULL) {
                http_reply_text(request, 400, "a question about keys that cannot be read");
        } else if (action == KEY_LIST || api_require(request, ACL_KEYRING, ACL_WRITE, "")) {
                wish.local_only = true;
                ask_keyring(app, request, &wish, on_remote_keys);
        }
        json_decref(parsed);
}
