// Changes of tokens.

#include <inttypes.h>

#include "control/base/text/duration.h"
#include "control/base/text/timestamp.h"
#include "control/state/acl/methods/request_internal.h"
#include "lictor/units.h"

#define RESERVED_PREFIX "00000000-0000-0000-0000-0000000000"
#define LIFETIME_MIN_S  60

static void set_time(json_t *token, const char *name, struct timespec at)
{
        char text[TIMESTAMP_TEXT_MAX];

        acl_set_text(token, name, timestamp_format(at, text));
}

// Accessors are public, so that none may be any token's secret.
static bool is_in_use(struct acl_request *r, const char *id)
{
        acl_guard_kind(r, ACL_TOKENS);
        return acl_model_get(r->model, ACL_TOKENS, id) != NULL ||
               acl_model_find(r->model, ACL_TOKENS, id) != NULL;
}

static enum acl_outcome choose_id(struct acl_request *r, const char *member, const char *fresh)
{
        const char *id = json_text(r->answer, member);

        if (*id == '\0')
                acl_set_text(r->answer, member, fresh);
        else if (strncmp(id, RESERVED_PREFIX, strlen(RESERVED_PREFIX)) == 0)
                return acl_fail(r, "Invalid Token: %s - UUIDs with the prefix \"%s\" are reserved",
                                member, RESERVED_PREFIX);
        else if (!uuid_is_valid(id))
                return acl_fail(r, "Invalid Token: %s - not a valid UUID", member);
        else if (is_in_use(r, id))
                return acl_fail(r, "Invalid Token: %s is already in use", member);
        return ACL_DONE;
}

static enum acl_outcome choose_expiry(struct acl_request *r)
{
        int64_t ttl_ns = json_schema_int(r->answer, "ExpirationTTL"), left_ms;
        char text[DURATION_TEXT_MAX];

        if (ttl_ns < 0)
                return acl_fail(r, "Token Expiration TTL '%s' should be > 0",
                                duration_format(ttl_ns, text));
        if (ttl_ns > 0 && acl_expiry_ms(r->answer) != 0)
                return acl_fail(r, "Token Expiration TTL and Expiration Time cannot both be set");
        if (ttl_ns > 0) {
                int64_t ns = r->now.tv_nsec + ttl_ns % NS_PER_S;

                set_time(r->answer, "ExpirationTime",
                         (struct timespec){r->now.tv_sec + ttl_ns / NS_PER_S + ns / NS_PER_S,
                                           ns % NS_PER_S});
        }
        if (acl_expiry_ms(r->answer) == 0) {
                json_object_del(r->answer, "ExpirationTime");
                return ACL_DONE;
        }
        left_ms = (int64_t)acl_expiry_ms(r->answer) - (int64_t)acl_now_ms(r);
        if (left_ms < 0)
                return acl_fail(r, "ExpirationTime cannot be before CreateTime");
        if (left_ms / 1000 < LIFETIME_MIN_S)
                return acl_fail(r, "ExpirationTime cannot be less than 1m0s in the future (was %s)",
                                duration_format(ttl_ns > 0 ? ttl_ns : left_ms * 1000000, text));
        return ACL_DONE;
}

static enum acl_outcome store_token(struct acl_request *r)
{
        return acl_normalize_links(r, ACL_TOKENS) == ACL_DONE ? acl_store_answer(r, ACL_TOKENS)
                                                              : ACL_FAILED;
}

enum acl_outcome acl_create_token(struct acl_request *r)
{
        if (choose_id(r, "AccessorID", r->fresh_ids[0]) != ACL_DONE ||
            choose_id(r, "SecretID", r->fresh_ids[1]) != ACL_DONE || choose_expiry(r) != ACL_DONE)
                return ACL_FAILED;
        set_time(r->answer, "CreateTime", r->now);
        return store_token(r);
}

