#ifndef DATAPLANE_PORT_KERNEL_NFTABLES_H
#define DATAPLANE_PORT_KERNEL_NFTABLES_H

/**
 * The functions of libnftables that are used. Few agents need them, so nftables_dlopen.c loads the
 * library by name; a build that links it has nftables_linked.c instead.
 */

#include <nftables/libnftables.h>

struct nftables {
        typeof(nft_ctx_new) *create;
        typeof(nft_ctx_free) *destroy;
        typeof(nft_ctx_buffer_error) *keep_errors;
        typeof(nft_ctx_get_error_buffer) *errors;
        typeof(nft_run_cmd_from_buffer) *run;
};

/** Find the functions. returns  NULL, or constant text: what is missing, and its package. */
const char *nftables_find(struct nftables *out);

#endif
