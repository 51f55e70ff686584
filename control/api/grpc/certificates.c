// ConnectCAService, by the methods ConnectCA.Roots and ConnectCA.Sign.

#include "control/agent/connect/ca_tasks.h"
#include "control/agent/connect/connect.h"
#include "control/api/grpc/services.h"
#include "control/base/text/timestamp.h"
#include "control/cluster/snapshot/consul_ca.h"

enum { ROOTS_ACTIVE_ID = 1, ROOTS_TRUST_DOMAIN, ROOTS_ROOT };
enum { ROOT_ID = 1, ROOT_NAME, ROOT_SERIAL, ROOT_KEY_ID, ROOT_PEM, ROOT_INTERMEDIATE, ROOT_ACTIVE };
enum { ROOT_ROTATED_OUT = 8, TIME_SECONDS = 1 };
enum { SIGN_REQUEST = 1, SIGN_CERTIFICATE = 2 };

// ConnectCA.Roots does not tell the time, so it comes from the stored state.
static void put_rotated_out(struct byte_buffer *b, const json_t *state, const json_t *id)
{
        size_t begun = pb_begin(b, ROOT_ROTATED_OUT), i;
        int64_t rotated_s = 0;
        const json_t *stored;

        json_array_foreach(json_object_get(state, "Roots"), i, stored)
        {
                if (json_equal(json_object_get(stored, "ID"), id))
                        rotated_s = consul_ca_rotated_s(state, stored);
        }
        pb_put_int(b, TIME_SECONDS, rotated_s > 0 ? rotated_s : TIMESTAMP_ZERO_S);
        pb_end(b, begun);
}

static void put_root(struct byte_buffer *b, const json_t *state, const json_t *root)
{
        size_t begun = pb_begin(b, ROOTS_ROOT), i;
        const json_t *pem;

        pb_put_text(b, ROOT_ID, json_text(root, "ID"));
        pb_put_text(b, ROOT_NAME, json_text(root, "Name"));
        pb_put_int(b, ROOT_SERIAL, json_schema_int(root, "SerialNumber"));
        pb_put_text(b, ROOT_KEY_ID, json_text(root, "SigningKeyID"));
        pb_put_text(b, ROOT_PEM, json_text(root, "RootCert"));
        json_array_foreach(json_object_get(root, "IntermediateCerts"), i, pem)
        {
                pb_put_bytes(b, ROOT_INTERMEDIATE, json_string_value(pem), json_string_length(pem));
        }
        pb_put_uint(b, ROOT_ACTIVE, json_schema_bool(root, "Active") != 0);
        put_rotated_out(b, state, json_object_get(root, "ID"));
        pb_end(b, begun);
}

static void send_roots(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;
        json_t *state = agent_ca_load(task->agent->store);
        const json_t *root;
        size_t i;

        pb_put_text(&message, ROOTS_ACTIVE_ID, json_text(task->result, "ActiveRootID"));
        pb_put_text(&message, ROOTS_TRUST_DOMAIN, json_text(task->result, "TrustDomain"));
        json_array_foreach(json_object_get(task->result, "Roots"), i, root)
            put_root(&message, state, root);
        json_decref(state);
        if (grpc_update(task, &message))
                grpc_watch_roots(task);
}

void grpc_watch_roots(struct task *task)
{
        connect_call(task, "ConnectCA.Roots",
                     json_pack("{s:I, s:b}", "MinQueryIndex",
                               (json_int_t)json_schema_int(task->result, "Index"), "AllowStale",
                               true),
                     send_roots);
}

static void send_certificate(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;

        pb_put_text(&message, SIGN_CERTIFICATE, json_text(task->result, "CertPEM"));
        grpc_answer(task, &message);
}

void grpc_sign(struct task *task)
{
        const char *request = grpc_text(task, SIGN_REQUEST);
        struct grpc_job *job = task->data;

        job->failure = GRPC_INVALID_ARGUMENT;
        if (*request == '\0')
                task_fail(task, "CSR is required");
        else
                connect_call(task, "ConnectCA.Sign",
                             json_pack("{s:s, s:s}", "CSR", request, "Token", job->secret),
                             send_certificate);
}
