#include "control/agent/acl/checked_proposer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/server/server.h"
#include "control/state/acl/command_check.h"
#include "control/state/fsm/report_order.h"

#define LOG_OF(self, member)                                                                       \
        ((const struct checked_proposer *)((char *)(self)-offsetof(struct checked_proposer,        \
                                                                   member)))

// --- Changes.

struct proposal {
        const struct agent *agent;
        struct log_proposer *proposer;
        char *secret;
        struct acl_lookup lookup;
        propose_done_fn done;
        void *arg;
        uint8_t *bytes; // NULL once proposed
        size_t len;
};

static void finish(void *take_proposal, const struct fsm_result *result)
{
        struct proposal *proposal = take_proposal;

        if (proposal->done != NULL)
                proposal->done(proposal->arg, result);
        free(proposal->bytes);
        free(proposal->secret);
        free(proposal);
}

static void refuse(struct proposal *take_proposal, const struct error *error)
{
        struct fsm_result result;

        fsm_result_init(&result);
        result.error = *error;
        finish(take_proposal, &result);
}

// Other commands belong to endpoints, which choose their IDs and hold them to limits.
static bool is_of_anti_entropy(const struct command *command)
{
        return command->type == COMMAND_REGISTER || command->type == COMMAND_DEREGISTER;
}

// The command is encoded anew, so that the log gets exactly what was checked.
static void on_proposer_known(void *arg, const struct acl_identity *identity,
                              const struct error *error)
{
        struct proposal *proposal = arg;
        static const struct error unreadable = {.text = "a command that cannot be read"};
        uint8_t *bytes = proposal->bytes;
        struct arena arena = ARENA_INIT;
        struct command command;

        proposal->bytes = NULL;
        if (error == NULL && command_decode(bytes, proposal->len, &arena, &command) < 0)
                error = &unreadable;
        if (error == NULL && !is_of_anti_entropy(&command) && !acl_is_management(identity))
                error = &acl_needs_management;
        if (error != NULL)
                refuse(proposal, error);
        else
                acl_propose(identity, proposal->agent->store, proposal->proposer, &command, finish,
                            proposal);
        arena_fini(&arena);
        free(bytes);
}

static void on_readable(void *arg, const char *error)
{
        struct proposal *proposal = arg;

        if (error != NULL)
                refuse(proposal, error_receive(&(struct error){0}, error, strlen(error)));
        else
                acl_lookup_begin(&proposal->lookup, proposal->agent, proposal->secret,
                                 on_proposer_known, proposal);
}

int checked_proposer_propose(const struct agent *agent, struct log_proposer *proposer,
                             const char *secret, const uint8_t *bytes, size_t len,
                             propose_done_fn done, void *arg)
{
        struct proposal *proposal;

        if (!acl_enforced(agent))
                return proposer->propose(proposer, bytes, len, done, arg);
        if (!command_may_be_proposed(bytes, len))
                return -ENOTSUP;
        if (len > COMMAND_BYTES_MAX)
                return -E2BIG;
        proposal = memory_get(sizeof(*proposal));
        *proposal = (struct proposal){.agent = agent,
                                      .proposer = proposer,
                                      .secret = acl_copy_secret(secret),
                                      .done = done,
                                      .arg = arg,
                                      .bytes = memcpy(memory_get(len), bytes, len),
                                      .len = len};
        server_read(agent->server, SERVER_READ_DEFAULT, on_readable, proposal);
        return 0;
}

static int take(struct log_proposer *self, const struct command *command, propose_done_fn done,
                void *arg)
{
        const struct agent *agent = LOG_OF(self, proposer)->agent;
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        int ret = command_encode(command, &bytes);

        if (ret == 0)
                ret = checked_proposer_propose(agent, agent->proposer,
                                               command->token != NULL ? command->token : "",
                                               bytes.bytes, bytes.len, done, arg);
        byte_buffer_fini(&bytes);
        return ret;
}

// --- Reads of a node.

struct reading {
        struct local_catalog *source;
        struct acl_lookup lookup;
        struct acl_identity *identity;
        local_catalog_fn done;
        void *arg;
        char node[];
};

static bool reads_service(const struct reading *reading, const char *name)
{
        return *name == '\0' || acl_allows(reading->identity, ACL_SERVICE, ACL_READ, name);
}

static void tell_readable(const struct reading *reading, const struct local_catalog_view *all)
{
        const struct catalog_service **services = memory_get(all->service_count * sizeof(void *));
        const struct catalog_check **checks = memory_get(all->check_count * sizeof(void *));
        struct local_catalog_view view = {.services = services, .checks = checks};

        if (all->node != NULL && acl_allows(reading->identity, ACL_NODE, ACL_READ, all->node->name))
                view.node = all->node;
        for (size_t i = 0; view.node != NULL && i < all->service_count; i++) {
                if (reads_service(reading, all->services[i]->name))
                        services[view.service_count++] = all->services[i];
        }
        for (size_t i = 0; view.node != NULL && i < all->check_count; i++) {
                if (reads_service(reading, all->checks[i]->service_name))
                        checks[view.check_count++] = all->checks[i];
        }
        reading->done(reading->arg, 0, &view);
        free(services);
        free(checks);
}

static void on_node_read(void *take_reading, int error, const struct local_catalog_view *view)
{
        struct reading *reading = take_reading;

        if (view == NULL)
                reading->done(reading->arg, error, NULL);
        else
                tell_readable(reading, view);
        acl_identity_release(reading->identity);
        free(reading);
}

static void on_reader_known(void *arg, const struct acl_identity *identity,
                            const struct error *error)
{
        struct reading *reading = arg;

        reading->identity = acl_identity_hold(identity);
        if (error != NULL)
                on_node_read(reading, -EACCES, NULL);
        else
                reading->source->read_node_as(reading->source, "", reading->node, on_node_read,
                                              reading);
}

static struct local_catalog *source_of(struct local_catalog *self)
{
        return &LOG_OF(self, catalog)->agent->local_catalog.catalog;
}

static void read_node_as(struct local_catalog *self, const char *token, const char *node,
                         local_catalog_fn done, void *arg)
{
        struct reading *reading = memory_get(sizeof(*reading) + strlen(node) + 1);

        *reading = (struct reading){.source = source_of(self), .done = done, .arg = arg};
        memcpy(reading->node, node, strlen(node) + 1);
        acl_lookup_begin(&reading->lookup, LOG_OF(self, catalog)->agent, token, on_reader_known,
                         reading);
}

static void read_node(struct local_catalog *self, const char *node, local_catalog_fn done,
                      void *arg)
{
        source_of(self)->read_node(source_of(self), node, done, arg);
}

static void listen_to_source(struct local_catalog *self, local_catalog_change_fn fn, void *arg)
{
        source_of(self)->listen(source_of(self), fn, arg);
}

void checked_proposer_init(struct checked_proposer *log, struct agent *agent)
{
        *log = (struct checked_proposer){.agent = agent,
                                         .proposer = {.take = take},
                                         .catalog = {.read_node = read_node,
                                                     .listen = listen_to_source,
                                                     .read_node_as = read_node_as}};
}
