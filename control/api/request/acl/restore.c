#include "control/api/request/acl/restore.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/api/api.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/context.h"
#include "control/api/request/read.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/uri.h"
#include "control/wire/http/precheck.h"

bool api_restore_needs_probe(const struct agent *agent, const char *secret)
{
        const struct acl_identity *identity;
        const struct error *error;

        if (!acl_enforced(agent))
                return false;
        identity = acl_resolve(agent->acl_resolver, secret, &error);
        return identity == NULL || !acl_allows(identity, ACL_ACL, ACL_WRITE, "");
}

int api_restore_probe(const struct agent *agent, const char *datacenter, const char *secret,
                      const struct http_injection *caller, struct http_request **out)
{
        const struct http_header token = {"X-Consul-Token", secret};
        char *escaped = uri_escape(datacenter, URI_WORD), *target;
        struct http_injection probe = *caller;
        int ret = escaped != NULL ? asprintf(&target, "/v1/snapshot?stale&dc=%s", escaped) : -1;

        free(escaped);
        if (ret < 0)
                return -ENOMEM;
        probe.method = "PUT";
        probe.target = target;
        probe.headers = &token;
        probe.header_count = 1;
        probe.body = "";
        ret = api_internal_request(agent->api, &probe, out);
        free(target);
        return ret;
}

bool api_restore_is_admitted(const struct http_injected_answer *answer)
{
        return answer->body_len == strlen(API_STALE_RESTORE_TEXT) &&
               memcmp(answer->body, API_STALE_RESTORE_TEXT, answer->body_len) == 0;
}

struct screening {
        struct http_request *request, *probe;
};

static struct http_request *end_screening(struct screening *take_screening)
{
        struct http_request *request = take_screening->request;

        http_request_on_cancel(request, NULL, NULL);
        free(take_screening);
        return request;
}

static void on_probed(void *take_screening, const struct http_injected_answer *answer)
{
        struct http_request *request = end_screening(take_screening);

        if (api_restore_is_admitted(answer))
                http_precheck_pass(request);
        else
                http_reply_text(request, answer->status, "%.*s", (int)answer->body_len,
                                answer->body);
}

static void on_cancelled(void *take_screening)
{
        struct screening *screening = take_screening;

        http_injected_cancel(screening->probe);
        free(screening);
}

void api_restore_precheck(struct http_request *request, void *app)
{
        struct query_options options;
        struct http_injection caller = {.origin = "", .done = on_probed};
        const struct api *api = app;
        const char *secret = api_secret(api, request);
        struct screening *screening;

        if (!api_restore_needs_probe(api->agent, secret)) {
                http_precheck_pass(request);
                return;
        }
        caller.arg = screening = memory_get(sizeof(*screening));
        *screening = (struct screening){.request = request};
        http_request_on_cancel(request, on_cancelled, screening);
        // The request has not been dispatched, so it has no options yet.
        free(query_options_parse(http_request_uri(request), &options));
        if (api_restore_probe(api->agent, options.datacenter, secret, &caller, &screening->probe) <
            0)
                http_reply_text(end_screening(screening), 500, "out of memory");
}
