#include "control/state/store/store_internal.h"
#include "lictor/bytes.h"

const struct document_record *store_document_get(const struct store *s, const char *kind,
                                                 const char *name)
{
        const char *const parts[] = {kind, name};

        return store_find(s->tables.documents, parts, ARRAY_LEN(parts));
}

void store_documents(const struct store *s, const char *kind, struct store_iter *it)
{
        store_seek(s, s->tables.documents, &kind, 1, it);
}

const struct document_record *store_next_document(struct store_iter *it)
{
        return btree_cursor_next(&it->cursor, NULL, NULL);
}

uint64_t store_documents_index(const struct store *s, const char *kind)
{
        const struct document_record *index = store_document_get(s, DOCUMENT_KIND_INDEX, kind);

        return index != NULL ? index->head.modify_index : 0;
}

void store_watch_document(const struct store *s, struct watch *watch, const char *kind,
                          const char *name)
{
        const char *const parts[] = {kind, name};
        struct record_key key;

        record_key_make(&key, parts, ARRAY_LEN(parts), RECORD_KEY_OPEN);
        watch_add(s->watches, watch, STORE_WATCH_DOCUMENT, WATCH_EXACT, key.bytes, key.len);
        record_key_fini(&key);
}

void store_watch_documents(const struct store *s, struct watch *watch, const char *kind)
{
        store_watch_document(s, watch, DOCUMENT_KIND_INDEX, kind);
}

static void put_document(struct store *s, const struct document *document)
{
        union store_row before, after;

        before.document = store_document_get(s, document->kind, document->name);
        after.document = document_record_create(
            document, before.document != NULL ? before.record->create_index : s->open_index,
            s->open_index);
        store_put(s, STORE_DOCUMENTS, before, after);
}

void store_advance_kind(struct store *s, const char *kind)
{
        if (store_documents_index(s, kind) != s->open_index)
                put_document(s, &(struct document){DOCUMENT_KIND_INDEX, kind, ""});
}

void store_set_document(struct store *s, const struct document *document)
{
        put_document(s, document);
        store_advance_kind(s, document->kind);
}

void store_delete_document(struct store *s, const char *kind, const char *name)
{
        union store_row before = {.document = store_document_get(s, kind, name)};

        if (before.document == NULL)
                return;
        store_put(s, STORE_DOCUMENTS, before, (union store_row){.record = NULL});
        store_advance_kind(s, kind);
}
