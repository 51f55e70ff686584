#include <stddef.h>

#include "dataplane/port/kernel/nftables.h"

const char *nftables_find(struct nftables *out)
{
        *out = (struct nftables){
            .create = nft_ctx_new,
            .destroy = nft_ctx_free,
            .keep_errors = nft_ctx_buffer_error,
            .errors = nft_ctx_get_error_buffer,
            .run = nft_run_cmd_from_buffer,
        };
        return NULL;
}
