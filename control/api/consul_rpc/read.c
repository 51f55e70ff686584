// A read by Consul's RPC: checked, and answered at once or after api/request/blocking.h has waited.

#include <string.h>
#include <strings.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/context.h"
#include "control/api/request/read.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"
#include "control/base/bytes/memory.h"

// Limits consul_service.kept.
#define ARGS_KEPT_MAX  ((size_t)64 << 20)
#define ARGS_KEPT_TEXT "too many calls with long arguments are waiting"

void consul_meta_now(const struct agent *agent, bool stale, uint64_t index, struct consul_meta *out)
{
        struct server_contact contact;

        server_contact(agent->server, &contact);
        *out = (struct consul_meta){.index = index,
                                    .last_contact_ms = stale ? contact.last_contact_ms : 0,
                                    .known_leader = contact.known_leader};
}

// Decodes the arguments, anew for each step, so that a call that waits for long holds little else.
// returns  false when the call has been refused.
static bool init_read(struct consul_call *call, struct consul_read *read)
{
        const struct agent *agent = call->service->agent;
        const struct consul_read_kind *own = call->method->what;
        const struct read_kind *kind =
            own == &consul_rows ? read_find_method(call->method->rpc.name) : &own->kind;
        const struct consul_query *query = &read->query;

        *read = (struct consul_read){
            .call = call, .kind = own, .datacenter = agent->config->datacenter};
        if (!consul_call_query(call, &read->query))
                return false;
        read->base = (struct read){.kind = kind,
                                   .store = agent->store,
                                   .name = "",
                                   .options = query->options,
                                   .by_rpc = true,
                                   .identity = call->identity,
                                   .tells_filtered = *query->token != '\0',
                                   .governs_key_lists = acl_govern_key_lists(agent)};
        if (kind->argument != 0)
                memcpy(&read->base.name, (const char *)query + kind->argument, sizeof(char *));
        // Only nodes of this datacenter have coordinates here.
        if (strcasecmp(query->source.datacenter, agent->config->datacenter) == 0)
                read->base.options.near = query->source.node;
        return true;
}

// --- The answer: its pairs, which calls share, and then each call's meta data.

static void begin_answer(const struct consul_read_kind *kind, struct byte_buffer *b)
{
        pack_put_map(b, (kind->pair_count > 0 ? kind->pair_count : 1) + CONSUL_META_PAIRS);
}

static void write_pairs(void *arg, const struct store *store, struct byte_buffer *b,
                        struct consul_written *written)
{
        struct consul_read *read = arg;

        read->base.store = store;
        begin_answer(read->kind, b);
        read_select(&read->base, &read->found);
        read->kind->write(read, b);
        written->failure = filter_failure(read->base.filter);
        written->is_filtered = read->found.is_filtered && read->base.tells_filtered;
        written->is_empty = read->found.count == 0;
        selection_fini(&read->found);
}

static void send_pairs(struct consul_call *take_call, void *arg,
                       const struct consul_written *written)
{
        const struct agent *agent = take_call->service->agent;
        struct byte_buffer rest = BYTE_BUFFER_INIT;
        struct consul_read decoded, *read = arg != NULL ? arg : &decoded;
        const struct read *base = &read->base;
        struct consul_meta meta;

        if (arg == NULL && !init_read(take_call, &decoded))
                return;
        if (written->failure != NULL) {
                consul_call_refuse(take_call, FILTER_FAILED_TEXT "%s", written->failure);
                return;
        }
        if (base->kind->is_counted && *base->name != '\0' &&
            !(base->options.ingress && base->kind->rows == ROWS_INSTANCES))
                service_counts_add(api_query_counts(agent->api)->services, base, written->is_empty);
        consul_meta_now(agent, base->options.stale, written->index, &meta);
        meta.is_filtered = written->is_filtered;
        consul_put_meta(&rest, &meta);
        consul_call_answer_shared(take_call, written->body, &rest);
}

struct kept_read {
        struct consul_read read;
        struct arena arena;
};

static void *keep_read(void *arg)
{
        struct consul_read *read = arg;
        struct kept_read *kept = memory_get(sizeof(*kept));

        *kept = (struct kept_read){.read = {.kind = read->kind, .base = read->base}};
        read->base.filter = NULL;
        read_keep(&kept->read.base, &kept->arena);
        kept->read.datacenter =
            arena_text(&kept->arena, read->datacenter, strlen(read->datacenter));
        return kept;
}

static void release_read(void *take_kept)
{
        struct kept_read *kept = take_kept;

        filter_destroy(kept->read.base.filter);
        acl_identity_release((struct acl_identity *)kept->read.base.identity);
        arena_fini(&kept->arena);
        free(kept);
}

