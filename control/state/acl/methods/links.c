// The lists of a token or role: policies, roles, identities and templated policies.

#include <stdio.h>
#include <stdlib.h>

#include "control/base/bytes/ascii.h"
#include "control/state/acl/methods/request_internal.h"
#include "control/state/acl/methods/templates.h"
#include "lictor/bytes.h"

#define LOOKUP_FAILED "failed acl %s lookup: index error: %s"
#define ALLOWED       "Only lowercase alphanumeric characters, '-' and '_' are allowed"

// Checks and completes an item of a list. @key  set to a text that is equal for duplicates.
typedef enum acl_outcome item_fn(struct acl_request *r, enum acl_kind holder, json_t *item,
                                 json_t **key);

static enum acl_outcome check_link(struct acl_request *r, enum acl_kind holder, enum acl_kind kind,
                                   json_t *link, json_t **key)
{
        const char *id = json_text(link, "ID"), *name = json_text(link, "Name");
        const struct acl_entry *target =
            *id != '\0' ? acl_model_get(r->model, kind, id) : acl_model_find(r->model, kind, name);
        char text[80];
        const char *fault = uuid_lookup_fault(id, text), *noun = acl_kinds[kind].noun;

        if (target == NULL && *id == '\0')
                return acl_fail(r, "No such ACL %s with name %s", noun, GO_QUOTED(name));
        if (target == NULL && fault != NULL)
                return holder == ACL_ROLES
                           ? acl_fail(r, "Failed to apply role upsert request: " LOOKUP_FAILED,
                                      noun, fault)
                           : acl_fail(r, "Error looking up %s for ID: \"%s\": " LOOKUP_FAILED, noun,
                                      id, noun, fault);
        if (target == NULL && holder == ACL_ROLES)
                return acl_fail(
                    r, "Failed to apply role upsert request: No such policy with ID: %s", id);
        if (target == NULL)
                return acl_fail(r, "No such ACL %s with ID %s", noun, GO_QUOTED(id));
        *key = json_string(target->row->document.name);
        json_object_clear(link);
        json_object_set(link, "ID", *key);
        acl_set_text(link, "Name", target->key);
        return ACL_DONE;
}

static enum acl_outcome check_role(struct acl_request *r, enum acl_kind holder, json_t *item,
                                   json_t **key)
{
        return check_link(r, holder, ACL_ROLES, item, key);
}

static enum acl_outcome check_policy(struct acl_request *r, enum acl_kind holder, json_t *item,
                                     json_t **key)
{
        return check_link(r, holder, ACL_POLICIES, item, key);
}

static enum acl_outcome check_service(struct acl_request *r, enum acl_kind holder, json_t *item,
                                      json_t **key)
{
        const char *name = json_text(item, "ServiceName");

        if (*name == '\0')
                return acl_fail(r, "Service identity is missing the service name field on this %s",
                                acl_kinds[holder].noun);
        if (json_schema_bool(r->answer, "Local") &&
            json_array_size(json_object_get(item, "Datacenters")) > 0)
                return acl_fail(
                    r, "Service identity %s cannot specify a list of datacenters on a local token",
                    GO_QUOTED(name));
        if (!acl_is_identity_name(name))
                return acl_fail(r, "Service identity %s has an invalid name. " ALLOWED,
                                GO_QUOTED(name));
        *key = json_string(name);
        return ACL_DONE;
}

static enum acl_outcome check_node(struct acl_request *r, enum acl_kind holder, json_t *item,
                                   json_t **key)
{
        const char *name = json_text(item, "NodeName"), *datacenter = json_text(item, "Datacenter");

        if (*name == '\0' || *datacenter == '\0')
                return acl_fail(r, "Node identity is missing the %s field on this %s",
                                *name == '\0' ? "node name" : "datacenter", acl_kinds[holder].noun);
        if (!acl_is_identity_name(name))
                return acl_fail(r, "Node identity has an invalid name. " ALLOWED);
        *key = json_sprintf("%s %s", name, datacenter);
        return ACL_DONE;
}

static enum acl_outcome check_templated(struct acl_request *r, enum acl_kind holder, json_t *item,
                                        json_t **key)
{
        const char *name = json_text(item, "TemplateName"), *variable = acl_template_variable(item);
        const char *wrong = acl_template_check(name, variable);

        if (*name == '\0')
                return acl_fail(r, "templated policy is missing the template name field on this %s",
                                acl_kinds[holder].noun);
        if (acl_template_id(name) == NULL)
                return acl_fail(r, "no such ACL templated policy with Name %s", GO_QUOTED(name));
        if (wrong != NULL)
                return acl_fail(r, "validation error for templated policy %s: %s", GO_QUOTED(name),
                                wrong);
        acl_set_text(item, "TemplateID", acl_template_id(name));
        *key = json_sprintf("%s %s", name, variable);
        return ACL_DONE;
}

static void sort_datacenters(struct acl_request *r, json_t *item)
{
        const json_t *given = json_object_get(item, "Datacenters");
        size_t count = json_array_size(given);
        const char **names;
        json_t *sorted;

        if (count < 2)
                return;
        names = arena_get(&r->arena, count * sizeof(*names));
        for (size_t i = 0; i < count; i++)
                names[i] = json_string_value(json_array_get(given, i));
        qsort(names, count, sizeof(*names), text_order);
        sorted = json_array();
        for (size_t i = 0; i < count; i++) {
                if (i == 0 || strcmp(names[i], names[i - 1]) != 0)
                        json_array_append_new(sorted, json_string(names[i]));
        }
        json_object_set_new(item, "Datacenters", sorted);
}

// Of duplicates the first stays, with the datacenters of all.
static void add_unique(json_t *unique, const char *key, json_t *item)
{
        json_t *first = json_object_get(unique, key), *more = json_object_get(item, "Datacenters");

        if (first == NULL)
                json_object_set(unique, key, item);
        else if (json_array_extend(json_object_get(first, "Datacenters"), more) < 0)
                json_object_set(first, "Datacenters", more);
}

static enum acl_outcome normalize(struct acl_request *r, enum acl_kind holder, json_t *list,
                                  item_fn *check)
{
        enum acl_outcome outcome = ACL_DONE;
        json_t *unique = json_object(), *item;
        const char *name;

        for (size_t i = 0; outcome == ACL_DONE && i < json_array_size(list); i++) {
                json_t *key = NULL;

                item = json_deep_copy(json_array_get(list, i));
                outcome = check(r, holder, item, &key);
                if (outcome == ACL_DONE)
                        add_unique(unique, json_string_value(key), item);
                json_decref(key);
                json_decref(item);
        }
        json_array_clear(list);
        json_object_foreach(unique, name, item)
        {
                sort_datacenters(r, item);
                json_array_append(list, item);
        }
        json_decref(unique);
        return outcome;
}

enum acl_outcome acl_normalize_links(struct acl_request *r, enum acl_kind kind)
{
        static const struct {
                const char *name;
                item_fn *check;
        } lists[] = {
            {"Roles", check_role},
            {"Policies", check_policy},
            {"ServiceIdentities", check_service},
            {"NodeIdentities", check_node},
            {"TemplatedPolicies", check_templated},
        };

        for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
                if (normalize(r, kind, json_object_get(r->answer, lists[i].name), lists[i].check) !=
                    ACL_DONE)
                        return ACL_FAILED;
        }
        return ACL_DONE;
}