static enum acl_outcome update_token(struct acl_request *r, json_t *token)
{
        static const char *const fixed[] = {"SecretID", "AuthMethod", "ExpirationTime",
                                            "CreateTime", NULL};
        const char *id = json_text(token, "AccessorID"), *secret = json_text(token, "SecretID");
        const char *method = json_text(token, "AuthMethod");
        const struct acl_entry *old = acl_model_get(r->model, ACL_TOKENS, id);
        uint64_t expiry_ms = acl_expiry_ms(token);
        json_t *stored;

        if (!uuid_is_valid(id))
                return acl_fail(r, "AccessorID is not a valid UUID");
        if (strcmp(secret, "allow") == 0 || strcmp(secret, "deny") == 0 ||
            strcmp(secret, "manage") == 0)
                return acl_fail_as(r, ERROR_ACL_DENIED,
                                   ERROR_ACL_DENIED_TEXT ": Cannot modify root ACL");
        if (old == NULL || acl_has_expired(old, acl_now_ms(r)))
                return acl_fail(r, "Cannot find token \"%s\"", id);
        if (*secret != '\0' && !acl_secrets_equal(secret, old->key))
                return acl_fail(r, "Changing a token's SecretID is not permitted");
        if (json_schema_bool(token, "Local") != old->is_local)
                return acl_fail(r, "Cannot toggle local mode of %s", id);
        if (*method != '\0' && strcmp(method, old->method) != 0)
                return acl_fail(r, "Cannot change AuthMethod of %s", id);
        if (json_schema_int(token, "ExpirationTTL") != 0 ||
            (expiry_ms != 0 && expiry_ms != old->expiry.at_ms))
                return acl_fail(r, "Cannot change expiration time of %s", id);
        stored = acl_parse(old->row);
        for (const char *const *member = fixed; *member != NULL; member++)
                acl_set_text(token, *member, json_text(stored, *member));
        json_decref(stored);
        return store_token(r);
}

enum acl_outcome acl_set_token(struct acl_request *r)
{
        json_t *token = acl_take_object(r, "ACLToken");

        if (token == NULL)
                return ACL_FAILED;
        if (!json_schema_bool(token, "Local") && !r->in_primary)
                return ACL_AT_PRIMARY;
        if (!r->has_local_tokens)
                return acl_fail(r, "Local tokens are disabled");
        if (*json_text(token, "AccessorID") != '\0' && !json_schema_bool(r->args, "Create"))
                return update_token(r, token);
        if (*json_text(token, "AuthMethod") != '\0')
                return acl_fail(r, "AuthMethod field is disallowed outside of login");
        return acl_create_token(r);
}

enum acl_outcome acl_clone_token(struct acl_request *r)
{
        const json_t *given = json_object_get(r->args, "ACLToken");
        const struct acl_entry *old =
            acl_model_get(r->model, ACL_TOKENS, json_text(given, "AccessorID"));

        if (acl_check_lookup(r, json_text(given, "AccessorID")) != ACL_DONE)
                return ACL_FAILED;
        if (old == NULL)
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   "token does not exist: " ERROR_ACL_NOT_FOUND_TEXT);
        if (acl_has_expired(old, acl_now_ms(r)))
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   "token is expired: " ERROR_ACL_NOT_FOUND_TEXT);
        if (!old->is_local && !r->in_primary)
                return ACL_AT_PRIMARY;
        if (*old->method != '\0')
                return acl_fail(r, "Cannot clone a token created from an auth method");
        r->answer = acl_show(r->model, old);
        json_object_del(r->answer, "AccessorID");
        json_object_del(r->answer, "SecretID");
        if (*json_text(given, "Description") != '\0')
                acl_set_text(r->answer, "Description", json_text(given, "Description"));
        return acl_create_token(r);
}

enum acl_outcome acl_delete_token(struct acl_request *r)
{
        const char *id = json_text(r->args, "TokenID");
        const struct acl_entry *token = acl_model_get(r->model, ACL_TOKENS, id);

