#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/methods/model.h"
#include "lictor/siphash.h"

#define FOLDED_MAX 256 // the longest name

struct change {
        uint64_t index;
        uint32_t digest;
};

struct acl_model {
        struct store *store;
        uint8_t key[LICTOR_SIPHASH_KEY_SIZE];
        void (*changed)(void *arg);
        void *arg;
        struct id_table ids, keys;
        struct timer_heap expiries;
        uint64_t restores, rules_version;
        struct change changes[ACL_CHANGES_KEPT]; // a ring, complete for indexes above `forgotten`
        uint64_t change_count, change_index, forgotten;
};

bool acl_secrets_equal(const char *a, const char *b)
{
        size_t length = strlen(a);

        return length == strlen(b) && gnutls_memcmp(a, b, length) == 0;
}

static uint64_t hash_folded(const uint8_t *key, const char *text)
{
        uint8_t folded[FOLDED_MAX] = {0};
        size_t length = 0;

        for (; length < sizeof(folded) && text[length] != '\0'; length++)
                folded[length] = text_lower_byte((uint8_t)text[length]);
        return lictor_siphash64(key, folded, length);
}

uint32_t acl_id_digest(const char *id)
{
        static const uint8_t no_key[LICTOR_SIPHASH_KEY_SIZE];

        return (uint32_t)hash_folded(no_key, id);
}

static uint64_t hash_key(const struct acl_model *model, enum acl_kind kind, const char *key)
{
        return kind == ACL_TOKENS ? lictor_siphash64(model->key, key, strlen(key))
                                  : hash_folded(model->key, key) + kind;
}

static struct acl_entry *get_entry(const struct acl_model *model, enum acl_kind kind,
                                   const char *id)
{
        struct acl_entry *entry =
            (struct acl_entry *)id_table_find(&model->ids, hash_folded(model->key, id) + kind);

        return entry != NULL && text_equal_fold(entry->row->document.name, id) ? entry : NULL;
}

static void add_entry(struct acl_model *model, enum acl_kind kind,
                      const struct document_record *row)
{
        json_t *value = acl_parse(row);
        const char *key = json_text(value, acl_kinds[kind].key),
                   *method = json_text(value, "AuthMethod");
        size_t key_size = strlen(key) + 1, method_size = strlen(method) + 1;
        struct acl_entry *entry = memory_get_zeroed(1, sizeof(*entry) + key_size + method_size);
        uint64_t expiry_ms = acl_expiry_ms(value);

        record_take(&row->head);
        entry->row = row;
        entry->kind = kind;
        entry->is_local = json_is_true(json_object_get(value, "Local"));
        memcpy(entry->key, key, key_size);
        entry->method = memcpy(entry->key + key_size, method, method_size);
        entry->by_id.id = hash_folded(model->key, row->document.name) + kind;
        entry->by_key.id = hash_key(model, kind, key);
        id_table_add(&model->ids, &entry->by_id);
        id_table_add(&model->keys, &entry->by_key);
        entry->expiry.owner = entry;
        if (expiry_ms != 0)
                timer_heap_set(&model->expiries, &entry->expiry, expiry_ms);
        json_decref(value);
}

static void drop_entry(struct acl_model *model, struct acl_entry *take_entry)
{
        id_table_remove(&model->ids, &take_entry->by_id);
        id_table_remove(&model->keys, &take_entry->by_key);
        timer_heap_clear(&model->expiries, &take_entry->expiry);
        acl_identity_release(take_entry->identity);
        record_release(&take_entry->row->head);
        free(take_entry);
}

// Makes an ID's entry agree with the store. An unchanged text is not parsed again.
static void refresh(struct acl_model *model, enum acl_kind kind, const char *id)
{
        const struct document_record *row =
            store_document_get(model->store, acl_kinds[kind].document, id);
        struct acl_entry *entry = get_entry(model, kind, id);

        if (entry != NULL && row != NULL && document_equal(&entry->row->document, &row->document)) {
                record_take(&row->head);
                record_release(&entry->row->head);
                entry->row = row;
                return;
        }
        if (entry != NULL)
                drop_entry(model, entry);
        if (row != NULL)
                add_entry(model, kind, row);
}

static void drop_entries(struct acl_model *model, bool keep_stored)
{
        for (size_t i = 0; i < model->ids.slot_count; i++) {
                for (struct id_node *node = model->ids.slots[i], *next; node != NULL; node = next) {
                        struct acl_entry *entry = (struct acl_entry *)node;
                        const struct document *document = &entry->row->document;

                        next = node->next;
                        if (!keep_stored || store_document_get(model->store, document->kind,
                                                               document->name) == NULL)
                                drop_entry(model, entry);
                }
        }
}

