#ifndef CONTROL_API_CONSUL_CONNECT_CA_H
#define CONTROL_API_CONSUL_CONNECT_CA_H

// The methods ConnectCA.*.

#include "control/agent/connect/task.h"
#include "control/api/connect/shapes.h"
#include "control/api/consul/consul_internal.h"

extern const struct consul_read_kind consul_ca_roots_kind;

void consul_ca_roots(struct consul_call *call);
void consul_ca_configuration(struct consul_call *call);
void consul_ca_configure(struct consul_call *call);
void consul_ca_sign(struct consul_call *call);
void consul_ca_sign_intermediate(struct consul_call *call);

// The roots in a store, with their Index. returns  a new reference.
json_t *consul_ca_stored_roots(const struct store *store, connect_time_fn time_of);

// Answers a call with the result of a task, whose data it is.
void consul_answer_by(struct consul_call *call, task_step_fn first, json_t *take_vars);

#endif
