#ifndef LICTOR_CONSUL_CLIENT_COMMANDS_H
#define LICTOR_CONSUL_CLIENT_COMMANDS_H

/**
 * Translates commands into calls of Consul's RPC, and their answers into results. Pure; answers may
 * be hostile.
 */

#include "control/wire/consul_codec/args.h"

/* The content of the answer to a call. */
enum consul_command_reply {
        UPSTREAM_NOTHING,
        UPSTREAM_APPLIED, /* whether it was applied */
        UPSTREAM_ID,      /* the ID of what was created */
        UPSTREAM_TXN
};

/**
 * Append the arguments of a command's call.
 * @datacenter  where it is to be carried out.
 * returns      the method; NULL for a command without a call.
 */
const char *consul_command_put(struct byte_buffer *args, const char *datacenter,
                               const struct command *command, enum consul_command_reply *answer);

/** Add a token to the arguments that fill a buffer. @secret  "" adds nothing. */
void consul_command_sign(struct byte_buffer *args, const char *secret);

/** Read an answer into an initialised result. returns  0 or -EBADMSG. */
int consul_command_get(enum consul_command_reply answer, struct pack_slice body,
                       struct fsm_result *result);

#endif
