#ifndef LICTOR_REQUEST_READ_H
#define LICTOR_REQUEST_READ_H

// A read by HTTP: checked, answered at once or after blocking.h has waited (read.c). The checks of
// its parameters (params.c), and its filter, which Consul's RPC uses too (filter.c).

#include <uv.h>

#include "control/api/reads/reads.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/blocking.h"
#include "control/api/request/render.h"

struct http_request;
struct api_query;

// One read. Lives on the stack unless it blocks.
struct api_read {
        struct api *api;
        struct http_request *request;
        const struct api_query *query;
        struct read base;
        struct blocking_query *blocking;
};

// How an endpoint answers. All reads of the table in api/reads/ share one, in v1/rows.c.
struct api_query {
        struct read_kind kind; // the scope and refusals of an endpoint outside that table
        void (*write)(const struct api_read *read, struct json_writer *w);
        // Gives the whole answer, perhaps by api_reply_read(). NULL: api_reply_read().
        void (*reply)(const struct api_read *read);
        const char *const *selectors; // fields a filter may name; NULL: those of the kind's rows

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

// Answer with what the query writes; and only the headers of that, with the read's index.
void api_reply_read(const struct api_read *read);
void api_reply_index(const struct api_read *read);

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

// The JSON of a shape of rows, and the fields of it that a filter may name; NULL where none may.
struct api_row_format {
        api_item_fn write;
        const char *const *selectors;
};

extern const struct api_row_format api_row_formats[ROWS_COUNT];

// Compile the filter of a read, or ?filter, if it has one. @selectors  as api_query.selectors.
// returns  false with @error set, or when the request has been refused.
bool api_compile_read_filter(const struct api *api, struct read *read, const char *const *selectors,
                             struct error *error);
bool api_compile_filter(struct http_request *request, const char *const *selectors,
                        struct filter **out);
// After the last row: if the filter could not be evaluated, refuses, frees @w and returns false.
// @w  may be NULL.
bool api_check_filtered(struct http_request *request, const struct filter *filter,
                        struct json_writer *w);

#endif
