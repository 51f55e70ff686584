// The members of DebugConfig about addresses and TLS.

#include <stdio.h>
#include <string.h>

#include "control/api/v1/agent/debug_config.h"
#include "control/base/json/json_writer.h"
#include "control/config/config.h"
#include "control/config/settings.h"

// "tcp://127.0.0.1:8600" and the like, as clients look for them.
static void put_addresses(struct json_writer *w, const char *key,
                          const struct config_listen *listen, bool has_udp)
{
        json_writer_key(w, key);
        json_writer_begin_array(w);
        for (size_t i = 0; i < listen->count; i++) {
                const bool is_unix = listen->addresses[i].ss_family == AF_UNIX;
                char address[CONFIG_ADDRESS_TEXT_MAX], text[CONFIG_ADDRESS_TEXT_MAX + 8];

                config_address_text(&listen->addresses[i], address);
                snprintf(text, sizeof(text), "%s%s", is_unix ? "" : "tcp://", address);
                json_writer_string(w, text);
                snprintf(text, sizeof(text), "udp://%s", address);
                if (has_udp)
                        json_writer_string(w, text);
        }
        json_writer_end_array(w);
}

static void put_endpoint(struct json_writer *w, const char *key, const char *address, int port)
{
        char text[CONFIG_ADDRESS_TEXT_MAX + 8] = "";

        if (port > 0 && address != NULL)
                snprintf(text, sizeof(text),
                         strchr(address, ':') != NULL ? "tcp://[%s]:%d" : "tcp://%s:%d", address,
                         port);
        json_writer_put_string(w, key, text);
}

static void put_all_addresses(const struct config *config, struct json_writer *w)
{
        const struct config_ports *ports = &config->ports;

        put_addresses(w, "DNSAddrs", &config->dns_listen, true);
        put_addresses(w, "GRPCAddrs", &config->grpc_listen, false);
        put_addresses(w, "GRPCTLSAddrs", &config->grpc_tls_listen, false);
        put_addresses(w, "HTTPAddrs", &config->http_listen, false);
        put_addresses(w, "HTTPSAddrs", &config->https_listen, false);
        put_endpoint(w, "RPCAdvertiseAddr", config->advertise_address, ports->server);
        put_endpoint(w, "RPCBindAddr", config->bind_address, ports->server);
        put_endpoint(w, "SerfAdvertiseAddrLAN", config->advertise_address, ports->serf_lan);
        put_endpoint(w, "SerfAdvertiseAddrWAN", config->advertise_address_wan, ports->serf_wan);
        put_endpoint(w, "SerfBindAddrLAN", config->gossip.lan.bind, ports->serf_lan);
        put_endpoint(w, "SerfBindAddrWAN", config->gossip.wan.bind, ports->serf_wan);
}

static void put_tls_listener(struct json_writer *w, const char *key, const struct config_tls *tls,
                             enum tls_listener which)
{
        static const char *const versions[] = {"TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2",
                                               "TLSv1_3"};
        const struct config_tls_listener *listener = &tls->listeners[which];

        json_writer_key(w, key);
        json_writer_begin_object(w);
        json_writer_put_string(w, "CAFile", listener->ca_file);
        json_writer_put_string(w, "CAPath", listener->ca_path);
        json_writer_put_string(w, "CertFile", listener->cert_file);
        json_writer_key(w, "CipherSuites");
        json_writer_begin_array(w);
        for (unsigned i = 0; i < TLS_SUITE_COUNT; i++) {
                if (listener->suites & 1u << i)
                        json_writer_string(w, tls_suites[i].name);
        }
        json_writer_end_array(w);
        json_writer_put_string(w, "KeyFile", "hidden");
        json_writer_put_string(w, "TLSMinVersion", versions[listener->min_version]);
        json_writer_put_bool(w, "UseAutoCert", which == TLS_GRPC && tls->grpc_uses_auto_cert);
        json_writer_put_bool(w, "VerifyIncoming", listener->verify_incoming);
        json_writer_put_bool(w, "VerifyOutgoing", listener->verify_outgoing);
        json_writer_put_bool(w, "VerifyServerHostname",
                             which == TLS_RPC && tls->verify_server_hostname);
        json_writer_end_object(w);
}

static void put_tls_settings(const struct config *config, struct json_writer *w)
{
        json_writer_key(w, "TLS");
        json_writer_begin_object(w);
        json_writer_put_bool(w, "AutoTLS", config->tls.is_automatic);
        json_writer_put_string(w, "Domain", setting_string(config->merged, "domain", "consul."));
        json_writer_put_bool(w, "EnableAgentTLSForChecks", config->tls.is_for_checks);
        put_tls_listener(w, "GRPC", &config->tls, TLS_GRPC);
        put_tls_listener(w, "HTTPS", &config->tls, TLS_HTTPS);
        put_tls_listener(w, "InternalRPC", &config->tls, TLS_RPC);
        json_writer_put_string(w, "NodeName", config->node_name);
        json_writer_put_bool(w, "ServerMode", config->server);
        json_writer_put_string(w, "ServerName", setting_string(config->merged, "server_name", ""));
        json_writer_end_object(w);
}

void api_put_listener_settings(const struct config *config, struct json_writer *w)
{
        put_all_addresses(config, w);
        put_tls_settings(config, w);
}
