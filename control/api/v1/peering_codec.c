// Peerings between JSON and protobuf. The numbers of the fields are Consul's.

#include "control/api/v1/peering.h"
#include "control/base/protobuf/pb_json.h"

static const struct pb_json_field generate_request[] = {
    PB_FIELD("PeerName", TEXT, 1),
    PB_FIELD("Partition", TEXT, 2),
    PB_FIELD("Meta", TEXT_MAP, 5),
    PB_FIELD("ServerExternalAddresses", TEXTS, 6),
    {0},
};

static const struct pb_json_field establish_request[] = {
    PB_FIELD("PeerName", TEXT, 1),
    PB_FIELD("Partition", TEXT, 3),
    PB_FIELD("Meta", TEXT_MAP, 4),
    PB_FIELD("PeeringToken", TEXT, 2),
    {0},
};

static const struct pb_json_field states[] = {
    PB_FIELD("UNDEFINED", ENUM, 0),    PB_FIELD("PENDING", ENUM, 1),
    PB_FIELD("ESTABLISHING", ENUM, 2), PB_FIELD("ACTIVE", ENUM, 3),
    PB_FIELD("FAILING", ENUM, 4),      PB_FIELD("DELETING", ENUM, 5),
    PB_FIELD("TERMINATED", ENUM, 6),   {0},
};

static const struct pb_json_field stream_status[] = {
    PB_FIELD("ImportedServices", TEXTS, 1, .absence = PB_JSON_NULL),
    PB_FIELD("ExportedServices", TEXTS, 2, .absence = PB_JSON_NULL),
    PB_FIELD("LastHeartbeat", TIME, 3, .absence = PB_JSON_NULL),
    PB_FIELD("LastReceive", TIME, 4, .absence = PB_JSON_NULL),
    PB_FIELD("LastSend", TIME, 5, .absence = PB_JSON_NULL),
    {0},
};

static const struct pb_json_field locality[] = {
    PB_FIELD("Region", TEXT, 1, .absence = PB_JSON_ZERO),
    PB_FIELD("Zone", TEXT, 2, .absence = PB_JSON_ZERO),
    {0},
};

static const struct pb_json_field remote[] = {
    PB_FIELD("Partition", TEXT, 1, .absence = PB_JSON_ZERO),
    PB_FIELD("Datacenter", TEXT, 2, .absence = PB_JSON_ZERO),
    PB_FIELD("Locality", MESSAGE, 3, .fields = locality),
    {0},
};

static const struct pb_json_field peering[] = {
    PB_FIELD("ID", TEXT, 1),
    PB_FIELD("Name", TEXT, 2),
    PB_FIELD("Partition", TEXT, 3),
    PB_FIELD("DeletedAt", TIME, 4),
    PB_FIELD("Meta", TEXT_MAP, 5),
    PB_FIELD("State", ENUM, 6, .fields = states),
    PB_FIELD("PeerID", TEXT, 7),
    PB_FIELD("PeerCAPems", TEXTS, 8),
    PB_FIELD("PeerServerName", TEXT, 9),
    PB_FIELD("PeerServerAddresses", TEXTS, 10),
    PB_FIELD("StreamStatus", MESSAGE, 13, .fields = stream_status, .absence = PB_JSON_ZERO),
    PB_FIELD("CreateIndex", INT, 11),
    PB_FIELD("ModifyIndex", INT, 12),
    PB_FIELD("Remote", MESSAGE, 17, .fields = remote, .absence = PB_JSON_ZERO),
    {0},
};

static const struct pb_json_field list_response[] = {
    PB_FIELD("Peerings", MESSAGES, 1, .fields = peering, .absence = PB_JSON_ZERO),
    {0},
};

void peering_request_put(struct byte_buffer *b, const json_t *body, bool establishes)
{
        pb_json_put(b, establishes ? establish_request : generate_request, body, false);
}

json_t *peering_list_get(const uint8_t *bytes, size_t len)
{
        json_t *response = pb_json_get(bytes, len, list_response);
        json_t *list = json_incref(json_object_get(response, "Peerings"));

        json_decref(response);
        return list;
}
