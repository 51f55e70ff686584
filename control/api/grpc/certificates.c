// ConnectCAService, by the methods ConnectCA.Roots and ConnectCA.Sign.

#include "control/api/grpc/services.h"

enum { ROOTS_ACTIVE_ID = 1, ROOTS_TRUST_DOMAIN, ROOTS_ROOT };
enum { ROOT_ID = 1, ROOT_NAME, ROOT_SERIAL, ROOT_KEY_ID, ROOT_PEM, ROOT_INTERMEDIATE, ROOT_ACTIVE };
enum { SIGN_REQUEST = 1, SIGN_CERTIFICATE = 2 };

static void put_root(struct byte_buffer *b, const json_t *root)
{
        size_t begun = pb_begin(b, ROOTS_ROOT), i;
        const json_t *pem;

        pb_put_text(b, ROOT_ID, json_schema_string(root, "ID"));
        pb_put_text(b, ROOT_NAME, json_schema_string(root, "Name"));
        pb_put_int(b, ROOT_SERIAL, json_schema_int(root, "SerialNumber"));
        pb_put_text(b, ROOT_KEY_ID, json_schema_string(root, "SigningKeyID"));
        pb_put_text(b, ROOT_PEM, json_schema_string(root, "RootCert"));
        json_array_foreach(json_object_get(root, "IntermediateCerts"), i, pem)
        {
                pb_put_bytes(b, ROOT_INTERMEDIATE, json_string_value(pem), json_string_length(pem));
        }
        pb_put_uint(b, ROOT_ACTIVE, json_schema_bool(root, "Active") != 0);
        pb_end(b, begun);
}

static void send_roots(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;
        const json_t *root;
        size_t i;

        pb_put_text(&message, ROOTS_ACTIVE_ID, json_schema_string(task->result, "ActiveRootID"));
        pb_put_text(&message, ROOTS_TRUST_DOMAIN, json_schema_string(task->result, "TrustDomain"));
        json_array_foreach(json_object_get(task->result, "Roots"), i, root)
            put_root(&message, root);
        if (grpc_update(task, &message))
                grpc_watch_roots(task);
}

void grpc_watch_roots(struct task *task)
{
        task_call(task, "ConnectCA.Roots",
                  json_pack("{s:I, s:b}", "MinQueryIndex",
                            (json_int_t)json_schema_int(task->result, "Index"), "AllowStale", true),
                  send_roots);
}

static void send_certificate(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;

        pb_put_text(&message, SIGN_CERTIFICATE, json_schema_string(task->result, "CertPEM"));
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
                task_call(task, "ConnectCA.Sign",
                          json_pack("{s:s, s:s}", "CSR", request, "Token", job->secret),
                          send_certificate);
}
