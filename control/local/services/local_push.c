#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"
#include "control/state/acl/identity.h"
#include "control/state/acl/methods/model.h"

// A running proposal. Its service or check is looked up by id when it is answered.
struct push {
        struct local_state *local;
        char *service_id;
        char *check_id;
        uint32_t generation; // the catalog gets no newer change by it
        struct report_stamp stamp;
        local_done_fn done; // NULL if no client waits, or not any more
        void *arg;
        struct deadline patience;
        bool is_of_walk;
};

static void send_service(struct push *push, const struct local_service_entry *entry);
static void send_check(struct push *push, const struct local_check_entry *entry);
static void send_removal(struct push *push);
static void send_node(struct push *push);

static const char *own_token(const struct local_state *local, enum local_token which)
{
        const struct local_options *options = &local->options;

        return options->own_token != NULL ? options->own_token(options->token_arg, which) : "";
}

bool local_has_acls(const struct local_state *local)
{
        return local->options.has_acls != NULL && local->options.has_acls(local->options.token_arg);
}

static const char *token_of(const struct local_state *local, const json_t *definition,
                            bool from_config)
{
        const char *token = json_text(definition, "Token");

        return *token != '\0'
                   ? token
                   : own_token(local, from_config ? LOCAL_TOKEN_CONFIGURED : LOCAL_TOKEN_DEFAULT);
}

const char *local_token_of_check(const struct local_state *local,
                                 const struct local_check_entry *entry)
{
        // A check that was added later must not borrow the token of its service.
        if (entry->service != NULL && json_schema_bool(entry->definition, DEFINITION_OF_SERVICE) &&
            *json_text(entry->definition, "Token") == '\0')
                return token_of(local, entry->service->definition, entry->service->from_config);
        return token_of(local, entry->definition, entry->view.from_config);
}

// Answers success even if the push failed: the agent has the change and will repeat the push.
static void answer(struct push *push)
{
        const struct local_result outcome = {.status = 200};
        local_done_fn done = push->done;

        push->done = NULL;
        if (done != NULL)
                done(push->arg, &outcome);
}

void local_push_answer(void *push)
{
        answer(push);
}

static void finish(struct push *push)
{
        answer(push);
        timer_heap_clear(&push->local->deadlines, &push->patience);
        if (push->is_of_walk) {
                push->local->walk.in_flight--;
                local_push_walk(push->local);
        }
        local_release(push->local);
        free(push->service_id);
        free(push->check_id);
        free(push);
}

// Says in Consul's words what the catalog has taken: "Synced service: service=web". Of checks only
// at debug, as their changes are told by local_report_change().
static void tell(const struct push *push, const char *done)
{
        const struct log *log = push->local->options.log;

        if (push->check_id[0] != '\0')
                log_debug(log, "agent", "%s check: check=%s", done, push->check_id);
        else
                log_info(log, "agent", "%s service: service=%s", done, push->service_id);
}

static void propose(struct push *push, struct command *command, propose_done_fn done)
{
        push->generation = push->local->generation;
        push->stamp = command->stamp;
        propose_command(push->local->options.proposer, command, done, push);
}

// returns  NULL without memory, after calling done().
static struct push *make_push(struct local_state *local, const char *service_id,
                              const char *check_id, local_done_fn done, void *arg)
{
        const struct local_result no_memory = {.status = 500, .text = "out of memory"};
        struct push *push = calloc(1, sizeof(*push));

        if (push == NULL)
                goto refuse;
        *push = (struct push){.local = local,
                              .service_id = strdup(service_id),
                              .check_id = strdup(check_id),
                              .done = done,
                              .arg = arg};
        push->patience = (struct deadline){.kind = LOCAL_DEADLINE_ANSWER, .owner = push};
        if (push->service_id == NULL || push->check_id == NULL)
                goto free_push;
        if (done != NULL)
                timer_heap_set(&local->deadlines, &push->patience, local->now_ms + LOCAL_ANSWER_MS);
        local_rearm_timer(local);
        push->is_of_walk = local->walk.is_stepping;
        local->walk.in_flight += push->is_of_walk;
        local->reference_count++;
        return push;
free_push:
        free(push->service_id);
        free(push->check_id);
        free(push);
refuse:
        if (done != NULL)
                done(arg, &no_memory);
        return NULL;
}

// Notes what the catalog has. Answers may arrive in another order, so an older one is ignored.
static void mark(uint32_t *pushed, uint32_t entry_generation, uint32_t push_generation)
{
        if (entry_generation <= push_generation)
                *pushed = entry_generation;
}

// Whether a check is neither pushed nor delayed.
static bool is_due(const struct local_check_entry *entry)
{
        return entry->pushed != entry->generation && entry->push.slot == 0;
}

// A check with another token must not borrow the rights of its service's.
static bool goes_with_service(const struct local_state *local,
                              const struct local_check_entry *entry)
{
        const struct local_service_entry *service = entry->service;

        return is_due(entry) &&
               (!local_has_acls(local) ||
                acl_secrets_equal(local_token_of_check(local, entry),
                                  token_of(local, service->definition, service->from_config)));
}

