#include "control/cluster/consul_client/client.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/consul_client/commands.h"
#include "control/cluster/consul_client/transport.h"
#include "control/state/fsm/propose.h"
#include "control/state/store/store_write.h"
#include "control/wire/consul_codec/relayed.h"

struct consul_client {
        struct consul_client_route own;
        struct relay *relay;
        char datacenter[];
};

struct consul_client_call {
        struct relay_call *call;
        bool own_datacenter;
        consul_client_done_fn done;
        void *arg;
};

// --- Calls.

static void tell_refusal(const struct consul_client_call *call, struct pack_slice text)
{
        struct error error;

        error_receive(&error, (const char *)text.bytes, text.length);
        error_wrap(&error, &error, "rpc error making call: ");
        call->done(call->arg, &error, (struct pack_slice){NULL, 0});
}

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct consul_client_call *call = arg;
        struct consul_outcome outcome = {{NULL, 0}, {NULL, 0}};

        if (error != RELAY_OK)
                call->done(call->arg, relay_error_of(error, call->own_datacenter), outcome.body);
        else if (consul_outcome_get((struct pack_slice){bytes, (uint32_t)len}, &outcome) < 0)
                call->done(call->arg, ERROR_SAYING(ERROR_UNREADABLE_TEXT),
                           (struct pack_slice){NULL, 0});
        else if (outcome.error.length > 0)
                tell_refusal(call, outcome.error);
        else
                call->done(call->arg, NULL, outcome.body);
        free(call);
}

static bool is_refusal(const uint8_t *bytes, size_t len)
{
        struct consul_outcome outcome;

        return consul_outcome_get((struct pack_slice){bytes, (uint32_t)len}, &outcome) == 0 &&
               relay_says_elsewhere(outcome.error.bytes, outcome.error.length);
}

struct consul_client_call *consul_client_start(struct consul_client *client,
                                               const struct consul_client_question *question)
{
        return consul_client_start_by(client->relay, "", question);
}

struct consul_client_call *consul_client_start_by(struct relay *relay, const char *datacenter,
                                                  const struct consul_client_question *question)
{
        const struct consul_relayed_call relayed = {
            .method = pack_slice_of(question->method), .args = question->args, .origin = {NULL, 0}};
        struct relay_question asked = {.kind = RELAY_CALL,
                                       .datacenter = datacenter,
                                       .repeatable = question->repeatable,
                                       .is_ordered = question->is_ordered,
                                       .unlimited = question->unlimited,
                                       .timeout_ms = question->timeout_ms};
        struct consul_client_call *call = malloc(sizeof(*call));
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        if (call == NULL)
                return NULL;
        consul_relayed_call_put(&bytes, &relayed);
        asked.bytes = bytes.bytes;
        asked.len = bytes.len;
        *call = (struct consul_client_call){
            .own_datacenter = *datacenter == '\0', .done = question->done, .arg = question->arg};
        call->call = relay_start(
            relay, &asked,
            &(struct relay_events){.arg = call, .done = on_done, .is_refusal = is_refusal});
        byte_buffer_fini(&bytes);
        if (call->call != NULL)
                return call;
        free(call);
        return NULL;
}

void consul_client_cancel(struct consul_client_call *take_call)
{
        relay_cancel(take_call->call);
        free(take_call);
}

struct consul_client_call *consul_client_query(struct consul_client *client,
                                               const struct consul_query *query,
                                               const struct consul_client_question *question)
{
        struct byte_buffer args = BYTE_BUFFER_INIT;
        struct consul_client_question asked = *question;
        struct consul_client_call *call;

        consul_query_put(&args, query);
        asked.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
        call = consul_client_start(client, &asked);
        byte_buffer_fini(&args);
        return call;
}

// --- Changes.

struct proposal {
        propose_done_fn done;
        void *arg;
        enum consul_command_reply answer;
};

static void on_proposed(void *arg, const struct error *error, struct pack_slice body)
{
        struct proposal *proposal = arg;
        struct fsm_result result;

        fsm_result_init(&result);
        if (error != NULL)
                result.error = *error;
        else if (consul_command_get(proposal->answer, body, &result) < 0)
                error_format(&result.error, "%s", ERROR_UNREADABLE_TEXT);
        if (proposal->done != NULL)
                proposal->done(proposal->arg, &result);
        fsm_result_fini(&result);
        free(proposal);
}

static int propose(struct log_proposer *self, const struct command *command, propose_done_fn done,
                   void *arg)
{
        const struct consul_client_route *route = (const struct consul_client_route *)self;
        struct proposal *proposal = malloc(sizeof(*proposal));
        struct byte_buffer args = BYTE_BUFFER_INIT;
        struct consul_client_question question = {.timeout_ms = relay_timeout_ms(route->relay),
                                                  .is_ordered = route->is_ordered,
                                                  .done = on_proposed,
                                                  .arg = proposal};
        int ret = -ENOMEM;

        if (proposal == NULL)
                return ret;
        *proposal = (struct proposal){.done = done, .arg = arg};
        question.method = consul_command_put(&args, route->datacenter, command, &proposal->answer);
        consul_command_sign(&args, command->token != NULL ? command->token : route->secret);
        question.args = (struct pack_slice){args.bytes, (uint32_t)args.len};
        if (question.method == NULL)
                ret = -ENOTSUP;
        else if (consul_client_start_by(route->relay, route->via, &question) != NULL)
                ret = 0;
        byte_buffer_fini(&args);
        if (ret < 0)
                free(proposal);
        // cppcheck-suppress memleak ; it comes back with the answer
        return ret;
}

struct log_proposer *consul_client_proposer(struct consul_client *client)
{
        return consul_client_route_proposer(&client->own);
}

struct log_proposer *consul_client_route_proposer(struct consul_client_route *route)
{
        route->proposer.take = propose;
        return &route->proposer;
}

// --- Life.

struct consul_client *consul_client_create(const struct relay_options *options,
                                           const char *datacenter)
{
        size_t size = strlen(datacenter) + 1;
        struct consul_client *client = calloc(1, sizeof(*client) + size);
        struct relay_options own = *options;

        if (client == NULL)
                return NULL;
        own.transport = &upstream_transport;
        own.divert = NULL;
        memcpy(client->datacenter, datacenter, size);
        client->relay = relay_create(&own);
        client->own = (struct consul_client_route){.relay = client->relay,
                                                   .via = "",
                                                   .datacenter = client->datacenter,
                                                   .secret = "",
                                                   .is_ordered = true};
        if (client->relay != NULL)
                return client;
        free(client);
        return NULL;
}

void consul_client_close(struct consul_client *take_client)
{
        if (take_client == NULL)
                return;
        relay_close(take_client->relay, NULL, NULL);
        free(take_client);
}

struct relay *consul_client_relay(struct consul_client *client)
{
        return client->relay;
}

const char *consul_client_datacenter(const struct consul_client *client)
{
        return client->datacenter;
}
