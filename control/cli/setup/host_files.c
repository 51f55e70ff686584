// The contents of the files that `lictor cluster` writes. Names, addresses and paths have been
// checked to need no escaping in HCL.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/cli/setup/setup_internal.h"

#define HTTPS_PORT 8501

static bool add_file(json_t *files, const char *folder, const char *name, json_t *take_text)
{
        char path[128];

        snprintf(path, sizeof(path), "%s%s", folder, name);
        if (json_object_set_new(files, path, take_text) == 0)
                return true;
        fputs("Error: out of memory\n", stderr);
        return false;
}

// Ends a stream of open_memstream(), which may be NULL. returns  its text, or NULL.
static json_t *close_text(FILE *out, char **text)
{
        json_t *string = out != NULL && fclose(out) == 0 ? json_string_nocheck(*text) : NULL;

        free(*text);
        return string;
}

static void print_membership(const struct setup_cluster *cluster, const struct setup_host *host,
                             FILE *out)
{
        const size_t server_count = json_array_size(cluster->servers);

        fprintf(out,
                "node_name  = \"%s\"\ndatacenter = \"%s\"\ndomain     = \"%s\"\n"
                "data_dir   = \"%s\"\nbind_addr  = \"%s\"\nretry_join = [",
                host->name, cluster->datacenter, cluster->domain, cluster->data_dir, host->address);
        for (size_t i = 0; i < server_count; i++)
                fprintf(out, "%s\"%s\"", i > 0 ? ", " : "",
                        json_string_value(json_array_get(cluster->servers, i)));
        fprintf(out, "]\nserver     = %s\n", host->is_server ? "true" : "false");
        if (host->is_server && cluster->manager_token != NULL)
                fprintf(out, "\nbootstrap_expect = %zu\n", server_count);
}

static void print_listeners(const struct setup_host *host, FILE *out)
{
        fprintf(out,
                "\n# DNS and plain HTTP serve this host alone. To answer DNS for others, add:\n"
                "#   addresses { dns = \"127.0.0.1 %s\" }\n"
                "client_addr = \"127.0.0.1\"\n",
                host->address);
        if (host->is_server)
                fprintf(out,
                        "\n# For operators: commands and the web page.\n"
                        "addresses { https = \"%s\" }\nports { https = %d }\n"
                        "ui_config { enabled = true }\n",
                        host->address, HTTPS_PORT);
        fprintf(out,
                "\n# The names by which HTTP clients may address this agent; addresses always "
                "pass.\nhttp_config { allowed_hosts = [\"localhost\", \"%s\"] }\n",
                host->name);
}

static void print_protection(const struct setup_cluster *cluster, FILE *out)
{
        fprintf(out,
                "\ntls {\n"
                "  defaults {\n"
                "    ca_file         = \"%s/tls/ca.pem\"\n"
                "    cert_file       = \"%s/tls/agent.pem\"\n"
                "    key_file        = \"%s/tls/agent-key.pem\"\n"
                "    verify_outgoing = true\n"
                "  }\n"
                "  internal_rpc {\n"
                "    verify_incoming        = true\n"
                "    verify_server_hostname = true\n"
                "  }\n"
                "}\n"
                "\nacl {\n"
                "  enabled                  = true\n"
                "  default_policy           = \"deny\"\n"
                "  enable_token_persistence = true\n"
                "}\n",
                cluster->config_dir, cluster->config_dir, cluster->config_dir);
}

static json_t *settings_text(const struct setup_cluster *cluster, const struct setup_host *host)
{
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);

        if (out != NULL) {
                fputs("# Written by `lictor cluster`. Keys and tokens are in secrets.hcl.\n\n",
                      out);
                print_membership(cluster, host, out);
                print_listeners(host, out);
                print_protection(cluster, out);
        }
        return close_text(out, &text);
}

static json_t *secrets_text(const struct setup_cluster *cluster, const struct setup_host *host)
{
        const bool is_founder = host->is_server && cluster->manager_token != NULL;
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);

        if (out == NULL)
                return NULL;
        fprintf(out,
                "encrypt = \"%s\"\n\nacl {\n  tokens {\n    agent = \"%s\"\n    dns   = \"%s\"\n",
                cluster->gossip_key, host->token, cluster->dns_token);
        if (is_founder) {
                fprintf(out,
                        "\n    # Remove this line once the cluster runs: each new leader would "
                        "restore the token.\n    initial_management = \"%s\"\n  }\n"
                        "\n  # The first leader creates these, once.\n"
                        "  initial_tokens {\n    dns = \"%s\"\n    nodes {\n",
                        cluster->manager_token, cluster->dns_token);
                for (size_t i = 0; i < cluster->host_count; i++)
                        fprintf(out, "      \"%s\" = \"%s\"\n", cluster->hosts[i].name,
                                cluster->hosts[i].token);
                fputs("    }\n", out);
        }
        fputs("  }\n}\n", out);
        return close_text(out, &text);
}

