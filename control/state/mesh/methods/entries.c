#include <string.h>

#include "control/state/mesh/entries/entry.h"
#include "control/state/mesh/methods/methods_internal.h"

// What ConfigEntry.ListAll lists for callers from before it had Kinds.
#define FIRST_KINDS                                                                                \
        ENTRY_SERVICE_DEFAULTS " " ENTRY_PROXY_DEFAULTS " " ENTRY_ROUTER " " ENTRY_SPLITTER        \
                               " " ENTRY_RESOLVER " " ENTRY_INGRESS " " ENTRY_TERMINATING
// One command of replication ends after so many bytes, in which a change counts for some more.
#define BATCH_BYTES  (1u << 20)
#define CHANGE_BYTES 256u

#define UPSTREAM_SELECTORS(at)                                                                     \
        at "Name", at "Peer", at "Protocol", at "EnvoyListenerJSON", at "EnvoyClusterJSON",        \
            at "MeshGateway.Mode", at "BalanceOutboundConnections", "#" at "ConnectTimeoutMs",     \
            "#" at "Limits.MaxConnections", "#" at "Limits.MaxPendingRequests",                    \
            "#" at "Limits.MaxConcurrentRequests", "#" at "PassiveHealthCheck.Interval",           \
            "#" at "PassiveHealthCheck.MaxFailures"

static const char *const defaults_selectors[] = {"Kind",
                                                 "Name",
                                                 "Protocol",
                                                 "Mode",
                                                 "#TransparentProxy.OutboundListenerPort",
                                                 "?TransparentProxy.DialedDirectly",
                                                 "MutualTLSMode",
                                                 "MeshGateway.Mode",
                                                 "?Expose.Checks",
                                                 "Expose.Paths[].Path",
                                                 "Expose.Paths[].Protocol",
                                                 "#Expose.Paths[].ListenerPort",
                                                 "#Expose.Paths[].LocalPathPort",
                                                 "ExternalSNI",
                                                 UPSTREAM_SELECTORS("UpstreamConfig.Defaults."),
                                                 UPSTREAM_SELECTORS("UpstreamConfig.Overrides[]."),
                                                 "Destination.Addresses[]",
                                                 "#Destination.Port",
                                                 "#MaxInboundConnections",
                                                 "#LocalConnectTimeoutMs",
                                                 "#LocalRequestTimeoutMs",
                                                 "BalanceInboundConnections",
                                                 "EnvoyExtensions[].Name",
                                                 "?EnvoyExtensions[].Required",
                                                 "Meta.*",
                                                 NULL};

static enum acl_resource resource_of(enum entry_guard guard)
{
        if (guard == ENTRY_BY_SERVICE)
                return ACL_SERVICE;
        return guard == ENTRY_BY_INTENTION ? ACL_INTENTION : ACL_MESH;
}

static bool may_read(const struct acl_identity *identity, const json_t *entry)
{
        enum entry_guard guard = entry_kind_of(entry)->read;

        return guard == ENTRY_UNGUARDED ||
               acl_allows(identity, resource_of(guard), ACL_READ, entry_name(entry)) ||
               (guard == ENTRY_BY_MESH_OR_PROXY &&
                acl_allows_any(identity, ACL_SERVICE, ACL_WRITE));
}

static bool require_write(struct mesh_run *run, const json_t *entry)
{
        enum entry_guard guard = entry_kind_of(entry)->write;
        json_t *links, *mark;
        const char *name;
        bool ok;

        if (guard == ENTRY_BY_NOBODY) {
                error_raise(&run->error, ERROR_ACL_DENIED,
                            ERROR_ACL_DENIED_TEXT ": only writeable by controller");
                return false;
        }
        if (guard == ENTRY_BY_INTENTION && !run->connect_enabled)
                return mesh_fail_with(&run->error, error_of(ERROR_CONNECT_DISABLED));
        ok = mesh_require(run, resource_of(guard), ACL_WRITE, entry_name(entry));
        // Names are found in any letter case, while rules know only one.
        name = entry_name(mesh_view_get(&run->view, json_text(entry, "Kind"), entry_name(entry)));
        ok = ok && (*name == '\0' || mesh_require(run, resource_of(guard), ACL_WRITE, name));
        links = guard == ENTRY_BY_SERVICE ? entry_links(entry) : NULL;
        json_object_foreach(links, name, mark)
        {
                ok = ok && mesh_require(run, ACL_SERVICE, ACL_READ, name);
        }
        json_decref(links);
        return ok;
}

