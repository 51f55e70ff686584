#ifndef CONTROL_WIRE_PKI_SPIFFE_H
#define CONTROL_WIRE_PKI_SPIFFE_H

/** SPIFFE IDs: the URIs by which certificates of the service mesh name their holders. Pure. */

#include <stdbool.h>

#define SPIFFE_PART_SIZE 256
#define SPIFFE_URI_SIZE  2048

enum spiffe_kind {
        SPIFFE_SERVICE,   /* spiffe://HOST/ns/default/dc/DC/svc/NAME */
        SPIFFE_AGENT,     /* spiffe://HOST/agent/client/dc/DC/id/NAME */
        SPIFFE_SERVER,    /* spiffe://HOST/agent/server/dc/DC */
        SPIFFE_GATEWAY,   /* spiffe://HOST/gateway/mesh/dc/DC */
        SPIFFE_AUTHORITY, /* spiffe://HOST */
};

/* Parts are unescaped. Partition and namespace are "default" where the URI has none. */
struct spiffe_id {
        enum spiffe_kind kind;
        char host[SPIFFE_PART_SIZE]; /* the trust domain */
        char partition[SPIFFE_PART_SIZE];
        char name_space[SPIFFE_PART_SIZE];
        char datacenter[SPIFFE_PART_SIZE];
        char name[SPIFFE_PART_SIZE];
};

/** Read a URI. returns  false unless it has one of the forms above, with parts that fit. */
bool spiffe_parse(const char *uri, struct spiffe_id *out);

/** Write a URI of the default partition. returns  false if a needed part is empty or too long. */
bool spiffe_format(enum spiffe_kind kind, const char *host, const char *datacenter,
                   const char *name, char out[SPIFFE_URI_SIZE]);

#endif
