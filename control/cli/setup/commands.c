#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "control/base/json/json_read.h"
#include "control/base/text/base64.h"
#include "control/base/text/service_rules.h"
#include "control/cli/common/fetch.h"
#include "control/cli/setup/setup.h"
#include "control/cli/setup/setup_internal.h"
#include "control/state/acl/methods/request.h"
#include "lictor/bytes.h"

#define GOSSIP_KEY_BYTES 32
#define HOSTS_MAX        1000
#define DAYS_MAX         3650 // for which the authority is valid
#define DOMAIN_MAX       128
#define DEFAULT_FOLDER   "lictor-cluster"
#define DEFAULT_DAYS     1825

struct options {
        struct client_options client;
        struct setup_cluster cluster;
        const char *folder;
};

static bool make_secret(char out[UUID_SIZE])
{
        uint8_t random[16];

        if (gnutls_rnd(GNUTLS_RND_KEY, random, sizeof(random)) < 0)
                return false;
        uuid_make(random, out);
        return true;
}

static bool is_label(const char *name)
{
        return acl_is_identity_name(name) && strlen(name) <= SETUP_NAME_MAX &&
               strchr(name, '_') == NULL;
}

// returns  NULL, or what is wrong with NAME=ADDRESS.
static const char *parse_host(const char *text, struct setup_host *out)
{
        const char *address = strchr(text, '=') + 1;
        const int family = strchr(address, ':') != NULL ? AF_INET6 : AF_INET;
        const int name_length = (int)(address - 1 - text);
        struct in6_addr bytes = IN6ADDR_ANY_INIT;

        snprintf(out->name, sizeof(out->name), "%.*s", name_length, text);
        if (name_length > SETUP_NAME_MAX || !is_label(out->name))
                return "a name has up to 63 lower-case letters, digits and inner hyphens";
        if (strcmp(out->name, OPERATOR_FOLDER) == 0)
                return "that name is taken by the folder of the operator's files";
        if (inet_pton(family, address, &bytes) != 1 || IN6_IS_ADDR_UNSPECIFIED(&bytes))
                return "the name must be followed by the IP address at which others reach the host";
        inet_ntop(family, &bytes, out->address, sizeof(out->address));
        return make_secret(out->token) ? NULL : "no random data";
}

static int add_host(void *context, const struct flag *flag, const char *value, const char **why)
{
        struct setup_cluster *cluster = &((struct options *)context)->cluster;
        struct setup_host host = {.is_server = strcmp(flag->name, "server") == 0};

        *why = cluster->host_count < HOSTS_MAX
                   ? parse_host(value, &host)
                   : "more than 1000 hosts; add the others with `lictor cluster add`";
        for (size_t i = 0; *why == NULL && i < cluster->host_count; i++) {
                if (strcmp(cluster->hosts[i].name, host.name) == 0 ||
                    strcmp(cluster->hosts[i].address, host.address) == 0)
                        *why = "another host has that name or address";
        }
        if (*why != NULL)
                return -EINVAL;
        cluster->hosts[cluster->host_count++] = host;
        return 0;
}

// clang-format off
#define HOST_FLAGS                                                                                 \
        {"client", FLAG_PAIR, "<name=address>", "A client agent. Can be given several times.",     \
         add_host, NULL},                                                                          \
        {"days", FLAG_INT, "<number>", "How long certificates are valid. The default is 1825.",    \
         FLAG_OPTION(cluster.days)},                                                               \
        {"folder", FLAG_STRING, "<path>",                                                          \
         "Where the files go. The default is " DEFAULT_FOLDER ".", FLAG_OPTION(folder)},           \
        {"server", FLAG_PAIR, "<name=address>", "A server. Can be given several times.",           \
         add_host, NULL}
// clang-format on

static const struct flag create_flags[] = {
    HOST_FLAGS,
    {"config-dir", FLAG_STRING, "<path>",
     "Where the hosts will have these files. The default is /etc/lictor.d.",
     FLAG_OPTION(cluster.config_dir)},
    {"data-dir", FLAG_STRING, "<path>",
     "Where the hosts keep their data. The default is /var/lib/lictor.",
     FLAG_OPTION(cluster.data_dir)},
    {"datacenter", FLAG_STRING, "<name>", "The default is dc1.", FLAG_OPTION(cluster.datacenter)},
    {"domain", FLAG_STRING, "<domain>", "The DNS domain. The default is consul.",
     FLAG_OPTION(cluster.domain)},
};

