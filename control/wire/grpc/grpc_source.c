#include "control/wire/grpc/grpc_source.h"

#include <stdlib.h>

#include "lictor/address.h"

struct grpc_source *grpc_source_enter(struct grpc_sources *sources,
                                      const struct sockaddr_storage *address)
{
        struct grpc_source *source = LIST_FIRST(sources);

        while (source != NULL && !address_same_host(&source->address, address))
                source = LIST_NEXT(source, entry);
        if (source == NULL) {
                source = calloc(1, sizeof(*source));
                if (source == NULL)
                        return NULL;
                source->address = *address;
                LIST_INSERT_HEAD(sources, source, entry);
        }
        source->connections++;
        return source;
}

void grpc_source_leave(struct grpc_source *take_source)
{
        if (take_source == NULL || --take_source->connections > 0)
                return;
        LIST_REMOVE(take_source, entry);
        free(take_source);
}
