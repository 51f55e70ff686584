#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/uuid.h"
#include "control/state/mesh/entries/entry.h"
#include "control/state/mesh/intentions/intentions.h"
#include "control/state/mesh/methods/methods_internal.h"

#define DESCRIPTION_MAX 512
#define MATCH_NAMES_MAX 256
// No further name is matched after so many intentions: each name may repeat all that there are.
#define MATCHED_MAX 32768
#define LOOKUP_TEXT "Intention lookup failed: "

static const char *const selectors[] = {"ID",
                                        "Description",
                                        "SourceNS",
                                        "SourceName",
                                        "DestinationNS",
                                        "DestinationName",
                                        "SourcePartition",
                                        "DestinationPartition",
                                        "SourcePeer",
                                        "SourceSamenessGroup",
                                        "SourceType",
                                        "Action",
                                        "Meta.*",
                                        "#Precedence",
                                        NULL};

static bool may_read(const struct acl_identity *identity, const json_t *intention)
{
        return acl_allows(identity, ACL_INTENTION, ACL_READ,
                          json_text(intention, "DestinationName")) ||
               (!mesh_has(intention, "SourcePeer") &&
                acl_allows(identity, ACL_INTENTION, ACL_READ, json_text(intention, "SourceName")));
}

// A namespace or partition can only be the default one.
static bool check_scope(const json_t *object, const char *member, const char *called,
                        struct error *error)
{
        const char *value = mesh_text_or(object, member, "default");

        return text_equal_fold(value, "default") ||
               mesh_fail(error, "Invalid %s \"%s\": %s is a Consul Enterprise feature", called,
                         value, strstr(member, "Partition") != NULL ? "Partitions" : "Namespaces");
}

static bool check_scopes(const json_t *pair, struct error *error)
{
        return check_scope(pair, "SourceNS", "source namespace", error) &&
               check_scope(pair, "DestinationNS", "destination namespace", error) &&
               check_scope(pair, "SourcePartition", "source partition", error) &&
               check_scope(pair, "DestinationPartition", "destination partition", error);
}

static bool check_id(const char *id, struct error *error)
{
        char text[80];
        const char *fault = uuid_lookup_fault(id, text);

        if (fault != NULL)
                error_raise(error, ERROR_BAD_ID, "failed config entry lookup: index error: %s",
                            fault);
        return fault == NULL;
}

// --- Reads.

static bool check_exact(const json_t *exact, struct error *error)
{
        if (!mesh_has(exact, "SourceName"))
                mesh_add_fault(error, "SourceName is missing");
        if (!mesh_has(exact, "DestinationName"))
                mesh_add_fault(error, "DestinationName is missing");
        return mesh_sum_up(error) && check_scope(exact, "SourceNS", "SourceNS", error) &&
               check_scope(exact, "DestinationNS", "DestinationNS", error);
}

static bool get(struct mesh_run *run)
{
        const json_t *exact = json_object_get(run->args, "Exact");
        const char *id = json_text(run->args, "IntentionID");
        json_t *found;
        bool allowed;

        if (*id != '\0' ? !check_id(id, &run->error)
                        : exact != NULL && !check_exact(exact, &run->error))
                return false;
        // Finding an ID searches all entries.
        if (*id != '\0' && !acl_allows_any(run->identity, ACL_INTENTION, ACL_READ))
                return mesh_fail_with(&run->error, error_of(ERROR_ACL_DENIED));
        found = *id != '\0' ? intention_of_id(&run->view, id)
                            : intention_of_names(&run->view, json_text(exact, "SourcePeer"),
                                                 json_text(exact, "SourceName"),
                                                 json_text(exact, "DestinationName"));
        if (found == NULL)
                return mesh_fail_with(&run->error, error_of(ERROR_NO_INTENTION));
        allowed = may_read(run->identity, found);
        json_object_set_new(run->reply, "Intentions", json_pack("[o]", found));
        return allowed || mesh_fail_with(&run->error, error_of(ERROR_ACL_DENIED));
}