// As in Consul, a change that changes nothing succeeds whatever index it names.
static bool change(struct mesh_run *run, json_t *entry, bool deletes, const char *outcome)
{
        const char *kind = json_text(entry, "Kind"), *name = entry_name(entry);
        const json_t *stored = mesh_view_get(&run->view, kind, name);
        bool is_needed = deletes ? stored != NULL : mesh_differs(run, entry);

        if (!require_write(run, entry))
                return false;
        if (is_needed && mesh_is(run->args, "Op", "upsert-cas delete-cas") &&
            mesh_int(entry, "ModifyIndex") != mesh_int(stored, "ModifyIndex"))
                return true;
        mesh_set_add(run->reply, outcome);
        return !is_needed || mesh_stage(run, kind, name, deletes ? NULL : entry);
}

static bool apply(struct mesh_run *run)
{
        json_t *entry = json_deep_copy(json_object_get(run->args, "Entry"));
        bool ok =
            entry != NULL && entry_check(entry, &run->error) && change(run, entry, false, "Value");

        json_decref(entry);
        return ok;
}

static bool delete_entry(struct mesh_run *run)
{
        json_t *entry = json_object_get(run->args, "Entry");

        return (!mesh_is(entry, "Kind", ENTRY_PROXY_DEFAULTS) || entry_check(entry, &run->error)) &&
               change(run, entry, true, "Deleted");
}

static bool get(struct mesh_run *run)
{
        const struct entry_kind *kind = entry_kind_find(json_text(run->args, "Kind"), &run->error);
        json_t *entry;
        const json_t *named;

        if (kind == NULL)
                return false;
        entry = mesh_view_get(&run->view, kind->name, json_text(run->args, "Name"));
        named = entry != NULL ? entry : run->args;
        if (!may_read(run->identity, named))
                return mesh_require(run, resource_of(kind->read), ACL_READ, entry_name(named));
        json_object_set(run->reply, "Entry", entry);
        return true;
}

static void add_kind(struct mesh_run *run, const struct entry_kind *kind, json_t *entries)
{
        // Other guards do not depend on the name, and have few entries.
        const bool is_barred = kind->read != ENTRY_UNGUARDED &&
                               kind->read != ENTRY_BY_MESH_OR_PROXY &&
                               acl_resource_has_names(resource_of(kind->read)) &&
                               !acl_allows_any(run->identity, resource_of(kind->read), ACL_READ);
        json_t *more = is_barred ? mesh_placeholder_list(run, kind->name)
                                 : mesh_view_list(&run->view, kind->name, NULL);

        json_array_extend(entries, more);
        json_decref(more);
}

static bool list(struct mesh_run *run)
{
        const char *name = json_text(run->args, "Kind");
        const struct entry_kind *kind = *name != '\0' ? entry_kind_find(name, &run->error) : NULL;
        const struct mesh_listing listing = {"Entries", kind != NULL ? kind->schema : NULL,
                                             defaults_selectors, may_read};
        json_t *entries;

        if (*name != '\0' && kind == NULL)
                return false;
        if (mesh_has(run->args, "Filter") && strcmp(name, ENTRY_SERVICE_DEFAULTS) != 0)
                return mesh_fail(&run->error, "filtering not supported for config entry kind=%s",
                                 name);
        entries = json_array();
        for (size_t i = 0; i < entry_kind_count; i++) {
                if (kind == NULL || kind == entry_kinds[i])
                        add_kind(run, entry_kinds[i], entries);
        }
        mesh_put_text(run->reply, "Kind", name);
        return mesh_reply_list(run, &listing, entries);
}

