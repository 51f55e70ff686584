#include "control/state/fsm/virtual_ip.h"
#include "control/state/mesh/central.h"
#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/entries/entry.h"
#include "control/state/mesh/methods/methods_internal.h"
#include "control/state/records/address.h"

// What is derived for one service: its chain, its proxy's defaults, its virtual addresses.

#define MANUAL_ADDRESSES_MAX 8
#define IPV4_KEY_LEN         5

static bool require_chain(struct mesh_run *run, const char *service)
{
        static const char *const kinds[] = {ENTRY_SERVICE_DEFAULTS, ENTRY_ROUTER, ENTRY_SPLITTER,
                                            ENTRY_RESOLVER, VIRTUAL_IP_KIND};

        for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
                if (!mesh_require_read(run, ACL_SERVICE, kinds[i], service))
                        return false;
        }
        return true;
}

static bool get_chain(struct mesh_run *run)
{
        const struct chain_request request = {
            json_text(run->args, "Name"),
            mesh_text_or(run->args, "EvaluateInDatacenter", run->datacenter), run->trust_domain,
            run->args};
        const json_t *addresses = mesh_view_get(&run->view, VIRTUAL_IP_KIND, request.service);
        json_t *chain;

        if (!require_chain(run, request.service))
                return false;
        if (*request.service == '\0')
                return mesh_fail(&run->error, "Must provide service name");
        if (*run->trust_domain == '\0')
                return mesh_fail(&run->error, "no cluster ca config setup");
        chain = chain_compile(&run->view, &request, &run->error);
        if (chain == NULL)
                return mesh_fail_within(&run->error, "failed to compile discovery chain: ");
        if (addresses != NULL) {
                json_object_update_new(chain, json_pack("{s[s]s[]}", "AutoVirtualIPs",
                                                        json_text(addresses, "Address"),
                                                        "ManualVirtualIPs"));
                json_object_set(chain, "ManualVirtualIPs", json_object_get(addresses, "Manual"));
        }
        json_object_set_new(run->reply, "Chain", chain);
        return true;
}

static bool get_defaults(struct mesh_run *run)
{
        if (!mesh_require_read(run, ACL_SERVICE, ENTRY_SERVICE_DEFAULTS,
                               json_text(run->args, "Name")))
                return false;
        json_object_update_new(run->reply, central_resolve(&run->view, run->args));
        return true;
}

static bool get_address(struct mesh_run *run)
{
        const char *name = json_text(run->args, "ServiceName");

        if (!mesh_has(run->args, "PeerName"))
                mesh_put_text(
                    run->reply, "Value",
                    json_text(mesh_view_get(&run->view, VIRTUAL_IP_KIND, name), "Address"));
        return mesh_require_read(run, ACL_SERVICE, VIRTUAL_IP_KIND, name);
}

static void set_manual(struct mesh_run *run, json_t *stored, json_t *take_addresses)
{
        json_t *changed = json_copy(stored);

        json_object_del(changed, "Manual");
        mesh_put_filled(changed, "Manual", take_addresses);
        mesh_view_set(&run->view, VIRTUAL_IP_KIND, json_text(stored, "Name"), changed);
        json_decref(changed);
}

// Takes addresses away from other services than @own. returns  their names.
static json_t *unassign(struct mesh_run *run, const json_t *own, const json_t *addresses)
{
        json_t *others = mesh_view_list(&run->view, VIRTUAL_IP_KIND, "Manual"),
               *names = json_array(), *other, *address;

        for (size_t i = 0; (other = json_array_get(others, i)) != NULL; i++) {
                json_t *left = json_array();

                for (size_t k = 0; (address = mesh_at(other, "Manual", k)) != NULL; k++) {
                        if (!mesh_list_has(addresses, json_string_value(address)))
                                json_array_append(left, address);
                }
                if (other != own && mesh_at(other, "Manual", json_array_size(left)) != NULL) {
                        json_array_append_new(names, json_pack("{s{ss}}", "ServiceName", "Name",
                                                               json_text(other, "Name")));
                        set_manual(run, other, json_incref(left));
                }
                json_decref(left);
        }
        json_decref(others);
        return names;
}

