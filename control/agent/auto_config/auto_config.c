#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/auto_config/auto_config_internal.h"
#include "control/base/hosts/lookup.h"
#include "control/base/json/json_file.h"
#include "control/config/blocks/connect.h"
#include "control/gossip/member/members.h"
#include "control/state/records/address.h"
#include "raft/files/files.h"

#define SAVED_PATH      "%s/auto-config.json"
#define INTRO_TOKEN_MAX 16384
#define LOOKUP_MS       5000
// The servers put their trust domain in its place.
#define UNKNOWN_DOMAIN "unknown.consul"

bool auto_config_configures(const struct config *config)
{
        return setting_bool(config->merged, "auto_config.enabled", false);
}

// --- The saved enrollment: an introduction token may have expired by the next start.

json_t *auto_config_load(const struct config *config)
{
        char path[PATH_MAX];
        json_t *saved;

        if (!auto_config_configures(config) || *config->data_dir == '\0')
                return NULL;
        snprintf(path, sizeof(path), SAVED_PATH, config->data_dir);
        json_file_read(path, &saved, NULL);
        if (json_is_object(json_object_get(saved, "Settings")))
                return saved;
        json_decref(saved);
        return NULL;
}

static json_t *write_file(json_t *vars, struct error *error)
{
        json_t *enrollment = json_object_get(vars, "Enrollment");
        const char *path = json_text(vars, "Path");
        char *text = json_dumps(enrollment, JSON_INDENT(1));
        int ret = text != NULL ? 0 : -ENOMEM;

        if (ret == 0 && *path != '\0')
                ret = raft_files_replace(&raft_posix_files, path, text, strlen(text));
        free(text);
        if (ret == 0)
                return json_incref(enrollment);
        error_format(error, "cannot write %s: %s", path, strerror(-ret));
        return NULL;
}

void auto_config_save(struct task *task, task_step_fn next)
{
        const struct config *config = task->agent->config;

        if (auto_config_configures(config) && *config->data_dir != '\0')
                json_object_set_new(task->vars, "Path", json_sprintf(SAVED_PATH, config->data_dir));
        task_work(task, write_file, next);
}

// --- The request.

void auto_config_request(struct task *task, task_step_fn next)
{
        const struct config *config = task->agent->config;
        bool configures = auto_config_configures(config);
        json_t *hosts = json_pack("[s]", "localhost"),
               *addresses = json_pack("[ss]", "127.0.0.1", "::1"), *name;
        struct lictor_address parsed;
        char uri[SPIFFE_URI_SIZE];
        size_t i;

        json_array_foreach(setting_get(config->merged, configures ? "auto_config.dns_sans"
                                                                  : "auto_encrypt.dns_san"),
                           i, name)
        {
                json_array_append(hosts, name);
        }
        json_array_foreach(
            setting_get(config->merged, configures ? "auto_config.ip_sans" : "auto_encrypt.ip_san"),
            i, name)
        {
                if (address_parse(json_string_value(name), &parsed))
                        json_array_append(addresses, name);
                else
                        log_warn(task->agent->log, AUTO_CONFIG_LOG,
                                 "Cannot parse ip \"%s\" for the certificate",
                                 json_string_value(name));
        }
        spiffe_format(SPIFFE_AGENT, UNKNOWN_DOMAIN, config->datacenter, config->node_name, uri);
        json_object_set_new(
            task->vars, "Names",
            json_pack("{s[s] so so}", "URIs", uri, "DNSNames", hosts, "IPAddresses", addresses));
        task_work(task, leaf_request, next);
}

static json_t *read_intro_token(json_t *vars, struct error *error)
{
        FILE *file = fopen(json_text(vars, "TokenFile"), "re");
        char token[INTRO_TOKEN_MAX];
        size_t len;

        if (file == NULL) {
                error_format(error, "Failed to read intro token from file: %s", strerror(errno));
                return NULL;
        }
        len = fread(token, 1, sizeof(token), file);
        fclose(file);
        while (len > 0 && isspace((unsigned char)token[len - 1]))
                len--;
        error_format(error, "intro_token_file did not contain any token");
        return len > 0 && len < sizeof(token) ? json_stringn(token, len) : NULL;
}

// --- The servers: Hosts to look up, and Addresses to call.

static void add_gossiped(const struct agent *agent, json_t *addresses)
{
        json_t *known = agent->members != NULL ? auto_config_known_servers(agent, true) : NULL;

        json_array_extend(addresses, known);
        json_decref(known);
}

// Join addresses name gossip's port, so auto_encrypt takes ports.server instead, as Consul does.
static json_t *configured_hosts(const struct config *config)
{
        const struct config_pool *lan = &config->gossip.lan;
        json_t *hosts;

        if (auto_config_configures(config))
                return json_deep_copy(setting_get(config->merged, "auto_config.server_addresses"));
        hosts = json_array();
        for (size_t i = 0; i < lan->start_join_count; i++)
                json_array_append_new(hosts, json_string(lan->start_join[i]));
        for (size_t i = 0; i < lan->retry_join_count; i++)
                json_array_append_new(hosts, json_string(lan->retry_join[i]));
        return hosts;
}

