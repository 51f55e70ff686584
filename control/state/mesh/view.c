#include "control/state/mesh/view.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/state/fsm/virtual_ip.h"
#include "control/state/mesh/entries/entry.h"

// More documents of a kind are checked and watched as the whole kind.
#define SINGLE_READS_MAX 64
// Hashes have 53 bits, which JavaScript and jq keep.
#define HASH_SHIFT 11

void mesh_view_fini(struct mesh_view *view)
{
        json_decref(view->read);
        json_decref(view->scanned);
        json_decref(view->changed);
}

json_t *mesh_document_load(const struct document_record *record)
{
        const char *text = record->document.json;
        json_t *value = json_read_text(text);
        uint64_t hash = mesh_hash_bytes(text, strlen(text));

        json_object_set_new(value, "Hash",
                            json_integer((json_int_t)((hash << HASH_SHIFT ^ hash) >> HASH_SHIFT)));
        json_object_set_new(value, "CreateIndex",
                            json_integer((json_int_t)record->head.create_index));
        json_object_set_new(value, "ModifyIndex",
                            json_integer((json_int_t)record->head.modify_index));
        return value;
}

static json_t *table_of(json_t **tables, const char *kind)
{
        if (*tables == NULL)
                *tables = json_object();
        if (!mesh_has(*tables, kind))
                json_object_set_new(*tables, kind, json_object());
        return json_object_get(*tables, kind);
}

// The index is noted now, as the command may be made when the store has moved on.
static void note_scan(struct mesh_view *view, const char *kind)
{
        if (view->scanned == NULL)
                view->scanned = json_object();
        if (json_object_get(view->scanned, kind) == NULL)
                json_object_set_new(
                    view->scanned, kind,
                    json_integer((json_int_t)store_documents_index(view->store, kind)));
}

static char *key_of(const char *name)
{
        char *key = memory_get_zeroed(strlen(name) + 1, 1);

        text_put_lower((uint8_t *)key, name);
        return key;
}

json_t *mesh_view_get(struct mesh_view *view, const char *kind, const char *name)
{
        json_t *read = table_of(&view->read, kind), *value = NULL;
        char *key = key_of(name);

        if (*name != '\0' && json_object_get(read, key) == NULL) {
                const struct document_record *record = store_document_get(view->store, kind, name);

                json_object_set_new_nocheck(
                    read, key, record != NULL ? mesh_document_load(record) : json_null());
                if (json_object_size(read) > SINGLE_READS_MAX)
                        note_scan(view, kind);
        }
        if (!view->hides_changes)
                value = json_object_get(json_object_get(view->changed, kind), key);
        if (value == NULL)
                value = json_object_get(read, key);
        free(key);
        return json_is_object(value) ? value : NULL;
}

json_t *mesh_view_list(struct mesh_view *view, const char *kind, const char *mention)
{
        json_t *list = json_array(), *text = mention != NULL ? mesh_string(mention) : NULL;
        char *quoted = text != NULL ? json_dumps(text, JSON_ENCODE_ANY) : NULL;
        const struct document_record *record;
        struct store_iter it;

        note_scan(view, kind);
        store_documents(view->store, kind, &it);
        while ((record = store_next_document(&it)) != NULL) {
                if (quoted == NULL || strstr(record->document.json, quoted) != NULL)
                        json_array_append(list, mesh_view_get(view, kind, record->document.name));
        }
        free(quoted);
        json_decref(text);
        return list;
}

void mesh_view_set(struct mesh_view *view, const char *kind, const char *name, json_t *value)
{
        char *key = key_of(name);

        json_object_set_nocheck(table_of(&view->changed, kind), key,
                                value != NULL ? value : json_null());
        free(key);
}

bool mesh_view_is_set(const struct mesh_view *view, const char *kind, const char *name)
{
        char *key = key_of(name);
        bool is_set = mesh_has(json_object_get(view->changed, kind), key);

        free(key);
        return is_set;
}

static size_t count_rows(json_t *tables)
{
        size_t count = 0;
        const char *kind;
        json_t *table;

        json_object_foreach(tables, kind, table)
        {
                count += 1 + json_object_size(table);
        }
        return count;
}

static void add_op(struct command_documents *command, struct arena *arena, struct document_op op)
{
        struct document *d = &op.document;

        d->kind = arena_text(arena, d->kind, strlen(d->kind));
        d->name = arena_text(arena, d->name, strlen(d->name));
        if (d->json != NULL)
                d->json = arena_text(arena, d->json, strlen(d->json));
        command->ops[command->op_count++] = op;
}

struct command_documents mesh_view_command(const struct mesh_view *view, struct arena *arena)
{
        size_t room =
            count_rows(view->read) + count_rows(view->scanned) + count_rows(view->changed);
        struct command_documents command = {arena_get(arena, (room + 1) * sizeof(*command.ops)), 0};
        const char *kind, *name;
        json_t *table, *value;

        json_object_foreach(view->scanned, kind, table)
        {
                add_op(&command, arena,
                       (struct document_op){DOCUMENT_CHECK_KIND,
                                            {kind, "", NULL},
                                            (uint64_t)json_integer_value(table)});
        }
        json_object_foreach(view->read, kind, table)
        {
                if (json_object_get(view->scanned, kind) != NULL)
                        continue;
                json_object_foreach(table, name, value)
                {
                        add_op(&command, arena,
                               (struct document_op){DOCUMENT_CHECK,
                                                    {kind, name, NULL},
                                                    (uint64_t)mesh_int(value, "ModifyIndex")});
                }
        }
        json_object_foreach(view->changed, kind, table)
        {
                json_object_foreach(table, name, value)
                {
                        bool stays = json_is_object(value);
                        char *text = stays ? entry_dump(value) : NULL;

                        add_op(&command, arena,
                               (struct document_op){
                                   stays ? DOCUMENT_SET : DOCUMENT_DELETE, {kind, name, text}, 0});
                        free(text);
                }
        }
        return command;
}

uint64_t mesh_index(const struct store *store)
{
        uint64_t largest = store_documents_index(store, VIRTUAL_IP_KIND);

        for (size_t i = 0; i < entry_kind_count; i++) {
                uint64_t index = store_documents_index(store, entry_kinds[i]->name);

                largest = index > largest ? index : largest;
        }
        return largest > 0 ? largest : 1;
}
