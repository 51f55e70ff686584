#include "control/api/reads/reads.h"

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
