#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/text/strconv.h"
#include "control/cli/common/fetch.h"
#include "control/cli/connect/connect.h"
#include "control/cli/connect/proxy_internal.h"
#include "lictor/bytes.h"

#define LOG_FLUSH_MS 1000

struct options {
        struct client_options client;
        json_t *given; // values by their flags' names
};

// Splits "[HOST:]PORT" into two members. returns  an object; NULL for an invalid text.
static json_t *split_address(const char *text, const char *host_name, const char *port_name)
{
        const char *colon = strrchr(text, ':');
        size_t len = colon != NULL ? (size_t)(colon - text) : 0;
        size_t bracket = len >= 2 && text[0] == '[' && text[len - 1] == ']';
        uint64_t port;

        if (go_parse_uint(colon != NULL ? colon + 1 : text, &port) != NULL || port < 1 ||
            port > UINT16_MAX)
                return NULL;
        return json_pack("{ss% si}", host_name, text + bracket, len - 2 * bracket, port_name,
                         (int)port);
}

static int add_upstream(void *context, const struct flag *flag, const char *value, const char **why)
{
        const struct options *options = context;
        const char *colon = strchr(value, ':'), *type = value + strcspn(value, ".:");
        bool is_query = strncmp(type, ".query:", 7) == 0;
        json_t *upstream;

        *why = "Upstream value should be name:addr";
        if (colon == NULL || type == value)
                return -EINVAL;
        if (colon - type > 1 && !is_query && strncmp(type, ".service:", 9) != 0) {
                *why = "Upstream type must be blank, 'service', or 'query'";
                return -EINVAL;
        }
        upstream = split_address(colon + 1, "LocalBindAddress", "LocalBindPort");
        if (json_array_append_new(json_object_get(options->given, flag->name), upstream) < 0 ||
            json_object_update_new(upstream, json_pack("{ss% ss}", "DestinationName", value,
                                                       (size_t)(type - value), "DestinationType",
                                                       is_query ? "prepared_query" : "service")) <
                0)
                return -EINVAL;
        return 0;
}

static int set_option(void *context, const struct flag *flag, const char *value, const char **why)
{
        const struct options *options = context;

        *why = "not UTF-8";
        return json_object_set_new(options->given, flag->name,
                                   flag->kind == FLAG_BOOL
                                       ? json_boolean(strcmp(value, "true") == 0)
                                       : json_string(value)) < 0
                   ? -EINVAL
                   : 0;
}

static const struct flag flags[] = {
    {"listen", FLAG_STRING, "<host:port>",
     "Where to accept connections from the mesh. Needs -service and -service-addr.", set_option,
     NULL},
    {"log-json", FLAG_BOOL, "", "Log in JSON.", set_option, NULL},
    {"log-level", FLAG_STRING, "<level>", "trace, debug, info (the default), warn or error.",
     set_option, NULL},
    {"proxy-id", FLAG_STRING, "<id>",
     "Run as this proxy service of the agent. Or CONNECT_PROXY_ID.", set_option, NULL},
    {"register", FLAG_BOOL, "", "Register as SERVICE-proxy while running. Needs -listen.",
     set_option, NULL},
    {"register-id", FLAG_STRING, "<suffix>", "Suffix of the registered ID.", set_option, NULL},
    {"service", FLAG_STRING, "<name>", "The service that this proxy represents.", set_option, NULL},
    {"service-addr", FLAG_STRING, "<host:port>", "Where the local service listens.", set_option,
     NULL},
    {"sidecar-for", FLAG_STRING, "<id>",
     "Run as the sidecar of this service of the agent. Or CONNECT_SIDECAR_FOR.", set_option, NULL},
    {"upstream", FLAG_STRING, "<name:[host:]port>",
     "Offer a service, or the prepared query NAME.query, on a local port; may be given more than "
     "once.",
     add_upstream, NULL},
    CLIENT_FLAGS,
};

const struct flag_set connect_proxy_flag_set = {
    "Usage: lictor connect proxy [options]",
    "  Carries TCP connections between services over mutual TLS, as far as intentions allow,\n"
    "  until it is interrupted. Its token needs service:write on the service it represents.\n"
    "\n"
    "      $ lictor connect proxy -sidecar-for db\n"
    "      $ lictor connect proxy -service web -upstream db:9191",
    flags,
    ARRAY_LEN(flags),
};

static bool refuse(const char *why, const char *name)
{
        fprintf(stderr, "Error preparing configuration: %s%s\n", why, name);
        return false;
}

// Sets the option proxy-id.
static bool find_sidecar(const struct options *options, const char *parent)
{
        json_t *services = fetch_json(
                   &options->client,
                   &(struct fetch){
                       .path = "/v1/agent/services",
                       .what =
                           "Error preparing configuration: Failed looking up sidecar proxy info"}),
               *service;
        unsigned count = 0;
        const char *id;

        if (services == NULL)
                return false;
        json_object_foreach(services, id, service)
        {
                if (strcasecmp(json_text(json_object_get(service, "Proxy"), "DestinationServiceID"),
                               parent) == 0)
                        count +=
                            json_object_set_new(options->given, "proxy-id", json_string(id)) == 0;
        }
        json_decref(services);
        return count == 1 || refuse(count == 0 ? "No sidecar proxy registered for "
                                               : "More than one sidecar proxy registered for ",
                                    parent);
}

