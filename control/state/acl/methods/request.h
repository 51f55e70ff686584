#ifndef LICTOR_METHODS_REQUEST_H
#define LICTOR_METHODS_REQUEST_H

/**
 * The methods ACL.* as functions from arguments and the stored state to an answer and a change.
 * Arguments and answers are the structures of Consul's RPC in the JSON of its HTTP API. A method is
 * run again from the start whenever its caller has had to wait. Pure.
 */

#include <time.h>

#include "control/base/bytes/uuid.h"
#include "control/base/json/json_schema.h"
#include "control/state/acl/methods/model.h"
#include "control/state/fsm/documents.h"

enum acl_outcome {
        ACL_DONE,        /* `answer` holds once `ops`, if any, have been applied */
        ACL_PARTLY_DONE, /* apply `ops`, then run again */
        ACL_FAILED,      /* see `error` */
        ACL_AT_PRIMARY,  /* the primary datacenter has to serve the call */
        /* Run again with `input`: */
        ACL_NEEDS_RESET_INDEX, /* the number in the reset file, 0 without one */
        ACL_NEEDS_STATUS,      /* the state of replication */
        ACL_NEEDS_PROBE,  /* anything, if the key source of the auth method in `answer` works */
        ACL_NEEDS_FIELDS, /* the fields that the auth method in `answer` finds for the bearer token
                           */
};

/* Which servers answer. */
enum acl_place {
        ACL_IN_ANY, /* those of the datacenter that was asked */
        ACL_IN_PRIMARY,
        ACL_WITH_TOKENS, /* the primary's, unless tokens are replicated */
        ACL_WITH_LOGINS, /* none, unless tokens are replicated */
        ACL_WITH_SECRET, /* the primary's, until tokens have been replicated */
};

struct acl_request;

struct acl_method {
        const char *name;
        enum acl_outcome (*run)(struct acl_request *request);
        enum acl_kind kind;
        enum acl_place place;
        enum acl_access right; /* on the resource `acl` */
        bool reads;            /* it changes nothing, and may block */
        bool is_list;          /* it reads the store without the model, so in any thread */
        bool on_leader;
        bool needs_identity; /* even without a right */
};

struct acl_request {
        const struct acl_method *method;
        struct acl_model *model;
        const struct store *store;
        const json_t *args;
        const json_t *input;     /* NULL until it has been asked for */
        const json_t *input_for; /* the `answer` with which it was asked for */
        const struct acl_identity *identity;
        const char *node, *datacenter, *default_policy, *down_policy;
        bool in_primary, has_local_tokens;
        struct timespec now;
        char fresh_ids[2][UUID_SIZE]; /* random */

        /* Results, zero at first. An answer's indexes of 0 stand for the index of the change. */
        json_t *answer;
        struct error error;
        struct document_op *ops;
        size_t op_count, op_capacity;
        struct arena arena;
};

/** A method by its name, "ACL.TokenRead"; NULL for an unknown one. */
const struct acl_method *acl_method_find(const char *name);

/* The leader's own methods, which have no name that others could call. */
/* Built-in objects; {"Secret"} of a manager; {"Initial"}: the block acl.initial_tokens. */
extern const struct acl_method acl_initialize;
extern const struct acl_method acl_reap;  /* deletes expired tokens */
extern const struct acl_method acl_issue; /* ACL.TokenSet without a right, for auto_config */
/* {"Kind": number, "Set": [objects], "Keep": {ID: any}}: with Keep, other global ones go. */
extern const struct acl_method acl_replicate;

/** The token with which an agent keeps its node, for ACL.TokenSet. returns  a new reference. */
json_t *acl_node_token(const char *secret, const char *node, const char *datacenter);

/** Whether a call reads a token by its secret, for which it needs no right. */
bool acl_reads_by_secret(const struct acl_method *method, const json_t *args);

/** Whether a call reads a token that is missing or has expired. */
bool acl_request_lacks_token(const struct acl_request *request);

/** The index on which a read blocks; at least 1. */
uint64_t acl_request_index(const struct acl_request *request);

/** Free a request's results. */
void acl_request_fini(struct acl_request *request);

/* What callers may send for an object of each kind, and to log in. */
extern const struct schema_field *const acl_schemas[ACL_KIND_COUNT];
extern const struct schema_field acl_login_schema[], acl_variables_schema[];

/** Answer a list of {Resource, Segment, Access}. returns  a new array, or NULL with @error. */
json_t *acl_authorize(const struct acl_identity *identity, const json_t *questions,
                      struct error *error);

#endif
