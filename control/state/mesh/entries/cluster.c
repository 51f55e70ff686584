#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// Entries about the whole cluster: mesh, exported-services and sameness-group.

static SCHEMA(transparent_schema, SHOWN_FLAG("MeshDestinationsOnly"));
static SCHEMA(direction_schema, TLS_FIELDS);
static SCHEMA(tls_schema, OPTION("Incoming", direction_schema),
              OPTION("Outgoing", direction_schema));
static SCHEMA(http_schema, SHOWN_FLAG("SanitizeXForwardedClientCert"));
static SCHEMA(peering_schema, SHOWN_FLAG("PeerThroughMeshGateways"));
static SCHEMA(mesh_schema, SHOWN_TEXT("Kind"), OBJECT("TransparentProxy", transparent_schema),
              FLAG("AllowEnablingPermissiveMutualTLS"), OPTION("TLS", tls_schema),
              OPTION("HTTP", http_schema), OPTION("Peering", peering_schema), TAIL_FIELDS);
static SCHEMA(consumer_schema, TEXT("Partition"), FIELD("Peer", TEXT, 0, .alias = "PeerName"),
              TEXT("SamenessGroup"));
static SCHEMA(export_schema, SHOWN_TEXT("Name"), FIELD("Namespace", TEXT, SCHEMA_IGNORED),
              OBJECTS("Consumers", consumer_schema));
static SCHEMA(exports_schema, HEAD_FIELDS, OBJECTS("Services", export_schema), TAIL_FIELDS);
static SCHEMA(group_schema, HEAD_FIELDS, FLAG("DefaultForFailover"), FLAG("IncludeLocal"),
              SHOWN_OBJECTS("Members", consumer_schema), TAIL_FIELDS);

static bool check_mesh(json_t *entry, struct error *error)
{
        const json_t *tls = json_object_get(entry, "TLS");

        if (!entry_check_meta(entry, error))
                return false;
        if (!entry_check_tls(json_object_get(tls, "Incoming"), error))
                return mesh_fail_within(error, "error in incoming TLS configuration: ");
        if (!entry_check_tls(json_object_get(tls, "Outgoing"), error))
                return mesh_fail_within(error, "error in outgoing TLS configuration: ");
        return true;
}

static const char *consumer_fault(const json_t *consumer)
{
        if (mesh_is(consumer, "Partition", "*"))
                return "exporting to all partitions (wildcard) is not supported";
        if (mesh_has(consumer, "SamenessGroup"))
                return "sameness-groups are an enterprise-only feature";
        if (json_object_size(consumer) > 1)
                return "must define at most one of Peer, Partition, or SamenessGroup";
        return mesh_is(consumer, "Peer", "*") ? "exporting to all peers (wildcard) is not supported"
                                              : NULL;
}

static bool check_exports(json_t *entry, struct error *error)
{
        const json_t *service, *consumer;

        if (!mesh_is(entry, "Name", "default"))
                return mesh_fail(error, "exported-services Name must be \"default\"");
        for (size_t i = 0; (service = mesh_at(entry, "Services", i)) != NULL; i++) {
                if (!mesh_has(service, "Name"))
                        return mesh_fail(error, "Services[%zu]: service name cannot be empty", i);
                if (!mesh_has(service, "Consumers"))
                        return mesh_fail(error, "Services[%zu]: must have at least one consumer",
                                         i);
                for (size_t k = 0; (consumer = mesh_at(service, "Consumers", k)) != NULL; k++) {
                        const char *fault = consumer_fault(consumer);

                        if (fault != NULL)
                                return mesh_fail(error, "Services[%zu].Consumers[%zu]: %s", i, k,
                                                 fault);
                }
        }
        return entry_check_meta(entry, error);
}

static bool check_group(json_t *entry, struct error *error)
{
        (void)entry;
        return mesh_fail(error, "sameness-groups are an enterprise-only feature");
}

const struct entry_kind entry_mesh = {ENTRY_MESH, mesh_schema, check_mesh, ENTRY_UNGUARDED,
                                      ENTRY_BY_MESH};
const struct entry_kind entry_exports = {ENTRY_EXPORTS, exports_schema, check_exports,
                                         ENTRY_BY_MESH, ENTRY_BY_MESH};
const struct entry_kind entry_sameness_group = {"sameness-group", group_schema, check_group,
                                                ENTRY_UNGUARDED, ENTRY_BY_MESH};
