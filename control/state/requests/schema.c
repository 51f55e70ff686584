// The fields of request bodies that change the catalog.

#include "control/base/catalog_fields/catalog_schema.h"
#include "control/base/json/schema_fields.h"
#include "control/state/requests/decode.h"

const struct schema_field api_register_schema[] = {
    TEXT("Datacenter"),
    TEXT("ID"),
    TEXT("Node"),
    TEXT("Address"),
    TEXT_MAP("TaggedAddresses"),
    TEXT_MAP("NodeMeta"),
    OBJECT("Service", catalog_service_schema),
    OBJECT("Check", catalog_check_schema),
    OBJECTS("Checks", catalog_check_schema),
    FLAG("SkipNodeUpdate"),
    TEXT("PeerName"),
    OBJECT("Locality", locality_schema),
    TEXT("Token"),
    ANY("WriteRequest"),
    END,
};

SCHEMA(api_deregister_schema, TEXT("Datacenter"), TEXT("Node"), TEXT("ServiceID"), TEXT("CheckID"),
       TEXT("Address"), TEXT("Token"), ANY("WriteRequest"), TEXT("PeerName"));

static SCHEMA(coord_schema, ANY("Vec"), FLOAT("Error"), FLOAT("Adjustment"), FLOAT("Height"));

SCHEMA(api_coordinate_schema, TEXT("Datacenter"), TEXT("Node"), TEXT("Segment"),
       OBJECT("Coord", coord_schema), TEXT("Token"), ANY("WriteRequest"));

static SCHEMA(node_op_schema, TEXT("Verb"), OBJECT("Node", txn_node_schema));

static SCHEMA(service_op_schema, TEXT("Verb"), TEXT("Node"), OBJECT("Service", txn_service_schema));

static SCHEMA(check_op_schema, TEXT("Verb"), OBJECT("Check", txn_check_schema));

static SCHEMA(kv_op_schema, TEXT("Verb"), TEXT("Key"), TEXT("Value"), ANY("Flags"), ANY("Index"),
              TEXT("Session"), ENTERPRISE_FIELDS);

static SCHEMA(session_schema, TEXT("ID"), TEXT("Node"), TEXT("Name"));

static SCHEMA(session_op_schema, TEXT("Verb"), OBJECT("Session", session_schema));

SCHEMA(api_txn_schema, OBJECT("Node", node_op_schema), OBJECT("Service", service_op_schema),
       OBJECT("Check", check_op_schema), OBJECT("KV", kv_op_schema),
       OBJECT("Session", session_op_schema));

static SCHEMA(target_schema, TEXT("Peer"), TEXT("Datacenter"));

static SCHEMA(failover_schema, NUMBER("NearestN"), TEXTS("Datacenters"),
              OBJECTS("Targets", target_schema));

static SCHEMA(selection_schema, TEXT("Service"), OBJECT("Failover", failover_schema),
              FLAG("OnlyPassing"), TEXTS("IgnoreCheckIDs"), TEXT("Near"), TEXTS("Tags"),
              TEXT_MAP("NodeMeta"), TEXT_MAP("ServiceMeta"), FLAG("Connect"), TEXT("SamenessGroup"),
              TEXT("Peer"));

static SCHEMA(template_schema, TEXT("Type"), TEXT("Regexp"), FLAG("RemoveEmptyTags"));

static SCHEMA(dns_schema, TEXT("TTL"));

const struct schema_field api_query_schema[] = {
    TEXT("ID"),
    TEXT("Name"),
    TEXT("Session"),
    TEXT("Token"),
    OBJECT("Template", template_schema),
    OBJECT("Service", selection_schema),
    OBJECT("DNS", dns_schema),
    NUMBER("CreateIndex"),
    NUMBER("ModifyIndex"),
    END,
};
