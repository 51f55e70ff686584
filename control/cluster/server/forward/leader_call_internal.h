#ifndef LICTOR_FORWARD_LEADER_CALL_INTERNAL_H
#define LICTOR_FORWARD_LEADER_CALL_INTERNAL_H

#include "control/cluster/server/forward/leader_call.h"

struct leader_call {
        struct leader_call *next;
        struct leader_calls *calls;
        enum forward_kind kind;
        enum leader_counting counting; /* of a proposal */
        uint64_t deadline_ms;
        uint64_t again_ms; /* after a refusal by the leader's limit: not tried before */
        union {
                propose_done_fn proposed;
                leader_read_fn read;
                operator_done_fn operated;
        } done;
        void *arg;
        uint64_t index; /* that a read waits for */
        uint32_t len;
        uint8_t payload[]; /* as forward_codec.h has it */
};

struct call_list {
        struct leader_call *first;
        struct leader_call **last;
        unsigned count;
};

struct leader_calls {
        struct leader_proposer {
                struct log_proposer proposer; /* first */
                struct leader_calls *calls;
                enum leader_counting counting;
        } proposers[LEADER_COUNTING_END];
        struct leader_calls_options options;
        struct call_list held;    /* calls waiting for a leader */
        struct call_list unread;  /* reads waiting for their index to be applied */
        uv_timer_t timer;         /* runs while anything waits */
        uv_prepare_t prepare;     /* runs while unread does */
        unsigned reference_count; /* the two handles, and calls under way */
        bool closing;
        void (*closed)(void *arg);
        void *closed_arg;
};

void leader_calls_release(struct leader_calls *calls);

#endif