        if (!uuid_is_valid(id))
                return acl_fail(r, "Accessor ID is missing or an invalid UUID");
        if (strcmp(id, ACL_ANONYMOUS_ACCESSOR) == 0)
                return acl_fail(r, "Delete operation not permitted on the anonymous token");
        if (token != NULL && acl_secrets_equal(token->key, json_text(r->args, "Token")))
                return acl_fail(r,
                                "Deletion of the request's authorization token is not permitted");
        if (!r->in_primary && (token == NULL || !token->is_local))
                return ACL_AT_PRIMARY;
        if (token == NULL)
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND,
                                   "token does not exist: " ERROR_ACL_NOT_FOUND_TEXT);
        acl_remove(r, token);
        return acl_answer(r, json_string(id));
}

enum acl_outcome acl_logout(struct acl_request *r)
{
        const struct acl_entry *token =
            acl_model_find(r->model, ACL_TOKENS, json_text(r->args, "Token"));

        if (token == NULL)
                return acl_fail_as(r, ERROR_ACL_NOT_FOUND, ERROR_ACL_NOT_FOUND_TEXT);
        if (*token->method == '\0')
                return acl_fail_as(r, ERROR_ACL_DENIED,
                                   ERROR_ACL_DENIED_TEXT ": token wasn't created via login");
        if (!token->is_local && !r->in_primary)
                return ACL_AT_PRIMARY;
        acl_remove(r, token);
        return acl_answer(r, json_true());
}

static uint64_t reset_index(const struct acl_request *r)
{
        const struct document_record *mark =
            store_document_get(r->store, ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK);

        return mark != NULL ? mark->head.modify_index : 0;
}

enum acl_outcome acl_create_manager(struct acl_request *r, const char *secret,
                                    const char *description)
{
        const struct document mark = {ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK, "{}"};
        const struct acl_entry *policy = acl_model_get(r->model, ACL_POLICIES, ACL_MANAGEMENT_ID);

        if (is_in_use(r, secret))
                return acl_fail(r, "Provided token cannot be used because a token with that secret "
                                   "already exists.");
        acl_add_op(r, (struct document_op){DOCUMENT_CHECK, mark, reset_index(r)});
        acl_add_op(r, (struct document_op){DOCUMENT_SET, mark, 0});
        acl_answer(r,
                   json_pack("{sssssss[{ssss}]}", "AccessorID", r->fresh_ids[0], "SecretID", secret,
                             "Description", description, "Policies", "ID", ACL_MANAGEMENT_ID,
                             "Name", policy != NULL ? policy->key : "global-management"));
        set_time(r->answer, "CreateTime", r->now);
        return acl_store_answer(r, ACL_TOKENS);
}

enum acl_outcome acl_bootstrap(struct acl_request *r)
{
        const char *secret = json_text(r->args, "BootstrapSecret");
        uint64_t wanted = reset_index(r), given = (uint64_t)json_integer_value(r->input);

        if (!r->in_primary)
                return acl_fail_as(r, ERROR_ACL_DISABLED, "%s", error_of(ERROR_ACL_DISABLED)->text);
        if (wanted != 0 && r->input == NULL)
                return ACL_NEEDS_RESET_INDEX;
        if (wanted != 0 && given == 0)
                return acl_fail_as(r, ERROR_ACL_NO_BOOTSTRAP, "%s (reset index: %" PRIu64 ")",
                                   error_of(ERROR_ACL_NO_BOOTSTRAP)->text, wanted);
        if (wanted != 0 && given != wanted)
                return acl_fail(r,
                                "Invalid bootstrap reset index (specified %" PRIu64
                                ", reset index: %" PRIu64 ")",
                                given, wanted);
        if (*secret != '\0' && !uuid_is_valid(secret))
                return acl_fail(r, strlen(secret) != UUID_SIZE - 1
                                       ? "uuid string is wrong length"
                                       : "uuid is improperly formatted");
        return acl_create_manager(r, *secret != '\0' ? secret : r->fresh_ids[1],
                                  "Bootstrap Token (Global Management)");
}
