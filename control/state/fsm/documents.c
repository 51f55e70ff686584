#include "control/state/fsm/documents.h"
#include "control/state/records/record_codec.h"
#include <errno.h>
#include <string.h>

static int prepare_op(struct document_op *op, struct error *error)
{
        struct document *document = &op->document;

        if (document->name == NULL)
                document->name = "";
        if (document->json == NULL)
                document->json = "";
        if (*document->kind == '\0' || (*document->name == '\0' && op->verb != DOCUMENT_CHECK_KIND))
                return error_format(error, "a document needs a kind and a name");
        if (strlen(document->json) > DOCUMENT_JSON_MAX)
                return error_format(error, "%.64s \"%.128s\" exceeds %u bytes", document->kind,
                                    document->name, DOCUMENT_JSON_MAX);
        return 0;
}

int command_documents_prepare(struct command_documents *command, struct error *error)
{
        if (command->op_count > COMMAND_DOCUMENTS_MAX)
                return error_format(error, "more than %d documents in one change",
                                    COMMAND_DOCUMENTS_MAX);
        for (uint32_t i = 0; i < command->op_count; i++)
                if (prepare_op(&command->ops[i], error) < 0)
                        return -EINVAL;
        return 0;
}

void command_documents_encode(const struct command_documents *command, struct byte_buffer *out)
{
        msgpack_put_array(out, command->op_count);
        for (uint32_t i = 0; i < command->op_count; i++) {
                msgpack_put_array(out, 3);
                msgpack_put_uint(out, command->ops[i].verb);
                msgpack_put_uint(out, command->ops[i].index);
                document_encode(&command->ops[i].document, out);
        }
}

int command_documents_decode(struct msgpack_reader *r, struct arena *arena,
                             struct command_documents *out)
{
        struct error error = {0};

        if (msgpack_get_array(r, &out->op_count) < 0 || out->op_count > COMMAND_DOCUMENTS_MAX)
                return -EBADMSG;
        out->ops = arena_get(arena, out->op_count * sizeof(*out->ops));
        for (uint32_t i = 0; i < out->op_count; i++) {
                struct document_op *op = &out->ops[i];
                uint32_t count;
                uint64_t verb;

                if (msgpack_get_array(r, &count) < 0 || count != 3 ||
                    msgpack_get_uint(r, &verb) < 0 || verb >= DOCUMENT_VERB_COUNT ||
                    msgpack_get_uint(r, &op->index) < 0 ||
                    document_decode(r, arena, &op->document) < 0)
                        return -EBADMSG;
                op->verb = (enum document_verb)verb;
        }
        return command_documents_prepare(out, &error) < 0 ? -EBADMSG : 0;
}

static bool condition_holds(const struct document_op *op, const struct store *s)
{
        const struct document_record *row;

        if (op->verb == DOCUMENT_CHECK_KIND)
                return op->index == store_documents_index(s, op->document.kind);
        if (op->verb != DOCUMENT_CHECK)
                return true;
        row = store_document_get(s, op->document.kind, op->document.name);
        return op->index == (row != NULL ? row->head.modify_index : 0);
}

bool command_documents_apply(const struct command_documents *command, struct store *s)
{
        for (uint32_t i = 0; i < command->op_count; i++)
                if (!condition_holds(&command->ops[i], s))
                        return false;
        for (uint32_t i = 0; i < command->op_count; i++) {
                const struct document_op *op = &command->ops[i];

                if (op->verb == DOCUMENT_SET)
                        store_set_document(s, &op->document);
                else if (op->verb == DOCUMENT_DELETE)
                        store_delete_document(s, op->document.kind, op->document.name);
        }
        return true;
}
