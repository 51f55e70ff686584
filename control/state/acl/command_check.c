#include "control/state/acl/command_check.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/state/acl/visible.h"

// The store finds names in any letter case and nodes also by ID, while rules match exactly. So a
// right is needed both for the name in the command and for that of the row which it reaches.
struct checker {
        const struct acl_identity *identity;
        const struct store *store;
        const struct txn_op *earlier_ops; // of the same transaction
        uint32_t earlier_count;
        struct error error;
};

static bool writes(struct checker *c, enum acl_resource resource, const char *name)
{
        return acl_require(c->identity, resource, ACL_WRITE, name, &c->error);
}

const struct error acl_needs_management = {.text = ERROR_ACL_DENIED_TEXT
                                           ": this command needs a management token",
                                           .code = ERROR_ACL_DENIED};

static bool refuse(struct checker *c, const struct error *error)
{
        c->error = *error;
        return false;
}

static bool refuse_unknown(struct checker *c, const char *kind, const char *id)
{
        error_format(&c->error, "Unknown %s ID '%.200s'", kind, id);
        return false;
}

// @resource  ACL_NODE or ACL_SESSION.
static bool writes_at_node(struct checker *c, enum acl_resource resource, const char *name)
{
        const struct node_record *old = store_node_get(c->store, name);

        return writes(c, resource, name) && (old == NULL || writes(c, resource, old->node.name));
}

static bool writes_node(struct checker *c, const struct catalog_node *node)
{
        const struct node_record *renamed =
            *node->id != '\0' ? store_node_get_by_id(c->store, node->id) : NULL;

        return writes_at_node(c, ACL_NODE, node->name) &&
               (renamed == NULL || writes(c, ACL_NODE, renamed->node.name));
}

// A proxy receives the traffic of its destination.
static bool writes_destination(struct checker *c, const struct catalog_service *service)
{
        const char *name;
        json_t *proxy;
        bool allowed;

        if (strcmp(service->kind, "connect-proxy") != 0)
                return true;
        proxy = json_read_text(service->proxy_json);
        name = json_string_value(json_object_get(proxy, "DestinationServiceName"));
        allowed = writes(c, ACL_SERVICE, name != NULL ? name : "");
        json_decref(proxy);
        return allowed;
}

static bool writes_service(struct checker *c, const struct catalog_service *service)
{
        const struct service_record *old = store_service_get(c->store, service->node, service->id);

        // The name of the replaced service is not revealed.
        return writes(c, ACL_SERVICE, service->name) && writes_destination(c, service) &&
               (old == NULL || writes(c, ACL_SERVICE, old->service.name) ||
                refuse(c, error_of(ERROR_ACL_DENIED)));
}

static bool is_service_of(const struct catalog_service *service, const struct catalog_check *check)
{
        return strcasecmp(service->node, check->node) == 0 &&
               strcasecmp(service->id, check->service_id) == 0;
}

// The right for a check's node or service. The ServiceName in a command is not trusted.
static bool writes_owner(struct checker *c, const struct catalog_check *check)
{
        const struct service_record *service;

        if (*check->service_id == '\0')
                return writes_at_node(c, ACL_NODE, check->node);
        for (uint32_t i = c->earlier_count; i-- > 0;) {
                const struct txn_op *op = &c->earlier_ops[i];

                if (op->kind == TXN_SERVICE && op->verb != TXN_GET &&
                    is_service_of(&op->service, check))
                        return writes(c, ACL_SERVICE, op->service.name);
        }
        service = store_service_get(c->store, check->node, check->service_id);
        if (service != NULL)
                return writes(c, ACL_SERVICE, service->service.name);
        // The service may be ahead in the log, under any name.
        if (acl_allows_all(c->identity, ACL_SERVICE, ACL_WRITE, ""))
                return true;
        error_raise(&c->error, ERROR_NO_SERVICE,
                    "Unknown service ID '%.200s' for check ID '%.200s'", check->service_id,
                    check->id);
        return false;
}

