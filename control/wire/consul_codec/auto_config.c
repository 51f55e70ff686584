#include "control/wire/consul_codec/auto_config.h"

#include "control/base/protobuf/pb_json.h"

#define ROOTS_MAX 256

static const struct pb_json_field request_fields[] = {
    PB_FIELD("Datacenter", TEXT, 1),
    PB_FIELD("Node", TEXT, 2),
    PB_FIELD("Segment", TEXT, 4),
    PB_FIELD("JWT", TEXT, 5),
    PB_FIELD("CSR", TEXT, 7),
    PB_FIELD("Partition", TEXT, 8),
    {0},
};

// --- Settings.

static const struct pb_json_field tokens[] = {PB_FIELD("acl.tokens.agent", TEXT, 5), {0}};

static const struct pb_json_field acl[] = {
    PB_FIELD("acl.enabled", BOOL, 1),
    PB_FIELD("acl.policy_ttl", TEXT, 2),
    PB_FIELD("acl.role_ttl", TEXT, 3),
    PB_FIELD("acl.token_ttl", TEXT, 4),
    PB_FIELD("acl.down_policy", TEXT, 5),
    PB_FIELD("acl.default_policy", TEXT, 6),
    PB_FIELD("acl.enable_key_list_policy", BOOL, 7),
    PB_FIELD("Tokens", INLINE, 8, .fields = tokens),
    {0},
};

static const struct pb_json_field encryption[] = {
    PB_FIELD("encrypt", TEXT, 1),
    PB_FIELD("encrypt_verify_incoming", BOOL, 2, .absence = PB_JSON_ZERO),
    PB_FIELD("encrypt_verify_outgoing", BOOL, 3, .absence = PB_JSON_ZERO),
    {0},
};

static const struct pb_json_field gossip[] = {
    PB_FIELD("Encryption", INLINE, 1, .fields = encryption),
    PB_FIELD("retry_join", TEXTS, 2, .absence = PB_JSON_ZERO),
    {0},
};

static const struct pb_json_field tls[] = {
    PB_FIELD("tls.defaults.verify_outgoing", BOOL, 1),
    PB_FIELD("tls.internal_rpc.verify_server_hostname", BOOL, 2),
    PB_FIELD("tls.defaults.tls_cipher_suites", TEXT, 3),
    PB_FIELD("tls.defaults.tls_min_version", TEXT, 4),
    {0},
};

static const struct pb_json_field settings[] = {
    PB_FIELD("datacenter", TEXT, 1),
    PB_FIELD("primary_datacenter", TEXT, 2),
    PB_FIELD("node_name", TEXT, 3),
    PB_FIELD("ACL", INLINE, 5, .fields = acl),
    PB_FIELD("Gossip", INLINE, 7, .fields = gossip),
    PB_FIELD("TLS", INLINE, 8, .fields = tls),
    {0},
};

// --- Certificates. Of a time only the seconds are used.

static const struct pb_json_field not_before[] = {PB_FIELD("NotBefore", INT, 1), {0}};
static const struct pb_json_field not_after[] = {PB_FIELD("NotAfter", INT, 1), {0}};
static const struct pb_json_field valid_after[] = {PB_FIELD("ValidAfter", INT, 1), {0}};
static const struct pb_json_field valid_before[] = {PB_FIELD("ValidBefore", INT, 1), {0}};
static const struct pb_json_field query_meta[] = {PB_FIELD("Index", INT, 1), {0}};

static const struct pb_json_field raft_index[] = {
    PB_FIELD("CreateIndex", INT, 1),
    PB_FIELD("ModifyIndex", INT, 2),
    {0},
};

static const struct pb_json_field root[] = {
    PB_FIELD("ID", TEXT, 1),
    PB_FIELD("Name", TEXT, 2),
    PB_FIELD("SerialNumber", INT, 3),
    PB_FIELD("SigningKeyID", TEXT, 4),
    PB_FIELD("ExternalTrustDomain", TEXT, 5),
    PB_FIELD("NotBefore", INLINE, 6, .fields = not_before),
    PB_FIELD("NotAfter", INLINE, 7, .fields = not_after),
    PB_FIELD("RootCert", TEXT, 8),
    PB_FIELD("IntermediateCerts", TEXTS, 9, .absence = PB_JSON_ZERO),
    PB_FIELD("Active", BOOL, 12),
    PB_FIELD("PrivateKeyType", TEXT, 14),
    PB_FIELD("PrivateKeyBits", INT, 15),
    PB_FIELD("RaftIndex", INLINE, 16, .fields = raft_index),
    {0},
};

static const struct pb_json_field roots[] = {
    PB_FIELD("ActiveRootID", TEXT, 1),
    PB_FIELD("TrustDomain", TEXT, 2),
    PB_FIELD("QueryMeta", INLINE, 4, .fields = query_meta),
    PB_FIELD("Roots", MESSAGES, 3, .fields = root, .absence = PB_JSON_ZERO, .count_max = ROOTS_MAX),
    {0},
};

static const struct pb_json_field leaf[] = {
    PB_FIELD("SerialNumber", TEXT, 1),
    PB_FIELD("CertPEM", TEXT, 2),
    PB_FIELD("Agent", TEXT, 6),
    PB_FIELD("AgentURI", TEXT, 7),
    PB_FIELD("ValidAfter", INLINE, 8, .fields = valid_after),
    PB_FIELD("ValidBefore", INLINE, 9, .fields = valid_before),
    PB_FIELD("RaftIndex", INLINE, 11, .fields = raft_index),
    {0},
};

static const struct pb_json_field answer_fields[] = {
    PB_FIELD("Settings", MESSAGE, 1, .fields = settings, .absence = PB_JSON_ZERO),
    PB_FIELD("ConnectCARoots", MESSAGE, 2, .fields = roots),
    PB_FIELD("IssuedCert", MESSAGE, 3, .fields = leaf),
    PB_FIELD("ManualCARoots", TEXTS, 4, .absence = PB_JSON_ZERO),
    {0},
};

void auto_config_request_put(struct byte_buffer *b, const json_t *request)
{
        pb_json_put(b, request_fields, request, false);
}

json_t *auto_config_request_get(struct pack_slice bytes)
{
        return pb_json_get(bytes.bytes, bytes.length, request_fields);
}

void auto_config_answer_put(struct byte_buffer *b, const json_t *answer)
{
        pb_json_put(b, answer_fields, answer, false);
}

json_t *auto_config_answer_get(struct pack_slice bytes)
{
        return pb_json_get(bytes.bytes, bytes.length, answer_fields);
}
