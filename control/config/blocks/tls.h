#ifndef LICTOR_BLOCKS_TLS_H
#define LICTOR_BLOCKS_TLS_H

/** The `tls` block and the older top-level keys, resolved for each listener. */

#include <stdbool.h>

enum tls_listener { TLS_RPC, TLS_HTTPS, TLS_GRPC, TLS_LISTENER_COUNT };

enum tls_version { TLS_AUTO, TLS_1_0, TLS_1_1, TLS_1_2, TLS_1_3 }; /* TLS_AUTO acts as TLS_1_2 */

/* Strings are NULL or "" when not set. */
struct config_tls_listener {
        const char *ca_file, *ca_path; /* the folder counts only without the file */
        const char *cert_file, *key_file;
        enum tls_version min_version;
        unsigned suites; /* a bit for each of tls_suites[] that is allowed; 0: all */
        bool verify_incoming, verify_outgoing;
};

struct config_tls {
        struct config_tls_listener listeners[TLS_LISTENER_COUNT];
        bool verify_server_hostname;
        bool grpc_uses_auto_cert;
        bool is_automatic; /* the servers issue this agent's certificate */
        bool is_for_checks;
        const char *server_name; /* that checks expect then; the node's name by default */
};

#define TLS_SUITE_COUNT 10

/* The cipher suites of TLS 1.2 and older; those of TLS 1.3 cannot be chosen. */
extern const struct tls_suite {
        const char *name;              /* IANA's */
        const char *exchange, *cipher; /* GnuTLS's names */
} tls_suites[TLS_SUITE_COUNT];

#endif