static void on_found(void *arg, const struct host_answer *answer)
{
        struct task *task = arg;

        for (uint32_t i = 0; i < answer->count; i++) {
                struct sockaddr_storage address = {0};
                char text[CONFIG_ADDRESS_TEXT_MAX];

                memcpy(&address, &answer->addresses[i], sizeof(answer->addresses[i]));
                json_array_append_new(task_var(task, "Addresses"),
                                      json_string(config_address_text(&address, text)));
        }
        task_resume(task, ERROR_SAYING("no such host"), answer->count > 0 ? json_null() : NULL);
}

static void abandon_lookup(struct task *task)
{
        hosts_cancel(task->awaited);
}

static void look_up(struct task *task, const char *server, task_step_fn next)
{
        const struct config *config = task->agent->config;
        uint16_t usual = (uint16_t)config->ports.server, port = usual;
        char host[256];

        task_suspend(task, abandon_lookup, next);
        task->awaited = NULL;
        if (strstr(server, "provider=") == NULL &&
            member_address_split(server, host, sizeof(host), &port) == 0)
                task->awaited = hosts_find(task->agent->hosts, host,
                                           auto_config_configures(config) ? port : usual, LOOKUP_MS,
                                           on_found, task);
        if (task->awaited == NULL)
                task_resume(task, ERROR_SAYING("not a host name or an IP address"), NULL);
}

// --- The task.

static void on_answer(struct task *task)
{
        const json_t *answer = task->result, *pem;
        json_t *roots = json_object_get(answer, "ConnectCARoots"), *authorities;
        json_t *leaf =
            leaf_create(json_object_get(answer, "IssuedCert"), task_var(task, "Key"), roots);
        bool configures = auto_config_configures(task->agent->config);
        size_t i;

        if (leaf == NULL && !configures) {
                task_resume(task, ERROR_SAYING("the server's certificate cannot be read"), NULL);
                return;
        }
        authorities = json_string("");
        json_array_foreach(json_object_get(answer, "ManualCARoots"), i, pem)
        {
                if (json_is_string(pem))
                        ca_append_pem(authorities, json_string_value(pem));
        }
        json_object_set_new(task->vars, "Enrollment",
                            json_pack("{so* sO* so sb sO*}", "Leaf", leaf, "Roots", roots,
                                      "Authorities", authorities, "VerifyServerHostname",
                                      json_schema_bool(answer, "VerifyServerHostname"), "Settings",
                                      configures ? json_object_get(answer, "Settings") : NULL));
        task->on_error = NULL;
        auto_config_save(task, task_return);
}

static void ask_next(struct task *task)
{
        bool has_address = json_array_size(task_var(task, "Addresses")) > 0;
        json_t *list = task_var(task, has_address ? "Addresses" : "Hosts");
        const char *server = task_text(task, "Server");

        // What follows a blank may be a cloud provider's credentials.
        if (task->result == NULL)
                log_warn(task->agent->log, AUTO_CONFIG_LOG,
                         "a server did not enroll this agent: addr=%.*s error=\"%s\"",
                         (int)strcspn(server, " "), server, task->error.text);
        if (json_object_set(task->vars, "Server", json_array_get(list, 0)) < 0) {
                task_fail(task, "No servers successfully responded to the request");
                return;
        }
        json_array_remove(list, 0);
        if (has_address)
                auto_config_call(task, task_text(task, "Server"), task_var(task, "Arguments"),
                                 on_answer);
        else
                look_up(task, task_text(task, "Server"), ask_next);
}

static void on_requested(struct task *task)
{
        const struct agent *agent = task->agent;

        json_object_update_new(
            task->vars,
            json_pack("{s[] so s{ss ss ss ss sO}}", "Addresses", "Hosts",
                      configured_hosts(agent->config), "Arguments", "Datacenter",
                      agent->config->datacenter, "Node", agent->config->node_name, "JWT",
                      task_text(task, "JWT"), "Token",
                      acl_agent_token(agent->acl_resolver, OWN_TOKEN_AGENT), "CSR", task->result));
        add_gossiped(agent, task_var(task, "Addresses"));
        task->on_error = ask_next;
        ask_next(task);
}

static void on_intro_token(struct task *task)
{
        task_keep(task, "JWT");
        auto_config_request(task, on_requested);
}

void auto_config_enroll(struct task *task)
{
        const struct config *config = task->agent->config;
        const char *token =
            auto_config_configures(config) ? config_intro_token(config->merged) : "";

        json_object_update_new(
            task->vars,
            json_pack("{ss ss}", "JWT", token, "TokenFile",
                      setting_string(config->merged, "auto_config.intro_token_file", "")));
        if (auto_config_configures(config) && *token == '\0')
                task_work(task, read_intro_token, on_intro_token);
        else
                auto_config_request(task, on_requested);
}
