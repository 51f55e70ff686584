// The leader of a secondary datacenter copies policies, roles and global tokens. A round waits for
// the primary's list to change, deletes what it lacks, and fetches what has a new modify index.

#include <stdio.h>

#include "control/agent/acl/resolver_internal.h"
#include "control/agent/rpc_client.h"
#include "control/base/text/timestamp.h"
#include "lictor/bytes.h"

#define PAUSE_MS      50
#define BACKOFF_MS    UINT64_C(500) // doubled up to BACKOFF_STEPS times
#define BACKOFF_STEPS 4
#define FIRST_COPY_MS 10000

static const struct {
        const char *list, *read;
        size_t batch;
} calls[] = {
    [ACL_TOKENS] = {"ACL.TokenList", "ACL.TokenBatchRead", 128},
    [ACL_POLICIES] = {"ACL.PolicyList", "ACL.PolicyBatchRead", 8},
    [ACL_ROLES] = {"ACL.RoleList", "ACL.RoleBatchRead", 64},
};

static void begin_round(uv_timer_t *timer);
static void on_stored(void *arg, json_t *answer, const char *error);

static bool knows_primary(const struct acl_resolver *resolver)
{
        return agent_knows_datacenter(resolver->agent, resolver->agent->config->primary_datacenter);
}

bool replication_is_awaited(struct acl_resolver *resolver)
{
        uint64_t now_ms = uv_now(&resolver->agent->loop);

        if (!tokens_may_be_local(resolver) || !knows_primary(resolver))
                return false;
        if (resolver->awaited_until_ms == 0)
                resolver->awaited_until_ms = now_ms + FIRST_COPY_MS;
        return now_ms < resolver->awaited_until_ms;
}

static void reset(struct replica_stream *stream)
{
        acl_call_cancel(stream->call);
        json_decref(stream->versions);
        json_decref(stream->pending);
        stream->call = NULL;
        stream->versions = stream->pending = NULL;
        stream->listed_index = 0;
        uv_timer_stop(&stream->timer);
}

// Ends a call. returns  whether the round goes on.
static bool succeeded(struct replica_stream *stream, const char *error)
{
        struct acl_resolver *resolver = stream->resolver;

        stream->call = NULL;
        if (error == NULL)
                return true;
        clock_gettime(CLOCK_REALTIME, &resolver->failed_at);
        snprintf(resolver->replication_error.text, sizeof(resolver->replication_error.text), "%s",
                 error);
        log_warn(resolver->agent->log, "agent.server.replication.acl",
                 "ACL replication error (will retry if still leader): kind=%s error=\"%s\"",
                 acl_kinds[stream->kind].noun, error);
        reset(stream);
        uv_timer_start(&stream->timer, begin_round,
                       knows_primary(resolver) ? BACKOFF_MS << stream->failures : PAUSE_MS, 0);
        stream->failures += stream->failures < BACKOFF_STEPS;
        return false;
}

static void ask_primary(struct replica_stream *stream, const char *method, json_t *take_args,
                        acl_done_fn done)
{
        struct acl_resolver *resolver = stream->resolver;

        json_object_update_new(take_args, json_pack("{ssss}", "Datacenter",
                                                    resolver->agent->config->primary_datacenter,
                                                    "Token", resolver->own[OWN_TOKEN_REPLICATION]));
        stream->call = acl_call_start(resolver, method, take_args, done, stream);
        if (stream->call == NULL)
                succeeded(stream, "out of memory");
}

static void store(struct replica_stream *stream, const char *member, json_t *value)
{
        stream->call = acl_call_method(stream->resolver, &acl_replicate,
                                       json_pack("{sisO*}", "Kind", stream->kind, member, value),
                                       on_stored, stream);
        if (stream->call == NULL)
                succeeded(stream, "out of memory");
}

static void on_read(void *arg, json_t *answer, const char *error)
{
        struct replica_stream *stream = arg;

        if (succeeded(stream, error))
                store(stream, "Set", json_object_get(answer, acl_kinds[stream->kind].many));
}

