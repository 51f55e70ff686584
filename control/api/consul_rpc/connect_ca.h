#ifndef LICTOR_API_CONSUL_RPC_CONNECT_CA_H
#define LICTOR_API_CONSUL_RPC_CONNECT_CA_H

// The methods ConnectCA.*, and in auto_config.c those that give agents their certificates.

#include "control/agent/task/task.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/v1/connect/render.h"

extern const struct consul_read_kind consul_ca_roots_kind;

// For consul_method.serve.
void consul_ca_roots(struct consul_call *call);
void consul_ca_configuration(struct consul_call *call);
void consul_ca_configure(struct consul_call *call);
void consul_ca_sign(struct consul_call *call);
void consul_ca_sign_intermediate(struct consul_call *call);

// AutoEncrypt.Sign and AutoConfig.InitialConfiguration.
void consul_auto_encrypt(struct consul_call *call);
void consul_auto_config(struct consul_call *call);
// Serves these two, and no others, to agents without a certificate. returns  0 or -ENOMEM.
int consul_auto_config_start(struct consul_service *service);

// A time as Consul's RPC has it.
json_t *consul_ca_time(int64_t unix_s);

// The roots in a store, with their Index. returns  a new reference.
json_t *consul_ca_stored_roots(const struct store *store, connect_time_fn time_of);

// Answers a call with the result of a task, whose data it is.
void consul_answer_by(struct consul_call *call, task_step_fn first, json_t *take_vars);
// Likewise if the mesh is on. The variables are the arguments, which the caller chooses: only named
// ones may be passed on to the authority.
void consul_ca_serve(struct consul_call *call, task_step_fn first);
// In such a task: waits for the signature of the variable CSR, with the caller's rights.
void consul_ca_sign_for_caller(struct task *task, task_step_fn next);

#endif
