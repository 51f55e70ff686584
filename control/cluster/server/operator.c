#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/server/leader_loop.h"
#include "control/state/store/store.h"

#define REASON_MAX 512

void operator_answer_text(operator_done_fn done, void *arg, uint16_t status, const char *format,
                          ...)
{
        struct operator_answer answer = {.status = status};
        char text[REASON_MAX];
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        answer.body = text;
        answer.body_len = strlen(text);
        done(arg, &answer);
}

void server_remove_peer(struct server *server, bool by_address, const char *name,
                        operator_done_fn done, void *arg)
{
        struct operator_request request = {.action = by_address ? OPERATOR_REMOVE_BY_ADDRESS
                                                                : OPERATOR_REMOVE_BY_ID};

        if (strlen(name) >= sizeof(request.argument)) {
                operator_answer_text(done, arg, 500,
                                     "%s \"%.60s\" was not found in the Raft configuration",
                                     by_address ? "address" : "id", name);
                return;
        }
        memcpy(request.argument, name, strlen(name));
        server_operate(server, &request, done, arg);
}

/* A change of the Raft configuration, or of the leader, that an operator waits for. */
struct changing {
        operator_done_fn done;
        void *arg;
        bool is_transfer;
};

static void on_changed(void *arg, int status)
{
        static const char success[] = "{\"Success\":true}";
        const struct operator_answer transferred = {
            .status = 200, .is_json = true, .body = success, .body_len = sizeof(success) - 1};
        const struct operator_answer removed = {.status = 200, .body = ""};
        struct changing *changing = arg;

        if (status == 0)
                changing->done(changing->arg, changing->is_transfer ? &transferred : &removed);
        else
                operator_answer_text(changing->done, changing->arg, 500, "%s",
                                     status == -ETIMEDOUT ? "leadership transfer timeout"
                                                          : "leadership lost while committing log");
        free(changing);
}

static struct changing *make_changing(operator_done_fn done, void *arg, bool is_transfer)
{
        struct changing *changing = malloc(sizeof(*changing));

        if (changing == NULL) {
                operator_answer_text(done, arg, 500, "out of memory");
                return NULL;
        }
        *changing = (struct changing){done, arg, is_transfer};
        return changing;
}

static void refuse(struct changing *take_changing, int error)
{
        operator_answer_text(take_changing->done, take_changing->arg, 500, "%s",
                             error == -EBUSY    ? "another change of the cluster is under way"
                             : error == -EPERM  ? error_of(ERROR_NO_LEADER)->text
                             : error == -EINVAL ? "the last voter cannot be removed"
                                                : strerror(-error));
        free(take_changing);
}

static void remove_peer(struct server *server, const struct operator_request *request,
                        operator_done_fn done, void *arg)
{
        struct raft_node *node = raft_log_node(server->log);
        const struct raft_configuration *configuration = raft_node_configuration(node);
        bool by_id = request->action == OPERATOR_REMOVE_BY_ID;
        const struct raft_server *found = NULL;
        struct changing *changing;
        int ret;

        for (unsigned i = 0; i < configuration->server_count; i++) {
                const struct raft_server *peer = &configuration->servers[i];

                if (strcmp(by_id ? peer->node_id : peer->address, request->argument) == 0)
                        found = peer;
        }
        if (found == NULL) {
                operator_answer_text(done, arg, 500,
                                     "%s \"%s\" was not found in the Raft configuration",
                                     by_id ? "id" : "address", request->argument);
                return;
        }
        changing = make_changing(done, arg, false);
        if (changing == NULL)
                return;
        log_warn(server->options.log, "server", "removing a server as an operator asked: %s",
                 request->argument);
        ret = raft_node_remove(node, found->id, on_changed, changing);
        if (ret < 0)
                refuse(changing, ret);
}

static void transfer(struct server *server, const struct operator_request *request,
                     operator_done_fn done, void *arg)
{
        raft_server_id to = RAFT_NO_SERVER;
        struct changing *changing;
        int ret;

        if (request->argument[0] != '\0') {
                const struct raft_configuration *configuration =
                    raft_node_configuration(raft_log_node(server->log));

                for (unsigned i = 0; i < configuration->server_count; i++) {
                        if (strcmp(configuration->servers[i].node_id, request->argument) == 0)
                                to = configuration->servers[i].id;
                }
                if (to == RAFT_NO_SERVER) {
                        operator_answer_text(done, arg, 500,
                                             "Could not find address for server id %s",
                                             request->argument);
                        return;
                }
        }
        changing = make_changing(done, arg, true);
        if (changing == NULL)
                return;
        ret = raft_node_transfer(raft_log_node(server->log), to, on_changed, changing);
        if (ret == -EINVAL) {
                operator_answer_text(done, arg, 500, "cannot find peer");
                free(changing);
        } else if (ret < 0) {
                refuse(changing, ret);
        }
}

static void renew_session(struct server *server, const struct operator_request *request,
                          operator_done_fn done, void *arg)
{
        const struct operator_answer renewed = {.status = 200, .body = ""};

        if (store_session_get(server->options.store, request->argument) == NULL) {
                operator_answer_text(done, arg, 404, "Session id '%.60s' not found",
                                     request->argument);
                return;
        }
        if (server->options.renew_session != NULL)
                server->options.renew_session(server->options.arg, request->argument);
        done(arg, &renewed);
}

void leader_loop_operate(void *arg, const struct operator_request *request, operator_done_fn done,
                         void *done_arg)
{
        struct server *server = arg;

        switch (request->action) {
        case OPERATOR_REMOVE_BY_ID:
        case OPERATOR_REMOVE_BY_ADDRESS:
                remove_peer(server, request, done, done_arg);
                break;
        case OPERATOR_TRANSFER:
                transfer(server, request, done, done_arg);
                break;
        case OPERATOR_RENEW_SESSION:
                renew_session(server, request, done, done_arg);
                break;
        case OPERATOR_HEALTH:
        case OPERATOR_STATE:
                leader_loop_report(server->leader_loop, request, done, done_arg);
                break;
        }
}
