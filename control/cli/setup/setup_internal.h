#ifndef CONTROL_CLI_SETUP_SETUP_INTERNAL_H
#define CONTROL_CLI_SETUP_SETUP_INTERNAL_H

#include <netinet/in.h>

#include "control/base/bytes/uuid.h"
#include "control/cli/tls/tls.h"

#define SETUP_NAME_MAX 63 /* a label of DNS */

/* In the output folder. */
#define OPERATOR_FOLDER "operator"
#define CA_FILE         OPERATOR_FOLDER "/ca.pem"
#define CA_KEY_FILE     OPERATOR_FOLDER "/ca-key.pem"
#define TOKEN_FILE      OPERATOR_FOLDER "/token"
#define CLUSTER_FILE    OPERATOR_FOLDER "/cluster.json"

struct setup_host {
        char name[SETUP_NAME_MAX + 1], address[INET6_ADDRSTRLEN];
        char token[UUID_SIZE];
        bool is_server;
};

/* What the hosts of a cluster have in common; strings are borrowed. */
struct setup_cluster {
        const char *datacenter, *domain, *config_dir, *data_dir, *gossip_key, *dns_token;
        json_t *servers; /* their addresses */
        int days;        /* for which new certificates are valid */
        struct tls_pair authority;
        struct setup_host *hosts; /* those that get a folder now */
        size_t host_count;
        const char *manager_token; /* NULL when the cluster runs already */
};

/*
 * Files are gathered in a JSON object, texts by their paths below the output folder, and written
 * together. Functions that return a bool have told of a failure on stderr.
 */

/** Add a host's settings and certificates. */
bool setup_add_host_files(const struct setup_cluster *cluster, const struct setup_host *host,
                          json_t *files);

/** Add the authority, the management token and the shell's environment. @folder  absolute. */
bool setup_add_operator_files(const struct setup_cluster *cluster, const char *folder,
                              json_t *files);

/** Write new files and their folders, all or none. */
bool setup_write(const char *folder, json_t *files);

/** Remove what setup_write() has written. */
void setup_remove(const char *folder, json_t *files);

/** The URL of a server's HTTPS port. returns  a new reference. */
json_t *setup_url(const char *address);

#endif
