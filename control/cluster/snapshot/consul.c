#include "control/cluster/snapshot/consul.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/cluster/snapshot/consul_ca.h"
#include "control/cluster/snapshot/consul_documents.h"
#include "control/cluster/snapshot/consul_json.h"
#include "control/cluster/snapshot/consul_rows.h"
#include "control/cluster/snapshot/consul_types.h"
#include "control/state/acl/methods/model.h"
#include "control/state/fsm/virtual_ip.h"
#include "control/state/store/store.h"
#include "control/wire/consul_codec/struct_codec.h"
#include "lictor/bytes.h"

#define INDEX_MAX (UINT64_MAX / 8)

const char *const consul_table_names[STORE_TABLE_COUNT] = {
    [STORE_NODES] = "nodes",
    [STORE_SERVICES] = "services",
    [STORE_CHECKS] = "checks",
    [STORE_QUERIES] = "prepared-queries",
    [STORE_SESSIONS] = "sessions",
    [STORE_KV] = "kvs",
    [STORE_TOMBSTONES] = "tombstones",
    [STORE_COORDINATES] = "coordinates",
    [STORE_SETTINGS] = "autopilot-config",
};

static const char *const type_names[] = {
    "Register",
    "Deregister",
    "KVS",
    "Session",
    "ACL",
    "Tombstone",
    "CoordinateBatchUpdate",
    "PreparedQuery",
    "Txn",
    "Autopilot",
    "Area",
    "ACLBootstrap",
    "Intention",
    "ConnectCA",
    "ConnectCAProviderState",
    "ConnectCAConfig",
    "Index",
    "ACLToken",
    "ACLTokenDelete",
    "ACLPolicy",
    "ACLPolicyDelete",
    "ConnectCALeaf",
    "ConfigEntry",
    "ACLRole",
    "ACLRoleDelete",
    "ACLBindingRule",
    "ACLBindingRuleDelete",
    "ACLAuthMethod",
    "ACLAuthMethodDelete",
    "ChunkingState",
    "FederationState",
    "SystemMetadata",
    "ServiceVirtualIP",
    "FreeVirtualIP",
    "KindServiceNames",
    "PeeringWrite",
    "PeeringDelete",
    "PeeringTerminateByID",
    "PeeringTrustBundleWrite",
    "PeeringTrustBundleDelete",
    "PeeringSecretsWrite",
    "RaftLogVerifierCheckpoint",
    "Resource",
    "UpdateManualVirtualIP",
};

struct conversion {
        struct consul_rows rows;
        struct consul_ca authority;
        uint64_t left_out[CONSUL_TYPE_COUNT];
        uint64_t table_index[STORE_TABLE_COUNT]; // 0: not given
};

bool snapshot_consul_begins(uint8_t byte)
{
        return (byte & 0xf0) == 0x80 || byte == 0xde || byte == 0xdf;
}

static int read_header(struct msgpack_reader *r, uint64_t *last_index)
{
        struct header {
                uint64_t last_index;
        } header = {0};
        static const struct wire_field fields[] = {
            WIRE_FIELD(struct header, last_index, "LastIndex", WIRE_U64)};

        if (wire_get(r, fields, ARRAY_LEN(fields), NULL, &header) < 0 ||
            header.last_index > INDEX_MAX)
                return -EBADMSG;
        *last_index = header.last_index > 0 ? header.last_index : 1;
        return 0;
}

static void note_index(struct conversion *c, const json_t *value)
{
        const char *name = json_string_value(json_object_get(value, "Key"));
        json_int_t index = json_integer_value(json_object_get(value, "Value"));

        if (name != NULL && strcmp(name, CONSUL_BOOTSTRAP_INDEX) == 0)
                consul_rows_document(
                    &c->rows, &(struct document){ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK, "{}"},
                    (uint64_t)index, (uint64_t)index);
        for (int i = 0; i < STORE_TABLE_COUNT; i++) {
                if (name != NULL && consul_table_names[i] != NULL &&
                    strcmp(name, consul_table_names[i]) == 0 && index > 0)
                        c->table_index[i] = (uint64_t)index;
        }
}

static int take_value(struct conversion *c, uint8_t type, const json_t *value)
{
        switch (type) {
        case CONSUL_REGISTER:
                return consul_rows_register(&c->rows, value);
        case CONSUL_SESSION:
                return consul_rows_session(&c->rows, value);
        case CONSUL_COORDINATES:
                return consul_rows_coordinates(&c->rows, value);
        case CONSUL_QUERY:
                return consul_rows_query(&c->rows, value);
        case CONSUL_AUTOPILOT:
                return consul_rows_autopilot(&c->rows, value);
        case CONSUL_INDEX:
                note_index(c, value);
                return 0;
        default:
                return -EINVAL;
        }
}

static bool is_taken(uint8_t type)
{
        return type == CONSUL_REGISTER || type == CONSUL_SESSION || type == CONSUL_COORDINATES ||
               type == CONSUL_QUERY || type == CONSUL_AUTOPILOT || type == CONSUL_INDEX;
}

