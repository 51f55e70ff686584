#include "control/wire/consul_codec/auto_config.h"

#include "control/base/protobuf/protobuf.h"

#define DEPTH_MAX 3
#define ROOTS_MAX 256

enum { ANSWER_SETTINGS = 1, ANSWER_ROOTS = 2, ANSWER_LEAF = 3, ROOTS_ROOT = 3 };

// A FLAG that is false is absent from the JSON, a BOOL is not.
enum kind { TEXT, TEXTS, NUMBER, FLAG, BOOL };

// Tables end with a NULL name. The fields of one nested message stand together.
struct field {
        const char *name;
        enum kind kind;
        uint8_t path[DEPTH_MAX + 1]; // numbers of the enclosing messages, its own, then zeros
};

static const struct field request_fields[] = {
    {"Datacenter", TEXT, {1}},
    {"Node", TEXT, {2}},
    {"Segment", TEXT, {4}},
    {"JWT", TEXT, {5}},
    {"CSR", TEXT, {7}},
    {"Partition", TEXT, {8}},
    {0},
};

static const struct field answer_fields[] = {{"ManualCARoots", TEXTS, {4}}, {0}};

static const struct field setting_fields[] = {
    {"datacenter", TEXT, {1}},
    {"primary_datacenter", TEXT, {2}},
    {"node_name", TEXT, {3}},
    {"acl.enabled", FLAG, {5, 1}},
    {"acl.policy_ttl", TEXT, {5, 2}},
    {"acl.role_ttl", TEXT, {5, 3}},
    {"acl.token_ttl", TEXT, {5, 4}},
    {"acl.down_policy", TEXT, {5, 5}},
    {"acl.default_policy", TEXT, {5, 6}},
    {"acl.enable_key_list_policy", FLAG, {5, 7}},
    {"acl.tokens.agent", TEXT, {5, 8, 5}},
    {"encrypt", TEXT, {7, 1, 1}},
    {"encrypt_verify_incoming", BOOL, {7, 1, 2}},
    {"encrypt_verify_outgoing", BOOL, {7, 1, 3}},
    {"retry_join", TEXTS, {7, 2}},
    {"tls.defaults.verify_outgoing", FLAG, {8, 1}},
    {"tls.internal_rpc.verify_server_hostname", FLAG, {8, 2}},
    {"tls.defaults.tls_cipher_suites", TEXT, {8, 3}},
    {"tls.defaults.tls_min_version", TEXT, {8, 4}},
    {0},
};

static const struct field roots_fields[] = {
    {"ActiveRootID", TEXT, {1}}, {"TrustDomain", TEXT, {2}}, {"Index", NUMBER, {4, 1}}, {0}};

static const struct field root_fields[] = {
    {"ID", TEXT, {1}},
    {"Name", TEXT, {2}},
    {"SerialNumber", NUMBER, {3}},
    {"SigningKeyID", TEXT, {4}},
    {"ExternalTrustDomain", TEXT, {5}},
    {"NotBefore", NUMBER, {6, 1}},
    {"NotAfter", NUMBER, {7, 1}},
    {"RootCert", TEXT, {8}},
    {"IntermediateCerts", TEXTS, {9}},
    {"Active", FLAG, {12}},
    {"PrivateKeyType", TEXT, {14}},
    {"PrivateKeyBits", NUMBER, {15}},
    {"CreateIndex", NUMBER, {16, 1}},
    {"ModifyIndex", NUMBER, {16, 2}},
    {0},
};

static const struct field leaf_fields[] = {
    {"SerialNumber", TEXT, {1}},
    {"CertPEM", TEXT, {2}},
    {"Agent", TEXT, {6}},
    {"AgentURI", TEXT, {7}},
    {"ValidAfter", NUMBER, {8, 1}},
    {"ValidBefore", NUMBER, {9, 1}},
    {"CreateIndex", NUMBER, {11, 1}},
    {"ModifyIndex", NUMBER, {11, 2}},
    {0},
};

// --- Writing.

static void put_value(struct byte_buffer *b, uint32_t number, const json_t *value)
{
        const json_t *item;
        size_t i;

        if (json_is_string(value))
                pb_put_text(b, number, json_string_value(value));
        else
                pb_put_int(b, number, json_is_true(value) ? 1 : json_integer_value(value));
        json_array_foreach(value, i, item)
        {
                if (json_is_string(item))
                        pb_put_text(b, number, json_string_value(item));
        }
}