static void on_service_pushed(void *arg, const struct fsm_result *result)
{
        struct push *push = arg;
        struct local_state *local = push->local;
        struct local_service_entry *service = local_find_service(local, push->service_id);

        if (local_must_report_again(local, push->stamp, result)) {
                if (service != NULL && !local->closing) {
                        send_service(push, service);
                        return;
                }
        } else if (local_push_note_result(local, result, "Syncing service failed.")) {
                tell(push, "Synced");
                if (service != NULL)
                        mark(&service->pushed, service->generation, push->generation);
                for (struct local_check_entry *entry = service != NULL ? service->checks : NULL;
                     entry != NULL; entry = entry->next_of_service) {
                        if (goes_with_service(local, entry))
                                mark(&entry->pushed, entry->generation, push->generation);
                        else if (is_due(entry) && !local->closing)
                                local_push_check(local, entry, NULL, NULL);
                }
        }
        finish(push);
}

static void on_check_pushed(void *arg, const struct fsm_result *result)
{
        struct push *push = arg;
        struct local_check_entry *entry = local_find_check(push->local, push->check_id);

        if (local_must_report_again(push->local, push->stamp, result)) {
                if (entry != NULL && !push->local->closing) {
                        send_check(push, entry);
                        return;
                }
        } else if (local_push_note_result(push->local, result, "Syncing check failed.")) {
                tell(push, "Synced");
                if (entry != NULL)
                        mark(&entry->pushed, entry->generation, push->generation);
        }
        finish(push);
}

void local_push_begin_register(struct local_state *local, struct command *command)
{
        *command = (struct command){.type = COMMAND_REGISTER, .stamp = local_next_stamp(local)};
        command->reg.node = local->node->node;
        // Includes the node until the catalog's row is known to be this agent's.
        // With ACLs it is always pushed by itself, as a service's token may not write it.
        command->reg.skip_node_update =
            local->node_pushed || (local_has_acls(local) && !local->row_is_anothers);
        command->reg.service = (struct catalog_service)CATALOG_SERVICE_INIT;
}

static size_t count_checks(const struct local_service_entry *service)
{
        size_t count = 0;

        for (const struct local_check_entry *entry = service->checks; entry != NULL;
             entry = entry->next_of_service)
                count++;
        return count;
}

static void send_service(struct push *push, const struct local_service_entry *entry)
{
        struct catalog_check *checks = calloc(count_checks(entry) + 1, sizeof(*checks));
        struct local_state *local = push->local;
        struct command command;

        if (checks == NULL) {
                finish(push);
                return;
        }
        local_push_begin_register(local, &command);
        command.token = token_of(local, entry->definition, entry->from_config);
        command.reg.has_service = true;
        command.reg.service = entry->record->service;
        command.reg.checks = checks;
        for (const struct local_check_entry *check = entry->checks; check != NULL;
             check = check->next_of_service)
                if (goes_with_service(local, check))
                        checks[command.reg.check_count++] = check->record->check;
        propose(push, &command, on_service_pushed);
        free(checks);
}

void local_push_service(struct local_state *local, const struct local_service_entry *entry,
                        local_done_fn done, void *arg)
{
        struct push *push = make_push(local, entry->record->service.id, "", done, arg);

        if (push != NULL)
                send_service(push, entry);
}

static void send_check(struct push *push, const struct local_check_entry *entry)
{
        struct catalog_check check = entry->record->check;
        struct command command;

        local_push_begin_register(push->local, &command);
        command.token = local_token_of_check(push->local, entry);
        command.reg.checks = &check;
        command.reg.check_count = 1;
        propose(push, &command, on_check_pushed);
}

void local_push_check(struct local_state *local, const struct local_check_entry *entry,
                      local_done_fn done, void *arg)
{
        struct push *push = make_push(local, "", entry->record->check.id, done, arg);

        if (push != NULL)
                send_check(push, entry);
}

static int remember_removal(struct local_state *local, const char *service_id, const char *check_id)
{
        struct local_removal removal;

        if (!ARRAY_TRY_RESERVE(local->removals, local->removal_count, local->removal_capacity))
                return -ENOMEM;
        removal = (struct local_removal){strdup(service_id), strdup(check_id)};
        if (removal.service_id == NULL || removal.check_id == NULL) {
                free(removal.service_id);
                free(removal.check_id);
                return -ENOMEM;
        }
        local->removals[local->removal_count++] = removal;
        return 0;
}