static bool writes_replaced_check(struct checker *c, const struct catalog_check *check)
{
        const struct check_record *old = store_check_get(c->store, check->node, check->id);

        return old == NULL || writes_owner(c, &old->check);
}

static bool has_pairs(const struct text_map *sorted, const struct text_map *given)
{
        for (uint32_t i = 0; i < given->count; i++) {
                const char *value = text_map_get(sorted, given->pairs[i].key);

                if (value == NULL || strcmp(value, given->pairs[i].value) != 0)
                        return false;
        }
        return sorted->count == given->count;
}

static bool changes_node(const struct checker *c, const struct command_register *reg)
{
        const struct node_record *old = store_node_get(c->store, reg->node.name);
        struct catalog_node node = reg->node;

        if (old == NULL || reg->skip_node_update)
                return old == NULL;
        // The maps of a command are not sorted yet.
        node.meta = old->node.meta;
        node.tagged_addresses = old->node.tagged_addresses;
        return !catalog_node_equal(&old->node, &node) || !has_pairs(&node.meta, &reg->node.meta) ||
               !has_pairs(&node.tagged_addresses, &reg->node.tagged_addresses);
}

static bool allows_register(struct checker *c, const struct command_register *reg)
{
        if ((reg->has_service && !writes_service(c, &reg->service)) ||
            (changes_node(c, reg) && !writes_node(c, &reg->node)))
                return false;
        for (uint32_t i = 0; i < reg->check_count; i++) {
                const struct catalog_check *check = &reg->checks[i];
                bool is_covered = reg->has_service && is_service_of(&reg->service, check);

                if (!(is_covered || writes_owner(c, check)) || !writes_replaced_check(c, check))
                        return false;
        }
        return true;
}

static bool allows_deregister(struct checker *c, const struct command_deregister *dereg)
{
        const struct service_record *service =
            store_service_get(c->store, dereg->node, dereg->service_id);
        const struct check_record *check = store_check_get(c->store, dereg->node, dereg->check_id);

        if (writes_at_node(c, ACL_NODE, dereg->node))
                return true;
        if (*dereg->service_id != '\0')
                return service != NULL ? writes(c, ACL_SERVICE, service->service.name)
                                       : refuse_unknown(c, "service", dereg->service_id);
        if (*dereg->check_id != '\0')
                return check != NULL ? writes_owner(c, &check->check)
                                     : refuse_unknown(c, "check", dereg->check_id);
        return false;
}

static bool allows_key_op(struct checker *c, const struct txn_op *op)
{
        switch (op->verb) {
        case TXN_GET:
        case TXN_GET_TREE:
        case TXN_GET_OR_EMPTY:
                return true; // the results are filtered
        case TXN_CHECK_INDEX:
        case TXN_CHECK_SESSION:
                return acl_require(c->identity, ACL_KEY, ACL_READ, op->kv.key, &c->error);
        case TXN_DELETE_TREE:
                return acl_allows_all(c->identity, ACL_KEY, ACL_WRITE, op->kv.key) ||
                       acl_refuse(c->identity, ACL_KEY, ACL_WRITE, op->kv.key, &c->error);
        default:
                return writes(c, ACL_KEY, op->kv.key);
        }
}

static bool writes_session(struct checker *c, const char *id)
{
        const struct session_record *old = store_session_get(c->store, id);

        return old == NULL || writes(c, ACL_SESSION, old->session.node);
}

static bool allows_op(struct checker *c, const struct txn_op *op)
{
        switch (op->kind) {
        case TXN_NODE:
                return op->verb == TXN_GET || writes_node(c, &op->node);
        case TXN_SERVICE:
                return op->verb == TXN_GET || writes_service(c, &op->service);
        case TXN_CHECK:
                return op->verb == TXN_GET ||
                       (writes_owner(c, &op->check) && writes_replaced_check(c, &op->check));
        case TXN_KV:
                return allows_key_op(c, op);
        case TXN_SESSION:
                return writes_session(c, op->session_id);
        case TXN_KIND_COUNT:
                break;
        }
        return refuse(c, error_of(ERROR_ACL_DENIED));
}