static bool assign_addresses(struct mesh_run *run)
{
        json_t *own = mesh_view_get(&run->view, VIRTUAL_IP_KIND, json_text(run->args, "Service"));
        json_t *addresses = json_object_get(run->args, "ManualVIPs"), *item;

        if (!mesh_require(run, ACL_MESH, ACL_WRITE, ""))
                return false;
        if (json_array_size(addresses) > MANUAL_ADDRESSES_MAX)
                return mesh_fail(
                    &run->error,
                    "cannot associate more than %d manual virtual IPs with the same service",
                    MANUAL_ADDRESSES_MAX);
        for (size_t i = 0; (item = json_array_get(addresses, i)) != NULL; i++) {
                uint8_t key[ADDRESS_KEY_MAX];
                struct lictor_address address;
                bool is_address = address_parse(json_string_value(item), &address);

                if (!is_address || address_key_make(&address, key) != IPV4_KEY_LEN)
                        return mesh_fail(&run->error, "\"%s\" is not a valid IPv4 address",
                                         is_address ? json_string_value(item) : "<nil>");
        }
        if (own == NULL)
                return true;
        mesh_set_add(run->reply, "Found");
        mesh_put_filled(run->reply, "UnassignedFrom", unassign(run, own, addresses));
        set_manual(run, own, json_incref(addresses));
        return true;
}

static SCHEMA(name_schema, SHOWN_TEXT("Name"));
static SCHEMA(peered_schema, OBJECT("ServiceName", name_schema), SHOWN_TEXT("Peer"));
static SCHEMA(chain_args, QUERY_FIELDS, TEXT("Name"), TEXT("EvaluateInDatacenter"),
              OBJECT("OverrideMeshGateway", mesh_gateway_schema), TEXT("OverrideProtocol"),
              DURATION("OverrideConnectTimeout"));
static SCHEMA(chain_reply, META_FIELDS, OPTION("Chain", chain_schema));
static SCHEMA(defaults_args, QUERY_FIELDS, TEXT("Name"), OBJECT("MeshGateway", mesh_gateway_schema),
              TEXT("Mode"), OBJECTS("UpstreamServiceNames", peered_schema));
static SCHEMA(upstream_schema, OBJECT("Upstream", peered_schema), FIELD("Config", ANY, SCHEMA_MAP));
static SCHEMA(defaults_reply, META_FIELDS, FIELD("ProxyConfig", ANY, SCHEMA_MAP),
              OBJECTS("UpstreamConfigs", upstream_schema),
              OBJECT("MeshGateway", mesh_gateway_schema), OBJECT("Expose", expose_schema),
              OBJECT("TransparentProxy", transparent_proxy_schema), TEXT("MutualTLSMode"),
              TEXT("Mode"), FIELD("Destination", ANY, 0), OBJECT("AccessLogs", access_logs_schema),
              TEXT_MAP("Meta"), OBJECTS("EnvoyExtensions", envoy_extension_schema));
static SCHEMA(address_args, QUERY_FIELDS, TEXT("ServiceName"), TEXT("PeerName"));
static SCHEMA(assign_args, WRITE_FIELDS, TEXT("Service"), TEXTS("ManualVIPs"));
static SCHEMA(assign_reply, SHOWN_FLAG("Found"), SHOWN_OBJECTS("UnassignedFrom", peered_schema));

const struct mesh_method mesh_chain_get = {"DiscoveryChain.Get",
                                           get_chain,
                                           MESH_BLOCKS | MESH_NEEDS_CONNECT,
                                           {chain_args, MESH_MAP},
                                           {chain_reply, MESH_MAP}};
const struct mesh_method mesh_service_config = {"ConfigEntry.ResolveServiceConfig",
                                                get_defaults,
                                                MESH_BLOCKS,
                                                {defaults_args, MESH_MAP},
                                                {defaults_reply, MESH_PACKED}};
const struct mesh_method mesh_virtual_ip = {"Catalog.VirtualIPForService",
                                            get_address,
                                            0,
                                            {address_args, MESH_MAP},
                                            {mesh_text_reply, MESH_VALUE}};
const struct mesh_method mesh_virtual_ip_assign = {"Internal.AssignManualServiceVIPs",
                                                   assign_addresses,
                                                   MESH_WRITES,
                                                   {assign_args, MESH_MAP},
                                                   {assign_reply, MESH_MAP}};
