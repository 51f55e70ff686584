#ifndef LICTOR_CATALOG_SCHEMA_H
#define LICTOR_CATALOG_SCHEMA_H

/** The schemas of nodes, services, checks and proxies, in files and in request bodies. */

#include "control/base/json/json_schema.h"

/* Definitions as files have them, and as the agent keeps them in data_dir. */
extern const struct schema_field service_definition_schema[], check_definition_schema[];

/* The member of a sidecar's definition by which it is removed with its parent. */
#define SIDECAR_MARK "LocallyRegisteredAsSidecar"
/* A mark in definitions of checks that came with their service. */
#define DEFINITION_OF_SERVICE "OfService"
/* A check's definition in data_dir, which may have that mark. */
extern const struct schema_field kept_check_schema[];

/* The bodies of PUT /v1/agent/{service,check}/register: fewer fields and spellings than files. */
extern const struct schema_field service_body_schema[], check_body_schema[];

/* Rows in PUT /v1/catalog/register, and in transactions. */
extern const struct schema_field catalog_service_schema[], catalog_check_schema[],
    txn_node_schema[], txn_service_schema[], txn_check_schema[], locality_schema[];

/* The Definition of a check in the catalog. */
extern const struct schema_field probe_schema[];

/* A service's Proxy and Connect, and the parts of a proxy that config entries have, too. */
extern const struct schema_field proxy_schema[], connect_schema[], mesh_gateway_schema[],
    transparent_proxy_schema[], expose_schema[], access_logs_schema[], envoy_extension_schema[];

/* Transactions take the structures of Consul's client library, whose Enterprise members the
 * community edition reads and drops. */
#define ENTERPRISE_FIELDS IGNORED("Namespace"), IGNORED("Partition")

#endif