static void on_removal_pushed(void *arg, const struct fsm_result *result)
{
        struct push *push = arg;
        struct local_state *local = push->local;
        // One that failed is repeated unless it has been registered again meanwhile.
        const bool is_gone = local_find_service(local, push->service_id) == NULL &&
                             local_find_check(local, push->check_id) == NULL;

        if (local_must_report_again(local, push->stamp, result)) {
                if (is_gone && !local->closing) {
                        send_removal(push);
                        return;
                }
                // A service that is back may lack checks which its removal would have taken along.
                if (push->service_id[0] != '\0')
                        local_sync_soon(local);
        } else if (local_push_note_result(local, result, "Deregistering failed.")) {
                tell(push, "Deregistered");
        } else if (is_gone && remember_removal(local, push->service_id, push->check_id) < 0) {
                log_error(local->options.log, "agent", "out of memory: a removal is not repeated");
        }
        finish(push);
}

static void send_removal(struct push *push)
{
        struct local_state *local = push->local;
        struct command command = {.type = COMMAND_DEREGISTER,
                                  .token = own_token(local, LOCAL_TOKEN_AGENT),
                                  .stamp = local_next_stamp(local)};

        if (local->row_is_anothers) {
                finish(push);
                return;
        }
        command.dereg = (struct command_deregister){
            .node = local->node->node.name,
            .service_id = push->service_id,
            .check_id = push->check_id,
        };
        propose(push, &command, on_removal_pushed);
}

void local_push_removal(struct local_state *local, const char *service_id, const char *check_id,
                        local_done_fn done, void *arg)
{
        struct push *push = make_push(local, service_id, check_id, done, arg);

        if (push != NULL)
                send_removal(push);
}

static void on_node_pushed(void *arg, const struct fsm_result *result)
{
        struct push *push = arg;
        struct local_state *local = push->local;

        if (!local->closing && local_must_report_again(local, push->stamp, result)) {
                send_node(push);
                return;
        }
        local->node_in_flight = false;
        // Services have their own tokens, and the leader registers the node as a member.
        if (error_is_acl_refusal(&result->error) && !local->row_is_anothers) {
                log_warn(local->options.log, "agent",
                         "Node info update blocked by ACLs: error=\"%s\"", result->error.text);
                local->node_pushed = true;
        } else {
                local->node_pushed =
                    local_push_note_result(push->local, result, "Syncing node info failed.");
        }
        if (local->node_pushed) {
                // Remove the services and checks of the node's previous owner.
                if (local->row_is_anothers)
                        local_sync_soon(local);
                local->row_is_anothers = false;
                local_push_all(local);
        }
        finish(push);
}

static void send_node(struct push *push)
{
        struct command command;

        local_push_begin_register(push->local, &command);
        command.token = own_token(push->local, LOCAL_TOKEN_AGENT);
        command.reg.skip_node_update = false;
        push->local->node_in_flight = true;
        propose(push, &command, on_node_pushed);
}

void local_push_node(struct local_state *local)
{
        struct push *push = make_push(local, "", "", NULL, NULL);

        if (push != NULL)
                send_node(push);
}

static void push_removals(struct local_state *local)
{
        struct local_removal *removals = local->removals;
        size_t count = local->removal_count;

        // Removals that fail again are added to a new list.
        local->removals = NULL;
        local->removal_count = local->removal_capacity = 0;
        for (size_t i = 0; i < count; i++) {
                if (local_find_service(local, removals[i].service_id) == NULL &&
                    local_find_check(local, removals[i].check_id) == NULL)
                        local_push_removal(local, removals[i].service_id, removals[i].check_id,
                                           NULL, NULL);
                free(removals[i].service_id);
                free(removals[i].check_id);
        }
        free(removals);
}

static void push_if_lacking(struct local_state *local, size_t position)
{
        const struct local_check_entry *check;

        if (position < local->service_count) {
                const struct local_service_entry *service = local->services[position];

                if (service->pushed != service->generation)
                        local_push_service(local, service, NULL, NULL);
                return;
        }
        check = local->checks[position - local->service_count];
        if (check->pushed == check->generation)
                return;
        if (check->edge != NULL)
                edges_queue_push(local, check->edge);
        else
                local_push_check(local, check, NULL, NULL);
}

// Each answer lets the walk go on, so that an agent with very many services does not bury its
// server, and the edges behind them, under all of them at once.
void local_push_walk(struct local_state *local)
{
        struct local_walk *walk = &local->walk;

        if (walk->is_stepping || local->closing)
                return;
        walk->is_stepping = true;
        for (unsigned rows = 0; walk->is_open && walk->in_flight < LOCAL_PUSH_WINDOW; rows++) {
                if (rows == LOCAL_SYNC_STEP) {
                        local_sync_step_soon(local);
                        break;
                }
                walk->is_open = walk->next < local->service_count + local->check_count;
                if (walk->is_open)
                        push_if_lacking(local, walk->next++);
        }
        walk->is_stepping = false;
}

void local_push_all(struct local_state *local)
{
        if (local->closing)
                return;
        // A node of the same name that belongs to another agent is left alone.
        if (!local->node_pushed) {
                if (!local->node_in_flight)
                        local_push_node(local);
                return;
        }
        push_removals(local);
        local->walk.is_open = true;
        local->walk.next = 0;
        local_push_walk(local);
}