// Listeners hear of a restored state only bit by bit, but its tokens count at once.
static void catch_up(struct acl_model *model)
{
        const struct document_record *row;
        struct store_iter it;

        if (model->restores == store_restore_count(model->store))
                return;
        model->restores = store_restore_count(model->store);
        drop_entries(model, true);
        for (enum acl_kind kind = 0; kind < ACL_KIND_COUNT; kind++) {
                store_documents(model->store, acl_kinds[kind].document, &it);
                while ((row = store_next_document(&it)) != NULL)
                        refresh(model, kind, row->document.name);
        }
        model->rules_version++;
        model->forgotten = model->change_index = store_applied_index(model->store);
}

static void note_change(struct acl_model *model, uint64_t index, const char *id)
{
        struct change *slot = &model->changes[model->change_count++ % ACL_CHANGES_KEPT];

        if (slot->index > model->forgotten)
                model->forgotten = slot->index;
        *slot = (struct change){index, acl_id_digest(id)};
        model->change_index = index;
}

static void take_change(struct acl_model *model, uint64_t index, const struct store_change *change)
{
        bool is_new = change->before.record == NULL;
        const struct document *document =
            &(is_new ? change->after.document : change->before.document)->document;
        enum acl_kind kind = 0;
        bool has_rules;

        while (kind < ACL_KIND_COUNT && strcmp(acl_kinds[kind].document, document->kind) != 0)
                kind++;
        if (kind == ACL_KIND_COUNT)
                return;
        has_rules = kind == ACL_POLICIES || kind == ACL_ROLES;
        catch_up(model);
        refresh(model, kind, document->name);
        model->rules_version += has_rules;
        if (has_rules || (kind == ACL_TOKENS && !is_new))
                note_change(model, index, document->name);
        model->changed(model->arg);
}

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                if (changes[i].table == STORE_DOCUMENTS)
                        take_change(arg, index, &changes[i]);
        }
}

struct acl_model *acl_model_create(struct store *store, const uint8_t key[16],
                                   void (*changed)(void *arg), void *arg)
{
        struct acl_model *model = memory_get_zeroed(1, sizeof(*model));

        model->store = store;
        model->changed = changed;
        model->arg = arg;
        model->restores = UINT64_MAX;
        memcpy(model->key, key, sizeof(model->key));
        id_table_init(&model->ids);
        id_table_init(&model->keys);
        // An index that missed changes would let deleted tokens in.
        if (store_listen_in_parts(store, on_changes, model) < 0)
                abort();
        catch_up(model);
        return model;
}

void acl_model_destroy(struct acl_model *take_model)
{
        if (take_model == NULL)
                return;
        store_unlisten(take_model->store, on_changes, take_model);
        drop_entries(take_model, false);
        id_table_fini(&take_model->ids);
        id_table_fini(&take_model->keys);
        timer_heap_fini(&take_model->expiries);
        free(take_model);
}

struct acl_entry *acl_model_get(struct acl_model *model, enum acl_kind kind, const char *id)
{
        catch_up(model);
        return get_entry(model, kind, id);
}

struct acl_entry *acl_model_find(struct acl_model *model, enum acl_kind kind, const char *key)
{
        struct acl_entry *entry;
        struct id_node *node;

        catch_up(model);
        node = id_table_find(&model->keys, hash_key(model, kind, key));
        if (node == NULL || *key == '\0')
                return NULL;
        entry = (void *)((char *)node - offsetof(struct acl_entry, by_key));
        if (kind == ACL_TOKENS)
                return acl_secrets_equal(entry->key, key) ? entry : NULL;
        return text_equal_fold(entry->key, key) ? entry : NULL;
}

uint64_t acl_model_rules_version(struct acl_model *model)
{
        catch_up(model);
        return model->rules_version;
}

const struct timer_heap *acl_model_expiries(struct acl_model *model)
{
        catch_up(model);
        return &model->expiries;
}

uint64_t acl_model_change_index(struct acl_model *model)
{
        catch_up(model);
        return model->change_index;
}

json_t *acl_model_changes(struct acl_model *model, uint64_t index)
{
        json_t *changes;

        catch_up(model);
        if (index < model->forgotten)
                return json_null();
        changes = json_array();
        for (size_t i = 0; i < ACL_CHANGES_KEPT; i++) {
                if (model->changes[i].index > index)
                        json_array_append_new(
                            changes, json_pack("[II]", (json_int_t)model->changes[i].digest,
                                               (json_int_t)model->changes[i].index));
        }
        return changes;
}
