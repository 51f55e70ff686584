#include "control/gossip/swim/message.h"

#include "control/base/msgpack/wire_struct.h"

#define FIELDS(type, ...)           static const struct wire_field type##_fields[] = {__VA_ARGS__}
#define COUNT(array)                (sizeof(array) / sizeof((array)[0]))
#define F(type, member, name, kind) WIRE_FIELD(struct gossip_##type, member, name, kind)

FIELDS(ping, F(ping, sequence, "SeqNo", WIRE_U32), F(ping, node, "Node", WIRE_BYTES),
       F(ping, source_address, "SourceAddr", WIRE_OPTIONAL_BYTES),
       F(ping, source_port, "SourcePort", WIRE_U16),
       F(ping, source_node, "SourceNode", WIRE_OPTIONAL_BYTES));

FIELDS(indirect_ping, F(indirect_ping, sequence, "SeqNo", WIRE_U32),
       F(indirect_ping, target, "Target", WIRE_BYTES), F(indirect_ping, port, "Port", WIRE_U16),
       F(indirect_ping, node, "Node", WIRE_BYTES), F(indirect_ping, nack, "Nack", WIRE_BOOL),
       F(indirect_ping, source_address, "SourceAddr", WIRE_OPTIONAL_BYTES),
       F(indirect_ping, source_port, "SourcePort", WIRE_U16),
       F(indirect_ping, source_node, "SourceNode", WIRE_OPTIONAL_BYTES));

FIELDS(ack, F(ack, sequence, "SeqNo", WIRE_U32), F(ack, payload, "Payload", WIRE_BYTES));

FIELDS(nack, F(nack, sequence, "SeqNo", WIRE_U32));

FIELDS(accusation, F(accusation, incarnation, "Incarnation", WIRE_U32),
       F(accusation, node, "Node", WIRE_BYTES), F(accusation, from, "From", WIRE_BYTES));

FIELDS(alive, F(alive, incarnation, "Incarnation", WIRE_U32), F(alive, node, "Node", WIRE_BYTES),
       F(alive, address, "Addr", WIRE_BYTES), F(alive, port, "Port", WIRE_U16),
       F(alive, meta, "Meta", WIRE_BYTES), F(alive, versions, "Vsn", WIRE_BYTES));

FIELDS(node_state, F(node_state, name, "Name", WIRE_BYTES),
       F(node_state, address, "Addr", WIRE_BYTES), F(node_state, port, "Port", WIRE_U16),
       F(node_state, meta, "Meta", WIRE_BYTES), F(node_state, incarnation, "Incarnation", WIRE_U32),
       F(node_state, state, "State", WIRE_U8), F(node_state, versions, "Vsn", WIRE_BYTES));

FIELDS(push_pull, F(push_pull, node_count, "Nodes", WIRE_U32),
       F(push_pull, user_state_length, "UserStateLen", WIRE_U32),
       F(push_pull, join, "Join", WIRE_BOOL));

static void put(struct byte_buffer *b, enum gossip_type type, const struct wire_field fields[],
                size_t field_count, const void *m)
{
        uint8_t byte = (uint8_t)type;

        byte_buffer_append(b, &byte, 1);
        wire_put_map(b, fields, field_count, m);
}

void gossip_put_ping(struct byte_buffer *b, const struct gossip_ping *m)
{
        put(b, GOSSIP_PING, ping_fields, COUNT(ping_fields), m);
}

void gossip_put_indirect_ping(struct byte_buffer *b, const struct gossip_indirect_ping *m)
{
        put(b, GOSSIP_INDIRECT_PING, indirect_ping_fields, COUNT(indirect_ping_fields), m);
}

void gossip_put_ack(struct byte_buffer *b, const struct gossip_ack *m)
{
        put(b, GOSSIP_ACK, ack_fields, COUNT(ack_fields), m);
}

void gossip_put_nack(struct byte_buffer *b, const struct gossip_nack *m)
{
        put(b, GOSSIP_NACK, nack_fields, COUNT(nack_fields), m);
}

void gossip_put_accusation(struct byte_buffer *b, enum gossip_type type,
                           const struct gossip_accusation *m)
{
        put(b, type, accusation_fields, COUNT(accusation_fields), m);
}

void gossip_put_alive(struct byte_buffer *b, const struct gossip_alive *m)
{
        put(b, GOSSIP_ALIVE, alive_fields, COUNT(alive_fields), m);
}

void gossip_put_push_pull(struct byte_buffer *b, const struct gossip_push_pull *m)
{
        put(b, GOSSIP_PUSH_PULL, push_pull_fields, COUNT(push_pull_fields), m);
}

void gossip_put_node_state(struct byte_buffer *b, const struct gossip_node_state *m)
{
        wire_put_map(b, node_state_fields, COUNT(node_state_fields), m);
}

static const struct wire_field error_fields[] = {{"Error", WIRE_BYTES, 0}};

int gossip_get_ping(struct msgpack_reader *r, struct gossip_ping *m)
{
        *m = (struct gossip_ping){0};
        return wire_get(r, ping_fields, COUNT(ping_fields), NULL, m);
}

int gossip_get_indirect_ping(struct msgpack_reader *r, struct gossip_indirect_ping *m)
{
        *m = (struct gossip_indirect_ping){0};
        return wire_get(r, indirect_ping_fields, COUNT(indirect_ping_fields), NULL, m);
}

int gossip_get_ack(struct msgpack_reader *r, struct gossip_ack *m)
{
        *m = (struct gossip_ack){0};
        return wire_get(r, ack_fields, COUNT(ack_fields), NULL, m);
}

int gossip_get_nack(struct msgpack_reader *r, struct gossip_nack *m)
{
        *m = (struct gossip_nack){0};
        return wire_get(r, nack_fields, COUNT(nack_fields), NULL, m);
}

int gossip_get_accusation(struct msgpack_reader *r, struct gossip_accusation *m)
{
        *m = (struct gossip_accusation){0};
        return wire_get(r, accusation_fields, COUNT(accusation_fields), NULL, m);
}

int gossip_get_alive(struct msgpack_reader *r, struct gossip_alive *m)
{
        *m = (struct gossip_alive){0};
        return wire_get(r, alive_fields, COUNT(alive_fields), NULL, m);
}

int gossip_get_push_pull(struct msgpack_reader *r, struct gossip_push_pull *m)
{
        *m = (struct gossip_push_pull){0};
        return wire_get(r, push_pull_fields, COUNT(push_pull_fields), NULL, m);
}

int gossip_get_node_state(struct msgpack_reader *r, struct gossip_node_state *m)
{
        *m = (struct gossip_node_state){0};
        return wire_get(r, node_state_fields, COUNT(node_state_fields), NULL, m);
}

int gossip_get_error(struct msgpack_reader *r, struct pack_slice *text)
{
        *text = (struct pack_slice){0};
        return wire_get(r, error_fields, COUNT(error_fields), NULL, text);
}
