#ifndef CONTROL_STATE_MESH_METHODS_METHODS_H
#define CONTROL_STATE_MESH_METHODS_METHODS_H

/**
 * The mesh's operations, named as the methods of Consul's RPC: functions from a view and arguments
 * to a reply and changes of the view, with the rights that they need. HTTP, RPC, DNS and
 * replication all go through them (control/agent/mesh/mesh.h). Arguments and replies are sparse.
 * Pure.
 */

#include "control/state/acl/identity.h"
#include "control/state/mesh/value.h"
#include "control/state/mesh/view.h"

/* One run of a method. */
struct mesh_run {
        struct mesh_view view;
        const json_t *args;
        const struct acl_identity *identity;
        const char *datacenter;
        const char *trust_domain; /* "" while there is none */
        const char *now, *new_id; /* for changes: RFC 3339, and a UUID */
        bool connect_enabled;
        json_t *reply;       /* an empty object at first */
        bool reads_services; /* set by a method whose reply depends on the catalog */
        struct error error;
        uint64_t (*now_ns)(void); /* for filter_set_clock(); may be NULL */
};

/* How arguments or a reply are laid out in Consul's RPC. */
enum mesh_framing {
        MESH_MAP,   /* each of Matches, an object here, is only its Intentions there */
        MESH_VALUE, /* the member Value alone */
        /* The others are values in one byte string. */
        MESH_PACKED,     /* the map */
        MESH_CHANGE,     /* kind, the map with Entry */
        MESH_ENTRY,      /* kind or "", Entry if there is one, the map */
        MESH_LIST,       /* count, Kind, the map with Entries */
        MESH_MIXED_LIST, /* count, each of Entries after its kind, the map */
};

struct mesh_message {
        const struct schema_field *schema; /* without Entry and Entries */
        enum mesh_framing framing;
};

enum mesh_method_flags {
        MESH_WRITES = 1 << 0,
        MESH_IN_PRIMARY = 1 << 1,
        MESH_BLOCKS = 1 << 2,
        MESH_NEEDS_CONNECT = 1 << 3,
};

struct mesh_method {
        const char *name;
        bool (*run)(struct mesh_run *run); /* false with run->error */
        unsigned flags;
        struct mesh_message args, reply;
};

extern const struct mesh_method mesh_entry_apply, mesh_entry_delete, mesh_entry_get,
    mesh_entry_list, mesh_entry_list_all, mesh_intention_apply, mesh_intention_get,
    mesh_intention_list, mesh_intention_match, mesh_intention_check, mesh_chain_get,
    mesh_service_config, mesh_virtual_ip, mesh_virtual_ip_assign, mesh_gateway_services;

/* Only for the leader itself: brings the entries closer to the primary's Entries. Value tells
   whether more is left. */
extern const struct mesh_method mesh_entry_replicate;

#endif
