#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"

// Two things have to happen before a client is told that its change was made: the catalog has it,
// or has not answered for a while, and the disk has it.
struct local_ack {
        struct local_state *local;
        struct local_result result;
        local_done_fn done;
        void *arg;
        uint64_t from, to; // changes of files that it waits for: behind from, up to to
        char *service_id;  // new, or NULL
        char *check_id;    // new, or NULL
        unsigned waiting_for;
        struct deadline patience; // with the disk
};

struct local_ack *local_ack_begin(struct local_state *local, local_done_fn done, void *arg)
{
        struct local_ack *receipt = memory_get(sizeof(*receipt));

        *receipt = (struct local_ack){.local = local,
                                      .result = {.status = 200},
                                      .done = done,
                                      .arg = arg,
                                      .from = local_disk_added(local),
                                      .waiting_for = 2};
        receipt->patience = (struct deadline){.kind = LOCAL_DEADLINE_DISK, .owner = receipt};
        local->reference_count++;
        return receipt;
}

static char *copy(const char *id)
{
        size_t size = strlen(id) + 1;

        return size > 1 ? memcpy(memory_get(size), id, size) : NULL;
}

void local_ack_add(struct local_ack *receipt, const char *new_service_id, const char *new_check_id)
{
        receipt->service_id = copy(new_service_id);
        receipt->check_id = copy(new_check_id);
}

static void answer(struct local_ack *receipt)
{
        local_done_fn done = receipt->done;

        receipt->done = NULL;
        if (done != NULL)
                done(receipt->arg, &receipt->result);
}

void local_ack_lose_patience(void *arg)
{
        struct local_ack *receipt = arg;

        receipt->result.status = 500;
        snprintf(
            receipt->result.text, sizeof(receipt->result.text),
            "the disk of data_dir \"%.300s\" does not answer: this change was made, but a restart "
            "may undo it",
            receipt->local->data_dir);
        answer(receipt);
}

static void finish(struct local_ack *receipt)
{
        if (--receipt->waiting_for > 0)
                return;
        answer(receipt);
        timer_heap_clear(&receipt->local->deadlines, &receipt->patience);
        local_release(receipt->local);
        free(receipt->service_id);
        free(receipt->check_id);
        free(receipt);
}

void local_ack_refuse(struct local_ack *take_receipt)
{
        take_receipt->result = (struct local_result){.status = 500, .text = "out of memory"};
        take_receipt->waiting_for = 1;
        finish(take_receipt);
}

// A client that is told of a failure must not find the service registered; unless it was registered
// again meanwhile.
static void take_back(const struct local_ack *receipt)
{
        struct local_state *local = receipt->local;
        const char *service_id = receipt->service_id != NULL ? receipt->service_id : "";
        const char *check_id = receipt->check_id != NULL ? receipt->check_id : "";
        struct local_service_entry *service = local_find_service(local, service_id);
        struct local_check_entry *check = local_find_check(local, check_id);

        if (local->closing)
                return;
        if (service != NULL && service->saved <= receipt->to) {
                local_push_removal(local, service_id, "", NULL, NULL);
                local_forget_service(local, service);
        }
        if (check != NULL && check->saved <= receipt->to) {
                local_push_removal(local, "", check_id, NULL, NULL);
                local_forget_check(local, check);
        }
}

static void on_saved(void *arg, int error)
{
        struct local_ack *receipt = arg;

        if (error < 0) {
                receipt->result.status = 500;
                snprintf(receipt->result.text, sizeof(receipt->result.text),
                         "cannot save this change in data_dir \"%.300s\": %s",
                         receipt->local->data_dir, strerror(-error));
                take_back(receipt);
        }
        finish(receipt);
}

void local_ack_save(struct local_ack *receipt)
{
        struct local_state *local = receipt->local;

        receipt->to = local_disk_added(local);
        if (receipt->to != receipt->from) {
                timer_heap_set(&local->deadlines, &receipt->patience,
                               local->now_ms + LOCAL_DISK_MS);
                local_rearm_timer(local);
        }
        local_disk_wait(local, receipt->from, on_saved, receipt);
}

void local_ack_pushed(void *arg, const struct local_result *result)
{
        struct local_ack *receipt = arg;

        if (receipt->result.status == 200)
                receipt->result = *result;
        finish(receipt);
}