static int take_document(struct conversion *c, uint8_t type, struct msgpack_reader *r)
{
        struct pack_slice value;

        if (wire_next_value(r, &value) < 0)
                return -EBADMSG;
        // Consul's own bookkeeping, which it makes again: nothing is lost with it.
        if (type == CONSUL_CHUNKS || type == CONSUL_FEDERATION_STATE ||
            type == CONSUL_SYSTEM_METADATA)
                return 0;
        if (type == CONSUL_CA_ROOT || type == CONSUL_CA_PROVIDER || type == CONSUL_CA_CONFIG)
                return consul_ca_take(&c->authority, type, value);
        return consul_document_load(&c->rows, type, value);
}

// Loads the documents that several records make up.
static void finish_documents(struct conversion *c)
{
        if (consul_ca_load(&c->authority, &c->rows) < 0)
                c->left_out[CONSUL_CA_ROOT]++;
        if (c->rows.virtual_ips_used > 0)
                consul_rows_json(&c->rows, VIRTUAL_IP_POOL_KIND, VIRTUAL_IP_POOL_NAME,
                                 json_integer(c->rows.virtual_ips_used));
        virtual_ip_settle(c->rows.store);
}

static int take_record(struct conversion *c, uint8_t type, struct msgpack_reader *r)
{
        json_t *value;
        int ret;

        if (type == CONSUL_KVS)
                return consul_rows_kv(&c->rows, r);
        if (type == CONSUL_TOMBSTONE)
                return consul_rows_tombstone(&c->rows, r);
        if (!is_taken(type))
                return take_document(c, type, r);
        // Autopilot's settings that are left out would get their defaults, not zero.
        ret = type == CONSUL_AUTOPILOT ? wire_get_json(r, &value) : consul_json_read(r, &value);
        if (ret < 0)
                return ret;
        ret = take_value(c, type, value);
        json_decref(value);
        return ret == -EBADMSG ? -EINVAL : ret;
}

static int take_all(struct conversion *c, struct msgpack_reader *r, char error[SNAPSHOT_ERROR_MAX])
{
        const uint8_t *start = r->at;

        while (!msgpack_at_end(r)) {
                uint8_t type = *r->at++;
                int ret = take_record(c, type, r);

                if (ret == -EBADMSG || ret == -ENOMEM) {
                        snprintf(error, SNAPSHOT_ERROR_MAX,
                                 "Raft error when restoring snapshot: failed to restore snapshot: "
                                 "%s: record of type %u near byte %zu",
                                 ret == -ENOMEM ? "out of memory" : "damaged", type,
                                 (size_t)(r->at - start));
                        return ret;
                }
                if (ret < 0)
                        c->left_out[type]++;
        }
        return 0;
}

static void list_left_out(const struct conversion *c, char out[SNAPSHOT_LEFT_OUT_MAX])
{
        size_t len = 0;

        out[0] = '\0';
        for (unsigned i = 0; i < CONSUL_TYPE_COUNT && len < SNAPSHOT_LEFT_OUT_MAX; i++) {
                const char *comma = len > 0 ? ", " : "";
                int added;

                if (c->left_out[i] == 0)
                        continue;
                added = i < ARRAY_LEN(type_names)
                            ? snprintf(out + len, SNAPSHOT_LEFT_OUT_MAX - len, "%s%s %llu", comma,
                                       type_names[i], (unsigned long long)c->left_out[i])
                            : snprintf(out + len, SNAPSHOT_LEFT_OUT_MAX - len, "%stype %u %llu",
                                       comma, i, (unsigned long long)c->left_out[i]);
                len += (size_t)added;
        }
}

int snapshot_consul_convert(const uint8_t *bytes, size_t len, const char *datacenter,
                            snapshot_sink_fn write, void *arg, char left_out[SNAPSHOT_LEFT_OUT_MAX],
                            char error[SNAPSHOT_ERROR_MAX])
{
        struct msgpack_reader reader = {bytes, bytes + len};
        struct conversion c = {.rows = {.datacenter = datacenter}};
        int ret = read_header(&reader, &c.rows.last_index);

        if (ret < 0) {
                snprintf(error, SNAPSHOT_ERROR_MAX,
                         "Raft error when restoring snapshot: failed to restore snapshot: the "
                         "state has no header");
                return ret;
        }
        c.rows.store = store_create();
        store_begin(c.rows.store, c.rows.last_index);
        ret = take_all(&c, &reader, error);
        finish_documents(&c);
        if (ret < 0)
                store_abort(c.rows.store);
        else
                store_commit(c.rows.store);
        for (int i = 0; i < STORE_TABLE_COUNT && ret == 0; i++) {
                if (c.table_index[i] > 0)
                        store_load_index(c.rows.store, (enum store_table)i, c.table_index[i]);
        }
        if (ret == 0) {
                list_left_out(&c, left_out);
                ret = store_snapshot_write(c.rows.store, write, arg);
                if (ret < 0)
                        snprintf(error, SNAPSHOT_ERROR_MAX, "failed to write temp snapshot: %s",
                                 strerror(-ret));
        }
        store_destroy(c.rows.store);
        return ret;
}
