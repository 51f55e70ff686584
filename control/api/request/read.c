#include "control/api/request/read.h"

#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/api/request/acl/check_token.h"
#include "control/api/request/answer/from_copy.h"
#include "control/api/request/cache.h"
#include "control/api/request/context.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
#include "control/api/request/request_log.h"
#include "control/api/routes.h"

const struct read_kind *api_read_kind_of(const struct api *api, const struct http_request *request)
{
        const struct read_kind *kind = api->reads[api_route_of(request) - api_routes];

        while (kind != NULL && kind->param != NULL &&
               http_request_param(request, kind->param) == NULL)
                kind++;
        return kind;
}

void api_reply_read_headers(const struct api_read *read, uint64_t index)
{
        struct http_request *request = read->request;
        const struct api_copy_facts *copy = api_copy_facts_of(request);

        if (copy != NULL && copy->hides_rows)
                api_mark_filtered(request);
        http_reply_header_uint(request, "X-Consul-Index", index);
        api_reply_contact(read->api, request);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
        if (read->base.kind->shows_consistency)
                http_reply_header(request, "X-Consul-Effective-Consistency",
                                  query_consistency_name(&read->base.options));
        if (api_route_of(request)->rules & RENEWED)
                api_reply_cached(read->api, request);
}

void api_reply_index(const struct api_read *read)
{
        const struct read_scope scope = read_scope_of(&read->base);

        api_reply_read_headers(read, read_scope_index(&scope));
}

static void answer(struct api_read *read)
{
        if (read->query->reply != NULL)
                read->query->reply(read);
        else
                api_read_answer(read);
}

// Asks for the read's right, then compiles its filter. A read that has blocked comes here again,
// since its token may have lost rights, or gained its first. returns  false when it has refused.
static bool authorize(struct api_read *read)
{
        struct read *base = &read->base;
        struct error error;

        base->identity = api_identity(read->request);
        if (base->identity != NULL) {
                base->tells_filtered = !api_list_is_settled(read->request, true);
                base->governs_key_lists = acl_govern_key_lists(read->api->agent);
        }
        if (read->query->permits != NULL && !read->query->permits(read))
                return false;
        if (!read_is_permitted(base, &error)) {
                api_reply_error(read->request, &error);
                return false;
        }
        if (base->filter != NULL && !filter_is_barred(base->filter))
                return true;
        filter_destroy(base->filter);
        if (api_compile_read_filter(base, &error))
                return true;
        http_reply_text(read->request, 500, "%s", error.text);
        return false;
}

static void end_blocked(struct api_read *take_read)
{
        if (take_read->blocking != NULL)
                blocking_query_end(take_read->blocking);
        filter_destroy(take_read->base.filter);
        free(take_read);
}

static void on_readmitted(void *arg, bool is_admitted)
{
        if (is_admitted && authorize(arg))
                answer(arg);
        end_blocked(arg);
}

static void on_woken(void *arg)
{
        struct api_read *read = arg;

        api_copy_readmit(read->request, on_readmitted, read);
}

static void on_cancelled(void *arg)
{
        struct api_read *read = arg;

        api_copy_readmit_cancel(read->request);
        end_blocked(read);
}

void api_read_again(struct api_read *take_read)
{
        http_request_on_cancel(take_read->request, on_cancelled, take_read);
        on_woken(take_read);
}

static bool own_state_has_changed(const void *arg)
{
        const struct api_read *read = arg;

        return (*read->base.options.hash == '\0' && read->base.options.min_index == 0) ||
               read->query->has_changed(read);
}

static void watch_own_state(const void *arg, struct watch_set *set)
{
        const struct api_read *read = arg;

        read->query->watch(read, set);
}

// returns  whether the read waits, as a copy on the heap that has taken its filter.
static bool block(struct api_read *from)
{
        struct blocking_options options = {
            .scope = read_scope_of(&from->base),
            .min_index = from->base.options.min_index,
            .max_wait_ns = from->base.options.max_wait_ns,
            .has_changed = from->query->has_changed != NULL ? own_state_has_changed : NULL,
            .watch = watch_own_state,
            .wake = on_woken,
            .arg = from};
        struct api_read *read;

        if (!blocking_query_must_wait(&options))
                return false;
        options.caller = api_caller_hash(from->request);
        options.arg = read = malloc(sizeof(*read));
        if (read == NULL)
                return false;
        *read = *from;
        read->blocking = blocking_query_start(read->api, &options);
        if (read->blocking == NULL) {
                free(read);
                return false;
        }
        api_copy_note_blocking(read->request, read->blocking);
        http_request_on_cancel(read->request, on_cancelled, read);
        return true;
}

void api_read_init(struct api_read *read, struct api *api, struct http_request *request,
                   const struct api_query *query, const struct read_kind *kind, const char *name)
{
        struct query_options *options = &read->base.options;

        *read = (struct api_read){
            .api = api,
            .request = request,
            .query = query,
            .base = {kind, api_store_of(api, request), name, .options = *api_options(request)}};
        options->merge_central = options->merge_central && kind->may_merge;
        options->connect = kind->connect;
        // ?tag does not apply to proxies, which have tags of their own.
        options->tag_filter = options->tag_filter && !kind->connect;
        if (!kind->takes_peer)
                options->peer = "";
        if (strcmp(options->near, "_agent") == 0)
                options->near = api_asking_node(api, request);
}

bool api_read_has_name(const struct api_read *read)
{
        if (*read->base.name != '\0' || read->base.kind->missing == NULL)
                return true;
        http_reply_text(read->request, 400, "%s", read->base.kind->missing);
        return false;
}

void api_read_run(struct api_read *read)
{
        const bool is_of_store = read->query->has_changed == NULL;

        // The agent's own state has no datacenter and is always fresh.
        if (!(is_of_store ? api_check_read(read->api, read->request)
                          : api_check_wait(read->request)) ||
            !authorize(read))
                return;
        api_query_counts(read->api)->begun += is_of_store;
        if (block(read))
                return;
        answer(read);
        filter_destroy(read->base.filter);
}

void api_read(struct api *api, struct http_request *request, const struct api_query *query,
              const char *name)
{
        struct api_read read;

        api_read_init(&read, api, request, query, &query->kind, name);
        if (api_read_has_name(&read))
                api_read_run(&read);
}

void api_read_own(struct api *api, struct http_request *request, const struct api_query *query,
                  const char *name, void *take_given)
{
        struct api_read read;

        api_read_init(&read, api, request, query, &query->kind, name);
        read.given = take_given;
        if (authorize(&read))
                api_read_answer(&read);
        else if (take_given != NULL)
                query->release(take_given);
        filter_destroy(read.base.filter);
}
