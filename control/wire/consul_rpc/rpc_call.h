#ifndef LICTOR_WIRE_CONSUL_RPC_RPC_CALL_H
#define LICTOR_WIRE_CONSUL_RPC_RPC_CALL_H

/**
 * One call of Consul's RPC, as a method sees it: Go's net/rpc with msgpack, whatever connection or
 * stream it came by. A call is answered once, at once or much later, and costs no thread meanwhile;
 * its answers need no order.
 *
 * context  the loop's thread.
 */

#include "control/base/msgpack/pack.h"

struct shared_bytes;
struct sockaddr;

struct rpc_call;

/**
 * Serve a call: answer or refuse it, now or later. A method that does so later must call
 * rpc_call_on_cancel before returning.
 */
typedef void rpc_serve_fn(void *owner, struct rpc_call *call);

struct rpc_method {
        const char *name; /* "Catalog.Register"; borrowed */
        rpc_serve_fn *serve;
};

/** "Service.Method", as the caller wrote it; borrowed until the call ends. */
struct pack_slice rpc_call_method(const struct rpc_call *call);

/** One msgpack value, whole but otherwise unchecked; borrowed until serve returns. */
struct pack_slice rpc_call_args(const struct rpc_call *call);

/** The caller's address; borrowed until the call ends. */
const struct sockaddr *rpc_call_source(const struct rpc_call *call);

/** The same as "ip:port"; borrowed until the call ends. */
const char *rpc_call_source_text(const struct rpc_call *call);
/** turn_caller_at() of that address. */
uint64_t rpc_call_caller(const struct rpc_call *call);

/**
 * Answer a call, which ends it.
 * @body  one msgpack value, copied.
 */
void rpc_call_answer(struct rpc_call *take_call, const uint8_t *body, size_t length);

/** Likewise with a value whose @beginning, which may be NULL, is shared and not copied. */
void rpc_call_answer_shared(struct rpc_call *take_call, struct shared_bytes *beginning,
                            const uint8_t *rest, size_t length);

/**
 * Refuse a call, which ends it.
 * @error  the text the caller gets, not empty; copied.
 */
void rpc_call_refuse(struct rpc_call *take_call, const char *error);

/**
 * Set a function to be called when the caller goes away before its answer. That ends the call: fn
 * must forget it and neither answer nor refuse it. Replaces an earlier one; NULL: none, and then
 * the call must end before serve returns.
 */
void rpc_call_on_cancel(struct rpc_call *call, void (*fn)(void *arg, struct rpc_call *call),
                        void *arg);

#endif
