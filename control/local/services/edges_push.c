#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"
#include "control/state/acl/methods/model.h"

// A batch is one ordinary registration with many checks, which servers of any version apply,
// Consul's too. It ends early when its texts reach this size.
#define BATCH_TEXT_MAX (128u << 10)

struct batch {
        struct local_state *local;
        uint32_t generation; // the catalog gets no newer change by it
        struct report_stamp stamp;
        uint32_t count;
        bool is_doubtful;
        struct check_edge *edges[EDGE_BATCH];
};

static void measure(struct local_state *local, const struct catalog_check *check, uint64_t now_ns)
{
        const struct local_check_entry *entry = local_find_check(local, check->id);
        struct check_edge *edge = entry != NULL ? entry->edge : NULL;

        if (edge == NULL || edge->unanswered_stamp_ns == 0 ||
            strcmp(entry->view.check.status, check->status) != 0)
                return;
        histogram_add(&local->edges.edge_to_answer,
                      now_ns > edge->unanswered_stamp_ns ? now_ns - edge->unanswered_stamp_ns : 0);
        edge->unanswered_stamp_ns = 0;
}

// The publisher is an earlier listener: by now the workers answer with these changes.
static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct local_state *local = arg;
        uint64_t now_ns = uv_hrtime();

        (void)index;
        for (size_t i = 0; i < count; i++)
                if (changes[i].table == STORE_CHECKS && changes[i].after.check != NULL &&
                    strcasecmp(changes[i].node, local->node->node.name) == 0)
                        measure(local, &changes[i].after.check->check, now_ns);
}

const struct histogram *local_edge_to_answer(const struct local_state *local)
{
        return &local->edges.edge_to_answer;
}

void edges_stop_listening(struct local_state *local)
{
        if (local->edges.listens)
                store_unlisten(local->options.store, on_changes, local);
        local->edges.listens = false;
}

void edges_queue_push(struct local_state *local, struct check_edge *edge)
{
        timer_heap_clear(&local->deadlines, &edge->entry->push);
        edge_queue_add(&local->edges.unpushed, &edge->unpushed, edge);
        edges_want_turn(local);
}

bool edges_can_push(const struct local_state *local)
{
        return local->edges.unpushed.count > 0 && local->edges.batches_in_flight < EDGE_WINDOW;
}

// The catalog does not say which service it lacks, so the batch is halved until that one is alone.
static bool should_split(const struct batch *batch, const struct fsm_result *result)
{
        return batch->count > 1 && !batch->is_doubtful && !batch->local->closing &&
               result->error.code == ERROR_NO_SERVICE;
}

// Anti-entropy queues the checks of a failed batch again, unless it is split.
static void on_pushed(void *arg, const struct fsm_result *result)
{
        struct batch *batch = arg;
        struct local_state *local = batch->local;
        bool repeats = local_must_report_again(local, batch->stamp, result);
        bool splits = should_split(batch, result);
        bool is_taken =
            !repeats && !splits && local_push_note_result(local, result, "Syncing checks failed.");

        for (uint32_t i = 0; i < batch->count; i++) {
                struct local_check_entry *entry = batch->edges[i]->entry;

                if (is_taken && entry != NULL && entry->generation <= batch->generation)
                        entry->pushed = entry->generation;
                if (splits)
                        batch->edges[i]->batch_max = (uint8_t)((batch->count + 1) / 2);
                if ((splits || (repeats && !local->closing)) && entry != NULL)
                        edges_queue_push(local, batch->edges[i]);
                edges_release(batch->edges[i]);
        }
        free(batch);
        local->edges.batches_in_flight--;
        if (edges_can_push(local))
                edges_want_turn(local);
        local_release(local);
}

static size_t text_size(const struct catalog_check *check)
{
        return strlen(check->id) + strlen(check->name) + strlen(check->notes) +
               strlen(check->output) + strlen(check->service_id) + strlen(check->definition_json);
}

// A command fails as a whole, so checks whose service the catalog may lack do not share a batch
// with the others.
static bool is_doubtful(const struct check_edge *edge)
{
        return edge->entry->service != NULL && edge->entry->service->pushed == 0;
}

static bool has_token(const struct local_state *local, const struct check_edge *edge,
                      const char *token)
{
        return !local_has_acls(local) ||
               acl_secrets_equal(local_token_of_check(local, edge->entry), token);
}

// A command has one token, so a batch ends where another begins.
static void fill(struct batch *batch, const char *token, struct edge_queue *unpushed,
                 struct catalog_check checks[])
{
        size_t size = 0, max = EDGE_BATCH;

        batch->is_doubtful = is_doubtful(edge_queue_first(unpushed));
        while (unpushed->count > 0 && batch->count < max && size < BATCH_TEXT_MAX &&
               is_doubtful(edge_queue_first(unpushed)) == batch->is_doubtful &&
               has_token(batch->local, edge_queue_first(unpushed), token)) {
                struct check_edge *edge = edge_queue_take(unpushed);
                struct catalog_check *check = &checks[batch->count];

                if (edge->batch_max != 0 && edge->batch_max < max)
                        max = edge->batch_max;
                edge->batch_max = 0;
                *check = edge->entry->view.check;
                // The catalog fills these from the service.
                check->service_name = "";
                check->service_tags = (struct text_list){NULL, 0};
                size += text_size(check);
                edge->reference_count++;
                batch->edges[batch->count++] = edge;
        }
}

void edges_push(struct local_state *local)
{
        struct catalog_check *checks = memory_get(EDGE_BATCH * sizeof(*checks));
        struct batch *batch = memory_get(sizeof(*batch));
        struct local_edges *edges = &local->edges;
        const struct check_edge *first = edge_queue_first(&edges->unpushed);
        struct command command;

        if (!edges->listens && local->options.store != NULL)
                edges->listens =
                    store_listen_in_parts(local->options.store, on_changes, local) == 0;
        *batch = (struct batch){.local = local, .generation = local->generation};
        local_push_begin_register(local, &command);
        batch->stamp = command.stamp;
        command.token = local_token_of_check(local, first->entry);
        fill(batch, command.token, &edges->unpushed, checks);
        command.reg.checks = checks;
        command.reg.check_count = batch->count;
        edges->batches_in_flight++;
        edges->figures.batches++;
        local->reference_count++;
        propose_command(local->options.proposer, &command, on_pushed, batch);
        free(checks);
}
