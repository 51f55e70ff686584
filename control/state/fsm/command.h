#ifndef CONTROL_STATE_FSM_COMMAND_H
#define CONTROL_STATE_FSM_COMMAND_H

/**
 * Commands: everything that may change the state, as it is written to the log.
 *
 * The proposer prepares a command (fills defaults, checks it) and encodes it; every server decodes
 * and applies it. Random values and times are the proposer's, so that all servers get the same
 * state.
 *
 * Encoding: one version byte, one type byte, then a msgpack map with short text keys. Unknown keys,
 * types, trailing bytes and unsorted maps are refused.
 *
 * The version byte is the lowest version that can read the command. Whoever adds a type, or a key
 * to a type, raises COMMAND_VERSION and makes command_version_needed() return it for commands that
 * use them, and for no others: so that servers of both releases agree during an upgrade
 * (docs/internals/formats.md).
 */

#include "control/state/fsm/documents.h"
#include "control/state/records/records.h"
#include "control/state/store/store_write.h"
#include <stddef.h>
#include <stdint.h>

#define COMMAND_VERSION 2 /* the newest that this program reads and writes */
#define COMMAND_BYTES_MAX                                                                          \
        (4u << 20) /* a transaction of 128 operations at 512 KiB request size fits */
#define COMMAND_TXN_MAX         128  /* operations of a transaction, as Consul */
#define COMMAND_CHECKS_MAX      8192 /* checks in one registration */
#define COMMAND_COORDINATES_MAX 8192
#define COMMAND_RESTORE_MAX     (UINT64_C(4) << 30) /* bytes of a state to be restored */

#define COMMAND_TOO_NEW_TEXT                                                                       \
        "a server of an older version could not read this change: upgrade all servers first"

/* Numbers are part of the log's format and never reused. */
enum command_type {
        COMMAND_NOOP = 0, /* a leader's first entry */
        COMMAND_REGISTER = 1,
        COMMAND_DEREGISTER = 2,
        COMMAND_TXN = 3,
        COMMAND_QUERY_SET = 4,
        COMMAND_QUERY_DELETE = 5,
        COMMAND_KV = 6, /* one operation of a transaction on a key */
        COMMAND_SESSION_CREATE = 7,
        COMMAND_SESSION_DESTROY = 8,
        COMMAND_TOMBSTONE_REAP = 9,
        COMMAND_COORDINATES = 10,
        COMMAND_SETTING = 11,
        COMMAND_RESTORE = 12,
        COMMAND_DOCUMENTS = 13, /* since version 2 */
        COMMAND_TYPE_COUNT
};

/* PUT /v1/catalog/register. An empty node of the service or a check means node.name. */
struct command_register {
        struct catalog_node node;
        bool skip_node_update; /* an existing node keeps its address and metadata */
        bool has_service;
        struct catalog_service service;
        struct catalog_check *checks; /* Check and Checks together */
        uint32_t check_count;
};

/* Removes the service if service_id is set, else the check if check_id is, else the node. */
struct command_deregister {
        const char *node;
        const char *service_id;
        const char *check_id;
};

/* Both are part of the log's format. */
enum txn_kind { TXN_NODE, TXN_SERVICE, TXN_CHECK, TXN_KV, TXN_SESSION, TXN_KIND_COUNT };

enum txn_verb {
        TXN_GET,
        TXN_SET,
        TXN_CAS, /* only when index is the row's modify index */
        TXN_DELETE,
        TXN_DELETE_CAS,
        TXN_LOCK, /* these are for keys only */
        TXN_UNLOCK,
        TXN_GET_TREE,
        TXN_DELETE_TREE,
        TXN_CHECK_INDEX,
        TXN_CHECK_SESSION,
        TXN_CHECK_NOT_EXISTS,
        TXN_GET_OR_EMPTY, /* has no number in the log: it is a get-tree with TXN_ONE_KEY there */
        TXN_VERB_COUNT,
        TXN_VERB_UNKNOWN = TXN_VERB_COUNT /* refused by command_prepare with verb_text */
};

/*
 * The index of a get-tree that is a get-or-empty. Servers that do not know it read the tree
 * instead, which changes as little.
 */
#define TXN_ONE_KEY UINT64_MAX

struct txn_op {
        enum txn_kind kind;
        enum txn_verb verb;
        const char *verb_text; /* the client's word, for errors; not encoded */
        uint64_t index;        /* for cas, delete-cas and check-index */
        union {
                struct catalog_node node;
                struct catalog_service service;
                struct catalog_check check;
                struct kv_entry kv;     /* session: who locks; lock_index is not used */
                const char *session_id; /* the session to delete */
        };
};

struct command_txn {
        struct txn_op *ops;
        uint32_t op_count;
};

