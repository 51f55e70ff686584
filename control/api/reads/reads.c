#include "control/api/reads/reads.h"
#include "control/base/bytes/arena.h"

#include <string.h>

#include "lictor/bytes.h"

static const struct read_kind *find(bool by_path, const char *wanted)
{
        static const struct read_kind *const parts[] = {catalog_reads, health_reads, kv_reads,
                                                        prepared_query_reads};

        for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
                for (const struct read_kind *kind = parts[i]; kind->method != NULL; kind++) {
                        if (strcmp(by_path ? kind->path : kind->method, wanted) == 0)
                                return kind;
                }
        }
        return NULL;
}

const struct read_kind *read_find_path(const char *path)
{
        return find(true, path);
}

const struct read_kind *read_find_method(const char *method)
{
        return find(false, method);
}

struct read_scope read_scope_of(const struct read *read)
{
        struct read_scope scope = {read->store, read->kind->tables, read->kind->key, read->name,
                                   read->options.merge_central};

        if (read->kind->adjust_scope != NULL)
                read->kind->adjust_scope(read, &scope);
        return scope;
}

bool read_is_within_scope(const struct read *read)
{
        // Nodes' metadata and coordinates are in no scope of checks or services.
        return read->options.node_meta.count == 0 && *read->options.near == '\0';
}

static const char *copy_text(struct arena *arena, const char *text)
{
        return text != NULL ? arena_text(arena, text, strlen(text)) : NULL;
}

void read_keep(struct read *read, struct arena *arena)
{
        struct query_options *o = &read->options;
        const char **const texts[] = {&read->name,      &o->datacenter,   &o->hash,
                                      &o->filter,       &o->near,         &o->peer,
                                      &o->separator,    &o->segment,      &o->service_address,
                                      &o->service_kind, &o->bad_max_stale};
        const char **tags = arena_get(arena, o->tags.count * sizeof(*tags));
        struct text_pair *pairs = arena_get(arena, o->node_meta.count * sizeof(*pairs));

        for (size_t i = 0; i < ARRAY_LEN(texts); i++)
                *texts[i] = copy_text(arena, *texts[i]);
        for (uint32_t i = 0; i < o->tags.count; i++)
                tags[i] = copy_text(arena, o->tags.items[i]);
        for (uint32_t i = 0; i < o->node_meta.count; i++)
                pairs[i] = (struct text_pair){copy_text(arena, o->node_meta.pairs[i].key),
                                              copy_text(arena, o->node_meta.pairs[i].value)};
        o->tags.items = tags;
        o->node_meta.pairs = pairs;
        acl_identity_hold(read->identity);
}

bool read_is_permitted(const struct read *read, struct error *error)
{
        return read->kind->permits == NULL || read->kind->permits(read, error);
}

bool read_permits_service(const struct read *read, struct error *error)
{
        return acl_require(read->identity, ACL_SERVICE, ACL_READ, read->name, error);
}

bool read_permits_destination(const struct read *read, struct error *error)
{
        if (acl_allows(read->identity, ACL_SERVICE, ACL_READ, read->name))
                return true;
        *error = *error_of(ERROR_ACL_DENIED);
        return false;
}
