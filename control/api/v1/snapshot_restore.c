#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/request/acl/restore.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/cluster/server/server.h"
#include "control/cluster/snapshot/state.h"
#include "control/state/fsm/propose.h"
#include "control/wire/http/spool_work.h"

// Bytes of the state in one command, which the loop copies and applies in less than a millisecond.
#define PIECE_LEN (256u << 10)
// How often a piece is proposed: when the leader goes, it may have been applied or not.
#define ATTEMPT_MAX     5u
#define LEFT_OUT_HEADER "X-Lictor-Left-Out"

// An archive is verified by a thread of the pool, then proposed piece by piece. Nothing changes
// until the last piece is applied.
struct restoring {
        struct agent *agent;
        struct http_request *request; // NULL once its client has gone
        struct spool body;
        struct byte_buffer relayed; // the body instead, if another agent has passed it on
        char dir[4096];
        char datacenter[256];
        struct snapshot_state state;
        struct spool_work work;
        atomic_bool cancelled;
        int result;
        char error[SNAPSHOT_ERROR_MAX];
        char id[37];
        uint64_t offset;
        uint32_t piece_len;
        unsigned attempt_count;
        bool is_open; // state
        uint8_t piece[PIECE_LEN];
};

static void close_in_pool(uv_work_t *work)
{
        struct restoring *restoring = work->data;

        if (restoring->is_open)
                snapshot_state_close(&restoring->state);
        byte_buffer_fini(&restoring->relayed);
}

static void closed(uv_work_t *work, int status)
{
        (void)status;
        free(work->data);
}

// Files are closed by a thread of the pool: to delete a large one takes time.
static void end_restoring(struct restoring *take_restoring)
{
        spool_close(&take_restoring->body);
        spool_work_queue(&take_restoring->agent->loop, &take_restoring->work, close_in_pool,
                         closed);
}

static void refuse(struct restoring *take_restoring, const char *text)
{
        if (take_restoring->request != NULL) {
                http_request_on_cancel(take_restoring->request, NULL, NULL);
                http_reply_text(take_restoring->request, 500, "%s", text);
        }
        log_warn(take_restoring->agent->log, "agent.server", "a snapshot is not restored: %s",
                 text);
        end_restoring(take_restoring);
}

static void succeed(struct restoring *take_restoring, uint64_t index)
{
        const struct snapshot_state *state = &take_restoring->state;
        struct http_request *request = take_restoring->request;

        log_info(take_restoring->agent->log, "agent.server",
                 "restored a snapshot: id=%s index=%llu bytes=%llu new_index=%llu", state->meta.id,
                 (unsigned long long)state->meta.index, (unsigned long long)state->file.len,
                 (unsigned long long)index);
        if (state->left_out[0] != '\0')
                log_warn(take_restoring->agent->log, "agent.server",
                         "left out of the snapshot, as there is no place for it here: %s",
                         state->left_out);
        if (request != NULL) {
                http_request_on_cancel(request, NULL, NULL);
                if (state->left_out[0] != '\0')
                        http_reply_header(request, LEFT_OUT_HEADER, state->left_out);
                http_reply_empty(request, 200);
        }
        end_restoring(take_restoring);
}

static void propose_piece(struct restoring *restoring);

// The state's mapping is not for the loop: a page that was evicted would make it wait for the disk.
static void read_in_pool(uv_work_t *work)
{
        struct restoring *restoring = work->data;
        uint64_t left = restoring->state.file.len - restoring->offset;

        restoring->piece_len = left < PIECE_LEN ? (uint32_t)left : PIECE_LEN;
        memcpy(restoring->piece, restoring->state.bytes + restoring->offset, restoring->piece_len);
}

static void on_read(uv_work_t *work, int status)
{
        struct restoring *restoring = work->data;

        (void)status;
        if (restoring->agent->stopping)
                refuse(restoring, "agent is shutting down");
        else
                propose_piece(restoring);
}

static void read_piece(struct restoring *restoring)
{
        spool_work_queue(&restoring->agent->loop, &restoring->work, read_in_pool, on_read);
}

