// Commands that a server proposes for this agent.

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/state/fsm/result_codec.h"
#include "control/state/store/store_write.h"
#include "control/wire/relay/relay.h"
#include "control/wire/relay/relay_internal.h"

struct proposal {
        propose_done_fn done;
        void *arg;
};

static void on_proposed(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct proposal *proposal = arg;
        struct fsm_result result;

        if (error != RELAY_OK || fsm_result_decode(bytes, len, &result) < 0) {
                if (error == RELAY_OK)
                        fsm_result_fini(&result);
                fsm_result_init(&result);
                result.error = *(error != RELAY_OK ? relay_error_of(error, true)
                                                   : ERROR_SAYING(ERROR_UNREADABLE_TEXT));
        }
        if (proposal->done != NULL)
                proposal->done(proposal->arg, &result);
        fsm_result_fini(&result);
        free(proposal);
}

static bool is_refusal(const uint8_t *bytes, size_t len)
{
        struct fsm_result result;
        const bool refuses = fsm_result_decode(bytes, len, &result) == 0 && result.index == 0 &&
                             result.error.code == ERROR_RETRY_ELSEWHERE;

        fsm_result_fini(&result);
        return refuses;
}

static int send_proposal(struct relay *relay, const char *token, const uint8_t *bytes, size_t len,
                         propose_done_fn done, void *arg)
{
        const struct relay_question question = {.kind = RELAY_PROPOSE,
                                                .datacenter = "",
                                                .is_ordered = true,
                                                .bytes = bytes,
                                                .len = len,
                                                .timeout_ms = relay->timeout_ms,
                                                .token = token};
        struct proposal *proposal;

        if (len > COMMAND_BYTES_MAX)
                return -E2BIG;
        proposal = malloc(sizeof(*proposal));
        if (proposal == NULL)
                return -ENOMEM;
        *proposal = (struct proposal){done, arg};
        if (relay_start(relay, &question,
                        &(struct relay_events){.arg = proposal,
                                               .done = on_proposed,
                                               .is_refusal = is_refusal}) == NULL) {
                free(proposal);
                return -ENOMEM;
        }
        // cppcheck-suppress memleak ; it comes back with the answer
        return 0;
}

static int propose(struct log_proposer *self, const uint8_t *bytes, size_t len,
                   propose_done_fn done, void *arg)
{
        struct relay *relay = (struct relay *)((char *)self - offsetof(struct relay, proposer));

        return send_proposal(relay, NULL, bytes, len, done, arg);
}

int relay_propose_with_token(struct relay *relay, const struct command *command,
                             propose_done_fn done, void *arg)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        int ret = command_encode(command, &bytes);

        if (ret == 0)
                ret = send_proposal(relay, command->token, bytes.bytes, bytes.len, done, arg);
        byte_buffer_fini(&bytes);
        return ret;
}

struct log_proposer *relay_proposer(struct relay *relay)
{
        relay->proposer.propose = propose;
        return &relay->proposer;
}