const struct flag_set cluster_create_flag_set = {
    "Usage: lictor cluster create [options]",
    "  Writes a folder for each host with all that it needs in a protected cluster: settings, a\n"
    "  certificate, the gossip key, and tokens for ACLs that deny by default. The folder operator\n"
    "  has the certificate authority, the management token and an environment for your shell.\n"
    "\n"
    "      $ lictor cluster create -server s1=10.0.0.1 -server s2=10.0.0.2 -server s3=10.0.0.3 \\\n"
    "          -client web1=10.0.0.11",
    create_flags,
    ARRAY_LEN(create_flags),
};

static const struct flag add_flags[] = {
    HOST_FLAGS,
    {"http-addr", FLAG_STRING, "<address>",
     "A server's URL. By default the first servers are tried in turn.", CLIENT_OPTION(http_addr)},
    {"token-file", FLAG_STRING, "<path>",
     "A token with acl:write. The default is the one in the folder.", CLIENT_OPTION(token_file)},
};

const struct flag_set cluster_add_flag_set = {
    "Usage: lictor cluster add [options]",
    "  Adds folders for further hosts to those of `lictor cluster create`. The cluster must be\n"
    "  running, since the hosts' tokens are created in it. The gossip key and the servers to join\n"
    "  come from operator/cluster.json: edit that file when they change.\n"
    "\n"
    "      $ lictor cluster add -client web2=10.0.0.12",
    add_flags,
    ARRAY_LEN(add_flags),
};

static bool refuse(const char *why)
{
        fprintf(stderr, "Error: %s\n", why);
        return false;
}

static bool is_plain_path(const char *path)
{
        for (const char *c = path; *c != '\0'; c++) {
                if (*c < ' ' || *c > '~' || strchr("\"\\$'", *c) != NULL)
                        return false;
        }
        return *path == '/';
}

static bool is_domain(const char *domain)
{
        char copy[DOMAIN_MAX + 1], *rest = copy;

        if (snprintf(copy, sizeof(copy), "%s", domain) > DOMAIN_MAX)
                return false;
        while (rest != NULL) {
                if (!is_label(strsep(&rest, ".")))
                        return false;
        }
        return true;
}

static bool check_cluster(const struct setup_cluster *cluster)
{
        if (json_array_size(cluster->servers) == 0)
                return refuse("name the servers, usually three or five: -server NAME=ADDRESS");
        if (cluster->days < 1 || cluster->days > DAYS_MAX)
                return refuse("-days must be from 1 to 3650");
        if (!is_label(cluster->datacenter) || !is_domain(cluster->domain))
                return refuse("the datacenter and the domain must be DNS names in lower case");
        if (!is_plain_path(cluster->config_dir) || !is_plain_path(cluster->data_dir))
                return refuse("-config-dir and -data-dir must be absolute paths in ASCII, without "
                              "quotes, \\ or $");
        return true;
}

static bool add_hosts_files(const struct setup_cluster *cluster, json_t *files)
{
        for (size_t i = 0; i < cluster->host_count; i++) {
                if (!setup_add_host_files(cluster, &cluster->hosts[i], files))
                        return false;
        }
        return true;
}

static void print_next_steps(const struct options *options)
{
        const struct setup_cluster *cluster = &options->cluster;
        const time_t end = time(NULL) + (time_t)cluster->days * 86400;
        const char *first = cluster->hosts[0].name;
        struct tm parts;
        char date[16];

        strftime(date, sizeof(date), "%F", gmtime_r(&end, &parts));
        for (size_t i = 0; i < cluster->host_count; i++)
                printf("==> Saved %s/%s\n", options->folder, cluster->hosts[i].name);
        printf("\nCopy each host its folder. There, as root, with an empty %s:\n\n"
               "    cp -r %s/* '%s/' && rm -r %s\n"
               "    chown -R root:lictor '%s' && chmod -R g+rX '%s'\n"
               "    systemctl enable --now lictor\n\n"
               "Then, here:\n\n"
               "    . %s/" OPERATOR_FOLDER "/env\n    lictor members\n\n"
               "Keep all of %s safe: the operator's and the servers' folders open the cluster.\n"
               "The certificates expire on %s.\n",
               cluster->data_dir, first, cluster->config_dir, first, cluster->config_dir,
               cluster->config_dir, options->folder, options->folder, date);
}

