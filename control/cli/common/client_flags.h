#ifndef LICTOR_COMMON_CLIENT_FLAGS_H
#define LICTOR_COMMON_CLIENT_FLAGS_H

#include "control/cli/cli.h"
#include "control/cli/common/client.h"

/* A flag for a member of the struct client_options with which the command's context begins. */
#define CLIENT_OPTION(member) FLAG_MEMBER(struct client_options, member)

/* The flags of every command that asks an agent, for its table. */
#define CLIENT_FLAGS                                                                               \
        {"ca-file", FLAG_STRING, "<path>", "CA certificate for HTTPS. Or CONSUL_CACERT.",          \
         CLIENT_OPTION(ca_file)},                                                                  \
            {"ca-path", FLAG_STRING, "<path>",                                                     \
             "Folder of CA certificates for HTTPS. Or CONSUL_CAPATH.", CLIENT_OPTION(ca_path)},    \
            {"client-cert", FLAG_STRING, "<path>",                                                 \
             "Own certificate for HTTPS. Or CONSUL_CLIENT_CERT.", CLIENT_OPTION(cert_file)},       \
            {"client-key", FLAG_STRING, "<path>",                                                  \
             "Own certificate's key for HTTPS. Or CONSUL_CLIENT_KEY.", CLIENT_OPTION(key_file)},   \
            {"datacenter", FLAG_STRING, "<name>",                                                  \
             "Datacenter to ask; the agent's own unless given.", CLIENT_OPTION(datacenter)},       \
            {"http-addr", FLAG_STRING, "<address>",                                                \
             "The agent's HTTP address, host:port or unix:///path, optionally with a scheme; "     \
             "https:// or CONSUL_HTTP_SSL=true asks over TLS. Or LICTOR_HTTP_ADDR, "               \
             "CONSUL_HTTP_ADDR. Default: 127.0.0.1:8500. Every CONSUL_ variable has a LICTOR_ "    \
             "one that wins.",                                                                     \
             CLIENT_OPTION(http_addr)},                                                            \
            {"namespace", FLAG_STRING, "<name>",                                                   \
             "Namespace of Consul Enterprise to ask for; Lictor has only \"default\". Or "         \
             "CONSUL_NAMESPACE.",                                                                  \
             CLIENT_OPTION(namespace)},                                                            \
            {"partition", FLAG_STRING, "<name>",                                                   \
             "Partition of Consul Enterprise. Or CONSUL_PARTITION.", CLIENT_OPTION(partition)},    \
            {"stale", FLAG_BOOL, "", "Let any server answer, not only the leader.",                \
             CLIENT_OPTION(stale)},                                                                \
            {"tls-server-name", FLAG_STRING, "<name>",                                             \
             "Name the agent's certificate has to bear. Or CONSUL_TLS_SERVER_NAME.",               \
             CLIENT_OPTION(tls_server_name)},                                                      \
            {"token", FLAG_STRING, "<value>", "ACL token to use. Or CONSUL_HTTP_TOKEN.",           \
             CLIENT_OPTION(token)},                                                                \
        {                                                                                          \
                "token-file", FLAG_STRING, "<path>",                                               \
                    "File with the ACL token to use. Or CONSUL_HTTP_TOKEN_FILE.",                  \
                    CLIENT_OPTION(token_file)                                                      \
        }

/**
 * Ask the agent, and report a failure on stderr.
 * @what    text before the reason, e.g. "Error querying Consul agent".
 * @absent  whether a 404 is an answer, too.
 * returns  0 with a reply of status 200 or 404 to be freed, or the exit status 1.
 */
int client_ask(const struct client_options *options, const struct client_call *call,
               const char *what, bool absent, struct client_reply *reply);

/**
 * Report a failure of client_send() on stderr.
 * @result  of client_send(), with @error.
 * returns  as client_ask().
 */
int client_judge(int result, const char *error, const char *what, bool absent,
                 struct client_reply *reply);

/** Percent-encode a key or name for a path, but for '/'. returns  from malloc; NULL: no memory. */
char *client_escape(const char *text);

/** Say that there are more arguments than expected. returns  1. */
int client_too_many(int expected, int got);

/**
 * Print rows in columns two blanks apart; cells are separated by \\x1f, trailing blanks cut.
 * @take_rows  each from malloc, as the array is; NULL anywhere: memory ran out, which is told.
 * returns     the exit status.
 */
int columns_print(char **take_rows, size_t count);

#endif
