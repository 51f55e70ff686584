#include "control/base/bytes/byte_chain.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"

// Shorter bytes are copied rather than shared.
#define SHARED_MIN 4096u
// Copies are appended to a link until it is this long, so that what has been taken is freed.
#define LINK_FULL 65536u

struct byte_chain_link {
        struct byte_chain_link *next;
        struct shared_bytes *shared; // NULL: the link has its own
        struct byte_buffer own;
        size_t at;
};

struct shared_bytes *shared_bytes_create(struct byte_buffer *take_buffer)
{
        struct shared_bytes *bytes = memory_get(sizeof(*bytes));

        *bytes = (struct shared_bytes){1, *take_buffer};
        *take_buffer = (struct byte_buffer)BYTE_BUFFER_INIT;
        return bytes;
}

void shared_bytes_release(struct shared_bytes *take_bytes)
{
        if (take_bytes == NULL || --take_bytes->ref_count > 0)
                return;
        byte_buffer_fini(&take_bytes->buffer);
        free(take_bytes);
}

static void add_link(struct byte_chain *chain, struct shared_bytes *shared)
{
        struct byte_chain_link *link = memory_get(sizeof(*link));

        *link = (struct byte_chain_link){.shared = shared};
        *(chain->last != NULL ? &chain->last->next : &chain->first) = link;
        chain->last = link;
}

static void drop_first(struct byte_chain *chain)
{
        struct byte_chain_link *link = chain->first;

        chain->first = link->next;
        if (chain->first == NULL)
                chain->last = NULL;
        shared_bytes_release(link->shared);
        byte_buffer_fini(&link->own);
        free(link);
}

void byte_chain_append(struct byte_chain *chain, const void *bytes, size_t len)
{
        if (len == 0)
                return;
        if (chain->last == NULL || chain->last->shared != NULL || chain->last->own.len >= LINK_FULL)
                add_link(chain, NULL);
        byte_buffer_append(&chain->last->own, bytes, len);
        chain->len += len;
}

void byte_chain_share(struct byte_chain *chain, struct shared_bytes *bytes)
{
        if (bytes->buffer.len < SHARED_MIN) {
                byte_chain_append(chain, bytes->buffer.bytes, bytes->buffer.len);
                return;
        }
        bytes->ref_count++;
        add_link(chain, bytes);
        chain->len += bytes->buffer.len;
}

void byte_chain_take(struct byte_chain *chain, uint8_t *out, size_t len)
{
        chain->len -= len;
        while (len > 0) {
                struct byte_chain_link *link = chain->first;
                const struct byte_buffer *b =
                    link->shared != NULL ? &link->shared->buffer : &link->own;
                const size_t part = b->len - link->at < len ? b->len - link->at : len;

                memcpy(out, b->bytes + link->at, part);
                out += part;
                len -= part;
                link->at += part;
                if (link->at == b->len)
                        drop_first(chain);
        }
}

void byte_chain_fini(struct byte_chain *chain)
{
        while (chain->first != NULL)
                drop_first(chain);
        chain->len = 0;
}
