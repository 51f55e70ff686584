#include <dlfcn.h>
#include <stddef.h>

#include "dataplane/port/kernel/nftables.h"

#define MISSING DLOPEN_NFTABLES ": install " DLOPEN_NFTABLES_PACKAGE

const char *nftables_find(struct nftables *out)
{
        const struct {
                const char *name;
                void **function;
        } functions[] = {
            {"nft_ctx_new", (void **)&out->create},
            {"nft_ctx_free", (void **)&out->destroy},
            {"nft_ctx_buffer_error", (void **)&out->keep_errors},
            {"nft_ctx_get_error_buffer", (void **)&out->errors},
            {"nft_run_cmd_from_buffer", (void **)&out->run},
        };
        void *library = dlopen(DLOPEN_NFTABLES, RTLD_NOW | RTLD_LOCAL);

        if (library == NULL)
                return MISSING;
        for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++) {
                *functions[i].function = dlsym(library, functions[i].name);
                if (*functions[i].function == NULL)
                        return MISSING;
        }
        return NULL;
}