static void on_proposed(void *arg, const struct fsm_result *result)
{
        struct restoring *restoring = arg;

        if (!fsm_result_ok(result)) {
                char text[sizeof(result->error.text) + 64];

                // Without an index nobody answered, and the piece may be proposed again. A refusal
                // is final.
                if (result->index == 0 && restoring->request != NULL &&
                    ++restoring->attempt_count < ATTEMPT_MAX) {
                        propose_piece(restoring);
                        return;
                }
                snprintf(text, sizeof(text), "Raft error when restoring snapshot: %s",
                         result->error.text);
                refuse(restoring, text);
                return;
        }
        restoring->attempt_count = 0;
        restoring->offset += restoring->piece_len;
        if (restoring->offset < restoring->state.file.len)
                read_piece(restoring);
        else
                succeed(restoring, result->index);
}

static void propose_piece(struct restoring *restoring)
{
        struct command command = {.type = COMMAND_RESTORE};

        command.restore = (struct command_restore){.id = restoring->id,
                                                   .offset = restoring->offset,
                                                   .total = restoring->state.file.len,
                                                   .bytes = restoring->piece,
                                                   .len = restoring->piece_len};
        propose_command(restoring->agent->proposer, &command, on_proposed, restoring);
}

static void verify_in_pool(uv_work_t *work)
{
        struct restoring *restoring = work->data;
        const uint8_t *bytes = restoring->relayed.bytes;
        size_t len = restoring->relayed.len;

        if (len == 0) {
                restoring->result = spool_map(&restoring->body, &bytes);
                len = restoring->body.len;
        }
        if (restoring->result < 0) {
                snprintf(restoring->error, sizeof(restoring->error),
                         "failed to read the archive: %s", strerror(-restoring->result));
                return;
        }
        restoring->result =
            snapshot_state_open(&restoring->state, bytes, len, restoring->dir,
                                restoring->datacenter, &restoring->cancelled, restoring->error);
}

// When the client has gone by now nothing is restored; once a piece is proposed, everything is.
static void verified(uv_work_t *work, int status)
{
        struct restoring *restoring = work->data;

        (void)status;
        restoring->is_open = restoring->result == 0;
        if (restoring->result < 0)
                refuse(restoring, restoring->error);
        else if (restoring->request == NULL)
                refuse(restoring, "the client has gone");
        else
                read_piece(restoring);
}

static void forget_request(void *arg)
{
        struct restoring *restoring = arg;

        restoring->request = NULL;
        atomic_store(&restoring->cancelled, true);
}

static void take_body(struct restoring *restoring)
{
        const char *body;
        size_t len;

        if (http_request_hops(restoring->request) == 0) {
                http_request_take_spool(restoring->request, &restoring->body);
                return;
        }
        restoring->body.fd = -1;
        body = http_request_body(restoring->request, &len);
        if (len > 0)
                byte_buffer_append(&restoring->relayed, body, len);
}

void api_snapshot_restore(struct http_request *request, void *app)
{
        struct api *api = app;
        struct restoring *restoring;

        if (!api_check_datacenter(api, request))
                return;
        if (http_request_param(request, "stale") != NULL) {
                http_reply_text(request, 500, API_STALE_RESTORE_TEXT);
                return;
        }
        restoring = calloc(1, sizeof(*restoring));
        if (restoring == NULL || !api_make_uuid(restoring->id)) {
                free(restoring);
                http_reply_text(request, 500, "out of memory");
                return;
        }
        restoring->agent = api->agent;
        restoring->request = request;
        restoring->work.uv.data = restoring;
        snprintf(restoring->dir, sizeof(restoring->dir), "%s", api->agent->config->data_dir);
        snprintf(restoring->datacenter, sizeof(restoring->datacenter), "%s",
                 api->agent->config->datacenter);
        take_body(restoring);
        http_request_on_cancel(request, forget_request, restoring);
        spool_work_queue(&api->agent->loop, &restoring->work, verify_in_pool, verified);
}
