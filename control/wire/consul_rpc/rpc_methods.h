#ifndef LICTOR_WIRE_CONSUL_RPC_RPC_METHODS_H
#define LICTOR_WIRE_CONSUL_RPC_RPC_METHODS_H

/** Methods by their names. Pure. */

#include "control/wire/consul_rpc/rpc_call.h"

struct rpc_methods {
        struct rpc_method_entry *entries; /* by name */
        size_t count;
};

/** A method added again replaces the one before. returns 0 or -ENOMEM. */
int rpc_methods_add(struct rpc_methods *methods, const struct rpc_method *method, void *owner);
void rpc_methods_fini(struct rpc_methods *methods);

#define RPC_ERROR_MAX 320u

/**
 * Find a method's serve function and owner.
 * @error   the refusal when there is none, in the words of Go's net/rpc; RPC_ERROR_MAX bytes.
 * returns  NULL when there is none.
 */
rpc_serve_fn *rpc_methods_find(const struct rpc_methods *methods, struct pack_slice name,
                               void **owner, char error[RPC_ERROR_MAX]);

#endif
