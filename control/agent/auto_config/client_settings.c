#include "control/agent/acl/call.h"
#include "control/agent/auto_config/auto_config_internal.h"
#include "control/agent/auto_config/server.h"
#include "control/base/text/base64.h"
#include "control/base/text/duration.h"
#include "control/gossip/member/members.h"
#include "control/state/acl/methods/request.h"
#include "control/wire/tls/context.h"

json_t *auto_config_known_servers(const struct agent *agent, bool for_calls)
{
        const struct serf *serf = members_serf(agent->members, MEMBER_LAN);
        json_t *addresses = json_array();

        for (size_t i = 0; serf != NULL && i < serf_member_count(serf); i++) {
                const struct serf_member *server = serf_member_at(serf, i);
                struct swim_address address = server->address;
                struct member_info info;
                char text[64];

                members_info(server, &info);
                if (info.role != MEMBER_SERVER || server->status != SERF_ALIVE)
                        continue;
                if (for_calls)
                        address.port = info.port;
                member_address_text(&address, text);
                json_array_append_new(addresses, json_string(text));
        }
        return addresses;
}

static json_t *duration_of(uint64_t ms)
{
        char text[DURATION_TEXT_MAX];

        return json_string(duration_format((int64_t)ms * 1000000, text));
}

static json_t *acl_settings(const struct config_acl *acl, const char *secret)
{
        return json_pack("{sb so so so ss ss sb ss}", "acl.enabled", acl->enabled, "acl.policy_ttl",
                         duration_of(acl->policy_ttl_ms), "acl.role_ttl",
                         duration_of(acl->role_ttl_ms), "acl.token_ttl",
                         duration_of(acl->token_ttl_ms), "acl.down_policy",
                         config_down_policy_name(acl->down_policy), "acl.default_policy",
                         acl->default_allows ? "allow" : "deny", "acl.enable_key_list_policy",
                         acl->key_list_policy, "acl.tokens.agent", secret);
}

static json_t *gossip_settings(const struct agent *agent)
{
        const struct keyring_key *key = members_primary_key(agent->members);
        char text[2 * sizeof(key->bytes)];

        if (key == NULL)
                return json_object();
        base64_encode(key->bytes, key->length, text);
        return json_pack("{ss% sb sb}", "encrypt", text, base64_text_len(key->length),
                         "encrypt_verify_incoming", agent->config->gossip.verify_incoming,
                         "encrypt_verify_outgoing", agent->config->gossip.verify_outgoing);
}

static json_t *tls_settings(const struct config_tls *tls)
{
        static const char *const versions[] = {[TLS_AUTO] = "", "tls10", "tls11", "tls12", "tls13"};
        const struct config_tls_listener *rpc = &tls->listeners[TLS_RPC];
        char suites[TLS_SUITE_COUNT * 64] = "";
        size_t len = 0;

        for (unsigned i = 0; i < TLS_SUITE_COUNT; i++) {
                if ((rpc->suites & 1u << i) != 0)
                        len += (size_t)snprintf(suites + len, sizeof(suites) - len, "%s%.60s",
                                                len > 0 ? "," : "", tls_suites[i].name);
        }
        return json_pack("{sb sb ss ss}", "tls.defaults.verify_outgoing", rpc->verify_outgoing,
                         "tls.internal_rpc.verify_server_hostname", tls->verify_server_hostname,
                         "tls.defaults.tls_cipher_suites", suites, "tls.defaults.tls_min_version",
                         versions[rpc->min_version]);
}

static void return_settings(struct task *task)
{
        const struct agent *agent = task->agent;
        const struct config *config = agent->config;
        json_t *settings =
            json_pack("{ss ss ss so}", "datacenter", config->datacenter, "primary_datacenter",
                      config->primary_datacenter, "node_name", task_text(task, "Node"),
                      "retry_join", auto_config_known_servers(agent, false));
        int ret = json_object_update_new(
            settings, acl_settings(&config->acl, json_text(task->result, "SecretID")));

        ret |= json_object_update_new(settings, gossip_settings(agent));
        ret |= json_object_update_new(settings,
                                      tls_settings(&tls_context_files(agent->tls)->settings));
        task_finish(task, ret == 0 ? json_incref(settings) : NULL);
        json_decref(settings);
}

void auto_config_settings(struct task *task)
{
        const struct config *config = task->agent->config;
        const char *node = task_text(task, "Node");

        if (!config->acl.enabled) {
                return_settings(task);
                return;
        }
        acl_await(task, &acl_issue,
                  json_pack("{s{ss++ sb s[{ssss}]}}", "ACLToken", "Description",
                            "Auto Config Token for Node \"", node, "\"", "Local", true,
                            "NodeIdentities", "NodeName", node, "Datacenter", config->datacenter),
                  return_settings);
}
