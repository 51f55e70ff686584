#include <stdlib.h>
#include <string.h>

#include "control/base/filter/filter.h"
#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/entries/entry.h"
#include "control/state/mesh/methods/methods_internal.h"

SCHEMA(mesh_text_reply, SHOWN_TEXT("Value"));

bool mesh_require(struct mesh_run *run, enum acl_resource resource, enum acl_access access,
                  const char *name)
{
        struct error refusal;

        return acl_require(run->identity, resource, access, name, &refusal) ||
               mesh_fail_with(&run->error, &refusal);
}

bool mesh_require_read(struct mesh_run *run, enum acl_resource resource, const char *kind,
                       const char *name)
{
        const json_t *stored = mesh_view_get(&run->view, kind, name);

        return mesh_require(run, resource, ACL_READ, name) &&
               mesh_require(run, resource, ACL_READ, mesh_text_or(stored, "Name", name));
}

bool mesh_stage(struct mesh_run *run, const char *kind, const char *name, json_t *entry)
{
        mesh_view_set(&run->view, kind, name, entry);
        return chain_check_change(&run->view, kind, name, &run->error);
}

bool mesh_differs(const struct mesh_run *run, const json_t *entry)
{
        const struct document_record *stored =
            store_document_get(run->view.store, json_text(entry, "Kind"), entry_name(entry));
        char *text = stored != NULL ? entry_dump(entry) : NULL;
        bool differs = text == NULL || strcmp(text, stored->document.json) != 0;

        free(text);
        return differs;
}

static bool keeps(const struct filter *filter, const struct schema_field *schema,
                  const json_t *item)
{
        json_t *shown = schema_show(schema, item);
        bool matches = filter_matches(filter, shown);

        json_decref(shown);
        return matches;
}

json_t *mesh_placeholder_list(const struct mesh_run *run, const char *kind)
{
        struct store_iter it;

        store_documents(run->view.store, kind, &it);
        return store_next_document(&it) != NULL ? json_pack("[{ss}]", "Kind", kind) : json_array();
}

bool mesh_reply_list(struct mesh_run *run, const struct mesh_listing *listing, json_t *take_items)
{
        // The lists that take a filter are those of services' defaults and of intentions.
        const bool is_barred = !acl_allows_any(run->identity, ACL_SERVICE, ACL_READ) &&
                               !acl_allows_any(run->identity, ACL_INTENTION, ACL_READ);
        char why[FILTER_ERROR_MAX];
        struct filter *filter = NULL;
        const char *failure;
        json_t *kept, *item;

        if (listing->selectors != NULL && mesh_has(run->args, "Filter") &&
            (is_barred ? filter_compile_barred : filter_compile)(
                json_text(run->args, "Filter"), listing->selectors, &filter, why) < 0) {
                json_decref(take_items);
                return mesh_fail(&run->error, "Failed to create boolean expression evaluator: %s",
                                 why);
        }
        filter_set_clock(filter, run->now_ns);
        kept = json_array();
        // Rights come first, or the mark would tell what a filter finds in hidden items.
        for (size_t i = 0; (item = json_array_get(take_items, i)) != NULL; i++) {
                if (!listing->may_read(run->identity, item))
                        mesh_set_add(run->reply, "ResultsFilteredByACLs");
                else if (filter == NULL || keeps(filter, listing->schema, item))
                        json_array_append(kept, item);
        }
        if (strcmp(acl_identity_accessor(run->identity), ACL_ANONYMOUS_ACCESSOR) == 0)
                json_object_del(run->reply, "ResultsFilteredByACLs");
        failure = filter_failure(filter);
        if (failure != NULL)
                json_array_clear(kept);
        json_object_set_new(run->reply, listing->member, kept);
        filter_destroy(filter);
        json_decref(take_items);
        return failure == NULL || mesh_fail(&run->error, FILTER_FAILED_TEXT "%s", failure);
}
