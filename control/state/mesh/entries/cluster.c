#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// Entries about the whole cluster: mesh, exported-services and sameness-group.

static SHAPE(transparent_shape, SHOWN_FLAG("MeshDestinationsOnly"));
static SHAPE(direction_shape, TLS_FIELDS);
static SHAPE(tls_shape, OPTION("Incoming", direction_shape), OPTION("Outgoing", direction_shape));
static SHAPE(http_shape, SHOWN_FLAG("SanitizeXForwardedClientCert"));
static SHAPE(peering_shape, SHOWN_FLAG("PeerThroughMeshGateways"));
static SHAPE(mesh_shape, SHOWN_TEXT("Kind"), OBJECT("TransparentProxy", transparent_shape),
             FLAG("AllowEnablingPermissiveMutualTLS"), OPTION("TLS", tls_shape),
             OPTION("HTTP", http_shape), OPTION("Peering", peering_shape), TAIL_FIELDS);
static SHAPE(consumer_shape, TEXT("Partition"), FIELD("Peer", TEXT, 0, .alias = "PeerName"),
             TEXT("SamenessGroup"));
static SHAPE(export_shape, SHOWN_TEXT("Name"), FIELD("Namespace", TEXT, SHAPE_IGNORED),
             OBJECTS("Consumers", consumer_shape));
static SHAPE(exports_shape, HEAD_FIELDS, OBJECTS("Services", export_shape), TAIL_FIELDS);
static SHAPE(group_shape, HEAD_FIELDS, FLAG("DefaultForFailover"), FLAG("IncludeLocal"),
             SHOWN_OBJECTS("Members", consumer_shape), TAIL_FIELDS);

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

const struct entry_kind entry_mesh = {ENTRY_MESH, mesh_shape, check_mesh, ENTRY_UNGUARDED,
                                      ENTRY_BY_MESH};
const struct entry_kind entry_exports = {ENTRY_EXPORTS, exports_shape, check_exports, ENTRY_BY_MESH,
                                         ENTRY_BY_MESH};
const struct entry_kind entry_sameness_group = {"sameness-group", group_shape, check_group,
                                                ENTRY_UNGUARDED, ENTRY_BY_MESH};
