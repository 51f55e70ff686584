#include "control/state/mesh/entries/entry.h"

#include <string.h>

#include "control/state/mesh/entries/entries_internal.h"

const struct entry_kind *const entry_kinds[] = {
    &entry_api_gateway,    &entry_bound_gateway,  &entry_exports,          &entry_http_route,
    &entry_ingress,        &entry_certificate,    &entry_jwt_provider,     &entry_mesh,
    &entry_proxy_defaults, &entry_sameness_group, &entry_service_defaults, &entry_intentions,
    &entry_resolver,       &entry_router,         &entry_splitter,         &entry_tcp_route,
    &entry_terminating,
};
const size_t entry_kind_count = sizeof(entry_kinds) / sizeof(entry_kinds[0]);

const struct entry_kind *entry_kind_find(const char *name, struct error *error)
{
        for (size_t i = 0; i < entry_kind_count; i++) {
                if (strcmp(entry_kinds[i]->name, name) == 0)
                        return entry_kinds[i];
        }
        if (error != NULL)
                mesh_fail(error, "invalid config entry kind: %s", name);
        return NULL;
}

const struct entry_kind *entry_kind_of(const json_t *entry)
{
        return entry_kind_find(json_text(entry, "Kind"), NULL);
}

const char *entry_name(const json_t *entry)
{
        return mesh_is(entry, "Kind", ENTRY_MESH) ? ENTRY_MESH : json_text(entry, "Name");
}

json_t *entry_decode(const json_t *in, struct error *error)
{
        const json_t *name = json_object_get(in, mesh_has(in, "Kind") ? "Kind" : "kind");
        const struct entry_kind *kind = NULL;
        json_t *entry;

        if (name == NULL)
                mesh_fail(error, "Payload does not contain a kind/Kind key at the top level");
        else if (!json_is_string(name))
                mesh_fail(error, "Kind value in payload is not a string");
        else
                kind = entry_kind_find(json_string_value(name), error);
        if (kind == NULL)
                return NULL;
        entry = schema_decode(kind->schema, in, SCHEMA_FROM_USER, error);
        // A second spelling of the key may have named another kind.
        mesh_put_text(entry, "Kind", kind->name);
        return entry;
}

bool entry_check(json_t *entry, struct error *error)
{
        return entry_kind_of(entry)->check(entry, error) && entry_check_name(entry, error);
}

char *entry_dump(const json_t *entry)
{
        json_t *content = json_copy((json_t *)entry);
        char *text;

        json_object_del(content, "Hash");
        json_object_del(content, "CreateIndex");
        json_object_del(content, "ModifyIndex");
        text = json_dumps(content, JSON_COMPACT | JSON_SORT_KEYS);
        json_decref(content);
        return text;
}

json_t *entry_show(const json_t *entry)
{
        return schema_show(entry_kind_of(entry)->schema, entry);
}

static void add_link(json_t *links, const json_t *object, const char *member)
{
        if (mesh_has(object, member) && !mesh_has(object, "Peer"))
                mesh_set_add(links, json_text(object, member));
}

json_t *entry_links(const json_t *entry)
{
        json_t *links = json_object(), *item, *inner;
        const char *subset;

        for (size_t i = 0; (item = mesh_at(entry, "Routes", i)) != NULL; i++)
                add_link(links, json_object_get(item, "Destination"), "Service");
        for (size_t i = 0; (item = mesh_at(entry, "Splits", i)) != NULL; i++)
                add_link(links, item, "Service");
        for (size_t i = 0; (item = mesh_at(entry, "Listeners", i)) != NULL; i++) {
                for (size_t k = 0; (inner = mesh_at(item, "Services", k)) != NULL; k++)
                        add_link(links, inner, "Name");
        }
        add_link(links, json_object_get(entry, "Redirect"), "Service");
        json_object_foreach(json_object_get(entry, "Failover"), subset, item)
        {
                add_link(links, item, "Service");
                for (size_t i = 0; (inner = mesh_at(item, "Targets", i)) != NULL; i++)
                        add_link(links, inner, "Service");
        }
        return links;
}
