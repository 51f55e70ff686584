#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/base/json/json_text.h"

// What this server does not have, such as gateways: methods refuse, or answer with empty lists in
// the shape that Consul's agents expect.

void consul_refuse(struct consul_call *call)
{
        consul_call_refuse(call, "%s", (const char *)call->method->what);
}

// --- The mesh.

static bool permits_gateway(const struct read *read, struct error *error)
{
        return *read->name == '\0' || read_permits_service(read, error);
}

// A read whose answer is always @value, a msgpack value of one byte.
#define EMPTY(kind, name, value)                                                                   \
        const struct consul_read_kind kind = {{.argument = READ_ARGUMENT(service_name),            \
                                               .tables = READ_TABLE(STORE_SERVICES),               \
                                               .permits = permits_gateway},                        \
                                              .pair = (name),                                      \
                                              .empty = (value)}

EMPTY(consul_gateway_dump, "Dump", CONSUL_NIL);
EMPTY(consul_federation_states, "States", CONSUL_EMPTY_ARRAY);
EMPTY(consul_federation_state, "State", CONSUL_NIL);
EMPTY(consul_mesh_gateways, "DatacenterNodes", CONSUL_EMPTY_MAP);

// The gateway is the first of Match.Entries.
static bool permits_matched(const struct consul_read *read, struct error *error)
{
        struct msgpack_reader r =
            wire_reader_of(wire_member(wire_member(read->call->args, "Match"), "Entries"));
        json_t *entries;
        bool permits;

        if (wire_get_json(&r, &entries) < 0)
                entries = NULL;
        permits = acl_require(read->base.identity, ACL_SERVICE, ACL_READ,
                              json_text(json_array_get(entries, 0), "Name"), error);
        json_decref(entries);
        return permits;
}

const struct consul_read_kind consul_gateway_intentions = {{.tables = READ_TABLE(STORE_SERVICES)},
                                                           .permits = permits_matched,
                                                           .pair = "Intentions",
                                                           .empty = CONSUL_EMPTY_ARRAY};

// Consul's secondary datacenters report their mesh gateways to the primary, and retry until it
// agrees. A report of none leaves nothing to keep.
void consul_federation_apply(struct consul_call *call)
{
        struct msgpack_reader r =
            wire_reader_of(wire_member(wire_member(call->args, "State"), "MeshGateways"));
        uint32_t count;

        if (pack_get_array(&r, &count) == 0 && count == 0)
                consul_call_answer_json(call, json_true());
        else
                consul_call_refuse(
                    call, "federation states with mesh gateways cannot be kept by this server");
}