static bool make_authority(struct setup_cluster *cluster)
{
        char name[64], id[UUID_SIZE];
        const struct tls_wanted wanted = {
            .common_name = name, .days = DAYS_MAX, .role = PKI_TLS_ROOT};
        struct error error;

        if (!make_secret(id))
                return refuse("no random data");
        snprintf(name, sizeof(name), "Lictor Agent CA %s", id);
        return tls_make(&wanted, NULL, &cluster->authority, &error) == 0 || refuse(error.text);
}

static bool write_new_folder(const struct options *options, json_t *files)
{
        char absolute[PATH_MAX];

        if (mkdir(options->folder, 0700) < 0) {
                fprintf(stderr, "Error creating %s: %s\n", options->folder,
                        errno == EEXIST ? "it exists; use `lictor cluster add`, or another -folder"
                                        : strerror(errno));
                return false;
        }
        if ((realpath(options->folder, absolute) != NULL || refuse(strerror(errno))) &&
            setup_add_operator_files(&options->cluster, absolute, files) &&
            setup_write(options->folder, files))
                return true;
        rmdir(options->folder);
        return false;
}

static bool create(struct options *options, json_t *files)
{
        char gossip_key[(GOSSIP_KEY_BYTES + 2) / 3 * 4 + 1] = "", dns[UUID_SIZE],
                                                         manager[UUID_SIZE];
        struct options filled = *options;
        struct setup_cluster *cluster = &filled.cluster;
        uint8_t key[GOSSIP_KEY_BYTES];
        bool is_done;

        if (gnutls_rnd(GNUTLS_RND_KEY, key, sizeof(key)) < 0 || !make_secret(dns) ||
            !make_secret(manager))
                return refuse("no random data");
        base64_encode(key, sizeof(key), gossip_key);
        cluster->gossip_key = gossip_key;
        cluster->dns_token = dns;
        cluster->manager_token = manager;
        cluster->servers = json_array();
        for (size_t i = 0; i < cluster->host_count; i++) {
                if (cluster->hosts[i].is_server)
                        json_array_append_new(cluster->servers,
                                              json_string(cluster->hosts[i].address));
        }
        is_done = check_cluster(cluster) && make_authority(cluster) &&
                  add_hosts_files(cluster, files) && write_new_folder(&filled, files);
        if (is_done)
                print_next_steps(&filled);
        if (is_done && json_array_size(cluster->servers) % 2 == 0)
                fputs("Note: an even number of servers survives no more failures than one server "
                      "fewer.\n",
                      stderr);
        tls_pair_fini(&cluster->authority);
        json_decref(cluster->servers);
        return is_done;
}

static const char *path_of(const struct options *options, const char *name, char out[PATH_MAX])
{
        snprintf(out, PATH_MAX, "%s/%s", options->folder, name);
        return out;
}

// returns  the file's contents, from which the cluster's members are borrowed; or NULL.
static json_t *load_cluster(struct options *options)
{
        struct setup_cluster *cluster = &options->cluster;
        json_t *text = NULL, *saved;
        char path[PATH_MAX];

        if (tls_load(path_of(options, CLUSTER_FILE, path), "the cluster's settings", &text) != 0)
                return NULL;
        saved = json_read(json_string_value(text), json_string_length(text), 0, NULL);
        json_decref(text);
        if (json_unpack(saved, "{ssssssssssssso}", "datacenter", &cluster->datacenter, "domain",
                        &cluster->domain, "config_dir", &cluster->config_dir, "data_dir",
                        &cluster->data_dir, "gossip_key", &cluster->gossip_key, "dns_token",
                        &cluster->dns_token, "servers", &cluster->servers) == 0) {
                size_t i = 0;

                while (json_is_string(json_array_get(cluster->servers, i)))
                        i++;
                if (i == json_array_size(cluster->servers))
                        return saved;
        }
        fprintf(stderr, "Error: %s is not as `lictor cluster create` wrote it\n", path);
        json_decref(saved);
        return NULL;
}

