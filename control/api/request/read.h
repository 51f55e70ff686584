#ifndef LICTOR_REQUEST_READ_H
#define LICTOR_REQUEST_READ_H

// A read by HTTP: checked, answered at once or after blocking.h has waited (read.c). The checks of
// its parameters (params.c), and its filter, which Consul's RPC uses too (filter.c).

#include <uv.h>

#include "control/api/reads/reads.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/answer/shared.h"
#include "control/api/request/answer/writing.h"
#include "control/api/request/blocking.h"

struct http_request;
struct api_query;
struct http_answer;

// One read. Lives on the stack unless it waits.
struct api_read {
        struct api *api;
        struct http_request *request;
        const struct api_query *query;
        struct read base;
        void *given; // for the writer: what it needs of the agent or the request; or NULL
        struct blocking_query *blocking;
        struct shared_waiter waiter;
        bool is_alone; // its answer has proved too long to be shared
};

// How an endpoint answers. All reads of the table in api/reads/ share one, in v1/rows.c.
struct api_query {
        struct read_kind kind; // the scope and refusals of an endpoint outside that table
        void (*write)(struct api_writing *writing);
        // Adds the headers instead of api_reply_read_headers(). returns  false when it has answered
        // or will, which it may only for an empty result. May be NULL.
        bool (*head)(const struct api_read *read, const struct api_outcome *outcome);
        void *(*gather)(const struct api_read *read); // makes api_read.given; may be NULL
        void (*release)(void *take_given);
        bool is_own; // the body is for this request alone, and has no index
        // Instead of write: gives a short answer by itself.
        void (*reply)(const struct api_read *read);

        // For the agent's own state, which has hashes instead of indexes and is not in the store:
        // whether the read's hash or index is out of date, its watches, and its read_kind.permits,
        // which returns false when it has refused. The last may be NULL.
        bool (*has_changed)(const struct api_read *read);
        void (*watch)(const struct api_read *read, struct watch_set *set);
        bool (*permits)(const struct api_read *read);
};

// Answer a read, or refuse it for its parameters. @name  what the path names, or "".
void api_read(struct api *api, struct http_request *request, const struct api_query *query,
              const char *name);
// Its steps, for handlers that come between them. The second refuses as read_kind.missing says.
void api_read_init(struct api_read *read, struct api *api, struct http_request *request,
                   const struct api_query *query, const struct read_kind *kind, const char *name);
bool api_read_has_name(const struct api_read *read);
void api_read_run(struct api_read *read);
// The entry of api/reads/ that a request is for; NULL when its route has none.
const struct read_kind *api_read_kind_of(const struct api *api, const struct http_request *request);

// Answer a query that is_own, without blocking.
void api_read_own(struct api *api, struct http_request *request, const struct api_query *query,
                  const char *name, void *take_given);
// Check the token of a read on the heap again, answer it, and free it.
void api_read_again(struct api_read *take_read);

// The headers of a read: with the present index of its scope, or with a given one.
void api_reply_index(const struct api_read *read);
void api_reply_read_headers(const struct api_read *read, uint64_t index);

// --- answer.c

// Answer with what the query writes, now or later. Takes read->given, and perhaps its filter.
void api_read_answer(struct api_read *read);
// http_server_config.recall
struct http_answer *api_answer_recall(void *app, const char *target);
// Who asks, by token or else by address, for fair queueing on the loop and in the reader.
uint64_t api_caller_hash(const struct http_request *request);

// --- params.c

// The request's options, parsed when it was dispatched. Borrowed until the answer.
const struct query_options *api_options(const struct http_request *request);
// The first value of a parameter that is not among them; "" without one.
const char *api_param(const struct http_request *request, const char *key);

// Checks of parameters; false when the request has been refused. api_check_read() does all three.
bool api_check_consistency(struct http_request *request);
bool api_check_wait(struct http_request *request);
bool api_check_datacenter(const struct api *api, struct http_request *request);
bool api_check_read(struct api *api, struct http_request *request);

// --- filter.c

// Compile the filter of a read, for its kind's rows. returns  false with @error set.
bool api_compile_read_filter(struct read *read, struct error *error);

#endif