static bool list(struct mesh_run *run)
{
        static const struct mesh_listing listing = {"Intentions", intention_schema, selectors,
                                                    may_read};

        // Consul's secondary datacenters stop their older kind of replication by this word.
        mesh_put_text(run->reply, "DataOrigin", "config");
        if (mesh_has(run->args, "Legacy"))
                return mesh_reply_list(run, &listing, json_array());
        return mesh_reply_list(run, &listing,
                               acl_allows_any(run->identity, ACL_INTENTION, ACL_READ)
                                   ? intention_list(&run->view)
                                   : mesh_placeholder_list(run, ENTRY_INTENTIONS));
}

static bool match(struct mesh_run *run)
{
        const json_t *query = json_object_get(run->args, "Match"), *entry;
        size_t matched = 0;

        if (!mesh_is(query, "Type", "source destination"))
                return mesh_fail(&run->error, "invalid intention match type: %s",
                                 json_text(query, "Type"));
        if (mesh_at(query, "Entries", MATCH_NAMES_MAX) != NULL)
                return mesh_fail(&run->error, "cannot match more than %d names at once",
                                 MATCH_NAMES_MAX);
        json_object_set_new(run->reply, "Matches", json_array());
        for (size_t i = 0; (entry = mesh_at(query, "Entries", i)) != NULL; i++) {
                const char *name = json_text(entry, "Name");
                json_t *found;

                if (matched > MATCHED_MAX)
                        return mesh_fail(&run->error,
                                         "more than %d intentions match, ask for fewer names",
                                         MATCHED_MAX);
                if (!check_scope(entry, "Namespace", "match entry namespace", &run->error) ||
                    !check_scope(entry, "Partition", "match entry partition", &run->error) ||
                    !mesh_require_read(run, ACL_INTENTION, ENTRY_INTENTIONS, name))
                        return false;
                found = intention_match(&run->view, mesh_is(query, "Type", "source"), name);
                matched += json_array_size(found);
                json_array_append_new(json_object_get(run->reply, "Matches"),
                                      json_pack("{so}", "Intentions", found));
        }
        return true;
}

static bool check(struct mesh_run *run)
{
        const json_t *pair = json_object_get(run->args, "Check");

        if (pair == NULL)
                return mesh_fail(&run->error, "Check must be specified on args");
        if (!mesh_is(pair, "SourceType", "consul"))
                return mesh_fail(&run->error, "unsupported SourceType: \"%s\"",
                                 json_text(pair, "SourceType"));
        if (!check_scopes(pair, &run->error) ||
            !mesh_require_read(run, ACL_SERVICE, ENTRY_INTENTIONS,
                               json_text(pair, "DestinationName")))
                return false;
        if (intention_decide(&run->view, json_text(pair, "SourceName"),
                             json_text(pair, "DestinationName"),
                             acl_allows_by_default(run->identity)))
                mesh_set_add(run->reply, "Allowed");
        return true;
}

// --- Changes: each is an edit of the sources of one entry.

struct edit {
        const char *destination;
        const char *former;       // the name of the source that is replaced; NULL: none is
        const json_t *intention;  // what takes its place; NULL: nothing
        const char *id, *created; // of the older API; otherwise NULL
};

static json_t *source_of(const struct mesh_run *run, const struct edit *edit)
{
        json_t *source = json_object();

        mesh_share(source, edit->intention, "Action Description Permissions");
        mesh_put_text(source, "Name", json_text(edit->intention, "SourceName"));
        mesh_put_text(source, "Type", json_text(edit->intention, "SourceType"));
        mesh_put_text(source, "SamenessGroup", json_text(edit->intention, "SourceSamenessGroup"));
        if (edit->id != NULL) {
                mesh_put_text(source, "LegacyID", edit->id);
                mesh_put_text(source, "LegacyCreateTime", edit->created);
                mesh_put_text(source, "LegacyUpdateTime", run->now);
                json_object_set(source, "LegacyMeta", json_object_get(edit->intention, "Meta"));
        }
        return source;
}