// Only a server's certificate has the name that verify_server_hostname asks for. A client's has
// neither that nor an address, so that it cannot pose as a server to operators.
static bool issue(const struct setup_cluster *cluster, const struct setup_host *host,
                  struct tls_pair *out)
{
        char name[512];
        struct tls_wanted wanted = {.common_name = name,
                                    .days = cluster->days,
                                    .role = PKI_TLS_AGENT,
                                    .dns_names = {name, "localhost", host->name},
                                    .dns_name_count = host->is_server ? 3 : 2,
                                    .addresses = {"127.0.0.1", host->address},
                                    .address_count = host->is_server ? 2 : 1};
        struct error error;

        snprintf(name, sizeof(name), "%s.%s.%s", host->is_server ? "server" : "client",
                 cluster->datacenter, cluster->domain);
        if (tls_make(&wanted, &cluster->authority, out, &error) == 0)
                return true;
        fprintf(stderr, "Error creating the certificate of %s: %s\n", host->name, error.text);
        return false;
}

bool setup_add_host_files(const struct setup_cluster *cluster, const struct setup_host *host,
                          json_t *files)
{
        const char *folder = host->name;
        struct tls_pair pair;
        const bool is_done =
            issue(cluster, host, &pair) &&
            add_file(files, folder, "/lictor.hcl", settings_text(cluster, host)) &&
            add_file(files, folder, "/secrets.hcl", secrets_text(cluster, host)) &&
            add_file(files, folder, "/tls/ca.pem", json_incref(cluster->authority.certificate)) &&
            add_file(files, folder, "/tls/agent.pem", json_incref(pair.certificate)) &&
            add_file(files, folder, "/tls/agent-key.pem", json_incref(pair.key));

        tls_pair_fini(&pair);
        return is_done;
}

json_t *setup_url(const char *address)
{
        return json_sprintf(strchr(address, ':') != NULL ? "https://[%s]:%d" : "https://%s:%d",
                            address, HTTPS_PORT);
}

static void print_path_variable(const char *name, const char *folder, const char *file, FILE *out)
{
        fprintf(out, "export %s='", name);
        for (; *folder != '\0'; folder++)
                fprintf(out, *folder == '\'' ? "'\\%c'" : "%c", *folder);
        fprintf(out, "/%s'\n", file);
}

// With Consul's names, which its tools and libraries read, too.
static json_t *environment_text(const struct setup_cluster *cluster, const char *folder)
{
        json_t *url = setup_url(json_string_value(json_array_get(cluster->servers, 0)));
        char *text = NULL;
        size_t size;
        FILE *out = url != NULL ? open_memstream(&text, &size) : NULL;

        if (out != NULL) {
                fprintf(out,
                        "# Any server will do: name another while this one is down.\n"
                        "export CONSUL_HTTP_ADDR='%s'\n",
                        json_string_value(url));
                print_path_variable("CONSUL_CACERT", folder, CA_FILE, out);
                print_path_variable("CONSUL_HTTP_TOKEN_FILE", folder, TOKEN_FILE, out);
        }
        json_decref(url);
        return close_text(out, &text);
}

static json_t *cluster_text(const struct setup_cluster *cluster)
{
        json_t *value = json_pack("{sssssssssssssO}", "datacenter", cluster->datacenter, "domain",
                                  cluster->domain, "config_dir", cluster->config_dir, "data_dir",
                                  cluster->data_dir, "gossip_key", cluster->gossip_key, "dns_token",
                                  cluster->dns_token, "servers", cluster->servers);
        char *text = json_dumps(value, JSON_INDENT(2));
        json_t *string = text != NULL ? json_sprintf("%s\n", text) : NULL;

        free(text);
        json_decref(value);
        return string;
}

bool setup_add_operator_files(const struct setup_cluster *cluster, const char *folder,
                              json_t *files)
{
        return add_file(files, "", CA_FILE, json_incref(cluster->authority.certificate)) &&
               add_file(files, "", CA_KEY_FILE, json_incref(cluster->authority.key)) &&
               add_file(files, "", TOKEN_FILE, json_sprintf("%s\n", cluster->manager_token)) &&
               add_file(files, "", CLUSTER_FILE, cluster_text(cluster)) &&
               add_file(files, OPERATOR_FOLDER, "/env", environment_text(cluster, folder));
}