static void put_fields(struct byte_buffer *b, const struct field *field, const json_t *object)
{
        const uint8_t *open = field->path;
        size_t begun[DEPTH_MAX] = {0}, depth = 0;

        for (; field->name != NULL; field++) {
                const json_t *value = json_object_get(object, field->name);
                size_t shared = 0;

                if (value == NULL)
                        continue;
                while (shared < depth && open[shared] == field->path[shared])
                        shared++;
                while (depth > shared)
                        pb_end(b, begun[--depth]);
                for (open = field->path; depth < DEPTH_MAX && open[depth + 1] != 0; depth++)
                        begun[depth] = pb_begin(b, open[depth]);
                put_value(b, open[depth], value);
        }
        while (depth > 0)
                pb_end(b, begun[--depth]);
}

static void put_message(struct byte_buffer *b, uint32_t number, const struct field *fields,
                        const json_t *object)
{
        size_t begun;

        if (object == NULL)
                return;
        begun = pb_begin(b, number);
        put_fields(b, fields, object);
        pb_end(b, begun);
}

void auto_config_request_put(struct byte_buffer *b, const json_t *request)
{
        put_fields(b, request_fields, request);
}

void auto_config_answer_put(struct byte_buffer *b, const json_t *answer)
{
        const json_t *roots = json_object_get(answer, "ConnectCARoots"),
                     *list = json_object_get(roots, "Roots");

        put_message(b, ANSWER_SETTINGS, setting_fields, json_object_get(answer, "Settings"));
        if (roots != NULL) {
                size_t begun = pb_begin(b, ANSWER_ROOTS);

                put_fields(b, roots_fields, roots);
                for (size_t i = 0; i < json_array_size(list); i++)
                        put_message(b, ROOTS_ROOT, root_fields, json_array_get(list, i));
                pb_end(b, begun);
        }
        put_message(b, ANSWER_LEAF, leaf_fields, json_object_get(answer, "IssuedCert"));
        put_fields(b, answer_fields, answer);
}

// --- Reading.

static struct pb_field find_bytes(struct pb_field message, uint32_t number)
{
        return message.len > 0 ? pb_find(message.bytes, message.len, number, PB_BYTES) : message;
}

static json_t *get_texts(struct pb_field message, uint32_t number)
{
        struct pb_reader reader = {message.bytes, message.bytes + message.len};
        json_t *texts = json_array();
        struct pb_field item;

        while (pb_next(&reader, &item) > 0) {
                if (item.number == number && item.wire == PB_BYTES && item.len > 0)
                        json_array_append_new(texts,
                                              json_stringn((const char *)item.bytes, item.len));
        }
        return texts;
}

static json_t *get_value(struct pb_field message, const struct field *field)
{
        const uint8_t *number = field->path;
        struct pb_field found;

        for (; number[1] != 0; number++)
                message = find_bytes(message, *number);
        if (message.len == 0)
                return NULL;
        if (field->kind == TEXTS)
                return get_texts(message, *number);
        found = pb_find(message.bytes, message.len, *number,
                        field->kind == TEXT ? PB_BYTES : PB_VARINT);
        if (field->kind == TEXT)
                return found.len > 0 ? json_stringn((const char *)found.bytes, found.len) : NULL;
        if (field->kind == NUMBER)
                return json_integer((json_int_t)(found.value & INT64_MAX));
        return field->kind == BOOL || found.value != 0 ? json_boolean(found.value != 0) : NULL;
}

static json_t *get_fields(struct pb_field message, const struct field *field)
{
        json_t *object = json_object();

        for (; field->name != NULL; field++)
                json_object_set_new(object, field->name, get_value(message, field));
        return object;
}

static json_t *get_roots(struct pb_field message)
{
        struct pb_reader reader = {message.bytes, message.bytes + message.len};
        json_t *roots = get_fields(message, roots_fields), *list = json_array();
        struct pb_field item;

        while (json_array_size(list) < ROOTS_MAX && pb_next(&reader, &item) > 0) {
                if (item.number == ROOTS_ROOT && item.wire == PB_BYTES)
                        json_array_append_new(list, get_fields(item, root_fields));
        }
        json_object_set_new(roots, "Roots", list);
        return roots;
}

json_t *auto_config_request_get(struct pack_slice bytes)
{
        return get_fields((struct pb_field){.bytes = bytes.bytes, .len = bytes.length},
                          request_fields);
}

json_t *auto_config_answer_get(struct pack_slice bytes)
{
        const struct pb_field all = {.bytes = bytes.bytes, .len = bytes.length};
        const struct pb_field roots = find_bytes(all, ANSWER_ROOTS),
                              leaf = find_bytes(all, ANSWER_LEAF);
        json_t *answer = get_fields(all, answer_fields);

        json_object_set_new(answer, "Settings",
                            get_fields(find_bytes(all, ANSWER_SETTINGS), setting_fields));
        if (roots.len > 0)
                json_object_set_new(answer, "ConnectCARoots", get_roots(roots));
        if (leaf.len > 0)
                json_object_set_new(answer, "IssuedCert", get_fields(leaf, leaf_fields));
        return answer;
}