static bool carry_out(struct mesh_run *run, const struct edit *edit)
{
        const json_t *stored = mesh_view_get(&run->view, ENTRY_INTENTIONS, edit->destination),
                     *source;
        size_t count = json_array_size(json_object_get(stored, "Sources")), at = count;
        json_t *entry, *sources;
        bool ok;

        for (size_t i = 0; (source = mesh_at(stored, "Sources", i)) != NULL; i++) {
                if (edit->id != NULL && !mesh_has(source, "LegacyID"))
                        return mesh_fail(
                            &run->error,
                            "cannot use legacy intention API to edit intentions with a destination "
                            "of \"%s\" after editing them via a service-intentions config entry",
                            edit->destination);
                if (edit->former != NULL && !mesh_has(source, "Peer") &&
                    strcmp(json_text(source, "Name"), edit->former) == 0)
                        at = i;
        }
        if (edit->id != NULL)
                mesh_put_text(run->reply, "Value", edit->id);
        if (edit->intention == NULL && (at == count || count == 1))
                return at == count || mesh_stage(run, ENTRY_INTENTIONS, edit->destination, NULL);
        entry = stored != NULL ? json_deep_copy(stored)
                               : json_pack("{sssss[]}", "Kind", ENTRY_INTENTIONS, "Name",
                                           edit->destination, "Sources");
        sources = json_object_get(entry, "Sources");
        json_array_remove(sources, at);
        if (edit->intention != NULL)
                json_array_insert_new(sources, at, source_of(run, edit));
        ok = (edit->id != NULL ? entry_check_legacy : entry_check)(entry, &run->error) &&
             mesh_stage(run, ENTRY_INTENTIONS, edit->destination, entry);
        json_decref(entry);
        return ok;
}

// The right is needed for the name as it is stored, which may be in another letter case.
static bool require_write(struct mesh_run *run, const char *destination)
{
        const char *name = mesh_text_or(mesh_view_get(&run->view, ENTRY_INTENTIONS, destination),
                                        "Name", destination);

        return (*name != '\0' && acl_allows(run->identity, ACL_INTENTION, ACL_WRITE, name)) ||
               mesh_fail_with(&run->error, error_of(ERROR_ACL_DENIED));
}

static bool check_legacy(const json_t *intention, struct error *error)
{
        static const char *const names[] = {"SourceName", "DestinationName"};

        for (size_t i = 0; i < 2; i++) {
                if (!mesh_has(intention, names[i]))
                        mesh_add_fault(error, "%s must be set", names[i]);
                else if (!mesh_is(intention, names[i], "*") &&
                         strchr(json_text(intention, names[i]), '*') != NULL)
                        mesh_add_fault(
                            error, "%s: wildcard character '*' cannot be used with partial values",
                            names[i]);
        }
        if (strlen(json_text(intention, "Description")) > DESCRIPTION_MAX)
                mesh_add_fault(error, "Description exceeds maximum length %d", DESCRIPTION_MAX);
        entry_add_meta_faults(intention, error);
        if (!mesh_is(intention, "Action", "allow deny"))
                mesh_add_fault(error, "Action must be set to 'allow' or 'deny'");
        if (mesh_has(intention, "Permissions"))
                mesh_add_fault(error, "Permissions must not be set when using the legacy APIs");
        if (!mesh_is(intention, "SourceType", "consul"))
                mesh_add_fault(error, "SourceType must be set to 'consul'");
        return mesh_sum_up(error);
}

// @intention  NULL deletes.
static bool change_by_id(struct mesh_run *run, const char *id, const json_t *intention)
{
        struct edit edit;
        json_t *old;
        bool ok;

        if (!check_id(id, &run->error))
                return mesh_fail_within(&run->error, LOOKUP_TEXT);
        if (!acl_allows_any(run->identity, ACL_INTENTION, ACL_WRITE))
                return mesh_fail_with(&run->error, error_of(ERROR_ACL_DENIED));
        old = intention_of_id(&run->view, id);
        if (old == NULL)
                return mesh_fail(&run->error, "Cannot %s non-existent intention: '%s'",
                                 intention != NULL ? "modify" : "delete", id);
        edit = (struct edit){json_text(old, "DestinationName"), json_text(old, "SourceName"),
                             intention, id, json_text(old, "CreatedAt")};
        ok = require_write(run, edit.destination);
        if (ok && intention != NULL &&
            strcmp(edit.destination, json_text(intention, "DestinationName")) != 0)
                ok = mesh_fail(&run->error, "Cannot modify Destination partition/namespace/name "
                                            "for an intention once it exists.");
        ok = ok && (intention == NULL || check_legacy(intention, &run->error)) &&
             carry_out(run, &edit);
        json_decref(old);
        return ok;
}

