#ifndef CONTROL_API_GRPC_SERVICES_H
#define CONTROL_API_GRPC_SERVICES_H

// Each call runs as a task whose data is its job. The task's end is the call's: OK, or an error
// whose text chooses the status.

#include "control/agent/acl/caller.h"
#include "control/agent/task/task.h"
#include "control/api/grpc/grpc_api.h"
#include "control/api/request/acl/permission.h"
#include "control/base/protobuf/protobuf.h"
#include "control/state/store/watch.h"

enum grpc_place { ALL_AGENTS, SERVERS, SERVER_PORT };

struct grpc_endpoint {
        const char *path;
        task_step_fn first;
        enum grpc_place place;
        enum api_permission permission; // ANY_TOKEN does not admit the anonymous one
};

struct grpc_job {
        struct agent *agent;
        const struct grpc_endpoint *endpoint;
        struct grpc_call *call;
        struct task *task; // NULL until the token is resolved
        struct acl_hold rights;
        struct arena arena;
        const char *secret;
        uint64_t wait_ms;        // of a blocking read; 0 for others
        enum grpc_code failure;  // the status of errors whose text says nothing else
        struct byte_buffer sent; // the last message of a stream
        bool has_sent;
        struct watch watch;
        size_t request_len;
        uint8_t request[];
};

// job.c
grpc_serve_fn grpc_job_serve;
// A field of the request; a text is "" when it is missing, and lasts as long as the call.
struct pb_field grpc_field(const struct task *task, uint32_t number, enum pb_wire wire);
const char *grpc_text(const struct task *task, uint32_t number);
// Send a stream's next message unless it equals the last. returns  false when the task has ended,
// as the client does not read.
bool grpc_update(struct task *task, struct byte_buffer *take_message);
// End a task: with one message, with an empty one, or with a status.
void grpc_answer(struct task *take_task, struct byte_buffer *take_message);
void grpc_answer_empty(struct task *take_task);
void grpc_refuse(struct task *take_task, enum grpc_code code, const char *text);

// The first steps of endpoints.c.
void grpc_dns_query(struct task *task);
void grpc_watch_servers(struct task *task);
void grpc_dataplane_features(struct task *task);
void grpc_refuse_envoy(struct task *task);
void grpc_watch_roots(struct task *task);
void grpc_sign(struct task *task);
void grpc_login(struct task *task);
void grpc_logout(struct task *task);
void grpc_transfer_leader(struct task *task);
void grpc_no_peerings(struct task *task);
void grpc_refuse_peering(struct task *task);

#endif