static bool create_tokens_at(const struct options *options, const struct client_options *client,
                             size_t *done)
{
        const struct setup_cluster *cluster = &options->cluster;

        for (; *done < cluster->host_count; ++*done) {
                const struct setup_host *host = &cluster->hosts[*done];
                json_t *token = acl_node_token(host->token, host->name, cluster->datacenter);
                json_t *answer =
                    fetch_json(client, &(struct fetch){.method = "PUT",
                                                       .path = "/v1/acl/token",
                                                       .body = token,
                                                       .what = "Error creating an agent's token"});

                json_decref(token);
                if (answer == NULL)
                        return false;
                json_decref(answer);
        }
        return true;
}

// The folder names the cluster, whichever one the environment points to.
static bool create_tokens(const struct options *options)
{
        const json_t *servers = options->cluster.servers;
        struct client_options client = options->client;
        char ca_file[PATH_MAX], token_file[PATH_MAX];
        bool is_done = false;
        size_t done = 0;

        client.ca_file = path_of(options, CA_FILE, ca_file);
        if (client.token_file == NULL)
                client.token_file = path_of(options, TOKEN_FILE, token_file);
        if (client.http_addr != NULL)
                return create_tokens_at(options, &client, &done);
        for (size_t i = 0; !is_done && i < json_array_size(servers); i++) {
                json_t *url = setup_url(json_string_value(json_array_get(servers, i)));

                client.http_addr = json_string_value(url);
                if (i > 0 && url != NULL)
                        fprintf(stderr, "Trying the next server, %s\n", client.http_addr);
                is_done = url != NULL && create_tokens_at(options, &client, &done);
                json_decref(url);
        }
        return is_done;
}

static bool add_to_cluster(struct options *options, json_t *files)
{
        struct setup_cluster *cluster = &options->cluster;
        char path[PATH_MAX];

        for (size_t i = 0; i < cluster->host_count; i++) {
                if (tls_exists(path_of(options, cluster->hosts[i].name, path))) {
                        fprintf(stderr, "Error: %s exists; remove it to have it written anew\n",
                                path);
                        return false;
                }
        }
        if (tls_load(path_of(options, CA_FILE, path), "CA", &cluster->authority.certificate) != 0 ||
            tls_load(path_of(options, CA_KEY_FILE, path), "CA key", &cluster->authority.key) != 0 ||
            !add_hosts_files(cluster, files) || !setup_write(options->folder, files))
                return false;
        if (!create_tokens(options)) {
                setup_remove(options->folder, files);
                return refuse("nothing was written, because no server created the tokens. Start "
                              "the servers first.");
        }
        print_next_steps(options);
        return true;
}

static bool add(struct options *options, json_t *files)
{
        json_t *saved;
        bool is_done;

        if (options->cluster.host_count == 0)
                return refuse("name a host: -client NAME=ADDRESS");
        saved = load_cluster(options);
        is_done =
            saved != NULL && check_cluster(&options->cluster) && add_to_cluster(options, files);
        tls_pair_fini(&options->cluster.authority);
        json_decref(saved);
        return is_done;
}

static int run(const struct flag_set *set, bool (*act)(struct options *options, json_t *files),
               int argc, char *const argv[])
{
        struct options options = {
            .folder = DEFAULT_FOLDER,
            .cluster = {.datacenter = "dc1",
                        .domain = "consul",
                        .config_dir = "/etc/lictor.d",
                        .data_dir = "/var/lib/lictor",
                        .days = DEFAULT_DAYS,
                        .hosts = calloc(HOSTS_MAX, sizeof(struct setup_host))}};
        json_t *files = json_object();
        enum flags_outcome outcome = FLAGS_BAD;
        int rest = 0, status;

        if (options.cluster.hosts != NULL && files != NULL)
                outcome = flags_parse(set, argc, argv, &options, &rest);
        if (outcome != FLAGS_OK)
                status = outcome != FLAGS_HELP;
        else if (rest < argc)
                status = client_too_many(0, argc - rest);
        else
                status = !act(&options, files);
        json_decref(files);
        free(options.cluster.hosts);
        return status;
}

int command_cluster_create(int argc, char *const argv[])
{
        return run(&cluster_create_flag_set, create, argc, argv);
}

int command_cluster_add(int argc, char *const argv[])
{
        return run(&cluster_add_flag_set, add, argc, argv);
}
