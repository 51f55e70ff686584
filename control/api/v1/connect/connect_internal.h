#ifndef LICTOR_V1_CONNECT_INTERNAL_H
#define LICTOR_V1_CONNECT_INTERNAL_H

#include "control/agent/task/task.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/connect/handlers.h"

// Answers a request with the result of a task, whose data it is; with 200 alone for a JSON null,
// with a PEM file for a string. Beside @take_vars the task has the request's Datacenter, Token and
// query options, named as in Consul's RPC.
void connect_answer_by(struct api *api, struct http_request *request, task_step_fn first,
                       json_t *take_vars);

// Sends X-Cache for the task's connect_cache_read().
void connect_reply_cache(const struct task *task);

#endif