/* Sets one of the cluster's settings; with cas only if index is its modify index (0: not set). */
struct command_setting {
        struct catalog_setting setting;
        bool cas;
        uint64_t index;
};

/* Coordinates of several nodes; unknown nodes are skipped. */
struct command_coordinates {
        struct catalog_coordinate *items;
        uint32_t count; /* COMMAND_COORDINATES_MAX at most */
};

/*
 * One piece of a store snapshot that replaces the state once all pieces are applied. They come in
 * order; a repeated piece is ignored, and the first piece of another restore ends this one.
 */
struct command_restore {
        const char *id;  /* the same in all pieces */
        uint64_t offset; /* of this piece */
        uint64_t total;  /* bytes of the state */
        const uint8_t *bytes;
        uint32_t len; /* not 0 */
};

struct command_query_delete {
        const char *id;
};

/* Orders an agent's registrations and deregistrations: see report_order.h. */
struct report_stamp {
        uint64_t epoch;
        uint64_t number; /* 0: no stamp */
};

struct command {
        enum command_type type;
        union {
                struct command_register reg;
                struct command_deregister dereg;
                struct command_txn txn;
                struct {
                        struct catalog_query query;
                        bool create; /* refuse an id that exists; otherwise one that does not */
                } query_set;
                struct command_query_delete query_delete;
                struct txn_op kv;
                struct catalog_session session_create;
                const char *session_destroy; /* its id */
                uint64_t reap_index;         /* tombstones up to this index are removed */
                struct command_coordinates coordinates;
                struct command_setting setting;
                struct command_restore restore;
                struct command_documents documents;
        };
        const char *token; /* in whose name an agent proposes it; not encoded; NULL: anonymous */
        struct report_stamp stamp;
};

/** Whether an operation only reads, so that it needs no log. True for unknown verbs on keys. */
bool txn_op_is_read(const struct txn_op *op);

/** Whether a transaction only reads. */
bool txn_only_reads(const struct command_txn *txn);

/** Consul's word for a verb other than TXN_VERB_UNKNOWN. */
const char *txn_verb_word(enum txn_verb verb);

/** The verb of a word such as "delete-cas", or TXN_VERB_UNKNOWN. */
enum txn_verb txn_verb_of(const char *word);

struct txn_error {
        uint32_t op_index;
        struct error error;
};

struct txn_result_row {
        enum txn_kind kind;
        bool without_value;  /* a key that was written: its value is not shown */
        union store_row row; /* one reference held */
};

/** The result of applying a command. */
struct fsm_result {
        uint64_t index;     /* the log index; 0 when the command was not logged */
        char given_id[37];  /* the ID of a created query or session; else "" */
        bool refused;       /* a key's cas, lock or unlock did not apply: not an error */
        struct error error; /* text[0] is 0 on success; a failed transaction keeps it empty */
        struct txn_error *txn_errors; /* failed operations of a transaction; with any of them
                                         nothing is changed */
        uint32_t txn_error_count;
        struct txn_result_row *txn_rows; /* results of get, set and cas */
        uint32_t txn_row_count;
};

/** Initialise a result; free what it holds. */
void fsm_result_init(struct fsm_result *r);
void fsm_result_fini(struct fsm_result *r);
static inline bool fsm_result_ok(const struct fsm_result *r)
{
        return r->error.text[0] == 0 && r->txn_error_count == 0;
}

/** Add the error of one operation of a transaction. @error  copied. */
void fsm_result_add_error(struct fsm_result *r, uint32_t op_index, const struct error *error);

/**
 * Fill in defaults and refuse invalid commands, as Consul does before it logs them.
 * @command  changed in place: ids from names, node names, status, weights.
 * @result   initialised; gets the refusal.
 * returns   0 or -EINVAL.
 */
int command_prepare(struct command *command, struct fsm_result *result);

/** The lowest version that can read a command, which its encoding begins with. */
uint8_t command_version_needed(const struct command *command);

/** Whether this program can read an encoded command: if not, a newer one wrote it. */
static inline bool command_is_known(const uint8_t *bytes, size_t len)
{
        return len >= 2 && bytes[0] >= 1 && bytes[0] <= COMMAND_VERSION &&
               bytes[1] < COMMAND_TYPE_COUNT;
}

struct byte_buffer;

/**
 * Append a prepared command's encoding.
 * returns  0; -EINVAL for an unknown type; -E2BIG beyond COMMAND_BYTES_MAX.
 */
int command_encode(const struct command *command, struct byte_buffer *out);

struct arena;

/**
 * Decode and check one command; its texts and arrays are in @arena.
 * returns  0; -EBADMSG for damaged bytes; -ENOTSUP for an unknown version or type.
 */
int command_decode(const uint8_t *bytes, size_t len, struct arena *arena, struct command *out);

#endif
