// The leader of a secondary datacenter copies policies, roles and global tokens. A round waits for
// the primary's list to change, deletes what it lacks, and fetches what has a new modify index.
// The variable Versions maps IDs to modify indexes, as Listed at that index; Pending has the IDs
// that are yet to be copied.

#include "control/agent/acl/resolver_internal.h"
#include "control/agent/task/remote_watch.h"
#include "control/base/text/timestamp.h"
#include "lictor/bytes.h"

#define PAUSE_MS      50
#define RETRY_MAX_MS  8000
#define FIRST_COPY_MS 10000

static const struct {
        const char *list, *read;
        size_t batch;
} calls[] = {
    [ACL_TOKENS] = {"ACL.TokenList", "ACL.TokenBatchRead", 128},
    [ACL_POLICIES] = {"ACL.PolicyList", "ACL.PolicyBatchRead", 8},
    [ACL_ROLES] = {"ACL.RoleList", "ACL.RoleBatchRead", 64},
};

static void on_stored(struct task *task);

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

static void ask_primary(struct task *task, const char *method, json_t *take_args, task_step_fn next)
{
        const struct agent *agent = task->agent;

        json_object_update_new(take_args,
                               json_pack("{ssss}", "Datacenter", agent->config->primary_datacenter,
                                         "Token", agent->acl_resolver->own[OWN_TOKEN_REPLICATION]));
        acl_await(task, acl_method_find(method), take_args, next);
}

static void store(struct task *task, const char *member, json_t *value)
{
        const struct replica_stream *stream = task->data;

        acl_await(task, &acl_replicate, json_pack("{sisO*}", "Kind", stream->kind, member, value),
                  on_stored);
}

static void on_read(struct task *task)
{
        const struct replica_stream *stream = task->data;

        store(task, "Set", json_object_get(task->result, acl_kinds[stream->kind].many));
}

// From the list's end: the anonymous token, which is its first, marks the copy as complete.
static void on_stored(struct task *task)
{
        struct replica_stream *stream = task->data;
        json_t *pending = task_var(task, "Pending"), *ids;
        size_t left = json_array_size(pending);

        if (left == 0) {
                stream->index = (uint64_t)task_int(task, "Listed");
                stream->has_failed = false;
                clock_gettime(CLOCK_REALTIME, &task->agent->acl_resolver->replicated_at);
                remote_watch_again(task, task_int(task, "Listed"));
                return;
        }
        ids = json_array();
        for (size_t i = 0; i < calls[stream->kind].batch && left > 0; i++) {
                json_array_append(ids, json_array_get(pending, --left));
                json_array_remove(pending, left);
        }
        ask_primary(task, calls[stream->kind].read,
                    json_pack("{so}", acl_kinds[stream->kind].ids_arg, ids), on_read);
}

static void on_listed(struct task *task)
{
        const struct acl_kind_info *info = &acl_kinds[((struct replica_stream *)task->data)->kind];
        const json_int_t index = json_schema_int(task->result, "Index");
        // An index that went back belongs to a restored state, in which any object may differ.
        const json_t *before = index >= task_int(task, "Index") ? task_var(task, "Versions") : NULL;
        json_t *versions = json_object(), *pending = json_array();
        const json_t *item;
        size_t i;

        json_array_foreach(json_object_get(task->result, info->many), i, item)
        {
                json_t *version = json_object_get(item, "ModifyIndex");
                const char *id = json_text(item, info->id);

                json_object_set(versions, id, version);
                if (!json_equal(version, json_object_get(before, id)))
                        json_array_append_new(pending, json_string(id));
        }
        if (json_object_update_new(task->vars, json_pack("{sIsoso}", "Listed", index, "Versions",
                                                         versions, "Pending", pending)) < 0)
                task_resume(task, NULL, NULL);
        else
                store(task, "Keep", versions);
}

static void begin_round(struct task *task)
{
        const struct acl_resolver *resolver = task->agent->acl_resolver;
        const struct replica_stream *stream = task->data, *all = resolver->streams;
        // Tokens without their policies and roles would have the wrong rights.
        bool is_early = stream->kind == ACL_TOKENS &&
                        (all[ACL_POLICIES].index == 0 || all[ACL_ROLES].index == 0);

        if (is_early || (stream->has_failed && !knows_primary(resolver)))
                remote_watch_postpone(task, PAUSE_MS);
        else
                ask_primary(task, calls[stream->kind].list,
                            json_pack("{sIsbsb}", "MinQueryIndex", task_int(task, "Index"),
                                      "IncludeGlobal", true, "Brief", true),
                            on_listed);
}

static void on_failed(struct task *task)
{
        struct acl_resolver *resolver = task->agent->acl_resolver;
        struct replica_stream *stream = task->data;

        stream->has_failed = true;
        json_object_del(task->vars, "Versions");
        clock_gettime(CLOCK_REALTIME, &resolver->failed_at);
        resolver->replication_error = task->error;
        log_warn(task->agent->log, "agent.server.replication.acl",
                 "ACL replication error (will retry if still leader): kind=%s error=\"%s\"",
                 acl_kinds[stream->kind].noun, task->error.text);
}

void replication_restart(struct acl_resolver *resolver)
{
        static const struct remote_watch watch = {begin_round, on_failed, PAUSE_MS, PAUSE_MS,
                                                  RETRY_MAX_MS};

        resolver->replicated_restores = store_restore_count(resolver->agent->store);
        for (enum acl_kind kind = 0; kind < ARRAY_LEN(resolver->streams); kind++) {
                struct replica_stream *stream = &resolver->streams[kind];

                task_cancel(stream->watch);
                *stream = (struct replica_stream){.kind = kind, .index = stream->index};
                if (resolver->leads && !resolver->in_primary &&
                    *resolver->own[OWN_TOKEN_REPLICATION] != '\0' &&
                    (kind != ACL_TOKENS || resolver->config->replicates_tokens))
                        stream->watch =
                            remote_watch_start(resolver->agent, &watch, json_object(), stream);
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