static bool create(struct mesh_run *run, const json_t *intention)
{
        const struct edit edit = {json_text(intention, "DestinationName"), NULL, intention,
                                  run->new_id, run->now};

        if (mesh_has(intention, "ID"))
                return mesh_fail(&run->error, "ID must be empty when creating a new intention");
        return check_legacy(intention, &run->error) && carry_out(run, &edit);
}

static bool change_by_names(struct mesh_run *run, const json_t *intention, bool deletes)
{
        const struct edit edit = {json_text(intention, "DestinationName"),
                                  json_text(intention, "SourceName"), deletes ? NULL : intention,
                                  NULL, NULL};
        const json_t *stored = mesh_view_get(&run->view, ENTRY_INTENTIONS, edit.destination);

        if (mesh_has(intention, "ID"))
                return mesh_fail(&run->error, "ID must not be specified");
        if (mesh_has(edit.intention, "Meta") &&
            !json_equal(json_object_get(intention, "Meta"), json_object_get(stored, "Meta")))
                return mesh_fail(&run->error, "Meta must not be specified%s",
                                 stored != NULL ? ", or should be unchanged during an update."
                                                : "");
        return carry_out(run, &edit);
}

static bool apply(struct mesh_run *run)
{
        const json_t *intention = json_object_get(run->args, "Intention");
        bool deletes = mesh_is(run->args, "Op", "delete");

        if (mesh_has(intention, "SourcePeer"))
                return mesh_fail(&run->error, "SourcePeer field is not supported on this endpoint. "
                                              "Use config entries instead");
        if (!mesh_is(run->args, "Op", "create update upsert delete"))
                return mesh_fail(&run->error, "Invalid Intention operation: %s",
                                 json_text(run->args, "Op"));
        if (!check_scopes(intention, &run->error))
                return false;
        if (mesh_is(run->args, "Op", "update") || (deletes && mesh_has(intention, "ID")))
                return change_by_id(run, json_text(intention, "ID"), deletes ? NULL : intention);
        if (!require_write(run, json_text(intention, "DestinationName")))
                return false;
        return mesh_is(run->args, "Op", "create") ? create(run, intention)
                                                  : change_by_names(run, intention, deletes);
}

static SCHEMA(name_schema, TEXT("Partition"), TEXT("Namespace"), TEXT("Name"));
static SCHEMA(match_schema, TEXT("Type"), OBJECTS("Entries", name_schema));
static SCHEMA(read_args, QUERY_FIELDS, TEXT("IntentionID"), OPTION("Match", match_schema),
              OPTION("Check", intention_schema), OPTION("Exact", intention_schema), FLAG("Legacy"));
static SCHEMA(apply_args, WRITE_FIELDS, TEXT("Op"), OPTION("Intention", intention_schema));
static SCHEMA(list_reply, META_FIELDS, SHOWN_OBJECTS("Intentions", intention_schema),
              TEXT("DataOrigin"));
static SCHEMA(match_reply, META_FIELDS, OBJECTS("Matches", list_reply));
static SCHEMA(check_reply, SHOWN_FLAG("Allowed"));

#define READS (MESH_BLOCKS | MESH_NEEDS_CONNECT)

const struct mesh_method mesh_intention_apply = {"Intention.Apply",
                                                 apply,
                                                 MESH_WRITES | MESH_IN_PRIMARY | MESH_NEEDS_CONNECT,
                                                 {apply_args, MESH_MAP},
                                                 {mesh_text_reply, MESH_VALUE}};
const struct mesh_method mesh_intention_get = {
    "Intention.Get", get, READS, {read_args, MESH_MAP}, {list_reply, MESH_MAP}};
const struct mesh_method mesh_intention_list = {
    "Intention.List", list, READS, {read_args, MESH_MAP}, {list_reply, MESH_MAP}};
const struct mesh_method mesh_intention_match = {
    "Intention.Match", match, READS, {read_args, MESH_MAP}, {match_reply, MESH_MAP}};
const struct mesh_method mesh_intention_check = {
    "Intention.Check", check, MESH_NEEDS_CONNECT, {read_args, MESH_MAP}, {check_reply, MESH_MAP}};
