#include "control/cluster/consul_client/commands.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/cluster/server/autopilot/autopilot_json.h"

// --- Arguments.

static const char *put_kv(struct byte_buffer *args, const char *datacenter, const struct txn_op *op,
                          enum consul_command_reply *answer)
{
        // Consul answers nothing for operations that always apply.
        bool conditional = op->verb == TXN_CAS || op->verb == TXN_DELETE_CAS ||
                           op->verb == TXN_LOCK || op->verb == TXN_UNLOCK;

        *answer = conditional ? UPSTREAM_APPLIED : UPSTREAM_NOTHING;
        pack_put_map(args, 3);
        wire_put_name(args, "Datacenter");
        pack_put_text(args, datacenter);
        wire_put_name(args, "Op");
        pack_put_text(args, txn_verb_word(op->verb));
        wire_put_name(args, "DirEnt");
        consul_put_new_kv(args, &op->kv, op->index);
        return "KVS.Apply";
}

static const char *put_session(struct byte_buffer *args, const char *datacenter, const char *op,
                               const struct catalog_session *session)
{
        pack_put_map(args, 3);
        wire_put_name(args, "Datacenter");
        pack_put_text(args, datacenter);
        wire_put_name(args, "Op");
        pack_put_text(args, op);
        wire_put_name(args, "Session");
        consul_put_new_session(args, session);
        return "Session.Apply";
}

static const char *put_end_of_session(struct byte_buffer *args, const char *datacenter,
                                      const char *id)
{
        struct catalog_session session = CATALOG_SESSION_INIT;

        session.id = id;
        return put_session(args, datacenter, "destroy", &session);
}

static const char *put_query(struct byte_buffer *args, const char *datacenter, const char *op,
                             json_t *definition)
{
        pack_put_map(args, 3);
        wire_put_name(args, "Datacenter");
        pack_put_text(args, datacenter);
        wire_put_name(args, "Op");
        pack_put_text(args, op);
        wire_put_name(args, "Query");
        wire_put_json(args, definition);
        json_decref(definition);
        return definition != NULL ? "PreparedQuery.Apply" : NULL;
}

static const char *put_query_set(struct byte_buffer *args, const char *datacenter,
                                 const struct command *command, enum consul_command_reply *answer)
{
        json_t *definition = json_read_text(command->query_set.query.raw_json);
        bool create = command->query_set.create;

        *answer = create ? UPSTREAM_ID : UPSTREAM_NOTHING;
        // The server chooses the ID.
        if (create)
                json_object_del(definition, "ID");
        return put_query(args, datacenter, create ? "create" : "update", definition);
}

static const char *put_coordinates(struct byte_buffer *args, const char *datacenter,
                                   const struct command_coordinates *coordinates)
{
        // Coordinate.Update takes one node.
        if (coordinates->count != 1)
                return NULL;
        consul_coordinate_update_put(args, datacenter, &coordinates->items[0]);
        return "Coordinate.Update";
}

static const char *put_autopilot(struct byte_buffer *args, const char *datacenter,
                                 const struct command_setting *change)
{
        const char *text = change->setting.value;
        char error[SCHEMA_ERROR_MAX];
        struct autopilot_config config;

        if (autopilot_config_parse(text, strlen(text), &config, error) < 0)
                return NULL;
        pack_put_map(args, 3);
        wire_pair_text(args, "Datacenter", datacenter);
        wire_pair_bool(args, "CAS", change->cas);
        wire_put_name(args, "Config");
        autopilot_config_pack(&config, 0, change->index, args);
        return "Operator.AutopilotSetConfiguration";
}

const char *consul_command_put(struct byte_buffer *args, const char *datacenter,
                               const struct command *command, enum consul_command_reply *answer)
{
        *answer = UPSTREAM_NOTHING;
        switch (command->type) {
        case COMMAND_REGISTER:
                consul_register_put(args, datacenter, &command->reg);
                return "Catalog.Register";
        case COMMAND_DEREGISTER:
                consul_deregister_put(args, datacenter, &command->dereg);
                return "Catalog.Deregister";
        case COMMAND_KV:
                return put_kv(args, datacenter, &command->kv, answer);
        case COMMAND_SESSION_CREATE:
                *answer = UPSTREAM_ID;
                return put_session(args, datacenter, "create", &command->session_create);
        case COMMAND_SESSION_DESTROY:
                return put_end_of_session(args, datacenter, command->session_destroy);
        case COMMAND_QUERY_SET:
                return put_query_set(args, datacenter, command, answer);
        case COMMAND_QUERY_DELETE:
                return put_query(args, datacenter, "delete",
                                 json_pack("{s:s}", "ID", command->query_delete.id));
        case COMMAND_COORDINATES:
                return put_coordinates(args, datacenter, &command->coordinates);
        case COMMAND_SETTING:
                *answer = command->setting.cas ? UPSTREAM_APPLIED : UPSTREAM_NOTHING;
                return put_autopilot(args, datacenter, &command->setting);
        case COMMAND_TXN:
                *answer = UPSTREAM_TXN;
                consul_txn_put(args, datacenter, &command->txn);
                return txn_only_reads(&command->txn) ? "Txn.Read" : "Txn.Apply";
        default:
                return NULL;
        }
}

void consul_command_sign(struct byte_buffer *args, const char *secret)
{
        struct msgpack_reader r =
            wire_reader_of((struct pack_slice){args->bytes, (uint32_t)args->len});
        struct byte_buffer longer = BYTE_BUFFER_INIT;
        uint32_t count;

        if (*secret == '\0' || pack_get_map(&r, &count) < 0)
                return;
        pack_put_map(&longer, count + 1);
        byte_buffer_append(&longer, r.at, (size_t)(r.end - r.at));
        wire_pair_text(&longer, "Token", secret);
        byte_buffer_fini(args);
        *args = longer;
}

// --- Answers.

static int get_id(struct pack_slice body, struct fsm_result *result)
{
        struct msgpack_reader r = pack_reader_of(body);
        struct pack_slice id;

        if (pack_get_raw(&r, &id) < 0 || id.length >= sizeof(result->given_id) ||
            memchr(id.bytes, '\0', id.length) != NULL)
                return -EBADMSG;
        memcpy(result->given_id, id.bytes, id.length);
        result->given_id[id.length] = '\0';
        return 0;
}

int consul_command_get(enum consul_command_reply answer, struct pack_slice body,
                       struct fsm_result *result)
{
        struct msgpack_reader r = pack_reader_of(body);
        bool applied = false;
        int ret;

        switch (answer) {
        case UPSTREAM_NOTHING:
                return 0;
        case UPSTREAM_APPLIED:
                ret = pack_get_bool(&r, &applied);
                result->refused = !applied;
                return ret;
        case UPSTREAM_ID:
                return get_id(body, result);
        case UPSTREAM_TXN:
                return consul_txn_result_get(body, result);
        }
        return -EBADMSG;
}
