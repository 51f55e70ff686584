#include <string.h>

#include "control/agent/auto_config/server.h"
#include "control/agent/connect/ca_tasks.h"
#include "control/api/consul_rpc/connect_ca.h"
#include "control/config/blocks/connect.h"
#include "control/config/settings.h"
#include "control/wire/consul_codec/auto_config.h"
#include "control/wire/consul_rpc/server.h"
#include "control/wire/tls/context.h"

// The two methods for agents without a certificate. Anybody may connect, so all limits are low.

#define CONNECTIONS_MAX 512
#define CALLS_MAX       2
#define ARGS_MAX        (64u << 10)
#define CALL_MS         20000

static json_t *certificates_of(const struct agent *agent, const json_t *issued,
                               connect_time_fn time_of)
{
        const struct tls_files *files = tls_context_files(agent->tls);

        return json_pack("{so* so s[s*] sb}", "IssuedCert",
                         issued != NULL ? connect_render_leaf(issued, time_of) : NULL,
                         "ConnectCARoots", consul_ca_stored_roots(agent->store, time_of),
                         "ManualCARoots", files->listeners[TLS_RPC].authorities,
                         "VerifyServerHostname", files->settings.verify_server_hostname);
}

// --- AutoEncrypt.Sign

static void on_signed(struct task *task)
{
        task_finish(task, certificates_of(task->agent, task->result, consul_ca_time));
}

static void sign(struct task *task)
{
        const struct config *config = task->agent->config;
        const char *datacenter = task_text(task, "Datacenter");

        if (!setting_bool(config->merged, "auto_encrypt.allow_tls", false))
                task_fail(task,
                          "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint");
        else if (strcmp(datacenter, config->datacenter) != 0)
                task_fail(task,
                          "mismatched datacenter (client_dc='%.100s' server_dc='%s'); check client "
                          "has same datacenter set as servers",
                          datacenter, config->datacenter);
        else
                consul_ca_sign_for_caller(task, on_signed);
}

void consul_auto_encrypt(struct consul_call *call)
{
        consul_ca_serve(call, sign);
}

// --- AutoConfig.InitialConfiguration

static json_t *unix_time(int64_t unix_s)
{
        return json_integer(unix_s);
}

static void on_settings(struct task *task)
{
        json_t *answer = config_connect_enabled(task->agent->config)
                             ? certificates_of(task->agent, task_var(task, "Issued"), unix_time)
                             : json_object();
        struct byte_buffer message = BYTE_BUFFER_INIT;

        if (json_object_set(answer, "Settings", task->result) == 0)
                auto_config_answer_put(&message, answer);
        task_finish(task, json_stringn_nocheck((const char *)message.bytes, message.len));
        byte_buffer_fini(&message);
        json_decref(answer);
}

// The token is made last, so that a refused request leaves none behind.
static void on_certified(struct task *task)
{
        if (json_is_object(task->result))
                task_keep(task, "Issued");
        task_run(task, auto_config_settings, json_copy(task->vars), on_settings);
}

static void on_introduced(struct task *task)
{
        if (config_connect_enabled(task->agent->config) && task_var(task, "CSR") != NULL)
                task_run(task, agent_ca_sign, json_copy(task->vars), on_certified);
        else
                on_certified(task);
}

static void configure(struct task *task)
{
        const struct config *config = task->agent->config;
        const char *datacenter = task_text(task, "Datacenter");

        if (*datacenter != '\0' && strcmp(datacenter, config->datacenter) != 0)
                task_fail(task,
                          "invalid datacenter \"%.100s\" - agent auto configuration cannot target "
                          "a remote datacenter",
                          datacenter);
        else if (!setting_bool(config->merged, "auto_config.authorization.enabled", false))
                task_fail(task, "Auto Config is disabled");
        else
                task_run(task, auto_config_verify, json_copy(task->vars), on_introduced);
}

void consul_auto_config(struct consul_call *call)
{
        static const struct wire_field field = {"Request", WIRE_BYTES, 0};
        struct pack_slice request = {0};

        if (wire_get_value(call->args, &field, 1, call->arena, &request) < 0 ||
            request.length > ARGS_MAX)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else
                consul_answer_by(call, configure, auto_config_request_get(request));
}

// --- The connections.

// The argument is a byte string; it is put into a map, as all other methods have.
static void serve_wrapped(void *service, struct rpc_call *call)
{
        const struct pack_slice request = rpc_call_args(call);
        struct byte_buffer args = BYTE_BUFFER_INIT;

        pack_put_map(&args, 1);
        wire_put_name(&args, "Request");
        byte_buffer_append(&args, request.bytes, request.length);
        consul_call_serve(service, consul_find_method(rpc_call_method(call)),
                          (struct pack_slice){args.bytes, (uint32_t)args.len}, call, NULL);
        byte_buffer_fini(&args);
}

int consul_auto_config_start(struct consul_service *service)
{
        static const struct rpc_method methods[] = {
            {"AutoEncrypt.Sign", consul_serve}, {"AutoConfig.InitialConfiguration", serve_wrapped}};
        struct agent *agent = service->agent;
        const struct consul_rpc_options options = {.loop = &agent->loop,
                                                   .demux = server_demux(agent->server),
                                                   .log = agent->log,
                                                   .connections_max = CONNECTIONS_MAX,
                                                   .calls_max = CALLS_MAX,
                                                   .args_max = ARGS_MAX,
                                                   .call_ms = CALL_MS,
                                                   .is_anonymous = true};
        int ret = consul_rpc_create(&options, &service->anonymous);

        return ret < 0 ? ret : consul_rpc_add(service->anonymous, methods, 2, service);
}
