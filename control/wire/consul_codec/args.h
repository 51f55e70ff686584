#ifndef LICTOR_CONSUL_CODEC_ARGS_H
#define LICTOR_CONSUL_CODEC_ARGS_H

/**
 * The arguments of Consul's methods, and the meta data of their answers. One structure serves all
 * requests that read: Go skips names that it does not know, and no name has two meanings in them.
 * Pure; texts and arrays are an arena's.
 */

#include "control/state/query/options.h"
#include "control/wire/consul_codec/rows.h"

/* The node from which a request comes, or from which distances are taken. */
struct consul_source {
        const char *datacenter, *node;
};

/* DCSpecificRequest, NodeSpecificRequest, ServiceSpecificRequest, ChecksInStateRequest, KeyRequest,
   KeyListRequest, SessionSpecificRequest, ServiceDumpRequest, EventFireRequest and the prepared
   queries' requests that change nothing, each with its QueryOptions. */
struct consul_query {
        struct query_options options; /* near is not among them: the source has it */
        const char *token;
        const char *node, *service_name, *state, *key, *prefix, *session_id;
        const char *query_id, *query_id_or_name;
        const char *event_name, *config_kind;
        struct pack_slice event_payload; /* in the bytes read */
        struct consul_source source, agent;
        int64_t limit;
        bool global; /* usage of all datacenters */
        bool allow_not_modified;
};

/* An empty request. */
#define CONSUL_QUERY_INIT                                                                          \
        {                                                                                          \
                .options = QUERY_OPTIONS_INIT, .token = "", .node = "", .service_name = "",        \
                .state = "", .key = "", .prefix = "", .session_id = "", .query_id = "",            \
                .query_id_or_name = "", .event_name = "", .config_kind = "", .source = {"", ""},   \
                .agent = {"", ""},                                                                 \
        }

/** Append a request as one map, without members that are not set. */
void consul_query_put(struct byte_buffer *b, const struct consul_query *query);

/** Read a request that changes nothing. returns  0 or -EBADMSG, as all below. */
int consul_query_get(struct pack_slice args, struct arena *arena, struct consul_query *out);

/** Read the datacenter in which a request is to be carried out; "" is this one. */
int consul_datacenter_get(struct pack_slice args, struct arena *arena, const char **out);

/** Append requests that change something, for a datacenter. */
void consul_register_put(struct byte_buffer *b, const char *datacenter,
                         const struct command_register *reg);
void consul_deregister_put(struct byte_buffer *b, const char *datacenter,
                           const struct command_deregister *dereg);
void consul_coordinate_update_put(struct byte_buffer *b, const char *datacenter,
                                  const struct catalog_coordinate *coordinate);
void consul_txn_put(struct byte_buffer *b, const char *datacenter, const struct command_txn *txn);

/** Read requests that change something, as commands that are not prepared yet. */
int consul_register_get(struct pack_slice args, const char *datacenter, struct arena *arena,
                        struct command *out);
int consul_deregister_get(struct pack_slice args, struct arena *arena, struct command *out);
/** @op  the operation's word; the verb is TXN_VERB_UNKNOWN for one that is none. */
int consul_kvs_get(struct pack_slice args, struct arena *arena, struct command *out,
                   const char **op);
/** @op  "create" or "destroy" for @session, or a word that is neither. */
int consul_session_request_get(struct pack_slice args, struct arena *arena, const char **op,
                               struct catalog_session *session);
/** @has  whether there is a coordinate. returns  also -EINVAL for one of other dimensions. */
int consul_coordinate_update_get(struct pack_slice args, struct arena *arena,
                                 struct catalog_coordinate *out, bool *has);
/** TxnRequest and TxnReadRequest. */
int consul_txn_get(struct pack_slice args, const char *datacenter, struct arena *arena,
                   struct command *out);

/* PreparedQueryRequest. */
struct consul_query_change {
        const char *op;
        json_t *query; /* the definition; a reference, NULL without one */
};
/** @out  on success its query is to be released. */
int consul_query_change_get(struct pack_slice args, struct arena *arena,
                            struct consul_query_change *out);

/* KeyringRequest. */
struct consul_keyring_request {
        const char *operation, *key, *token;
        int64_t relay_factor;
        bool local_only;
        bool forwarded; /* by another datacenter, which asks all the others itself */
};
int consul_keyring_get(struct pack_slice args, struct arena *arena,
                       struct consul_keyring_request *out);

/* QueryMeta: how fresh an answer is. */
struct consul_meta {
        uint64_t index;
        uint64_t last_contact_ms;
        bool known_leader;
        bool not_modified;
        bool is_filtered; /* by ACLs */
        const char
            *consistency; /* "leader", "stale" or "consistent"; NULL: not told, also by read */
};

/** The pairs of its encoding. */
#define CONSUL_META_PAIRS 7u

/** Append the pairs, without the head of a map. */
void consul_put_meta(struct byte_buffer *b, const struct consul_meta *meta);

/** Read them from an answer. */
int consul_meta_get(struct pack_slice body, struct consul_meta *out);

/** Append the answer to a transaction. @meta  NULL unless it only reads. */
void consul_put_txn(struct byte_buffer *b, const struct fsm_result *result,
                    const struct consul_meta *meta);

/** Read it into an initialised result, which the caller ends with fsm_result_fini in any case. */
int consul_txn_result_get(struct pack_slice body, struct fsm_result *result);

#endif
