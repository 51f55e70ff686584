#ifndef LICTOR_METHODS_MODEL_H
#define LICTOR_METHODS_MODEL_H

/**
 * Tokens, policies, roles, binding rules and auth methods as documents of the store. A document is
 * the API's JSON without indexes and without the names in links. The model adds what the store has
 * no index for: secrets, names, and times of expiry. Pure.
 */

#include <jansson.h>

#include "control/base/bytes/id_table.h"
#include "control/base/bytes/timer_heap.h"
#include "control/state/acl/identity.h"
#include "control/state/store/store.h"

#define ACL_ANONYMOUS_SECRET "anonymous"
#define ACL_HIDDEN_SECRET    "<hidden>"
#define ACL_MANAGEMENT_ID    "00000000-0000-0000-0000-000000000001"
#define ACL_READ_ONLY_ID     "00000000-0000-0000-0000-000000000002"
/* Kind and name of the document "{}", whose modify index is the bootstrap's reset index. */
#define ACL_BOOTSTRAP_MARK "acl-bootstrap"
#define ACL_CHANGES_KEPT   256u

enum acl_kind {
        ACL_TOKENS,
        ACL_POLICIES,
        ACL_ROLES,
        ACL_BINDING_RULES,
        ACL_AUTH_METHODS,
        ACL_KIND_COUNT
};

struct acl_kind_info {
        const char *document;                      /* the store's kind */
        const char *noun;                          /* in error texts */
        const char *id;                            /* the member that is the document's name */
        const char *key;                           /* the member for acl_model_find() */
        const char *one, *many, *id_arg, *ids_arg; /* members of the RPC's arguments and answers */
        const char *const *fields;                 /* see acl_render() */
};

extern const struct acl_kind_info acl_kinds[ACL_KIND_COUNT];

/* An indexed document; borrowed until the store changes. */
struct acl_entry {
        struct id_node by_id, by_key;
        const struct document_record *row;
        enum acl_kind kind;
        bool is_local;
        struct deadline expiry;        /* Unix time; at_ms is 0 without one */
        struct acl_identity *identity; /* of a token that has been resolved */
        uint64_t identity_version;
        const char *method; /* its AuthMethod, or "" */
        char key[];         /* a token's secret, a policy's or role's name */
};

struct acl_model;

/**
 * Index a store's documents from now on.
 * @key      random, for the hashes of secrets.
 * @changed  called when an ACL document has changed, while the command is being applied.
 */
struct acl_model *acl_model_create(struct store *store, const uint8_t key[16],
                                   void (*changed)(void *arg), void *arg);
/** NULL is allowed. */
void acl_model_destroy(struct acl_model *take_model);

/** An entry by its ID, or by its secret or name; NULL without one. Only secrets have letter case.
 */
struct acl_entry *acl_model_get(struct acl_model *model, enum acl_kind kind, const char *id);
struct acl_entry *acl_model_find(struct acl_model *model, enum acl_kind kind, const char *key);

/** A number that moves with every change of a policy or role. */
uint64_t acl_model_rules_version(struct acl_model *model);

/** The tokens that expire; a deadline's owner is its entry. */
const struct timer_heap *acl_model_expiries(struct acl_model *model);

/** The index of the last change that outdates resolved tokens; a new token outdates none. */
uint64_t acl_model_change_index(struct acl_model *model);
/** Those changes after @index, as [digest, index]. returns  a new array, or null if not known. */
json_t *acl_model_changes(struct acl_model *model, uint64_t index);
/** A short hash that stands for an ID towards callers who may not read it. */
uint32_t acl_id_digest(const char *id);

/** Compare in a time that depends on the lengths only. */
bool acl_secrets_equal(const char *a, const char *b);

static inline bool acl_has_expired(const struct acl_entry *token, uint64_t unix_ms)
{
        return token->expiry.at_ms != 0 && token->expiry.at_ms <= unix_ms;
}

/* The functions below return new references. */

/** A stored document, parsed. */
json_t *acl_parse(const struct document_record *row);
/** The members of a kind in the API's order, with those left out that the API omits when empty. */
json_t *acl_render(enum acl_kind kind, const json_t *value);
/** Likewise for an item of a list, which lacks rules and configuration. */
json_t *acl_render_item(enum acl_kind kind, const json_t *value);
/** An entry as the API shows it: with indexes, names in links, and no dead links. NULL for NULL. */
json_t *acl_show(struct acl_model *model, const struct acl_entry *entry);
/** Likewise for a document. @name_of  gives a policy's or role's name, NULL if there is none. */
typedef const char *acl_name_fn(void *arg, enum acl_kind kind, const char *id);
json_t *acl_show_row(const struct document_record *row, acl_name_fn *name_of, void *arg);
/** The text to store for a value in the API's form; to be freed. NULL without memory. */
char *acl_document_text(enum acl_kind kind, const json_t *value);

/** Set a value's Hash, by which replication detects changes. */
void acl_set_hash(enum acl_kind kind, json_t *value);
/** A token's ExpirationTime in Unix milliseconds; 0 without one. */
uint64_t acl_expiry_ms(const json_t *token);
/** The first item of a list whose @member is @text, or which is @text for NULL; borrowed. */
json_t *acl_list_find(const json_t *list, const char *member, const char *text);

#endif