static bool writes_query(struct checker *c, const struct catalog_query *query)
{
        return !acl_governs_query(query) || writes(c, ACL_QUERY, query->name);
}

static bool writes_stored_query(struct checker *c, const char *id)
{
        const struct query_record *old = store_query_get(c->store, id);

        return old == NULL || writes_query(c, &old->query);
}

static bool allows_coordinates(struct checker *c, const struct command_coordinates *coordinates)
{
        for (uint32_t i = 0; i < coordinates->count; i++) {
                if (!writes_at_node(c, ACL_NODE, coordinates->items[i].node))
                        return false;
        }
        return true;
}

static bool allows_command(struct checker *c, const struct command *command)
{
        switch (command->type) {
        case COMMAND_REGISTER:
                return allows_register(c, &command->reg);
        case COMMAND_DEREGISTER:
                return allows_deregister(c, &command->dereg);
        case COMMAND_KV:
                return allows_op(c, &command->kv);
        case COMMAND_QUERY_SET:
                return writes_query(c, &command->query_set.query) &&
                       writes_stored_query(c, command->query_set.query.id);
        case COMMAND_QUERY_DELETE:
                return writes_stored_query(c, command->query_delete.id);
        case COMMAND_SESSION_CREATE:
                return writes_at_node(c, ACL_SESSION, command->session_create.node) &&
                       writes_session(c, command->session_create.id);
        case COMMAND_SESSION_DESTROY:
                return writes_session(c, command->session_destroy);
        case COMMAND_COORDINATES:
                return allows_coordinates(c, &command->coordinates);
        default:
                return acl_is_management(c->identity) || refuse(c, &acl_needs_management);
        }
}

// A tree without a readable key would be gathered, on every server, only to be filtered out. One
// hidden row marks the result as filtered just as well.
static void narrow_hidden_tree(const struct checker *c, struct txn_op *op)
{
        struct store_iter it;

        if (op->kind != TXN_KV || op->verb != TXN_GET_TREE ||
            acl_allows_any_below(c->identity, ACL_KEY, ACL_READ, op->kv.key))
                return;
        store_kv(c->store, op->kv.key, &it);
        if (store_next_kv(&it) != NULL)
                op->verb = TXN_GET_OR_EMPTY;
}

static void check_txn(struct checker *c, const struct command_txn *txn, struct fsm_result *result)
{
        for (c->earlier_ops = txn->ops; c->earlier_count < txn->op_count; c->earlier_count++) {
                struct error error;

                narrow_hidden_tree(c, &txn->ops[c->earlier_count]);
                if (allows_op(c, &txn->ops[c->earlier_count]))
                        continue;
                error = c->error;
                fsm_result_add_error(result, c->earlier_count, &error);
        }
}

int acl_check_command(const struct acl_identity *identity, const struct store *store,
                      struct command *command, struct fsm_result *result)
{
        struct checker c = {.identity = identity, .store = store};
        int ret = command_prepare(command, result);

        if (ret < 0 || identity == NULL)
                return ret;
        if (command->type == COMMAND_TXN)
                check_txn(&c, &command->txn, result);
        else if (!allows_command(&c, command))
                result->error = c.error;
        return fsm_result_ok(result) ? 0 : -EACCES;
}

bool acl_check_template(const struct acl_identity *identity, const json_t *definition,
                        struct error *error)
{
        return *json_text(json_object_get(definition, "Template"), "Type") == '\0' ||
               acl_require(identity, ACL_QUERY, ACL_WRITE, json_text(definition, "Name"), error);
}

void acl_propose(const struct acl_identity *identity, const struct store *store,
                 struct log_proposer *proposer, struct command *command, propose_done_fn done,
                 void *arg)
{
        struct fsm_result refusal;

        fsm_result_init(&refusal);
        if (identity == NULL || acl_check_command(identity, store, command, &refusal) == 0)
                propose_command(proposer, command, done, arg);
        else if (done != NULL)
                done(arg, &refusal);
        fsm_result_fini(&refusal);
}