static bool list_all(struct mesh_run *run)
{
        static const struct mesh_listing listing = {"Entries", NULL, NULL, may_read};
        json_t *entries = json_array(), *kinds = json_object_get(run->args, "Kinds");

        for (size_t i = 0; i < entry_kind_count; i++) {
                const char *kind = entry_kinds[i]->name;

                if (kinds != NULL ? mesh_list_has(kinds, kind) : mesh_is_among(kind, FIRST_KINDS))
                        add_kind(run, entry_kinds[i], entries);
        }
        return mesh_reply_list(run, &listing, entries);
}

// The primary has validated the entries as a whole, so their order does not matter here.
static bool replicate(struct mesh_run *run)
{
        struct mesh_view wanted = {.store = run->view.store};
        const json_t *args = run->args;
        size_t size = 0;
        json_t *item;

        for (size_t i = 0; (item = mesh_at(args, "Entries", i)) != NULL; i++) {
                mesh_view_set(&wanted, json_text(item, "Kind"), entry_name(item), item);
                if (size > BATCH_BYTES || *entry_name(item) == '\0' || !mesh_differs(run, item))
                        continue;
                size += CHANGE_BYTES + json_dumpb(item, NULL, 0, JSON_COMPACT);
                mesh_view_set(&run->view, json_text(item, "Kind"), entry_name(item), item);
        }
        for (size_t i = 0; (item = mesh_at(args, "Kinds", i)) != NULL; i++) {
                const char *kind = json_string_value(item);
                const struct document_record *record;
                struct store_iter it;

                store_documents(run->view.store, kind, &it);
                while (size <= BATCH_BYTES && (record = store_next_document(&it)) != NULL) {
                        if (mesh_view_is_set(&wanted, kind, record->document.name))
                                continue;
                        size += CHANGE_BYTES + strlen(record->document.name);
                        mesh_view_set(&run->view, kind, record->document.name, NULL);
                }
        }
        if (size > BATCH_BYTES)
                mesh_set_add(run->reply, "Value");
        mesh_view_fini(&wanted);
        return true;
}

static SCHEMA(change_args, WRITE_FIELDS, TEXT("Op"));
static SCHEMA(read_args, QUERY_FIELDS, TEXT("Kind"), TEXT("Name"), TEXTS("Kinds"));
static SCHEMA(apply_reply, SHOWN_FLAG("Value"));
static SCHEMA(delete_reply, FLAG("Deleted"));
static SCHEMA(read_reply, META_FIELDS, TEXT("Kind"));

const struct mesh_method mesh_entry_apply = {"ConfigEntry.Apply",
                                             apply,
                                             MESH_WRITES | MESH_IN_PRIMARY,
                                             {change_args, MESH_CHANGE},
                                             {apply_reply, MESH_VALUE}};
const struct mesh_method mesh_entry_delete = {"ConfigEntry.Delete",
                                              delete_entry,
                                              MESH_WRITES | MESH_IN_PRIMARY,
                                              {change_args, MESH_CHANGE},
                                              {delete_reply, MESH_MAP}};
const struct mesh_method mesh_entry_get = {
    "ConfigEntry.Get", get, MESH_BLOCKS, {read_args, MESH_MAP}, {read_reply, MESH_ENTRY}};
const struct mesh_method mesh_entry_list = {
    "ConfigEntry.List", list, MESH_BLOCKS, {read_args, MESH_MAP}, {read_reply, MESH_LIST}};
const struct mesh_method mesh_entry_list_all = {"ConfigEntry.ListAll",
                                                list_all,
                                                MESH_BLOCKS,
                                                {read_args, MESH_MAP},
                                                {read_reply, MESH_MIXED_LIST}};
const struct mesh_method mesh_entry_replicate = {.run = replicate, .flags = MESH_WRITES};