// From the list's end: the anonymous token, which is its first, marks the copy as complete.
static void on_stored(void *arg, json_t *answer, const char *error)
{
        struct replica_stream *stream = arg;
        size_t left = json_array_size(stream->pending);
        json_t *ids;

        (void)answer;
        if (!succeeded(stream, error))
                return;
        if (left == 0) {
                stream->index = stream->listed_index;
                stream->failures = 0;
                clock_gettime(CLOCK_REALTIME, &stream->resolver->replicated_at);
                uv_timer_start(&stream->timer, begin_round, PAUSE_MS, 0);
                return;
        }
        ids = json_array();
        for (size_t i = 0; i < calls[stream->kind].batch && left > 0; i++) {
                json_array_append(ids, json_array_get(stream->pending, --left));
                json_array_remove(stream->pending, left);
        }
        ask_primary(stream, calls[stream->kind].read,
                    json_pack("{so}", acl_kinds[stream->kind].ids_arg, ids), on_read);
}

static void on_listed(void *arg, json_t *answer, const char *error)
{
        struct replica_stream *stream = arg;
        const struct acl_kind_info *info = &acl_kinds[stream->kind];
        uint64_t index = (uint64_t)json_schema_int(answer, "Index");
        const json_t *item;
        json_t *before;
        size_t i;

        if (!succeeded(stream, error))
                return;
        // An index that went back belongs to a restored state, in which any object may differ.
        before = index >= stream->listed_index ? json_incref(stream->versions) : NULL;
        reset(stream);
        stream->listed_index = index;
        stream->versions = json_object();
        stream->pending = json_array();
        json_array_foreach(json_object_get(answer, info->many), i, item)
        {
                json_t *version = json_object_get(item, "ModifyIndex");
                const char *id = json_text(item, info->id);

                json_object_set(stream->versions, id, version);
                if (!json_equal(version, json_object_get(before, id)))
                        json_array_append_new(stream->pending, json_string(id));
        }
        json_decref(before);
        store(stream, "Keep", stream->versions);
}

static void begin_round(uv_timer_t *timer)
{
        struct replica_stream *stream = timer->data;
        const struct replica_stream *all = stream->resolver->streams;
        // Tokens without their policies and roles would have the wrong rights.
        bool is_early = stream->kind == ACL_TOKENS &&
                        (all[ACL_POLICIES].index == 0 || all[ACL_ROLES].index == 0);

        if (is_early || (stream->failures > 0 && !knows_primary(stream->resolver)))
                uv_timer_start(timer, begin_round, PAUSE_MS, 0);
        else
                ask_primary(stream, calls[stream->kind].list,
                            json_pack("{sIsbsb}", "MinQueryIndex", (json_int_t)stream->listed_index,
                                      "IncludeGlobal", true, "Brief", true),
                            on_listed);
}

void replication_restart(struct acl_resolver *resolver)
{
        for (size_t i = 0; i < ARRAY_LEN(resolver->streams); i++) {
                struct replica_stream *stream = &resolver->streams[i];

                reset(stream);
                stream->failures = 0;
                stream->restores = store_restore_count(resolver->agent->store);
                if (resolver->leads && !resolver->in_primary &&
                    *resolver->own[OWN_TOKEN_REPLICATION] != '\0' &&
                    (stream->kind != ACL_TOKENS || resolver->config->replicates_tokens))
                        uv_timer_start(&stream->timer, begin_round, 0, 0);
        }
}

static json_t *time_of(struct timespec at)
{
        char text[TIMESTAMP_TEXT_MAX];

        return json_string(timestamp_format(
            (struct timespec){at.tv_sec != 0 ? at.tv_sec : TIMESTAMP_ZERO_S, 0}, text));
}

json_t *replication_status(const struct acl_resolver *resolver)
{
        const char *type = resolver->config->replicates_tokens ? "tokens" : "policies";
        const struct replica_stream *all = resolver->streams;
        bool is_on = !resolver->in_primary;

        return json_pack(
            "{sbsbsssssIsIsIsososo?}", "Enabled", is_on, "Running", is_on && resolver->leads,
            "SourceDatacenter", is_on ? resolver->agent->config->primary_datacenter : "",
            "ReplicationType", is_on ? type : "", "ReplicatedIndex",
            (json_int_t)all[ACL_POLICIES].index, "ReplicatedRoleIndex",
            (json_int_t)all[ACL_ROLES].index, "ReplicatedTokenIndex",
            (json_int_t)all[ACL_TOKENS].index, "LastSuccess", time_of(resolver->replicated_at),
            "LastError", time_of(resolver->failed_at), "LastErrorMessage",
            json_string(resolver->replication_error.text));
}