// The method, and its arguments without those that only say who asks and when.
static struct shared_key key_of(const struct consul_read *read)
{
        struct byte_buffer *key = &read->call->service->agent->api->key;
        struct consul_query query = read->query;

        query.token = "";
        query.options.min_index = 0;
        query.options.max_wait_ns = 0;
        query.agent = (struct consul_source){"", ""};
        key->len = 0;
        pack_put_text(key, read->call->method->rpc.name);
        consul_query_put(key, &query);
        return (struct shared_key){.bytes = key->bytes,
                                   .len = key->len,
                                   .identity = read->base.identity,
                                   .tells_filtered = read->base.tells_filtered};
}

static void answer(struct consul_call *take_call, struct consul_read *read)
{
        static const struct consul_work work = {write_pairs, send_pairs, keep_read, release_read};
        const struct consul_read_kind *kind = read->kind;
        const struct read_scope scope = read_scope_of(&read->base);
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct consul_meta meta;

        consul_meta_now(take_call->service->agent, read->base.options.stale,
                        read_scope_index(&scope), &meta);
        // Consul leaves out only the list of services for a caller who has it already.
        meta.not_modified = read->base.kind->rows == ROWS_SERVICE_TAGS &&
                            read->query.allow_not_modified &&
                            read->base.options.min_index == meta.index;
        if (kind->answer != NULL) {
                kind->answer(take_call, read, &meta);
        } else if (kind->write != NULL && !meta.not_modified) {
                struct shared_key key = key_of(read);

                consul_work_shared(take_call, &work, read, &read->base, &key);
        } else {
                begin_answer(kind, &body);
                wire_put_name(&body, meta.not_modified ? "Services" : kind->pair);
                byte_buffer_append(&body, &(uint8_t){meta.not_modified ? CONSUL_NIL : kind->empty},
                                   1);
                consul_put_meta(&body, &meta);
                consul_call_answer(take_call, &body);
        }
}

// --- Checks, and blocking.

static void end_waiting(void *take_query)
{
        blocking_query_end(take_query);
}

static void on_woken(void *call);

// returns  whether the call waits.
static bool block(struct consul_call *call, const struct read *read)
{
        struct api *api = call->service->agent->api;
        const struct blocking_options options = {.scope = read_scope_of(read),
                                                 .min_index = read->options.min_index,
                                                 .max_wait_ns = read->options.max_wait_ns,
                                                 .caller = consul_caller_hash(call),
                                                 .wake = on_woken,
                                                 .arg = call};
        struct blocking_query *query =
            blocking_query_must_wait(&options) ? blocking_query_start(api, &options) : NULL;

        if (query != NULL)
                consul_call_on_cancel(call, end_waiting, query);
        return query != NULL;
}

static void proceed(struct consul_call *call, bool may_block)
{
        struct consul_read read;
        struct error error;

        consul_call_on_cancel(call, NULL, NULL);
        if (!init_read(call, &read))
                return;
        if (!api_compile_read_filter(&read.base, &error) ||
            !read_is_permitted(&read.base, &error) ||
            (read.kind->permits != NULL && !read.kind->permits(&read, &error)))
                consul_call_refuse(call, "%s", error.text);
        else if (!may_block || !block(call, &read.base))
                answer(call, &read);
        filter_destroy(read.base.filter);
}

static void resume(struct consul_call *call)
{
        blocking_query_end(call->arg);
        proceed(call, false);
}

static void on_woken(void *call)
{
        consul_admit(call, resume);
}

static void begin_admitted(struct consul_call *call)
{
        api_query_counts(call->service->agent->api)->begun++;
        proceed(call, true);
}

static void begin(struct consul_call *call)
{
        consul_admit(call, begin_admitted);
}

static void when_fresh(struct consul_call *call, const struct query_options *options,
                       void (*go_on)(struct consul_call *call))
{
        struct server_contact contact;

        server_contact(call->service->agent->server, &contact);
        consul_call_when_readable(call, consistency_of(options, contact.last_contact_ms), go_on);
}

void consul_call_when_fresh(struct consul_call *call, void (*go_on)(struct consul_call *call))
{
        struct consul_query query;

        if (consul_call_query(call, &query))
                when_fresh(call, &query.options, go_on);
}

void consul_read_serve(struct consul_call *call)
{
        const char *wrong = NULL;
        struct consul_read read;

        if (!init_read(call, &read))
                return;
        if (read.base.kind->check_call != NULL)
                wrong = read.base.kind->check_call(&read.base);
        if (wrong == NULL && call->service->kept + consul_kept_size(call) > ARGS_KEPT_MAX)
                wrong = ARGS_KEPT_TEXT;
        if (wrong != NULL)
                consul_call_refuse(call, "%s", wrong);
        else
                when_fresh(call, &read.base.options, begin);
}
