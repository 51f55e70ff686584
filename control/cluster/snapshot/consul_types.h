#ifndef CONTROL_CLUSTER_SNAPSHOT_CONSUL_TYPES_H
#define CONTROL_CLUSTER_SNAPSHOT_CONSUL_TYPES_H

/** The records of Consul's states, for reading and writing them. */

#include <jansson.h>

#include "control/state/store/store.h"

/* The numbers are Consul's and never change. */
enum consul_type {
        CONSUL_REGISTER = 0,
        CONSUL_KVS = 2,
        CONSUL_SESSION = 3,
        CONSUL_TOMBSTONE = 5,
        CONSUL_COORDINATES = 6,
        CONSUL_QUERY = 7,
        CONSUL_AUTOPILOT = 9,
        CONSUL_CA_ROOT = 13,
        CONSUL_CA_PROVIDER = 14,
        CONSUL_CA_CONFIG = 15,
        CONSUL_INDEX = 16,
        CONSUL_TOKEN = 17,
        CONSUL_POLICY = 19,
        CONSUL_CONFIG_ENTRY = 22,
        CONSUL_ROLE = 23,
        CONSUL_BINDING_RULE = 25,
        CONSUL_AUTH_METHOD = 27,
        CONSUL_CHUNKS = 29,
        CONSUL_FEDERATION_STATE = 30,
        CONSUL_SYSTEM_METADATA = 31,
        CONSUL_VIRTUAL_IP = 32,
        CONSUL_FREE_VIRTUAL_IP = 33,
        CONSUL_TYPE_COUNT = 256
};

/* The keys of the tables' index records; NULL for a table that Consul does not have. */
extern const char *const consul_table_names[STORE_TABLE_COUNT];

/** Begin a record; one msgpack value has to follow. */
void consul_begin_record(struct byte_buffer *b, enum consul_type type);

/** Give an object a row's indexes, unless it has its own. */
void consul_add_indexes(json_t *object, const struct record *head);

/** Append an object with those indexes as a record. */
void consul_put_json_record(struct byte_buffer *b, enum consul_type type, json_t *take_object,
                            const struct record *head);

/** Append an index record. */
void consul_put_index_record(struct byte_buffer *b, const char *key, uint64_t index);

#endif
