#ifndef LICTOR_METHODS_REQUEST_INTERNAL_H
#define LICTOR_METHODS_REQUEST_INTERNAL_H

#include <string.h>

#include "control/base/json/json_text.h"
#include "control/base/text/strconv.h"
#include "control/state/acl/methods/request.h"

// Documents of one change, so that applying it takes a few milliseconds.
#define ACL_BATCH_MAX 256

// --- request.c

// Sets the error. returns  ACL_FAILED.
enum acl_outcome acl_fail_as(struct acl_request *r, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
#define acl_fail(r, ...) acl_fail_as(r, ERROR_OTHER, __VA_ARGS__)
// Sets the answer. returns  ACL_DONE, or ACL_FAILED for NULL.
enum acl_outcome acl_answer(struct acl_request *r, json_t *take_answer);
// Makes an argument the answer, in the form of the kind's schema. returns  it, or NULL after a
// failure.
json_t *acl_take_object(struct acl_request *r, const char *argument);
uint64_t acl_now_ms(const struct acl_request *r);
// The next entry of a walk begun by store_documents().
struct acl_entry *acl_next(struct acl_request *r, enum acl_kind kind, struct store_iter *it);

// Adds an operation; its name and text are copied.
void acl_add_op(struct acl_request *r, struct document_op op);
// Conditions of the change: a document, or all of a kind, stay as they are.
void acl_guard(struct acl_request *r, enum acl_kind kind, const char *id);
void acl_guard_kind(struct acl_request *r, enum acl_kind kind);
// Stores or deletes a document, and guards it. acl_put() returns false without memory.
bool acl_put(struct acl_request *r, enum acl_kind kind, const json_t *value);
void acl_remove(struct acl_request *r, const struct acl_entry *entry);
// Stores the answer, and gives it its hash, indexes and final form.
enum acl_outcome acl_store_answer(struct acl_request *r, enum acl_kind kind);

static inline void acl_set_text(json_t *object, const char *name, const char *text)
{
        json_object_set_new(object, name, json_string(text));
}

// --- links.c: checks the links and identities of the token or role in the answer, and drops
// duplicates.
enum acl_outcome acl_normalize_links(struct acl_request *r, enum acl_kind kind);

// --- token.c
// Completes and stores the new token in the answer.
enum acl_outcome acl_create_token(struct acl_request *r);
enum acl_outcome acl_bootstrap(struct acl_request *r);
enum acl_outcome acl_set_token(struct acl_request *r);
enum acl_outcome acl_clone_token(struct acl_request *r);
enum acl_outcome acl_delete_token(struct acl_request *r);
enum acl_outcome acl_logout(struct acl_request *r);
// Stores a token with the policy global-management, and the mark that ACLs are bootstrapped.
enum acl_outcome acl_create_manager(struct acl_request *r, const char *secret,
                                    const char *description);

// --- policy.c
enum acl_outcome acl_set_policy(struct acl_request *r);
enum acl_outcome acl_set_role(struct acl_request *r);
enum acl_outcome acl_delete(struct acl_request *r); // anything but tokens

// --- binding.c
enum acl_outcome acl_set_auth_method(struct acl_request *r);
enum acl_outcome acl_set_binding_rule(struct acl_request *r);
enum acl_outcome acl_login(struct acl_request *r);

// --- read.c
// Whether tokens are read by a caller who may not see their secrets.
bool acl_hides_secrets(const struct acl_request *r);
// Refuses an ID that cannot be one of the method's kind.
enum acl_outcome acl_check_lookup(struct acl_request *r, const char *id);
enum acl_outcome acl_read_token(struct acl_request *r);
enum acl_outcome acl_read(struct acl_request *r);
enum acl_outcome acl_read_linked(struct acl_request *r);
enum acl_outcome acl_read_changes(struct acl_request *r);
enum acl_outcome acl_read_status(struct acl_request *r);
enum acl_outcome acl_read_rights(struct acl_request *r);

// --- list.c
enum acl_outcome acl_read_list(struct acl_request *r);
enum acl_outcome acl_read_batch(struct acl_request *r);

#endif
