#ifndef CONTROL_STATE_FSM_DOCUMENTS_H
#define CONTROL_STATE_FSM_DOCUMENTS_H

/**
 * The body of COMMAND_DOCUMENTS: changes of documents, all or none. The conditions are judged by
 * the state before the command, wherever they stand in it. If one does not hold, the result is
 * `refused`, and the proposer reads again.
 */

#include "control/state/store/store_write.h"

#define COMMAND_DOCUMENTS_MAX 8192

/* Part of the log's format. */
enum document_verb {
        DOCUMENT_SET, /* moves the modify index, also when the text is the same */
        DOCUMENT_DELETE,
        DOCUMENT_CHECK,      /* index is the document's modify index; 0: there is none */
        DOCUMENT_CHECK_KIND, /* index is store_documents_index() of the kind */
        DOCUMENT_VERB_COUNT
};

struct document_op {
        enum document_verb verb;
        struct document document; /* texts that the verb does not need may be NULL */
        uint64_t index;
};

struct command_documents {
        struct document_op *ops;
        uint32_t op_count;
};

/** As command_prepare(). returns  0 or -EINVAL. */
int command_documents_prepare(struct command_documents *command, struct error *error);

/** Append the operations of a prepared command; read them back. returns  0 or -EBADMSG. */
void command_documents_encode(const struct command_documents *command, struct byte_buffer *out);
int command_documents_decode(struct msgpack_reader *r, struct arena *arena,
                             struct command_documents *out);

/** Apply it between store_begin() and store_commit(). returns  whether its conditions held. */
bool command_documents_apply(const struct command_documents *command, struct store *s);

#endif
