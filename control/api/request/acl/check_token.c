#include "control/api/request/acl/check_token.h"

#include <stdlib.h>
#include <string.h>

#include "control/api/request/acl/acl_internal.h"
#include "control/api/request/context.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/base/bytes/memory.h"
#include "control/state/acl/methods/model.h"

static void release_caller(void *take_caller)
{
        struct api_caller *caller = take_caller;

        if (caller->copy_read.read != NULL)
                caller->copy_read.end(caller->copy_read.read);
        acl_lookup_cancel(&caller->lookup);
        acl_identity_release(caller->identity);
        free(caller->secret);
        free(caller->option_lists);
        free(caller);
}

void api_attach_caller(struct api *api, struct http_request *request)
{
        struct api_caller *caller = memory_get(sizeof(*caller));

        *caller = (struct api_caller){.api = api};
        caller->option_lists = query_options_parse(http_request_uri(request), &caller->options);
        if (acl_enforced(api->agent)) {
                caller->identity = acl_identity_hold(acl_nobody());
                caller->secret = acl_copy_secret(api_secret(api, request));
                caller->is_anonymous = *caller->secret == '\0';
        }
        http_request_attach(request, caller, release_caller);
}

const struct query_options *api_options(const struct http_request *request)
{
        const struct api_caller *caller = http_request_attached(request);

        return &caller->options;
}

struct api_copy_slot *api_copy_slot_of(const struct http_request *request)
{
        struct api_caller *caller = http_request_attached(request);

        return &caller->copy_read;
}

static bool has_permission(const struct http_request *request, const struct acl_identity *identity,
                           struct error *error)
{
        const struct api_caller *caller = api_caller_of(request);

        return api_permission_admits(api_route_of(request)->permission, identity,
                                     caller->api->agent->config->node_name, error);
}

static unsigned status_of(const struct error *error)
{
        if (error_is_acl_refusal(error) || error->code == ERROR_ACL_ROOT)
                return 403;
        return error_is_rate_limit(error) ? 429 : 500;
}

// Consul's agents parse the options of a read before its servers see the token.
static void refuse(struct http_request *request, const struct error *error)
{
        const struct api_route *route = api_route_of(request);
        bool has_options = route->permission == OPERATOR_READ && !(route->rules & HERE);

        http_request_on_cancel(request, NULL, NULL);
        if (!has_options || (api_check_consistency(request) && api_check_wait(request)))
                http_reply_text(request, status_of(error), "%s", error->text);
}

static void on_resolved(void *request, const struct acl_identity *identity,
                        const struct error *error)
{
        struct api_caller *caller = api_caller_of(request);
        const struct api_caller before = *caller;
        struct error refusal;

        caller->identity = acl_identity_hold(identity);
        acl_identity_release(before.identity);
        http_request_set_caller(request, api_caller_hash(request));
        if (error == NULL && !has_permission(request, identity, &refusal))
                error = &refusal;
        if (error != NULL)
                refuse(request, error);
        before.done(before.arg, error == NULL);
}

void api_readmit(struct http_request *request, void (*done)(void *arg, bool is_admitted), void *arg)
{
        struct api_caller *caller = api_caller_of(request);

        if (caller == NULL || api_route_of(request)->permission == ANYONE) {
                done(arg, true);
                return;
        }
        caller->done = done;
        caller->arg = arg;
        acl_lookup_begin(&caller->lookup, caller->api->agent, caller->secret, on_resolved, request);
}

void api_readmit_cancel(struct http_request *request)
{
        struct api_caller *caller = api_caller_of(request);

        if (caller != NULL)
                acl_lookup_cancel(&caller->lookup);
}

static void on_cancelled(void *request)
{
        api_readmit_cancel(request);
}

static void run_handler(void *request, bool is_admitted)
{
        const struct api_caller *caller;

        if (!is_admitted)
                return;
        caller = api_caller_of(request);
        http_request_on_cancel(request, NULL, NULL);
        http_request_route(request)->handler(request, caller->api);
}

void api_admit(struct api *api, struct http_request *request)
{
        if (api_caller_of(request) == NULL) {
                http_request_route(request)->handler(request, api);
                return;
        }
        http_request_on_cancel(request, on_cancelled, request);
        api_readmit(request, run_handler, request);
}

bool api_assume_token(struct api *api, struct http_request *request, const char *secret)
{
        struct api_caller *caller = api_caller_of(request);

        if (caller == NULL || *secret == '\0' || acl_secrets_equal(secret, caller->secret))
                return true;
        free(caller->secret);
        caller->secret = acl_copy_secret(secret);
        caller->has_assumed = true;
        api_admit(api, request);
        return false;
}

bool api_has_assumed_token(const struct http_request *request)
{
        const struct api_caller *caller = api_caller_of(request);

        return caller != NULL && caller->has_assumed;
}

void api_filter_silently(struct http_request *request)
{
        struct api_caller *caller = api_caller_of(request);

        if (caller != NULL)
                caller->is_marked = true;
}

struct endless {
        struct http_request *request;
        struct acl_hold hold;
        bool is_streaming, is_revoked;
        http_stream_fn read;
        void (*end)(void *arg);
        void *arg;
};

static long read_endless(void *arg, char *out, size_t size)
{
        const struct endless *stream = arg;

        return stream->is_revoked ? 0 : stream->read(stream->arg, out, size);
}

static void end_endless(void *take_stream)
{
        struct endless *stream = take_stream;

        acl_hold_end(&stream->hold);
        stream->end(stream->arg);
        free(stream);
}

static void on_rights_changed(void *arg, const struct error *error)
{
        struct endless *stream = arg;
        struct error refusal;

        if (error == NULL && has_permission(stream->request, stream->hold.identity, &refusal))
                return;
        stream->is_revoked = true;
        if (stream->is_streaming)
                http_reply_stream_continue(stream->request);
}

void api_reply_endless(struct http_request *request, const char *content_type, http_stream_fn read,
                       void (*end)(void *arg), void *arg)
{
        const struct api_caller *caller = api_caller_of(request);
        struct endless *stream = memory_get(sizeof(*stream));

        *stream = (struct endless){.request = request, .read = read, .end = end, .arg = arg};
        if (caller != NULL)
                acl_hold_begin(&stream->hold, caller->api->agent, caller->secret, on_rights_changed,
                               stream);
        stream->is_streaming = true;
        http_reply_stream(request, 200, content_type, read_endless, end_endless, stream);
}
