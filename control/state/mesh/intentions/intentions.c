#include "control/state/mesh/intentions/intentions.h"

#include <string.h>

#include "control/base/json/schema_fields.h"
#include "control/base/text/base64.h"
#include "control/state/mesh/entries/entry.h"

SCHEMA(intention_schema, FIELD("CreatedAt", TIME, 0), FIELD("UpdatedAt", TIME, 0), TEXT("ID"),
       TEXT("Description"), SHOWN_TEXT("SourceNS"), SHOWN_TEXT("SourceName"),
       SHOWN_TEXT("DestinationNS"), SHOWN_TEXT("DestinationName"), TEXT("SourcePartition"),
       TEXT("DestinationPartition"), TEXT("SourcePeer"), TEXT("SourceSamenessGroup"),
       FIELD("SourceType", TEXT, 0, .fallback = "consul"), TEXT("Action"),
       OBJECTS("Permissions", entry_permission_schema), OPTION("JWT", entry_jwt_schema),
       TEXT("DefaultAddr"), NUMBER("DefaultPort"), TEXT_MAP("Meta"), SHOWN_NUMBER("Precedence"),
       FIELD("Hash", BYTES, 0), INDEX_FIELDS);

static json_t *make_intention(const json_t *entry, const json_t *source)
{
        static const char *const renamed[][2] = {{"ID", "LegacyID"},
                                                 {"SourceName", "Name"},
                                                 {"SourcePeer", "Peer"},
                                                 {"SourceType", "Type"},
                                                 {"Meta", "LegacyMeta"},
                                                 {"CreatedAt", "LegacyCreateTime"},
                                                 {"UpdatedAt", "LegacyUpdateTime"}};
        json_t *out = json_pack("{ssssss}", "SourceNS", "default", "DestinationNS", "default",
                                "DestinationName", entry_name(entry));

        mesh_share(out, source, "Description Action Permissions Precedence");
        mesh_share(out, entry, "JWT Meta CreateIndex ModifyIndex");
        for (size_t i = 0; i < sizeof(renamed) / sizeof(renamed[0]); i++)
                json_object_set(out, renamed[i][0], json_object_get(source, renamed[i][1]));
        if (mesh_has(out, "ID")) {
                uint64_t hash = mesh_hash(source);
                char text[16] = "";

                base64_encode((const uint8_t *)&hash, sizeof(hash), text);
                mesh_put_text(out, "Hash", text);
        }
        return out;
}

static int compare(const void *first, const void *second)
{
        static const char *const members[] = {"SourcePeer", "SourceName", "DestinationName"};
        const json_t *a = *(json_t *const *)first, *b = *(json_t *const *)second;
        int order = (mesh_int(a, "Precedence") < mesh_int(b, "Precedence")) -
                    (mesh_int(a, "Precedence") > mesh_int(b, "Precedence"));

        for (size_t i = 0; order == 0 && i < sizeof(members) / sizeof(members[0]); i++)
                order = strcmp(json_text(a, members[i]), json_text(b, members[i]));
        return order;
}

// Adds an entry's intentions: all for a NULL @value, else those of this cluster with it in @member.
static void add_sources(json_t *list, const json_t *entry, const char *member, const char *value)
{
        const json_t *source;

        for (size_t i = 0; (source = mesh_at(entry, "Sources", i)) != NULL; i++) {
                if (value == NULL ||
                    (!mesh_has(source, "Peer") && strcmp(json_text(source, member), value) == 0))
                        json_array_append_new(list, make_intention(entry, source));
        }
}

static void search(struct mesh_view *view, json_t *list, const char *member, const char *value)
{
        json_t *entries = mesh_view_list(view, ENTRY_INTENTIONS, value), *entry;

        for (size_t i = 0; (entry = json_array_get(entries, i)) != NULL; i++)
                add_sources(list, entry, member, value);
        json_decref(entries);
}

json_t *intention_list(struct mesh_view *view)
{
        json_t *list = json_array();

        search(view, list, NULL, NULL);
        return mesh_sorted(list, compare);
}

json_t *intention_match(struct mesh_view *view, bool by_source, const char *service)
{
        const char *const names[] = {service, "*"};
        json_t *list = json_array();

        for (size_t i = strcmp(service, "*") == 0; i < 2; i++) {
                if (by_source)
                        search(view, list, "Name", names[i]);
                else
                        add_sources(list, mesh_view_get(view, ENTRY_INTENTIONS, names[i]), NULL,
                                    NULL);
        }
        return mesh_sorted(list, compare);
}

json_t *intention_of_names(struct mesh_view *view, const char *peer, const char *source,
                           const char *destination)
{
        const json_t *entry = mesh_view_get(view, ENTRY_INTENTIONS, destination), *item;

        for (size_t i = 0; (item = mesh_at(entry, "Sources", i)) != NULL; i++) {
                if (strcmp(json_text(item, "Name"), source) == 0 &&
                    strcmp(json_text(item, "Peer"), peer) == 0)
                        return make_intention(entry, item);
        }
        return NULL;
}

json_t *intention_of_id(struct mesh_view *view, const char *id)
{
        json_t *list = json_array(), *found;

        search(view, list, "LegacyID", id);
        found = json_incref(json_array_get(list, 0));
        json_decref(list);
        return found;
}

json_t *intention_between(struct mesh_view *view, const char *source, const char *destination)
{
        const char *const by_precedence[][2] = {
            {source, destination}, {"*", destination}, {source, "*"}, {"*", "*"}};

        for (size_t i = 0; i < sizeof(by_precedence) / sizeof(by_precedence[0]); i++) {
                json_t *found =
                    intention_of_names(view, "", by_precedence[i][0], by_precedence[i][1]);

                // Entries are found in any letter case, which Consul's decision does not ignore.
                if (found != NULL &&
                    strcmp(json_text(found, "DestinationName"), by_precedence[i][1]) == 0)
                        return found;
                json_decref(found);
        }
        return NULL;
}

bool intention_decide(struct mesh_view *view, const char *source, const char *destination,
                      bool by_default)
{
        json_t *found = intention_between(view, source, destination);
        bool allowed = found != NULL ? mesh_is(found, "Action", "allow") : by_default;

        json_decref(found);
        return allowed;
}