static json_t *registration_of(const json_t *given, const json_t *service)
{
        const char *name = json_text(given, "service"), *suffix = json_text(given, "register-id"),
                   *host = json_text(service, "Address");
        const char *middle = *suffix != '\0' ? "-proxy-" : "-proxy";

        // An unspecified address stands for the node's.
        if (host[strspn(host, "0.:")] == '\0')
                host = "";
        return json_pack("{ss ss++ ss+ ss sI s{ss} s{ss+++ ss ss ss}}", "Kind", "connect-proxy",
                         "ID", name, middle, suffix, "Name", name, "-proxy", "Address", host,
                         "Port", json_schema_int(service, "Port"), "Proxy",
                         "DestinationServiceName", name, "Check", "CheckID", name, middle, suffix,
                         "-ttl", "Name", "proxy heartbeat", "TTL", "30s", "Status", "passing");
}

static bool configure_by_flags(const json_t *given, struct proxy *proxy)
{
        const char *name = json_text(given, "service"), *listen = json_text(given, "listen"),
                   *local = json_text(given, "service-addr");

        if (*name == '\0')
                return refuse(
                    "-service or -proxy-id must be specified so that proxy can configure itself.",
                    "");
        printf("    Configuration mode: Flags\n               Service: %s\n", name);
        proxy->service = json_pack("{s{ss sO}}", "Proxy", "DestinationServiceName", name,
                                   "Upstreams", json_object_get(given, "upstream"));
        if (*listen == '\0')
                return true;
        if (json_object_update_new(proxy->service, split_address(listen, "Address", "Port")) < 0)
                return refuse("missing port in address ", listen);
        if (*local == '\0')
                return refuse("-service-addr must be specified with -listen so the proxy knows the "
                              "backend service address.",
                              "");
        if (json_object_update_new(
                json_object_get(proxy->service, "Proxy"),
                split_address(local, "LocalServiceAddress", "LocalServicePort")) < 0)
                return refuse("missing port in address ", local);
        if (json_schema_bool(given, "register"))
                proxy->registration = registration_of(given, proxy->service);
        return true;
}

static bool configure(const struct options *options, struct proxy *proxy)
{
        const json_t *given = options->given;
        const char *parent = json_text(given, "sidecar-for"),
                   *level = json_text(given, "log-level");

        proxy->client = options->client;
        proxy->log = (struct log){.stream = stdout, .json = json_schema_bool(given, "log-json")};
        if (log_level_parse(level, &proxy->log.level) < 0)
                return refuse("Invalid log level: ", level);
        puts("==> Lictor Connect proxy starting...");
        if (*json_text(given, "proxy-id") == '\0' && *parent != '\0' &&
            !find_sidecar(options, parent))
                return false;
        if (*json_text(given, "proxy-id") != '\0') {
                proxy->id = json_text(given, "proxy-id");
                printf("    Configuration mode: Agent API\n              Proxy ID: %s\n",
                       proxy->id);
        } else if (!configure_by_flags(given, proxy)) {
                return false;
        }
        if (json_schema_bool(given, "register") && proxy->registration == NULL)
                return refuse("-register may only be specified with -service and -listen", "");
        return fflush(stdout) == 0;
}

static int run(const struct options *options)
{
        struct proxy *proxy = calloc(1, sizeof(*proxy));
        int status = 1;

        if (proxy == NULL)
                return 1;
        if (configure(options, proxy) && log_start(&proxy->log) == 0) {
                status = proxy_run(proxy);
                log_stop(&proxy->log, LOG_FLUSH_MS);
        }
        if (status == 0 && proxy->registration != NULL)
                json_decref(fetch_json(&proxy->client,
                                       &(struct fetch){.method = "PUT",
                                                       .path = "/v1/agent/service/deregister/",
                                                       .name = json_text(proxy->registration, "ID"),
                                                       .what = "Failed to deregister",
                                                       .absent = true}));
        json_decref(proxy->registration);
        json_decref(proxy->service);
        free(proxy);
        return status;
}

int command_connect_proxy(int argc, char *const argv[])
{
        struct options options = {.given = json_pack("{s[] ss ss* ss*}", "upstream", "log-level",
                                                     "info", "proxy-id", getenv("CONNECT_PROXY_ID"),
                                                     "sidecar-for", getenv("CONNECT_SIDECAR_FOR"))};
        int rest = 0;
        enum flags_outcome outcome =
            flags_parse(&connect_proxy_flag_set, argc, argv, &options, &rest);
        int status = outcome != FLAGS_HELP;

        if (outcome == FLAGS_OK && rest < argc)
                fputs("Should have no non-flag arguments.\n", stderr);
        else if (outcome == FLAGS_OK)
                status = run(&options);
        json_decref(options.given);
        return status;
}
